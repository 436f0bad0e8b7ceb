/// BULK LIMITS: how much may be under way and wait on the bulk link (decision 0080). The real and
/// the simulated link both count with these classes. Pure.
#pragma once

#include "runtime/links/bulk/bulk.hpp"

#include <cstddef>
#include <cstdint>

namespace dunlin::links {

/// A bound on a number of messages and on the bytes of their bodies.
struct bulk_bound {
  std::size_t messages = 0;
  std::size_t bytes = 0;
};

struct bulk_limits {
  bulk_bound open{256, 64u << 20};       ///< requests under way in one lane to one peer
  bulk_bound waiting{1024, 256u << 20};  ///< requests that wait for room in that lane
  bulk_bound served{4096, 512u << 20};   ///< unanswered requests of all peers
  bulk_bound answers{4096, 512u << 20};  ///< unsent answers with a body, to all peers
};

/// Each lane to a peer has its own limits and connections, so that none waits for another.
enum class bulk_lane : std::uint8_t { writes, reads, background };
inline constexpr std::size_t bulk_lanes = 3;

inline bulk_lane lane_of(const bulk_message& request) {
  if (request.is_background) return bulk_lane::background;
  return request.body_bytes() > 0 ? bulk_lane::writes : bulk_lane::reads;
}

/// Returns what a request keeps in memory. A fragment keeps its whole stripe.
inline std::size_t held_bytes(const bulk_message& request) {
  const auto lent = request.lender ? request.lender->size() : request.front.size();
  return lent + (request.body ? request.body->size() : 0);
}

/// Counts messages against a bound. The first message always has room.
class bulk_budget {
public:
  explicit bulk_budget(bulk_bound bound) : bound_(bound) {}

  bool has_room(std::size_t bytes) const {
    if (used_.messages == 0) return true;
    return used_.messages < bound_.messages && (bytes == 0 || used_.bytes + bytes <= bound_.bytes);
  }
  void add(std::size_t bytes) { used_ = {used_.messages + 1, used_.bytes + bytes}; }
  void remove(std::size_t bytes) { used_ = {used_.messages - 1, used_.bytes - bytes}; }

private:
  bulk_bound bound_;
  bulk_bound used_;
};

}  // namespace dunlin::links
