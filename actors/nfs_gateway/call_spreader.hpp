/// CALL SPREADER: chooses the gateway of each call (docs/decisions/0083). Small calls that arrive
/// one after another stay together, so that their gateway can batch them. Thread safe.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>

namespace dunlin::nfs {

class call_spreader {
public:
  /// A gateway gets so many calls in a row, or calls with so many bytes, and then the next one
  /// does.
  static constexpr std::size_t run_calls = 32, run_bytes = 512U << 10U;

  explicit call_spreader(std::size_t gateways) : gateways_(gateways) {}

  /// `bytes` is the size of the call and its reply.
  std::size_t choose(std::size_t bytes) {
    return dealt_.fetch_add(std::clamp(bytes, run_bytes / run_calls, run_bytes)) / run_bytes %
           gateways_;
  }

private:
  const std::size_t gateways_;
  std::atomic<std::uint64_t> dealt_ = 0;
};

}  // namespace dunlin::nfs
