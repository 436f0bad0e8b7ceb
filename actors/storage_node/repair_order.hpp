/// REPAIR ORDER: ranks a node's replica sets by how many more nodes each may lose, so that repair
/// takes the least protected data first (docs/decisions/0079). Pure.
#pragma once

#include "messages/vocabulary.hpp"

#include <cstdint>
#include <map>
#include <vector>

namespace dunlin {

/// By replica set. The lowest rank goes first.
using set_ranks = std::map<std::uint32_t, std::uint32_t>;

/// The rank of what only moves, and of what cannot be repaired just now.
inline constexpr std::uint32_t last_rank = UINT32_MAX;

inline std::uint32_t rank_of(const set_ranks& ranks, std::uint32_t set) {
  const auto found = ranks.find(set);
  return found == ranks.end() ? last_rank : found->second;
}

class repair_order {
public:
  struct own_set {
    std::uint32_t id = 0;
    std::vector<node_id> sources;  ///< its other nodes that are connected
    std::size_t needed = 1;        ///< of them, to restore a page
  };

  /// A comparison has shown how many pages of the set the peer has.
  void on_count(std::uint32_t set, const node_id& peer, std::uint64_t pages) {
    counts_[set][peer] = pages;
  }

  /// A source does not count if it has clearly fewer pages than another, as after the loss of a
  /// disk. The counts of all other sets and nodes are forgotten.
  set_ranks rank(const std::vector<own_set>& sets);

private:
  std::map<std::uint32_t, std::map<node_id, std::uint64_t>> counts_;
};

}  // namespace dunlin
