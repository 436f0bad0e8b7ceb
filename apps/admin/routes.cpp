#include "apps/admin/routes.hpp"

#include "apps/admin/handlers.hpp"
#include "apps/assembly/cluster_files.hpp"
#include "apps/assembly/proto_json.hpp"
#include "messages/operators/rules.hpp"
#include "messages/secrets/keeper.hpp"
#include "runtime/audit/recorded_exchange.hpp"
#include "runtime/crypto/hash.hpp"
#include "runtime/observe/log.hpp"

#include <fmt/format.h>
#include <google/protobuf/util/json_util.h>

#include <boost/json.hpp>
#include <caf/after.hpp>
#include <caf/event_based_actor.hpp>

namespace dunlin::assembly {

namespace {

/// Whether the request bears one of the current admin tokens, or the token derived from one.
bool bears(const http::request& request, const admin_options& options,
           std::string (*derived)(const std::string&) = nullptr) {
  const auto* given = request.find("Authorization");
  // Hashes are compared, so that not even the token's length shows in the time it takes.
  auto tokens = options.tokens();
  // A node that joins would keep a former token for good, so it asks for this.
  if (request.target.ends_with("?newest-token")) tokens.resize(1);
  return given && std::ranges::any_of(tokens, [&](const std::string& token) {
           return crypto::constant_time_equal(
               crypto::sha256::of(*given),
               crypto::sha256::of("Bearer " + (derived ? derived(token) : token)));
         });
}

/// Returns the name of the shared token that admits the request, or nothing.
std::string shared_token_of(const admin_route& row, const http::request& request,
                            const admin_options& options) {
  if (bears(request, options)) return "token:admin";
  const auto is_for_groups = row.token == admin_token::application;
  if (is_for_groups && bears(request, options, groups_token)) return "token:application";
  if ((!is_for_groups || row.method == "GET") && bears(request, options, reading_token))
    return "token:reading";
  if (bears(request, options, monitoring_token)) return "token:monitoring";
  return {};
}

std::string path_of(const http::request& request) {
  return request.target.substr(0, request.target.find('?'));
}

/// Returns the node that the query `node=NAME` names, unless it is this one.
node_id other_node_of(const http::request& request, const admin_options& options) {
  constexpr std::string_view key = "?node=";
  const auto start = request.target.find(key);
  const auto name = start == std::string::npos ? "" : request.target.substr(start + key.size());
  return name == options.fixed.name() ? "" : name;
}

/// The node's own questions, for health checks and the console's overview, have no peer.
http::exchange_ptr with_record(const admin_options& options, const admin_route& row,
                               const http::exchange_ptr& exchange) {
  const auto& request = exchange->request();
  if (row.token == admin_token::none || (request.peer.empty() && row.method == "GET"))
    return exchange;
  audit::record begun{.kind = audit::category::read,
                      .service = "admin",
                      .operation = fmt::format("{} {}", row.method, row.path)};
  if (auto path = path_of(request); path.size() > row.path.size())
    begun.details.emplace_back("path", std::move(path));
  return audit::recorded(exchange,
                         options.roles.find<std::shared_ptr<audit::sink>>(audit::sink_name), begun);
}

bool has_refusal(const google::protobuf::Message& report) {
  const auto* field = report.GetDescriptor()->FindFieldByName("refusal");
  return field && field->type() == google::protobuf::FieldDescriptor::TYPE_STRING &&
         !report.GetReflection()->GetString(report, field).empty();
}

/// Protobuf also takes names in camel case, numbers for enums, and text that is not strict JSON.
void describe_as_understood(audit::record& to, const google::protobuf::Message& order) {
  google::protobuf::util::JsonPrintOptions style;
  style.preserve_proto_field_names = true;
  if (std::string json; google::protobuf::util::MessageToJsonString(order, &json, style).ok())
    audit::describe_order(to, json);
}

/// A call whose route is known.
struct routed_call {
  caf::actor_system& system;
  metrics& counts;
  std::shared_ptr<const admin_options> options;
  const admin_route& row;
  http::exchange_ptr exchange;

  bool needs_change() const {
    return row.token == admin_token::admin ||
           (row.token == admin_token::application && row.method != "GET");
  }

  void pass_on(const operators::Caller& caller, const node_id& to) const {
    if (row.token == admin_token::none || row.path.starts_with("/backup"))
      return refuse(exchange, 400, "call this route at the node's own admin port");
    read_body(exchange, [at = *this, caller, to](const std::string& body) {
      relay_call({at.system, at.counts, *at.options, at.exchange, path_of(at.exchange->request()),
                  body, caller.may_change(), caller},
                 to);
    });
  }

  void serve(const operators::Caller& caller) const {
    if (const auto to = other_node_of(exchange->request(), *options); !to.empty())
      return pass_on(caller, to);
    const auto is_plain = row.style == route_style::plain;
    if (row.token == admin_token::admin && (is_plain || !caller.may_change()) &&
        !admit_change(exchange, caller.may_change()))
      return;
    const auto handle = [at = *this, caller](const std::string& body) {
      if (auto* record = audit::record_of(at.exchange)) audit::describe_order(*record, body);
      at.row.handle({at.system, at.counts, *at.options, at.exchange,
                     path_of(at.exchange->request()), body, caller.may_change(), caller});
    };
    if (is_plain && row.method != "GET") return read_body(exchange, handle);
    handle({});
  }

