/// PAGE READS: the reads that a storage node has accepted and not yet answered. Each disk has its
/// own queue. A read waits as long as its disk makes progress. Meanwhile its asker hears `pending`,
/// and asks again.
#pragma once

#include "actors/storage_node/read_turns.hpp"
#include "actors/storage_node/storage_node.hpp"
#include "runtime/extents/disk_search.hpp"

#include <map>
#include <tuple>

namespace dunlin {

/// Serves as the node's answer_at_hand. Such a read needs no disk, so it waits in no queue.
std::optional<page_answer> answer_from_memory(const late_pages& pages,
                                              const v1::PageTransfer& head);

struct queued_page_reads {
public:
  using self_pointer = storage_node_service::stateful_pointer<storage_node_state>;

  /// The actor's options and parts must be set.
  explicit queued_page_reads(self_pointer self);

  /// Starts a read whose ticket has been spent.
  caf::result<page_answer> begin(const v1::PageTransfer& head, std::uint32_t replica_set);
  /// Returns nothing unless a read with the same head is open.
  std::optional<caf::result<page_answer>> resume(const v1::PageTransfer& head);
  std::size_t size() const { return by_id_.size(); }

private:
  using time = std::chrono::nanoseconds;
  using promise = caf::typed_response_promise<page_answer>;
  /// The ticket, the page, the offset and the length.
  using name = std::tuple<std::string, std::string, std::uint64_t, std::uint64_t>;

  struct read {
    name asked;
    std::uint32_t replica_set = 0;
    std::chrono::milliseconds pending_after{};
    extents::disk_search search;
    std::optional<read_queue::read> order{};  ///< none: it is a background read
    std::optional<std::size_t> disk{};        ///< for which it waits
    std::optional<promise> asker{};
    time since{};  ///< when the asker came, or was sent away
    std::optional<std::size_t> reader{};
    std::optional<result<page_answer>> outcome{};
  };

  struct queue_length {
    std::size_t all = 0, background = 0;
  };

  time now() const { return self_->clock().now().time_since_epoch(); }
  promise attach(read& one);
  void send_away(read& one);
  bool line_up(std::uint64_t id, read& one);
  void leave_disk(read& one);
  void try_next_disk(std::uint64_t id, ec why);
  void start_reads(std::size_t disk);
  void on_read(std::size_t disk, const read_turns::turn& turn, result<page_answer> outcome);
  void finish(std::uint64_t id, result<page_answer> outcome);
  void forget(std::uint64_t id);
  void review(std::uint64_t id);
  void review_later();
  void count_congestion(const char* action) const;

  self_pointer self_;
  std::vector<read_turns> turns_;      ///< by disk
  std::vector<queue_length> waiting_;  ///< by disk
  std::map<std::uint64_t, read> by_id_;
  std::map<name, std::uint64_t> ids_;
  std::uint64_t last_id_ = 0;
  bool is_review_due_ = false;
};

}  // namespace dunlin
