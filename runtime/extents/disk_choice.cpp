#include "runtime/extents/disk_choice.hpp"
#include "messages/set_id.hpp"

#include <algorithm>
#include <cmath>
#include <functional>
#include <numeric>

namespace dunlin::extents {

namespace {

/// A spinning disk takes about as long to seek as to read four of these.
constexpr std::uint64_t long_page_min = 256U << 10U;

// Of a disk's capacity. A fast one is kept freer than hot pages ask for, so these always find room.
constexpr double free_for_new = 0.1, free_for_hot = 0.2, free_of_fast = 0.3;
constexpr double uneven = 0.1;

double free_part(const disk_facts& one, std::uint64_t less = 0, std::uint64_t more = 0) {
  if (one.capacity == 0 || one.room + more < less) return 0;
  return static_cast<double>(one.room + more - less) / static_cast<double>(one.capacity);
}

using disk_test = std::function<bool(const disk_facts&)>;

/// Rendezvous hashing: a number above 0 and below 1. The highest one wins.
double disk_score(std::uint64_t lot, std::size_t place) {
  auto x = lot + (place + 1) * 0x9e3779b97f4a7c15ULL;  // SplitMix64
  x = (x ^ x >> 30U) * 0xbf58476d1ce4e5b9ULL;
  x = (x ^ x >> 27U) * 0x94d049bb133111ebULL;
  return (static_cast<double>((x ^ x >> 31U) >> 12U) + 0.5) * 0x1p-52;
}

std::optional<std::size_t> draw(disk_row disks, std::uint64_t lot, const disk_test& fits) {
  std::vector<std::pair<double, std::size_t>> ranks;
  for (std::size_t place = 0; place < disks.size(); ++place)
    if (const auto& one = disks[place]; !one.drains && one.room > 0 && fits(one))
      ranks.emplace_back(-std::log(disk_score(lot, place)) / static_cast<double>(one.room), place);
  if (ranks.empty()) return std::nullopt;
  std::ranges::sort(ranks);
  const auto first = ranks[0].second, second = ranks.size() > 1 ? ranks[1].second : first;
  return disks[second].queued < disks[first].queued ? second : first;
}

}  // namespace

std::vector<std::size_t> disk_order(std::size_t disks, std::uint64_t lot) {
  std::vector<std::size_t> order(disks);
  std::iota(order.begin(), order.end(), std::size_t{0});
  std::ranges::sort(order, std::greater{}, [lot](auto place) { return disk_score(lot, place); });
  return order;
}

std::optional<std::size_t> disk_for_new(disk_row disks, std::uint64_t length, std::uint64_t lot) {
  const auto is_roomy = [](const disk_facts& one) { return free_part(one) >= free_for_new; };
  const auto is_best = [&](const disk_facts& one) {
    return is_roomy(one) && one.slow == (length >= long_page_min);
  };
  if (const auto best = draw(disks, lot, is_best)) return best;
  if (const auto roomy = draw(disks, lot, is_roomy)) return roomy;
  return draw(disks, lot, [](const disk_facts&) { return true; });
}

std::vector<disk_facts> disks_for_page(disk_row disks, std::string_view page) {
  std::vector all(disks.begin(), disks.end());
  const auto wants_slow = classes::has_mark(page, classes::hdd_mark);
  const auto suits = [&](const disk_facts& one) {
    return one.slow == wants_slow && free_part(one) >= free_for_new;
  };
  if ((wants_slow || classes::has_mark(page, classes::ssd_mark)) && draw(disks, 0, suits))
    for (auto& one : all)
      if (one.slow != wants_slow) one.room = 0;
  return all;
}

// Each is judged as it would be afterwards: no page goes back and forth.
std::optional<std::size_t> disk_for_cold(disk_row disks, std::size_t from, std::uint64_t length,
                                         std::uint64_t lot) {
  const auto& source = disks[from];
  if (source.drains) return disk_for_new(disks, length, lot);
  return draw(disks, lot, [&](const disk_facts& one) {
    const auto left = free_part(one, length);
    if (one.slow == source.slow) return left > free_part(source, 0, length) + uneven;
    if (one.slow) return free_part(source) < free_of_fast && left >= free_for_new + uneven;
    return free_part(source) < free_for_new && left >= free_of_fast + uneven;
  });
}

std::optional<std::size_t> disk_for_hot(disk_row disks, std::size_t from, std::uint64_t length) {
  if (!disks[from].slow) return std::nullopt;
  return draw(disks, length, [&](const disk_facts& one) {
    return !one.slow && free_part(one, length) >= free_for_hot;
  });
}

}  // namespace dunlin::extents
