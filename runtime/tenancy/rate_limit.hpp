/// RATE LIMIT: one node's token bucket for a limit that all access nodes share. Pure.
#pragma once

#include <chrono>
#include <map>
#include <string>

namespace dunlin::tenants {

class rate_limit {
public:
  using time = std::chrono::milliseconds;

  /// Adds the tokens that are due, up to those of one second. A limit of 0 means none.
  void refill(time now, double per_second);
  /// The bucket may go into debt.
  void take(double amount);
  /// Returns how long it takes to pay the debt.
  time delay() const;

  /// Returns what was taken since the last call, or infinity if the limit has held anything back.
  double take_need(time now);
  void on_peer(time now, const std::string& node, double need) { peers_[node] = {now, need}; }
  bool is_idle(time now);

private:
  struct peer {
    time heard;
    double need;
  };

  void forget_silent(time now);
  double own_part(double per_second) const;

  double rate_ = 0, tokens_ = 0, need_ = 0;
  time refilled_{};
  std::map<std::string, peer> peers_;
};

}  // namespace dunlin::tenants
