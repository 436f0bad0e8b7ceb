#include "actors/storage_node/repair_order.hpp"

#include <algorithm>
#include <utility>

namespace dunlin {

static std::size_t count_incomplete(const std::map<node_id, std::uint64_t>& counts) {
  // Writes are under way, and the nodes are not counted at the same moment.
  constexpr std::uint64_t slack_pages = 16, slack_share = 64;
  std::uint64_t most = 0;
  for (const auto& [node, pages] : counts)
    most = std::max(most, pages);
  return static_cast<std::size_t>(std::ranges::count_if(counts, [&](const auto& one) {
    return one.second + slack_pages + (most / slack_share) < most;
  }));
}

set_ranks repair_order::rank(const std::vector<own_set>& sets) {
  auto before = std::exchange(counts_, {});
  set_ranks ranks;
  for (const auto& set : sets) {
    auto& counts = counts_[set.id];
    for (const auto& node : set.sources)
      counts.insert(before[set.id].extract(node));
    // Its stripes would all fail. A lone copy may still come from a node outside its set.
    if (set.needed > 1 && set.sources.size() < set.needed) continue;
    const auto whole = set.sources.size() - count_incomplete(counts);
    ranks[set.id] = static_cast<std::uint32_t>(whole - std::min(whole, set.needed));
  }
  return ranks;
}

}  // namespace dunlin
