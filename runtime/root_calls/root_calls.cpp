#include "runtime/root_calls/root_calls.hpp"

#include "messages/account.hpp"
#include "runtime/client/cluster.hpp"
#include "runtime/crypto/hash.hpp"
#include "runtime/http/signature.hpp"
#include "runtime/text.hpp"

#include <fmt/format.h>

#include <atomic>

namespace dunlin::root_calls {
namespace {

using tenants::AccountOrder;
using tenants::AccountReport;

/// Collects the answer, which comes in pieces from another region, and reports it when it ends.
class root_exchange final : public http::exchange {
public:
  root_exchange(http::request head, std::string body, std::function<void(AccountReport)> done)
      : head_{std::move(head)}, body_{std::move(body)}, done_{std::move(done)} {}
  ~root_exchange() override { cut(); }

  const http::request& request() const override { return head_; }
  void read(std::size_t size, std::function<void(result<std::string>)> done) override {
    auto piece = body_.substr(0, size);
    body_.erase(0, piece.size());
    done(std::move(piece));
  }
  void respond(http::response head, buffer body, std::function<void(result<void>)> done) override {
    report_.set_status(static_cast<std::uint32_t>(head.status));
    expected_ = head_.method == "HEAD" ? 0 : head.content_length;
    write(std::move(body), std::move(done));
  }
  void write(buffer body, std::function<void(result<void>)> done) override {
    if (body) report_.mutable_body()->append(*body);
    if (report_.body().size() >= expected_) finish(report_);
    done({});
  }
  void cut() override {
    AccountReport broken;
    broken.set_refusal("the request got no whole answer, and a change may still take effect");
    finish(broken);
  }

private:
  void finish(const AccountReport& report) {
    if (!has_ended_.exchange(true)) done_(report);
  }

  http::request head_;
  std::string body_;
  std::function<void(AccountReport)> done_;
  AccountReport report_;
  std::uint64_t expected_ = 0;
  std::atomic<bool> has_ended_ = false;
};

http::request signed_request(const AccountOrder& order, const v1::AccessKeyRecord& key,
                             const std::string& region, const origin& from) {
  const auto is_iam = order.action() == AccountOrder::IAM;
  http::request made{.method = is_iam                                        ? "POST"
                               : order.action() == AccountOrder::HEAD_BUCKET ? "HEAD"
                               : order.action() == AccountOrder::PUT_BUCKET  ? "PUT"
                                                                             : "DELETE",
                     .target = is_iam ? "/" : "/" + order.bucket(),
                     .headers = {},
                     .content_length = order.form().size(),
                     .peer = from.peer,
                     .secure = true,  // it crosses no network
                     .id = from.request_id,
                     .on_behalf_of = from.caller};
  if (!order.setting().empty())
    made.target += "?" + plain_text::percent_encoded(order.setting()) + "=";
  std::vector<std::string> lines{
      "x-amz-content-sha256: " + crypto::hex(crypto::sha256::of(order.form())),
      "content-length: " + std::to_string(order.form().size())};
  if (is_iam) lines.emplace_back("content-type: application/x-www-form-urlencoded");
  // An import must not lose a rule because its target is down at that moment.
  if (order.setting() == "notification")
    lines.emplace_back("x-amz-skip-destination-validation: true");
  const http::signer root{key.access_key(), key.secret(), region, is_iam ? "iam" : "s3"};
  http::add_signature(
      {.method = made.method, .url = "http://localhost" + made.target, .signed_by = &root},
      from.now_ms / 1000, lines);
  for (const auto& line : lines)
    made.headers.push_back({line.substr(0, line.find(':')), line.substr(line.find(':') + 2)});
  return made;
}

/// Returns the key with its plain secret.
coro::task<v1::AccessKeyRecord> root_key_of(jobs::context& work, std::string account,
                                            std::shared_ptr<const crypto::secret_sealer> secrets) {
  v1::PartitionQuery query;
  query.mutable_get_user()->set_name(accounts::root_of(account));
  auto asking = work.ask(cluster_io::to_root(), query);
  const auto found = co_await asking;
  for (auto key : found.access_keys()) {
    const auto secret = secrets->open(key.access_key(), key.secret());
    if (key.revoked() || !secret) continue;
    key.set_secret(*secret);
    co_return key;
  }
  if (!found.has_user()) throw jobs::failure{"the cluster has no root user yet", true};
  throw jobs::refusal(
      "the account's root user has no active key that this node can open: see dunlin sealing "
      "status, or for a tenant run dunlin tenant reset-key");
}

}  // namespace

coro::task<std::string> account_named(jobs::context& work, std::string tenant) {
  if (tenant.empty() || tenant == "default" || tenant == accounts::default_id)
    co_return std::string(accounts::default_id);
  v1::PartitionQuery query;
  query.mutable_get_access_key()->set_access_key(accounts::row_of(tenant));
  auto asking = work.ask(cluster_io::to_root(), query);
  const auto found = co_await asking;
  if (!found.has_user() || found.user().tenant().state() == v1::Tenant::DELETED)
    throw jobs::refusal(fmt::format("there is no tenant {:?}: see dunlin tenant list", tenant));
  co_return found.user().tenant().account();
}

coro::task<AccountReport> send(jobs::context& work, gateway through, AccountOrder order,
                               origin from) {
  const auto account = co_await account_named(work, order.tenant());
  const auto key = co_await root_key_of(work, account, through.secrets);
  const auto head = signed_request(order, key, through.region, from);
  auto sending = work.outside<AccountReport>([&](std::function<void(AccountReport)> done) {
    through.entry(std::make_shared<root_exchange>(head, order.form(), std::move(done)));
  });
  auto report = co_await sending;
  co_return report;
}

}  // namespace dunlin::root_calls
