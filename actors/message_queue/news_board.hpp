/// NEWS BOARD: the newest that the leaders have said of their partitions, and since when it is
/// known. Partitions whose news do not change form the *steady set*, for which a subscriber needs
/// only one age. Within one version that set only shrinks (docs/decisions/0054).
#pragma once

#include "actors/message_queue/batch_writer.hpp"
#include "actors/message_queue/queue_options.hpp"
#include "actors/message_queue/queue_words.hpp"

#include <boost/container/flat_map.hpp>

#include <vector>

namespace dunlin::queue {

class news_board {
public:
  /// A new round of questions begins.
  void ask(time now);
  /// `asked`: when the leader was asked. False: absurd, or older than other news.
  bool put(const options& limits, time now, time asked, partition_news news);
  /// Renews the partition's news if they have this tick, and returns whether they do.
  bool confirm(time asked, partition_id partition, std::uint64_t tick);
  /// All partitions that are known have answered the questions of this round.
  bool complete() const { return unanswered_ == 0; }
  /// With ages as of now; what is too old to be of use is left out, and forgotten. The view is
  /// valid until the board changes.
  news_view look(const options& limits, time now);
  bool empty() const { return entries_.empty(); }

private:
  struct entry {
    time asked;
    partition_news news;
    time changed;
    bool is_steady = false;
  };
  void renew(entry& one, time asked);
  void leave_steady_set(entry& one);
  void renew_steady_set(const options& limits, time now);

  time round_{};
  boost::container::flat_map<partition_id, entry> entries_;  ///< each round walks all of them
  std::size_t unanswered_ = 0;  ///< entries that were asked before this round
  steady_news steady_;
  time renewed_{};
};

/// Rounded up, with room for a clock that goes wrong by a thousandth: an age that is too great
/// proves too little, one that is too small proves what is false.
std::uint32_t age_ms(time now, time asked);

}  // namespace dunlin::queue
