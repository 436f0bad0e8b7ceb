/// NODE LEASES: what all leaders of a node share about the leases that they lend. Thread safe.
#pragma once

#include <array>
#include <atomic>
#include <chrono>
#include <cstdint>

namespace dunlin::leases {

using time = std::chrono::microseconds;
/// The hash of a table and a prefix of keys. A collision only causes a needless recall.
using row_hash = std::uint64_t;

/// A row that has changed within this time is likely to change again, and gets no lease.
inline constexpr time quiet_time = std::chrono::seconds(2);

class node_leases {
public:
  std::atomic<std::size_t> rows = 0;  ///< that are lent, counted once for each holder

  /// A later change may take the slot of this one. Forgetting it only causes a recall.
  void note_change(time now, row_hash row) {
    changes_[row % changes_.size()].store(tag_of(row) | wrapping_ms(now),
                                          std::memory_order_relaxed);
  }
  bool is_busy(time now, row_hash row) const {
    const auto last = changes_[row % changes_.size()].load(std::memory_order_relaxed);
    return (last & tag_bits) == tag_of(row) &&
           wrapping_ms(now) - static_cast<std::uint32_t>(last) < wrapping_ms(quiet_time);
  }

private:
  static constexpr std::uint64_t tag_bits = ~std::uint64_t{UINT32_MAX};
  static std::uint64_t tag_of(row_hash row) { return row & tag_bits; }
  static std::uint32_t wrapping_ms(time at) {
    return static_cast<std::uint32_t>(std::chrono::floor<std::chrono::milliseconds>(at).count());
  }

  std::array<std::atomic<std::uint64_t>, 65'536> changes_{};
};

}  // namespace dunlin::leases
