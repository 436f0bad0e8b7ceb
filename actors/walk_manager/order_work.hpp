/// ORDER WORK: one turn of an order. It changes the bucket by S3 requests that are signed like the
/// order itself, so rights, locks, events and audit records are those of any client.
#pragma once

#include "actors/walk_manager/walk_manager.hpp"
#include "runtime/walks/bucket_walk.hpp"

namespace dunlin::walks {

class order_work {
public:
  order_work(jobs::context& work, const manager_options& options, Order& order)
      : order(order), work_(work), options_(options) {}

  /// Comes before all else. Throws if the bucket or the caller's key is gone.
  task<void> begin();
  /// Walks for about half a second. The order's position is right even if it throws. After the
  /// last pass, the order is done.
  task<void> walk(walk_options options, bucket_walk::visitor visit);
  bool has_used_its_turn() const { return work_.now() >= turn_end_; }

  struct reply {
    std::string body;
    std::string code{}, message{};  ///< of an error
  };
  /// Throws unless the reply is a success, or an error that concerns only the request's key.
  task<reply> send(root_calls::request request);
  std::string path_of(const std::string& key) const;

  /// Returns whether a client has written at that time after the order.
  bool is_newer(std::int64_t time_ms) const;
  /// Call it when the walk moves on, because a repeated page finds the same again.
  void count_left(std::vector<Progress::Left> all);

  Order& order;
  v1::BucketRecord bucket;

private:
  jobs::context& work_;
  const manager_options& options_;
  root_calls::signing_keys keys_;
  milliseconds turn_end_{};
};

/// Returns the header of a request that fails unless the key's object still has that tick.
std::string tick_condition(std::uint64_t tick);
Progress::Left left_behind(const std::string& key, std::string version, const std::string& why);

/// Each takes a turn of its kind of order.
task<void> empty_some(order_work& at);
task<void> rewind_some(order_work& at);

}  // namespace dunlin::walks
