#include "apps/admin/admin_kms.hpp"

#include "messages/kms/desk.hpp"

#include <sstream>

namespace dunlin::assembly {

static constexpr std::string_view kms_keys_path = "/kms-keys/";

static void show_kms_keys(const admin_call& call) {
  const auto manager = call.options.roles.find<kms::desk_actor>("key manager");
  if (!manager) return refuse(call.exchange, 503, "this node is still starting");
  kms::KeyOrder order;
  std::istringstream rest(call.path.substr(std::min(call.path.size(), kms_keys_path.size())));
  if (std::getline(rest, *order.mutable_tenant(), '/') && order.tenant() == "-")
    order.clear_tenant();
  std::getline(rest, *order.mutable_after());
  relay_order<kms::KeyReport>(call.system, manager, call.exchange, order);
}

admin_route kms_orders_route() {
  return in_console(route<kms::KeyOrder, kms::KeyReport, kms::desk_actor>(
      "POST", "/v1/kms", admin_token::admin, "key manager",
      "Creates, disables, enables and rotates the keys of SSE-KMS."));
}

admin_route kms_keys_route() {
  return in_console({"GET", kms_keys_path, admin_token::reading,
                     "Lists the keys of SSE-KMS as a `KeyReport`. Append `TENANT/NEXT` for one "
                     "tenant or another page. A dash stands for all tenants.",
                     show_kms_keys});
}

}  // namespace dunlin::assembly
