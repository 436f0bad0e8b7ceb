#include "apps/balance_model/workload.hpp"

#include <utility>

namespace dunlin::balance_model {

recorded_workload::recorded_workload(std::vector<recorded_client> all) {
  for (auto& one : all) {
    clients_.push_back(one.of);
    demands_.push_back(std::move(one.demand));
  }
  cursors_.resize(clients_.size());
}

}  // namespace dunlin::balance_model
