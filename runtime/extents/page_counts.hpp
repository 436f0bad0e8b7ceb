/// PAGE COUNTS: the number, the bytes and the digests of the pages that one disk holds, and the
/// rows in which the index keeps them. A replica set has at most 16 such rows. Pure.
#pragma once

#include "messages/page_digest.hpp"
#include "runtime/extents/index_rows.hpp"

#include <map>
#include <set>

namespace dunlin::extents {

class page_counts {
public:
  void add(std::string_view page, const page_place& where);
  void remove(std::string_view page, const page_place& where);

  void load(const count_group& group, const group_counts& counts);
  /// Returns the groups that have changed since the last call.
  std::map<count_group, group_counts> take_changes();

  std::uint64_t pages() const { return pages_; }
  std::uint64_t bytes() const { return bytes_; }
  /// Empty: no page of the set is held.
  range_digests digests_of(std::uint32_t replica_set) const;
  std::map<std::uint32_t, std::uint64_t> bytes_by_set() const;

private:
  group_counts& change(std::string_view page, const page_place& where);

  std::map<count_group, group_counts> groups_;
  std::set<count_group> changed_;
  std::uint64_t pages_ = 0;
  std::uint64_t bytes_ = 0;
};

}  // namespace dunlin::extents
