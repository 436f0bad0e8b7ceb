#include "runtime/audit/recorded_exchange.hpp"

#include <boost/json.hpp>

#include <algorithm>
#include <array>
#include <atomic>

namespace dunlin::audit {
namespace {

class recorded_exchange final : public http::exchange {
public:
  recorded_exchange(http::exchange_ptr inner, std::shared_ptr<sink> to, record begun)
      : entry(std::move(begun)), inner_(std::move(inner)), to_(std::move(to)) {}
  recorded_exchange(const recorded_exchange&) = delete;
  recorded_exchange& operator=(const recorded_exchange&) = delete;
  ~recorded_exchange() override { finish(0, 0); }

  const http::request& request() const override { return inner_->request(); }
  void read(std::size_t size, std::function<void(result<std::string>)> done) override {
    inner_->read(size, std::move(done));
  }
  void fill(std::size_t size, std::function<void(result<std::string>)> done) override {
    inner_->fill(size, std::move(done));
  }
  void respond(http::response head, buffer body, std::function<void(result<void>)> done) override {
    finish(head.status, head.content_length);
    if (!request().id.empty()) head.headers.push_back({"X-Request-Id", request().id});
    inner_->respond(std::move(head), std::move(body), std::move(done));
  }
  void write(buffer body, std::function<void(result<void>)> done) override {
    inner_->write(std::move(body), std::move(done));
  }
  void write_chain(const byte_chain& body, std::function<void(result<void>)> done) override {
    inner_->write_chain(body, std::move(done));
  }
  void cut() override {
    finish(0, 0);
    inner_->cut();
  }
  void step_aside() override { inner_->step_aside(); }

  http::exchange_ptr cancel() {
    is_recorded_ = true;
    return inner_;
  }

  record entry;

private:
  void finish(int status, std::uint64_t bytes_out) {
    if (is_recorded_.exchange(true)) return;
    const auto is_denied = status == 401 || status == 403;
    if (is_denied) entry.kind = category::denial;
    if (!to_->wants(entry.kind)) return;
    entry.request_id = request().id;
    entry.source = request().peer;
    if (const auto* agent = request().find("User-Agent")) entry.user_agent = *agent;
    entry.status = status;
    if (entry.error.empty() && (status == 0 || status >= 400))
      entry.error = status == 0 ? "NoAnswer" : is_denied ? "AccessDenied" : "Failed";
    entry.bytes_in = request().content_length.value_or(0);
    entry.bytes_out = bytes_out;
    to_->add(entry);
  }

  http::exchange_ptr inner_;
  std::shared_ptr<sink> to_;
  std::atomic<bool> is_recorded_ = false;
};

bool names_a_subject(std::string_view member) {
  static constexpr auto known = std::to_array<std::string_view>(
      {"action",  "name",       "tenant",      "account",    "node",     "nodes",
       "member",  "target",     "class",       "class_name", "store",    "region",
       "user",    "role",       "partition",   "rights",     "operator", "key_name",
       "kms_key", "encryption", "duty",        "state",      "id",       "alias",
       "quota",   "bytes_max",  "objects_max", "copies",     "rule",     "salvage",
       "setting", "force",      "discard",     "only_plan",  "path",     "access_key"});
  return std::ranges::find(known, member) != known.end();
}

}  // namespace

http::exchange_ptr recorded(http::exchange_ptr inner, std::shared_ptr<sink> to, record begun) {
  if (!to) return inner;
  return std::make_shared<recorded_exchange>(std::move(inner), std::move(to), std::move(begun));
}

http::exchange_ptr unrecorded(const http::exchange_ptr& exchange) {
  auto* found = dynamic_cast<recorded_exchange*>(exchange.get());
  return found ? found->cancel() : exchange;
}

record* record_of(const http::exchange_ptr& exchange) {
  auto* found = dynamic_cast<recorded_exchange*>(exchange.get());
  return found ? &found->entry : nullptr;
}

void describe_order(record& into, std::string_view json) {
  boost::json::error_code failed;
  const auto order = boost::json::parse(json, failed);
  if (failed || !order.is_object()) return;
  const auto is_nested = [](const boost::json::value& one) { return one.is_structured(); };
  for (const auto& member : order.get_object()) {
    const auto& value = member.value();
    if (value.is_object() ||
        (value.is_array() && std::ranges::any_of(value.get_array(), is_nested)))
      continue;
    auto text = value.is_string() ? std::string(value.get_string()) : boost::json::serialize(value);
    const std::string_view name = member.key();
    if (name == "bucket") {
      into.bucket = std::move(text);
    } else if (names_a_subject(name)) {
      std::erase_if(into.details, [name](const auto& one) { return one.first == name; });
      into.details.emplace_back(name, std::move(text));
    }
  }
}

}  // namespace dunlin::audit
