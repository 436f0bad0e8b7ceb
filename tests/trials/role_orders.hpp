/// Asks a role of a simulated node, as the admin API would.
#pragma once

#include "apps/testkit/virtual_cluster.hpp"
#include "runtime/ask.hpp"

#include <caf/event_based_actor.hpp>

namespace dunlin::testkit {

using namespace std::chrono_literals;

template <class Report, class Role, class Order>
void order_role(virtual_cluster& in, const Role& role, const Order& order, Report silence,
                std::function<void(const Report&)> done) {
  const auto tell = [&in, done](const Report& report) {
    in.time().events().after(0s, [done, report] { done(report); });
  };
  silence.set_refusal("no answer");
  if (!role) return tell(silence);
  in.time().system().spawn([=](caf::event_based_actor* self) {
    dunlin::ask(self, role, 50s, order, tell, [=](const caf::error&) { tell(silence); });
  });
}

template <class Value>
Value wait_for_callback(virtual_cluster& in,
                        const std::function<void(std::function<void(const Value&)>)>& begin) {
  const auto heard = std::make_shared<std::optional<Value>>();
  begin([heard](const Value& value) { *heard = value; });
  if (!in.time().run_until([&] { return heard->has_value(); }, 120s))
    throw std::runtime_error{"a call has no answer"};
  return **heard;
}

}  // namespace dunlin::testkit
