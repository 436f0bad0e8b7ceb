/// THRESHOLD TUNER: raises a node's thresholds while they make clients run out of attempts, and
/// lowers them while the node is overloaded (B4, docs/decisions/0053). Pure.
#pragma once

#include "runtime/balance/acceptance.hpp"

#include <algorithm>

namespace dunlin::balance {

class threshold_tuner {
public:
  /// A refusal of an earlier attempt only spreads the load, so it is no reason to relax.
  void on_verdict(const acceptance& by, const offer& what, const verdict& said) {
    ++offers_;
    if (said.why == refusal::over_threshold && what.attempt >= by.steps.size()) ++final_refusals_;
  }

  /// Takes one step for each sample of the load.
  void on_sample(const acceptance& by, double level) {
    if (!by.adaptive)
      steps_ = 0;
    else if (level > by.ceiling)
      steps_ -= 8;
    else if (final_refusals_ * offers_per_refusal > offers_)
      steps_ += 4;
    else
      steps_ -= std::clamp(steps_, -1, 1);
    steps_ = std::clamp(steps_, -steps_max, steps_max);
    offers_ = final_refusals_ = 0;
  }

  double adjustment() const { return steps_ * step; }

private:
  static constexpr double step = 0.005;
  static constexpr int steps_max = 50;
  static constexpr std::uint64_t offers_per_refusal = 20;

  int steps_ = 0;
  std::uint64_t offers_ = 0, final_refusals_ = 0;
};

}  // namespace dunlin::balance
