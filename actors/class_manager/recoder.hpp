/// RECODER: walks buckets, and rewrites whatever is not stored as their policies say. It copies the
/// stored bytes, so it needs no encryption key. It keeps nothing durable: after a restart it walks
/// again.
#pragma once

#include "actors/class_manager/office.hpp"

namespace dunlin::classes {

class recoder {
public:
  explicit recoder(office& at) : at_(at) {}

  /// Gives each bucket that is due one turn. Returns whether a walk is unfinished.
  task<bool> run_round();
  /// If so, the next round should come within `retry_interval`.
  bool is_hindered() const;

  static constexpr std::chrono::milliseconds retry_interval{8000};

private:
  using time = std::chrono::milliseconds;

  struct bucket_walk {
    std::string name;
    v1::ProtectionPolicy policy;
    std::string wish;  ///< what the walk goes by; a change starts it again
    std::optional<WalkCursor> cursor;
    std::set<std::string> failed;  ///< layouts at the cursor that wait for the next pass
    time due{}, rest{};
    bool is_marked = false;
    std::uint64_t rewritten = 0;  ///< bytes, in this pass
    std::string obstacle;         ///< the last one in this pass
    std::string last_obstacle;    ///< of the pass before
  };

  void follow(const std::vector<v1::BucketRecord>& buckets);
  task<void> take_turn(const v1::BucketRecord& bucket, bucket_walk& walk);
  task<void> rewrite_some(bucket_walk& walk, std::deque<Holding>& todo);
  task<v1::Layout> copy(const Holding& from, const v1::Placement& to);
  task<bool> commit(const Holding& from, const v1::Layout& to);
  bool has_new_orders() const;
  void show() const;

  office& at_;
  std::shared_ptr<const v1::ClusterMap> map_;
  std::map<std::string, bucket_walk> walks_;  ///< by bucket id
  std::chrono::microseconds paid_until_{};
};

}  // namespace dunlin::classes
