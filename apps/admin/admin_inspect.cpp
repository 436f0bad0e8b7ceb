#include "apps/admin/handlers.hpp"

#include "actors/inspector/named_actor.hpp"
#include "actors/inspector/rights.hpp"
#include "runtime/audit/recorded_exchange.hpp"
#include "runtime/observe/log.hpp"

namespace dunlin::assembly {

void serve_inspection(const admin_call& call) {
  const auto& exchange = call.exchange;
  if (!call.options.inspector) return refuse(exchange, 404, "no such path");
  v1::Inspect wish;
  if (!wish.ParseFromString(call.body))
    return refuse(exchange, 400, "send a dunlin.v1.Inspect as Protobuf bytes");
  if (wish.has_watch() && !call.may_change) wish.mutable_watch()->clear_shows_keys();
  const auto needed = inspection::needed_for(wish);
  const auto allowed = call.may_change || needed == inspection::right::read;
  // A watch fetches several times a second; what it watches is logged when that changes.
  const auto severity = needed == inspection::right::unsafe || !allowed ? log::level::warn
                        : wish.watch().renews()                         ? log::level::debug
                                                                        : log::level::info;
  log::write(severity, "admin.called",
             {{"peer", exchange->request().peer},
              {"token", call.may_change ? "admin" : "reading"},
              {"call", inspection::summary(wish)},
              {"allowed", allowed}});
  if (auto* record = audit::record_of(exchange)) {
    if (needed != inspection::right::read) record->kind = audit::category::change;
    record->details.emplace_back("call", inspection::summary(wish));
  }
  if (!allowed) return refuse(exchange, 403, only_reads);
  ask_role(call, call.options.inspector, inspection::ask_timeout + std::chrono::seconds{1}, wish,
           [exchange](const v1::Inspected& answer) {
             respond(exchange, 200, "application/x-protobuf", answer.SerializeAsString());
           });
}

}  // namespace dunlin::assembly
