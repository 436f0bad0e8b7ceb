/// The job `scrub`: it walks from the rows of buckets to their pages. The root partition keeps its
/// progress, so another node continues if this one fails.
#pragma once

#include "actors/scrub/span_check.hpp"

namespace dunlin::damage {

class bucket_scrubber {
public:
  explicit bucket_scrubber(scrub_calls& at) : at_(at), began_(at.work.now()) {}

  task<void> run_round(jobs::progress& run);
  /// The root partition has a scrub that names this node.
  void note_own_scrub() { has_own_ = true; }

private:
  struct bucket_list {
    std::vector<stored_bucket> all;
    Target examined{};  ///< last, so that a large object counts once
  };
  struct sighting {
    std::uint64_t step = 0;
    std::chrono::milliseconds since{};
  };

  task<bool> start_if_due(const ListReply& state);
  bool is_to_run_here(const Scrub& scrub);
  task<void> take_turn(Scrub scrub, const jobs::progress& run);
  task<void> check_page(span_checker& checker, const stored_bucket& bucket, Target& examined,
                        Scrub::Progress& progress, const jobs::progress& run);

  scrub_calls& at_;
  std::chrono::milliseconds began_;
  bool has_own_ = false;
  std::map<std::uint64_t, bucket_list> buckets_;  ///< by the number of a running scrub
  std::map<std::string, sighting> seen_;          ///< the scrubs of other nodes, by bucket
};

}  // namespace dunlin::damage
