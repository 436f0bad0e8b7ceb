#include "apps/admin/admin_faults.hpp"

#include "apps/assembly/fault_status.hpp"
#include "runtime/observe/log.hpp"

#include <fmt/format.h>
#include <boost/json.hpp>

namespace dunlin::assembly {

void show_faults(const admin_call& call) {
  const auto& loss = *call.options.loss;
  respond_json(call.exchange, to_json(fault_status{call.options.fixed.name, loss.fraction(),
                                                   loss.batches(), loss.acks()}));
}

void set_faults(const admin_call& call) {
  boost::system::error_code error;
  const auto wish = boost::json::parse(call.body, error);
  const auto* said = wish.is_object() ? wish.as_object().if_contains("cache_update_loss") : nullptr;
  const auto fraction = said ? said->to_number<double>(error) : 0;
  if (!said || error || !call.options.loss->set(fraction))
    return refuse(call.exchange, 400, "send {\"cache_update_loss\": x} with 0 <= x < 1");
  log::warn("node.message_loss_set", {{"fraction", fmt::format("{}", fraction)}});
  show_faults(call);
}

}  // namespace dunlin::assembly
