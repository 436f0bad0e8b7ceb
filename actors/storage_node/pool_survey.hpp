/// POOL SURVEY: answers a question about many pages on a node with several disks. It asks the
/// disks' own readers side by side, and merges their answers. A disk that lets a question time out
/// gets no further ones until it answers again. Internal to the folder.
#pragma once

#include "actors/storage_node/page_router.hpp"

#include <map>

namespace dunlin {

class pool_survey {
public:
  /// All three outlive the survey.
  pool_survey(extent_reader_actor::pointer self, extents::disk_pool& pool,
              const std::vector<disk_actors>& disks)
      : self_(self), pool_(pool), disks_(disks), lines_(disks.size()) {}

  /// Takes every question but `hash_of`.
  caf::result<v1::ListPagesReply> answer(const v1::ListPages& wish);
  /// Fails unless every page is either found or known to be missing.
  caf::result<missing_pages> answer(const find_missing& wish);

private:
  struct line {
    std::size_t open = 0;
    bool is_deaf = false;
  };
  using pages_by_disk = std::map<std::size_t, std::vector<std::string>>;

  template <class Outcome, class Wish, class Merge>
  caf::result<Outcome> ask_all(const std::map<std::size_t, Wish>& wishes,
                               std::chrono::milliseconds patience, Merge merge);
  void begin();
  void await_reader(std::size_t disk);
  pages_by_disk holders_of(const std::vector<std::string>& pages) const;

  caf::result<v1::ListPagesReply> list(const v1::ListPages& wish);
  caf::result<v1::ListPagesReply> owners(const v1::ListPages& wish);
  caf::result<v1::ListPagesReply> sums(const v1::ListPages& wish);

  extent_reader_actor::pointer self_;
  extents::disk_pool& pool_;
  const std::vector<disk_actors>& disks_;
  std::vector<line> lines_;
  // These describe the moment at which the present question has come.
  bool was_opening_ = false;
  std::uint64_t moves_before_ = 0;
};

}  // namespace dunlin
