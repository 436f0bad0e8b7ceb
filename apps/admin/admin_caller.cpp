#include "apps/admin/admin_caller.hpp"

#include "apps/admin/admin_http.hpp"
#include "messages/error.hpp"
#include "runtime/ask.hpp"
#include "runtime/audit/recorded_exchange.hpp"

#include <caf/event_based_actor.hpp>

namespace dunlin::assembly {

static constexpr auto vouched_caller_header = "Dunlin-Caller";
/// It exceeds the time for which the registrar waits for a command and then for a query.
static constexpr std::chrono::seconds registrar_timeout{12};

std::string bearer_of(const http::request& request) {
  constexpr std::string_view scheme = "Bearer ";
  const auto* given = request.find("Authorization");
  return given && given->starts_with(scheme) ? given->substr(scheme.size()) : "";
}

std::string audit_name_of(const operators::Caller& caller) {
  if (!caller.name().empty()) return "operator:" + caller.name();
  return caller.may_change() ? "token:admin" : "token:reading";
}

void authenticate(caf::actor_system& system, const role_handles& roles, operators::claim given,
                  std::function<void(const operators::verdict&)> done) {
  const auto registrar = roles.find<operators::registrar_actor>(operators::registrar_role);
  if (!registrar)
    return done({"this node has not joined its cluster yet, so it knows no operators", true});
  system.spawn(
      [registrar, given = std::move(given), done = std::move(done)](caf::event_based_actor* self) {
        ask(
            self, registrar, registrar_timeout, given,
            [done](const operators::verdict& said) { done(said); },
            [done](const caf::error& why) {
              done({dunlin::render(why), true});
            });
      });
}

bool admit_caller(const http::exchange_ptr& exchange, const operators::verdict& said,
                  bool wants_change) {
  if (auto* record = audit::record_of(exchange); record && !said.caller.name().empty()) {
    record->caller = audit_name_of(said.caller);
    if (!said.caller.token_id().empty())
      record->details.emplace_back("token_id", said.caller.token_id());
  }
  if (!said.refusal.empty())
    refuse(exchange, said.for_now ? 503 : 401, said.refusal);
  else if (said.is_limited && wants_change)
    refuse(exchange, 503,
           "the root partition does not answer, so named operators may only read; in an "
           "emergency, use the admin token");
  else
    return true;
  return false;
}

void vouch_for(const operators::Caller& caller, http::request& request) {
  request.on_behalf_of = audit_name_of(caller);
  request.headers.push_back({vouched_caller_header, caller.SerializeAsString()});
}

operators::Caller vouched_caller(const http::request& request) {
  const auto* given = request.on_behalf_of.empty() ? nullptr : request.find(vouched_caller_header);
  operators::Caller caller;
  return given && caller.ParseFromString(*given) ? caller : operators::Caller();
}

}  // namespace dunlin::assembly
