/// The settings by which a cluster moves data without an order. A file that leaves them out gets
/// defaults that depend on the release with which its cluster was founded.
#pragma once

#include "runtime/topology/topology.hpp"

namespace dunlin::topology {

/// Clusters that were founded with an earlier release have all four settings off by default.
inline constexpr std::uint32_t release_of_healing_defaults = 18;

/// Zero switches a setting off.
struct healing {
  std::chrono::milliseconds lost_after{0};
  std::uint64_t split_bytes = 0;
  std::uint32_t split_rate = 0;
  double free_min = 0;
};

inline constexpr healing recommended_healing{std::chrono::hours(1), std::uint64_t{4} << 30U, 4000,
                                             0.1};

/// The values that the file gives.
struct healing_keys {
  std::optional<std::chrono::milliseconds> lost_after;
  std::optional<std::uint64_t> split_bytes;
  std::optional<std::uint32_t> split_rate;
  std::optional<double> free_min;

  healing in_force(std::uint32_t founding_release) const;
  /// Returns a line with the recommended value for each key that the file leaves out.
  std::vector<std::string> recommendations() const;
};

}  // namespace dunlin::topology