  void serve_personal_token() const {
    const operators::claim given{.token = bearer_of(exchange->request()),
                                 .wants_change = row.method != "GET" || needs_change()};
    authenticate(system, options->roles, given, [at = *this](const operators::verdict& said) {
      if (!admit_caller(at.exchange, said, at.needs_change())) return;
      if (at.needs_change() && !said.caller.may_change())
        admit_change(at.exchange, false);
      else
        at.serve(said.caller);
    });
  }

  /// A token that was revoked while the node was down must change nothing after its start.
  bool waits_for_token_check() const {
    const auto is_checked =
        options->roles.find<std::shared_ptr<const std::atomic<bool>>>(secrets::token_checked_name);
    if (!needs_change() || !is_checked || *is_checked) return false;
    system.spawn([at = *this](caf::event_based_actor* self) -> caf::behavior {
      return {caf::after(std::chrono::milliseconds(20)) >> [at, self] {
        at.serve_shared_token();
        self->quit();
      }};
    });
    return true;
  }

  const char* token_wanted() const {
    if (row.token == admin_token::application)
      return "send what `dunlin members token` prints as a bearer token";
    if (row.token == admin_token::monitoring)
      return "send what `dunlin admin monitoring-token` prints now as a bearer token";
    return "send the token of FOLDER/admin-token as a bearer token";
  }

  void serve_shared_token() const {
    if (waits_for_token_check()) return;
    const auto& request = exchange->request();
    const auto name = shared_token_of(row, request, *options);
    if (name.empty()) return refuse(exchange, 401, token_wanted());
    auto caller = vouched_caller(request);
    caller.set_may_change(name == "token:admin");
    if (auto* record = audit::record_of(exchange)) record->caller = name;
    if (!admit_caller(exchange, {.caller = caller}, false)) return;
    if (name == "token:monitoring" && row.token != admin_token::monitoring)
      return refuse(exchange, 403, "the monitoring token may read only /metrics");
    if (row.token == admin_token::named && !caller.may_change() && caller.name().empty())
      return refuse(exchange, 403,
                    "the shared reading token may not read this; the call needs a personal token, "
                    "or FOLDER/admin-token");
    serve(caller);
  }
};

}  // namespace

const admin_route* find_route(const std::string& method, const std::string& path) {
  for (const auto& row : admin_routes())
    if (row.method == method &&
        (row.path == path || (row.path.ends_with('/') && (path + '/').starts_with(row.path))))
      return &row;
  return nullptr;
}

bool refuse_plain_call(const admin_options& options, const http::exchange_ptr& exchange) {
  const auto* row = find_route(exchange->request().method, path_of(exchange->request()));
  if (!row || row->token == admin_token::none) return false;
  refuse(with_record(options, *row, exchange), 403,
         "this admin port needs TLS: use https, with the cluster's CA and the node's name; a "
         "proxy on this machine that ends TLS must send X-Forwarded-Proto");
  return true;
}

bool admit_change(const http::exchange_ptr& exchange, bool may_change) {
  const auto& request = exchange->request();
  auto* record = audit::record_of(exchange);
  if (record) record->kind = audit::category::change;
  log::write(may_change ? log::level::info : log::level::warn, "admin.called",
             {{"peer", request.peer},
              {"token", may_change ? "admin" : "reading"},
              {"caller", record ? record->caller : ""},
              {"call", request.method + " " + path_of(request)},
              {"allowed", may_change}});
  if (!may_change) refuse(exchange, 403, only_reads);
  return may_change;
}

void dispatch(caf::actor_system& system, metrics& counts,
              const std::shared_ptr<const admin_options>& options,
              const http::exchange_ptr& exchange) {
  const auto& request = exchange->request();
  const auto* row = find_route(request.method, path_of(request));
  if (!row && request.method == "GET") return refuse(exchange, 404, "no such path");
  if (!row) return refuse(exchange, 405, "this path does not take that method");
  const routed_call call{system, counts, options, *row, with_record(*options, *row, exchange)};
  if (row->token == admin_token::none) return call.serve({});
  if (operators::is_personal_token(bearer_of(request))) return call.serve_personal_token();
  call.serve_shared_token();
}

std::string describe_routes() {
  constexpr std::array tokens{"none", "application", "monitoring", "reading", "personal", "admin"};
  std::string text = "| route | token | purpose |\n| --- | --- | --- |\n";
  for (const auto& row : admin_routes())
    text += fmt::format("| `{} {}` | {} | {} |\n", row.method, row.path,
                        tokens.at(static_cast<std::size_t>(row.token)), row.summary);
  return text;
}

bool read_request(const admin_call& call, google::protobuf::Message& into) {
  if (call.exchange->request().method == "GET") return true;
  const auto read = google::protobuf::util::JsonStringToMessage(call.body, &into);
  if (!read.ok())
    refuse(call.exchange, 400,
           "the body is not a " + into.GetDescriptor()->name() + ": " + read.message().as_string());
  if (auto* record = audit::record_of(call.exchange); record && read.ok())
    describe_as_understood(*record, into);
  return read.ok();
}

void respond_message(const http::exchange_ptr& to, const google::protobuf::Message& reply) {
  // A report has the status 200 even if its order was refused.
  if (auto* record = audit::record_of(to); record && has_refusal(reply)) record->error = "Failed";
  respond_json(to, to_json(reply));
}

http::rendered render_admin_error(const http::refusal& why, const std::string&) {
  return {{{"Content-Type", "application/json"}},
          boost::json::serialize(boost::json::object{{"error", why.message}}) + "\n"};
}

}  // namespace dunlin::assembly
