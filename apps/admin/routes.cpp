#include "apps/admin/routes.hpp"

#include "apps/assembly/cluster_files.hpp"
#include "apps/assembly/proto_json.hpp"
#include "runtime/crypto/hash.hpp"
#include "runtime/observe/log.hpp"

#include <fmt/format.h>
#include <google/protobuf/util/json_util.h>

#include <boost/json.hpp>

namespace dunlin::assembly {

namespace {

/// Whether the request bears one of the current admin tokens, or the token derived from one.
bool bears(const http::request& request, const admin_options& options,
           std::string (*derived)(const std::string&) = nullptr) {
  const auto* given = request.find("Authorization");
  // Hashes are compared, so that not even the token's length shows in the time it takes.
  return given && std::ranges::any_of(options.tokens(), [&](const std::string& token) {
           return crypto::constant_time_equal(
               crypto::sha256::of(*given),
               crypto::sha256::of("Bearer " + (derived ? derived(token) : token)));
         });
}

bool bears_lesser_token(const admin_route& row, const http::request& request,
                        const admin_options& options) {
  if (row.token != admin_token::application) return bears(request, options, reading_token);
  return bears(request, options, groups_token) ||
         (row.method == "GET" && bears(request, options, reading_token));
}

}  // namespace

const admin_route* find_route(const std::string& method, const std::string& path) {
  for (const auto& row : admin_routes())
    if (row.method == method &&
        (row.path == path || (row.path.ends_with('/') && (path + '/').starts_with(row.path))))
      return &row;
  return nullptr;
}

bool admit_change(const http::exchange_ptr& exchange, bool may_change) {
  const auto& request = exchange->request();
  log::write(may_change ? log::level::info : log::level::warn, "admin.called",
             {{"peer", request.peer},
              {"token", may_change ? "admin" : "reading"},
              {"call", request.method + " " + request.target.substr(0, request.target.find('?'))},
              {"allowed", may_change}});
  if (!may_change)
    refuse(exchange, 403, "this token only reads; the call needs FOLDER/admin-token");
  return may_change;
}

void dispatch(caf::actor_system& system, metrics& counts,
              const std::shared_ptr<const admin_options>& options,
              const http::exchange_ptr& exchange) {
  const auto& request = exchange->request();
  const auto path = request.target.substr(0, request.target.find('?'));
  const auto* row = find_route(request.method, path);
  if (!row && request.method == "GET") return refuse(exchange, 404, "no such path");
  if (!row) return refuse(exchange, 405, "this path does not take that method");
  const auto may_change = bears(request, *options);
  if (row->token != admin_token::none && !may_change &&
      !bears_lesser_token(*row, request, *options))
    return refuse(exchange, 401,
                  row->token == admin_token::application
                      ? "send what `dunlin members token` prints as a bearer token"
                      : "send the token of FOLDER/admin-token as a bearer token");
  const auto is_plain = row->style == route_style::plain;
  if (row->token == admin_token::admin && (is_plain || !may_change) &&
      !admit_change(exchange, may_change))
    return;
  const auto handle = [=, &system, &counts](const std::string& body) {
    row->handle({system, counts, *options, exchange, path, body, may_change});
  };
  if (is_plain && request.method != "GET") return read_body(exchange, handle);
  handle({});
}

std::string describe_routes() {
  constexpr std::array tokens{"none", "application", "reading", "admin"};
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
  return read.ok();
}

void respond_message(const http::exchange_ptr& to, const google::protobuf::Message& reply) {
  respond_json(to, boost::json::serialize(to_object(reply)));
}

http::rendered render_admin_error(const http::refusal& why, const std::string&) {
  return {{{"Content-Type", "application/json"}},
          boost::json::serialize(boost::json::object{{"error", why.message}}) + "\n"};
}

}  // namespace dunlin::assembly
