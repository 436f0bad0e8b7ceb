/// RECODER: walks buckets, and rewrites whatever is not stored as their policies say. It copies the
/// stored bytes, so it needs no encryption key. It keeps nothing durable: after a restart it may
/// walk again. One node walks a bucket, and hands ranges of its keys to the other access nodes.
#pragma once

#include "actors/class_manager/office.hpp"
#include "runtime/jobs/budget.hpp"

namespace dunlin::classes {

class recoder {
public:
  explicit recoder(office& at);

  /// Gives each bucket that is due one turn.
  task<void> run_round(jobs::progress& run);
  /// Returns whether the class table has changed since the last round began.
  bool has_new_orders() const;

  /// Rewrites a range for the node that walks its bucket.
  task<RecodeReport> help(RecodeRange range);

  static constexpr std::chrono::milliseconds retry_interval{8000};

private:
  using time = std::chrono::milliseconds;

  static constexpr time turn_length{10'000};
  static constexpr std::size_t copies_at_once = 4;  ///< of one bucket, on each node

  /// The revision of the class table, and the fingerprint in the bucket's sums.
  using bucket_state = std::pair<std::uint64_t, std::uint64_t>;

  struct bucket_walk {
    std::string name;
    v1::ProtectionPolicy policy;
    std::string wish;  ///< what the walk goes by; a change starts it again
    std::optional<WalkCursor> cursor;
    std::set<std::string> failed;  ///< layouts at the cursor that wait for the next pass
    time due{};
    jobs::backoff rest{std::chrono::seconds(1), time::max()};  ///< between passes
    bool is_marked = false;
    std::uint64_t rewritten = 0;  ///< bytes, in this pass
    std::string obstacle;         ///< the last one in this pass
    std::string last_obstacle;    ///< of the pass before
    /// As the latest pass began, unless that has found work.
    std::optional<bucket_state> in_order_at;
  };

  /// What must be rewritten of one page of a walk.
  struct page_work {
    bucket_walk& walk;
    const jobs::progress& run;
    std::size_t lanes = 0;  ///< that take from `todo`
    std::deque<RecodeStep> todo{};
    std::deque<RecodeStep> returned{};  ///< by other nodes
  };

  std::uint64_t newest_revision() const;
  void follow(const std::vector<v1::BucketRecord>& buckets);
  task<void> visit(const v1::BucketRecord& bucket, jobs::progress& run);
  task<void> take_turn(const v1::BucketRecord& bucket, bucket_walk& walk,
                       const jobs::progress& run);
  /// Begins a pass, unless the sums show that there is no work, or no change since a pass without.
  task<void> begin_if_needed(const std::string& bucket_id, bucket_walk& walk);
  task<bool> rewrite_page(const std::string& bucket_id, const PageReply& listed, page_work page);
  task<void> rewrite_some(std::deque<RecodeStep>& todo, page_work& page);
  void count_rewritten(page_work& page, std::uint64_t items, std::uint64_t bytes) const;
  task<v1::Layout> copy(const Holding& from, const v1::Placement& to);
  task<bool> commit(const Holding& from, const v1::Layout& to);
  void report_obstacle(jobs::progress& run) const;
  void show_moving() const;

  // recoder_sharing.cpp
  std::vector<node_id> helpers_for(const std::string& bucket_id);
  task<void> hand_out(const node_id& to, page_work& page);
  task<RecodeReport> send_range(const node_id& to, RecodeRange range);
  task<RecodeReport> rewrite_range(RecodeRange range);

  office& at_;
  std::map<std::string, time> orphan_pins_;
  std::shared_ptr<const v1::ClusterMap> map_;
  std::map<std::string, bucket_walk> walks_;  ///< by bucket id
  jobs::byte_budget budget_;
  jobs::permit_counter foreign_ranges_;
  std::map<node_id, time> shunned_;  ///< nodes that have returned a range get none until then
};

}  // namespace dunlin::classes
