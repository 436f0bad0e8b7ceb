/// WORKLOAD of a modelled fleet: clients that come, use more or less, and go.
#pragma once

#include <cstddef>
#include <vector>

namespace dunlin::balance_model {

struct client {
  double begins = 0;  ///< seconds
  double ends = 0;
  double net = 1;     ///< network used for each unit of demand
  double memory = 0;  ///< parts of a unit node's, held all the time
};

class workload {
public:
  virtual ~workload() = default;
  virtual const std::vector<client>& clients() const = 0;  ///< by `begins`
  /// In unit nodes. Of one client, times never go back.
  virtual double demand(std::size_t of, double time) = 0;
};

/// From `at` on, in seconds, a client uses so many unit nodes.
struct demand_step {
  double at = 0;
  double demand = 0;
};

/// What was recorded: each client's demand as it was seen.
class recorded_workload final : public workload {
public:
  struct recorded_client {
    client of;
    std::vector<demand_step> demand;  ///< by time
  };
  explicit recorded_workload(std::vector<recorded_client> all);
  const std::vector<client>& clients() const override { return clients_; }
  double demand(std::size_t of, double time) override {
    const auto& steps = demands_[of];
    auto& next = cursors_[of];
    while (next < steps.size() && steps[next].at <= time)
      ++next;
    return next == 0 ? 0 : steps[next - 1].demand;
  }

private:
  std::vector<client> clients_;
  std::vector<std::vector<demand_step>> demands_;
  std::vector<std::size_t> cursors_;
};

}  // namespace dunlin::balance_model
