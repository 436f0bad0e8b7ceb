#include "actors/discovery/neighbours.hpp"

#include <algorithm>
#include <bit>
#include <set>

namespace dunlin::discovery {

namespace {

constexpr std::size_t rings_min = 3;
/// The neighbour on one side of a ring, and its substitutes.
constexpr std::size_t nodes_tried = 9;

/// Returns the nodes that may be nearest to `own`. Their positions are counted from it.
std::vector<ring_place> places_around(const member_table& view, std::size_t ring,
                                      std::uint64_t own) {
  const auto& founders = view.founders().rings[ring];
  const auto count = founders.size();
  const auto next = static_cast<std::size_t>(
      std::ranges::lower_bound(founders, own, {}, &ring_place::position) - founders.begin());
  std::vector<ring_place> all;
  const auto taken = std::min(count, 2 * nodes_tried + 1);
  for (std::size_t i = 0; i < taken; ++i)
    all.push_back(founders[(next + count - taken / 2 + i) % count]);
  for (auto node = count; node < view.nodes(); ++node)
    all.push_back({position_of(view.node(node).key, ring), node});
  for (auto& one : all)
    one.position -= own;
  std::erase_if(all, [](const ring_place& one) { return one.position == 0; });
  std::ranges::sort(all);
  return all;
}

void take_nearest(const member_table& view, const std::vector<ring_place>& places,
                  std::set<std::string>& into) {
  for (std::size_t i = 0; i < std::min(places.size(), nodes_tried); ++i) {
    const auto& one = view.node(places[i].node);
    const auto is_there = one.state == health::alive || one.state == health::suspected;
    if (i == 0 || is_there) into.insert(one.key);
    if (is_there) return;
  }
}

}  // namespace

std::vector<std::string> neighbours_of(const member_table& view, const std::string& self) {
  const auto rings =
      std::clamp<std::size_t>(std::bit_width(view.nodes()) / 2, rings_min, rings_max);
  std::set<std::string> all;
  for (std::size_t ring = 0; ring < rings; ++ring) {
    auto places = places_around(view, ring, position_of(self, ring));
    take_nearest(view, places, all);
    std::ranges::reverse(places);
    take_nearest(view, places, all);
  }
  return {all.begin(), all.end()};
}

}  // namespace dunlin::discovery
