/// TWO-WAY WORKLOAD: the buckets "left" and "right" lie in different regions, and replicate to each
/// other. Clients write the same keys in both, while policies stall either rule for a while.
#pragma once

#include "runtime/task.hpp"
#include "tests/trials/regions/standby_world.hpp"

namespace dunlin::testkit {

class two_way_workload {
public:
  explicit two_way_workload(standby_world& world) : world_(world), random_(world.seed() + 11) {}

  /// The role of `standby_world::make_role` must exist.
  void begin();
  void stop() { is_stopping_ = true; }
  bool finished() const { return std::ranges::all_of(tasks_, &coro::task<void>::done); }
  /// Ends the stalls, waits for the rules, and returns the ways in which the buckets differ.
  std::vector<std::string> check();

private:
  struct side {
    std::string bucket, region;
  };

  coro::async<virtual_cluster::answer> send(const side& to, const std::string& method,
                                            const std::string& key, const std::string& query,
                                            const std::string& body);
  coro::async<bool> rest(std::chrono::milliseconds span);
  coro::task<void> write(side to);
  coro::task<void> upload(side to, std::string key, std::string body);
  coro::task<void> stall(side into);
  /// Returns what identifies each version of each key, the current one first.
  std::map<std::string, std::vector<std::string>> versions_in(const side& of);
  std::string read_current(const side& of, const std::string& key);

  standby_world& world_;
  std::mt19937_64 random_;
  std::array<side, 2> sides_{{{"left", first_site}, {"right", second_site}}};
  bool is_stopping_ = false;
  std::vector<coro::task<void>> tasks_;
};

}  // namespace dunlin::testkit
