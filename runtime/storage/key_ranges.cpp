#include "runtime/storage/key_ranges.hpp"

#include <iterator>
#include <utility>

namespace dunlin {

/// A node of the map, and what the allocator adds to it and to its two strings.
static constexpr std::uint64_t range_overhead_bytes = 128;

const std::string* key_ranges::end_of(std::string_view key) const {
  const auto next = ends_.upper_bound(key);
  if (next == ends_.begin()) return nullptr;
  const auto& end = std::prev(next)->second;
  return is_before(key, end) ? &end : nullptr;
}

void key_ranges::add(std::string_view first, std::string end) {
  if (!is_before(first, end)) return;
  const auto reaches = [](std::string_view its_end, std::string_view key) {
    return its_end.empty() || key <= its_end;
  };
  std::string from(first);
  auto at = ends_.upper_bound(first);
  if (at != ends_.begin() && reaches(std::prev(at)->second, first)) --at;
  while (at != ends_.end() && reaches(end, at->first)) {
    const auto joined = take(at++);
    if (joined.key() < from) from = std::move(joined.key());
    if (!end.empty() && is_before(end, joined.mapped())) end = std::move(joined.mapped());
  }
  insert(at, std::move(from), std::move(end));
}

void key_ranges::remove(std::string_view key) {
  const auto next = ends_.upper_bound(key);
  if (next == ends_.begin() || !is_before(key, std::prev(next)->second)) return;
  const auto cut = take(std::prev(next));
  if (cut.key() < key) insert(next, std::move(cut.key()), std::string(key));
  if (auto rest = after(key); is_before(rest, cut.mapped()))
    insert(next, std::move(rest), std::move(cut.mapped()));
}

void key_ranges::insert(range_map::const_iterator before, std::string first, std::string end) {
  bytes_ += first.size() + end.size() + range_overhead_bytes;
  ends_.emplace_hint(before, std::move(first), std::move(end));
}

key_ranges::range_map::node_type key_ranges::take(range_map::const_iterator range) {
  bytes_ -= range->first.size() + range->second.size() + range_overhead_bytes;
  return ends_.extract(range);
}

}  // namespace dunlin
