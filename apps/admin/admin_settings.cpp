#include "apps/admin/handlers.hpp"

#include "messages/cluster_settings/desk.hpp"
#include "runtime/topology/known_keys.hpp"

namespace dunlin::assembly {

void change_settings(const admin_call& call) {
  using namespace cluster_settings;
  // A topology file has up to 1 MiB, and grows as JSON.
  constexpr std::size_t body_bytes_max = 4U << 20U;
  if (!admit_change(call.exchange, call.may_change)) return;
  const auto desk = call.options.roles.find<desk_actor>(desk_role);
  if (!desk) return refuse(call.exchange, 503, "this node has not joined its cluster yet");
  const auto relay = [call, desk](std::string body) {
    auto whole = call;
    whole.body = std::move(body);
    SettingsOrder order;
    if (!read_request(whole, order)) return;
    order.set_is_personal(!call.caller.name().empty());
    order.set_caller(order.is_personal() ? audit_name_of(call.caller) : "token:admin");
    relay_order<SettingsReport>(whole, desk, order);
  };
  read_body(call.exchange, relay, body_bytes_max);
}

void show_setting_keys(const admin_call& call) {
  boost::json::object all;
  for (const auto& [key, about] : topology::list_cluster_keys())
    all[key] = {{"values", about.values}, {"default", about.otherwise}};
  respond_json(call.exchange, boost::json::serialize(all));
}

}  // namespace dunlin::assembly
