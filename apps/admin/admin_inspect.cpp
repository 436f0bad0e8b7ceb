#include "apps/admin/admin_inspect.hpp"

#include "actors/inspector/named_actor.hpp"
#include "actors/inspector/rights.hpp"
#include "apps/admin/admin_http.hpp"
#include "runtime/audit/recorded_exchange.hpp"
#include "runtime/observe/log.hpp"

#include <caf/event_based_actor.hpp>

namespace dunlin::assembly {

void serve_inspection(caf::actor_system& system, const inspector_actor& inspector, bool may_change,
                      const http::exchange_ptr& exchange, const std::string& body) {
  v1::Inspect wish;
  if (!wish.ParseFromString(body))
    return refuse(exchange, 400, "send a dunlin.v1.Inspect as Protobuf bytes");
  const auto needed = inspection::needed_for(wish);
  const auto allowed = may_change || needed == inspection::right::read;
  // A watch fetches several times a second; what it watches is logged when that changes.
  const auto severity = needed == inspection::right::unsafe || !allowed ? log::level::warn
                        : wish.watch().renews()                         ? log::level::debug
                                                                        : log::level::info;
  log::write(severity, "admin.called",
             {{"peer", exchange->request().peer},
              {"token", may_change ? "admin" : "reading"},
              {"call", inspection::summary(wish)},
              {"allowed", allowed}});
  if (auto* record = audit::record_of(exchange)) {
    if (needed != inspection::right::read) record->kind = audit::category::change;
    record->details.emplace_back("call", inspection::summary(wish));
  }
  if (!allowed) return refuse(exchange, 403, only_reads);
  system.spawn([exchange, inspector, wish](caf::event_based_actor* self) {
    ask(
        self, inspector, inspection::ask_timeout + std::chrono::seconds{1}, wish,
        [exchange](const v1::Inspected& answer) {
          respond(exchange, 200, "application/x-protobuf", answer.SerializeAsString());
        },
        [exchange](const caf::error& why) { refuse(exchange, 503, dunlin::render(why)); });
  });
}

}  // namespace dunlin::assembly
