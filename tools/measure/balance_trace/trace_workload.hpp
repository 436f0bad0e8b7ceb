/// TRACE WORKLOAD: a generated trace as the clients of a modelled fleet.
#pragma once

#include "apps/balance_model/workload.hpp"
#include "tools/measure/balance_trace/trace.hpp"

namespace dunlin::balance_model {

/// The trace, scaled so that its mean demand loads `capacity` unit nodes to `load`; network to 0.8
/// of that and memory to 0.65, so that the processor is what is scarce.
class trace_workload final : public workload {
public:
  trace_workload(const balance_trace::trace& of, double capacity, double load);
  const std::vector<client>& clients() const override { return clients_; }
  double demand(std::size_t of, double time) override { return meters_[of].at(time) / unit_; }

private:
  double unit_;
  std::vector<client> clients_;
  std::vector<balance_trace::demand_meter> meters_;
};

}  // namespace dunlin::balance_model
