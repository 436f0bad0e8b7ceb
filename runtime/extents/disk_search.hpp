/// DISK SEARCH: says which of a node's disks to ask next for a page. A page may be on two disks and
/// whole on only one, and it may move during the search. Waits for no disk.
#pragma once

#include "runtime/extents/disk_pool.hpp"

namespace dunlin::extents {

class disk_search {
public:
  /// The pool outlives the search. Null: the node has one disk.
  disk_search(const disk_pool* pool, std::string page);

  /// None: the search has failed.
  std::optional<std::size_t> disk() const;
  /// That disk has not given the page.
  void on_failure(ec why);
  /// Why the search has failed. It is not_found only if no disk that is in use holds the page.
  ec failure() const { return failure_; }

private:
  void begin();

  const disk_pool* pool_;
  std::string page_;
  std::uint64_t moves_ = 0;
  std::vector<std::size_t> left_;
  ec failure_ = ec::not_found;
};

}  // namespace dunlin::extents
