/// NODE PACE: what an access node has seen of one kind of page transfer: how long it usually takes,
/// and which storage nodes have lately been much slower. Any thread may use it.
#pragma once

#include "messages/vocabulary.hpp"

#include <chrono>
#include <cstdint>
#include <map>
#include <mutex>
#include <set>

namespace dunlin {

class node_pace {
public:
  using time = std::chrono::nanoseconds;

  explicit node_pace(std::chrono::milliseconds patience_min);

  /// Returns the time after which a transfer counts as slow. It is a multiple of the median, so it
  /// grows when all nodes are busy, and not when a few are slow.
  std::chrono::milliseconds patience() const;
  void note_duration(time took);
  /// Returns zero if a read that has waited so long may ask a further node now, and otherwise when
  /// to try again. Early second requests are rationed, because they would add to an overload.
  std::chrono::milliseconds delay_of_second_request(time waited, time now);

  /// Notes an answered read of a file or object, which its ReadHint names as `stream`.
  void note_answer(const node_id& node, std::uint64_t stream, time sent_at, time now);
  /// Returns whether the node has a queue, and yet has answered a recent read of the stream. An
  /// older read is then late because the node orders a crowd (docs/decisions/0047).
  bool orders_reads(const node_id& node, std::uint64_t stream, time now) const;

  /// Others are preferred to the node for a while. That period doubles with each relapse.
  void note_slow(const node_id& node, time now);
  std::set<node_id> slow_nodes(time now) const;

private:
  struct avoidance {
    time until{}, period{};
  };

  struct queued_read {
    std::uint64_t stream = 0;
    time sent_at{};
  };

  const time median_min_;
  mutable std::mutex guard_;
  time median_;
  time ration_used_until_{};
  std::map<node_id, avoidance> avoided_;
  std::map<node_id, queued_read> newest_queued_;
};

/// A client waits for its reads, so a second request soon pays. Background reads queue on purpose.
struct transfer_paces {
  node_pace reads{std::chrono::milliseconds(100)};
  node_pace background_reads{std::chrono::seconds(2)};
  node_pace writes{std::chrono::milliseconds(500)};
};

}  // namespace dunlin
