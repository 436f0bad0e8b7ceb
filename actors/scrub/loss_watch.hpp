/// The job `check_damage`: it follows up this node's signs of lost data. On the node in charge it
/// also takes off the list what has been deleted or can be read again.
#pragma once

#include "actors/scrub/scrub_calls.hpp"

namespace dunlin::damage {

class loss_watch {
public:
  /// `on_scrub` is called when this node has started a scrub that it is to run itself.
  loss_watch(scrub_calls& at, std::function<void()> on_scrub)
      : at_(at), on_scrub_(std::move(on_scrub)) {}

  task<void> run_round(jobs::progress& run);

private:
  using signs = cluster_io::suspect_board::signs;

  task<void> request_scrub(const signs& met);
  task<void> check_reads(signs& met, const jobs::progress& run);
  task<void> review_list(jobs::progress& run);

  scrub_calls& at_;
  std::function<void()> on_scrub_;
  ListQuery::Page page_;
  std::chrono::milliseconds review_due_{};
};

}  // namespace dunlin::damage
