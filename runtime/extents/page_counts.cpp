#include "runtime/extents/page_counts.hpp"

#include <utility>

namespace dunlin::extents {

group_counts& page_counts::change(std::string_view page, const page_place& where) {
  const count_group group{where.replica_set, digest_range(page) / ranges_in_a_group};
  changed_.insert(group);
  return groups_[group];
}

void page_counts::add(std::string_view page, const page_place& where) {
  auto& counts = change(page, where);
  counts.ranges.at(digest_range(page) % ranges_in_a_group).add(page);
  counts.bytes += where.length;
  ++pages_;
  bytes_ += where.length;
}

void page_counts::remove(std::string_view page, const page_place& where) {
  auto& counts = change(page, where);
  counts.ranges.at(digest_range(page) % ranges_in_a_group).remove(page);
  counts.bytes -= where.length;
  --pages_;
  bytes_ -= where.length;
}

void page_counts::load(const count_group& group, const group_counts& counts) {
  groups_[group] = counts;
  bytes_ += counts.bytes;
  for (const auto& range : counts.ranges)
    pages_ += range.pages;
}

std::map<count_group, group_counts> page_counts::take_changes() {
  std::map<count_group, group_counts> changes;
  for (const auto& group : std::exchange(changed_, {}))
    if ((changes[group] = groups_[group]) == group_counts{}) groups_.erase(group);
  return changes;
}

range_digests page_counts::digests_of(std::uint32_t replica_set) const {
  range_digests all;
  for (auto at = groups_.lower_bound({replica_set, 0});
       at != groups_.end() && at->first.first == replica_set; ++at) {
    all.resize(digest_ranges);
    for (std::size_t range = 0; range < ranges_in_a_group; ++range)
      all.at((at->first.second * ranges_in_a_group) + range) = at->second.ranges.at(range);
  }
  return all;
}

std::map<std::uint32_t, std::uint64_t> page_counts::bytes_by_set() const {
  std::map<std::uint32_t, std::uint64_t> all;
  for (const auto& [group, counts] : groups_)
    if (counts.bytes > 0) all[group.first] += counts.bytes;
  return all;
}

}  // namespace dunlin::extents
