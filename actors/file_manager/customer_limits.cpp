#include "actors/file_manager/customer_limits.hpp"

#include "messages/files/customer_calls.hpp"
#include "messages/files/snapshots.hpp"
#include "runtime/files/export_limits.hpp"

#include <fmt/format.h>

namespace dunlin::files {

std::string beyond_limits(const tenants::FileLimits& limits, const BucketOrder& order) {
  const auto* call = find_customer_call(order.action());
  if (!call) return "only an operator can give that order";
  if (call->method == "GET" || (order.action() == BucketOrder::DELETE_SNAPSHOT &&
                                order.snapshot().starts_with(undo_snapshot_prefix)))
    return {};
  if (limits.buckets() == 0)
    return "the operator does not let this account manage file buckets in this region";
  if (call->selector.starts_with("dunlin-snapshot") && limits.snapshots() == 0)
    return "the operator does not let this account manage snapshots";
  if (!order.class_name().empty() && std::ranges::count(limits.classes(), order.class_name()) == 0)
    return limits.classes().empty() ? "the operator does not let this account choose a class"
                                    : fmt::format("this account may choose only the classes {}",
                                                  fmt::join(limits.classes(), ", "));
  const auto& uploads = order.files().uploads();
  auto why = export_beyond_limits(limits, order.files());
  return why.empty() && uploads.has_owner() ? ids_beyond_limits(limits, uploads.owner()) : why;
}

}  // namespace dunlin::files
