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

request request_for(const AccountOrder& order) {
  if (order.action() == AccountOrder::IAM)
    return {"POST", "/", order.form(), "iam", {"content-type: application/x-www-form-urlencoded"}};
  static const std::map<AccountOrder::Action, std::string> methods{
      {AccountOrder::HEAD_BUCKET, "HEAD"},
      {AccountOrder::DELETE_BUCKET, "DELETE"},
      {AccountOrder::PUT_BUCKET, "PUT"},
      {AccountOrder::GET_BUCKET, "GET"},
      {AccountOrder::POST_BUCKET, "POST"}};
  request made{methods.at(order.action()), "/" + order.bucket(), order.form()};
  std::map<std::string, std::string> query(order.query().begin(), order.query().end());
  if (!order.setting().empty()) query[order.setting()];
  for (const auto& [name, value] : query)
    made.target += (made.target.contains('?') ? "&" : "?") + plain_text::percent_encoded(name) +
                   "=" + plain_text::percent_encoded(value);
  // An import must not lose a rule because its target is down at that moment.
  if (order.setting() == "notification")
    made.headers.emplace_back("x-amz-skip-destination-validation: true");
  return made;
}

http::request signed_head(const request& call, const signing_keys& keys, const std::string& region,
                          const origin& from) {
  http::request made{.method = call.method,
                     .target = call.target,
                     .headers = {},
                     .content_length = call.body.size(),
                     .peer = from.peer,
                     .secure = from.secure,
                     .id = from.request_id,
                     .endpoint = from.endpoint,
                     .on_behalf_of = from.caller,
                     .hides_client = from.hides_client};
  auto lines = call.headers;
  lines.push_back("x-amz-content-sha256: " + crypto::hex(crypto::sha256::of(call.body)));
  lines.push_back("content-length: " + std::to_string(call.body.size()));
  if (!keys.token.empty()) lines.push_back("x-amz-security-token: " + keys.token);
  const http::signer caller{keys.access_key, keys.secret, region, call.service};
  http::add_signature(
      {.method = made.method, .url = "http://localhost" + made.target, .signed_by = &caller},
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
  co_return co_await send_as(work, through, {key.access_key(), key.secret()}, request_for(order),
                             from);
}

coro::task<AccountReport> send_as(jobs::context& work, gateway through, signing_keys keys,
                                  request call, origin from) {
  const auto head = signed_head(call, keys, through.region, from);
  auto sending = work.outside<AccountReport>([&](std::function<void(AccountReport)> done) {
    through.entry(std::make_shared<root_exchange>(head, call.body, std::move(done)));
  });
  auto report = co_await sending;
  co_return report;
}

}  // namespace dunlin::root_calls
