#include "runtime/tenancy/rate_limit.hpp"

#include <algorithm>
#include <cmath>
#include <utility>
#include <vector>

namespace dunlin::tenants {

static constexpr std::chrono::milliseconds need_lifetime{2500};

void rate_limit::forget_silent(time now) {
  std::erase_if(peers_, [&](const auto& one) { return now - one.second.heard > need_lifetime; });
}

// Max-min fairness: a node that needs less than an equal part leaves the rest to the others.
double rate_limit::own_part(double per_second) const {
  std::vector<double> needs;
  for (const auto& [node, one] : peers_)
    needs.push_back(one.need);
  std::ranges::sort(needs);
  for (auto nodes = static_cast<double>(needs.size() + 1); const auto need : needs)
    per_second -= std::min(need, per_second / nodes--);
  return per_second;
}

void rate_limit::refill(time now, double per_second) {
  forget_silent(now);
  const auto is_new = std::exchange(rate_, own_part(per_second)) == 0;
  const auto passed = std::chrono::duration<double>(now - std::exchange(refilled_, now)).count();
  tokens_ = is_new || rate_ == 0 ? rate_ : std::min(rate_, tokens_ + (rate_ * passed));
}

void rate_limit::take(double amount) {
  if (rate_ == 0) return;
  tokens_ -= amount;
  need_ = tokens_ < 0 ? INFINITY : need_ + amount;
}

rate_limit::time rate_limit::delay() const {
  return time(tokens_ < 0 ? std::llround(-1000 * tokens_ / rate_) : 0);
}

double rate_limit::take_need(time now) {
  const auto need = std::exchange(need_, 0);
  return now - refilled_ < delay() ? INFINITY : need;
}

bool rate_limit::is_idle(time now) {
  forget_silent(now);
  return peers_.empty() && now - refilled_ > delay() + need_lifetime;
}

}  // namespace dunlin::tenants
