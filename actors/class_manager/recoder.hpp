/// RECODER: walks buckets, and rewrites whatever is not stored as their policies say. It copies the
/// stored bytes, so it needs no encryption key. It keeps nothing durable: after a restart it walks
/// again.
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

  static constexpr std::chrono::milliseconds retry_interval{8000};

private:
  using time = std::chrono::milliseconds;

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
  };

  void follow(const std::vector<v1::BucketRecord>& buckets);
  task<void> visit(const v1::BucketRecord& bucket, jobs::progress& run);
  task<void> take_turn(const v1::BucketRecord& bucket, bucket_walk& walk,
                       const jobs::progress& run);
  task<void> rewrite_some(bucket_walk& walk, std::deque<Holding>& todo, const jobs::progress& run);
  task<v1::Layout> copy(const Holding& from, const v1::Placement& to);
  task<bool> commit(const Holding& from, const v1::Layout& to);
  void report_obstacle(jobs::progress& run) const;
  void show_moving() const;

  office& at_;
  std::shared_ptr<const v1::ClusterMap> map_;
  std::map<std::string, bucket_walk> walks_;  ///< by bucket id
  jobs::byte_budget budget_;
};

}  // namespace dunlin::classes
