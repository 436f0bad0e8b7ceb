/// ADMIN ROUTES: one row for each route. Authorization, the audit log, the conversion of JSON and
/// the reference page follow from the row.
#pragma once

#include "apps/admin/admin.hpp"
#include "apps/admin/admin_caller.hpp"
#include "apps/admin/admin_http.hpp"
#include "messages/error.hpp"
#include "runtime/ask.hpp"

#include <caf/event_based_actor.hpp>

namespace dunlin::assembly {

/// The least token that a route accepts.
enum class admin_token : std::uint8_t {
  none,
  application,  ///< that of `dunlin members token`; a GET also accepts the reading token
  monitoring,   ///< that of `dunlin admin monitoring-token`, which opens no other route
  reading,
  named,  ///< that of a named operator, even one who only reads; not the shared reading token
  admin,
};

enum class route_style : bool {
  plain,
  self_served,  ///< the handler reads the body, and decides which accepted calls it logs
};

/// Lives until the handler returns.
struct admin_call {
  caf::actor_system& system;
  metrics& counts;
  const admin_options& options;
  http::exchange_ptr exchange;
  std::string path, body;
  bool may_change;  ///< the caller has the admin token, or a personal token with that right
  operators::Caller caller{};
};

struct admin_route {
  std::string_view method;
  std::string_view path;  ///< with a final slash, it also stands for all paths below it
  admin_token token;
  std::string summary;
  std::function<void(const admin_call&)> handle;
  route_style style = route_style::plain;
  bool is_in_console = false;
};

/// Lets the console call the route. The contents of backups, recovery, faults and raw messages stay
/// with the command line.
inline admin_route in_console(admin_route row) {
  row.is_in_console = true;
  return row;
}

/// A test may append to it before any listener starts.
std::vector<admin_route>& admin_routes();

/// Returns null if no route serves the call.
const admin_route* find_route(const std::string& method, const std::string& path);

void dispatch(caf::actor_system& system, metrics& counts,
              const std::shared_ptr<const admin_options>& options,
              const http::exchange_ptr& exchange);

/// Answers 403 to a call that has come without TLS, unless its route needs no token.
bool refuse_plain_call(const admin_options& options, const http::exchange_ptr& exchange);

/// Logs a call that needs the right to change. Answers 403 and returns false if the caller lacks
/// it.
bool admit_change(const http::exchange_ptr& exchange, bool may_change);

/// Returns the table of docs/reference/admin-api.md.
std::string describe_routes();

/// Answers 400 and returns false if the body has an unknown or ill-typed member.
bool read_request(const admin_call& call, google::protobuf::Message& into);
void respond_message(const http::exchange_ptr& to, const google::protobuf::Message& reply);

/// A route waits this long for a role to carry out an order.
inline constexpr std::chrono::seconds admin_order_timeout{50};

/// Asks from an actor of its own, because the HTTP thread must not wait. An error becomes a 503.
template <class Handle, class Request, class Done>
void ask_role(const admin_call& call, const Handle& role, std::chrono::milliseconds timeout,
              const Request& request, Done done) {
  call.system.spawn([=, exchange = call.exchange](caf::event_based_actor* self) {
    ask(self, role, timeout, request, done,
        [exchange](const caf::error& why) { refuse(exchange, 503, dunlin::render(why)); });
  });
}

/// Asks the role, and answers with its reply as JSON.
template <class Reply, class Handle, class Request>
void relay_order(const admin_call& call, const Handle& role, const Request& request) {
  ask_role(call, role, admin_order_timeout, request,
           [exchange = call.exchange](const Reply& reply) { respond_message(exchange, reply); });
}

template <class Message>
std::string with_article() {
  const auto& name = Message::descriptor()->name();
  return (name.find_first_of("AEIO") == 0 ? "an `" : "a `") + name + "`";
}

/// Makes a route that passes its JSON body to the actor which a role offers under that name.
template <class Request, class Reply, class Handle>
admin_route route(std::string_view method, std::string_view path, admin_token token,
                  const std::string& role, const std::string& summary) {
  return {method, path, token,
          summary + (method == "GET" ? " It" : " It takes " + with_article<Request>() + " and") +
              " returns " + with_article<Reply>() + ".",
          [role](const admin_call& call) {
            const auto actor = call.options.roles.find<Handle>(role);
            if (!actor)
              return refuse(call.exchange, 503, "this node does not run the role " + role);
            Request request;
            if (read_request(call, request)) relay_order<Reply>(call, actor, request);
          }};
}

}  // namespace dunlin::assembly
