/// LEASE BOARD: the leases that leaders have lent to a node, and the items that it may serve under
/// them (docs/decisions/0091). Near caches fill it, the lease holder renews it, and any thread
/// reads it without a message.
#pragma once

#include "messages/cached_record.hpp"
#include "messages/dunlin/v1/partition.pb.h"

#include <atomic>
#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <shared_mutex>
#include <string_view>
#include <unordered_map>
#include <vector>

namespace dunlin::cluster_io {

class lease_board : public std::enable_shared_from_this<lease_board> {
  struct session;
  struct lender;

public:
  /// It counts from the machine's start, and goes on during a suspension.
  using time = std::chrono::microseconds;

  class lease final : public read_lease {
  public:
    bool holds() const override;
    bool is_recalled() const override;
    partition_id partition() const override;

  private:
    friend lease_board;
    std::shared_ptr<const lease_board> board_;
    std::shared_ptr<lender> from_;
    std::shared_ptr<const session> during_;
    std::vector<std::shared_ptr<const std::atomic<bool>>> is_recalled_;  // for each of its rows
  };

  /// An item is served for as long as its near cache keeps this.
  class item {
  public:
    item(std::shared_ptr<lease_board> board, std::string_view type, std::string key,
         std::shared_ptr<const lease> under, cache_answer answer);
    ~item();
    item(const item&) = delete;
    item& operator=(const item&) = delete;

    const cache_answer& answer() const { return answer_; }
    /// Returns whether it has been served since the last call.
    bool take_use() { return is_used_.exchange(false); }

  private:
    friend lease_board;
    std::shared_ptr<lease_board> board_;
    std::string_view type_;
    std::string key_;
    std::shared_ptr<const lease> lease_;
    cache_answer answer_;
    std::atomic<bool> is_used_ = false;
  };

  struct hit_counts {
    std::uint64_t all = 0, absent = 0;
  };
  using watcher = std::function<void(std::string_view key, const cache_answer&)>;

  lease_board(v1::LeaseHolder name, std::function<time()> clock);
  /// These two must be called before any lookup. `wake` is told when renewals have to begin.
  void add_type(std::string_view type, watcher watch = {});
  void on_use(std::function<void(partition_id)> wake) { wake_ = std::move(wake); }

  const v1::LeaseHolder& name() const { return name_; }
  time now() const { return clock_(); }

  /// Returns an item that is not recalled. It counts as a hit only if it is `confirmed`, which
  /// means that the clock proves it current. Otherwise its reader needs a confirmation.
  std::optional<cache_answer> find(std::string_view type, std::string_view key);
  void count_hit(const leased_item& confirmed);
  /// No present item of the type is found any more.
  void forget(std::string_view type);
  hit_counts hits(std::string_view type) const;

  /// Takes the grant of a query that was sent at `asked_at`. Returns the lease on its rows, or null
  /// if it has none or a recall has overtaken it.
  std::shared_ptr<const lease> take(const v1::LeaseGrant& grant, time asked_at);
  /// Returns the acknowledgement, or nothing if the node must not give one.
  std::optional<v1::RenewLeases> take(const v1::LeaseRecalls& recalls);

  struct loan {
    node_id lender;  ///< empty: the leases cannot be confirmed
    v1::RenewLeases taken;
  };
  loan loan_from(partition_id partition);
  /// Drops the partition's leases if they are still those of this session.
  void drop(partition_id partition, const v1::LeaseSession& session);

  /// Returns when the partition's leases should be renewed. After none, the next hit calls `wake`.
  std::optional<time> next_renewal(partition_id partition);
  v1::RenewLeases begin_renewal(partition_id partition);
  /// Lets the partition's leases end, unless another query renews them.
  void give_up_renewal(partition_id partition);

private:
  struct item_table {
    std::shared_mutex guard;
    std::unordered_map<std::string_view, item*> all;
    std::atomic<std::uint64_t> hits = 0, absent_hits = 0;
    watcher watch;
  };

  lender& lender_of(partition_id partition);
  bool take_recalls(lender& from, const v1::LeaseRecalls& recalls);
  void earn_renewal(lender& from);
  static void count_hit(item_table& table, std::string_view key, const cache_answer& answer);

  v1::LeaseHolder name_;
  std::function<time()> clock_;
  std::function<void(partition_id)> wake_;
  std::map<std::string_view, item_table> items_;  // by type
  std::mutex guard_;                              // of the lenders
  std::map<partition_id, std::shared_ptr<lender>> lenders_;
};

}  // namespace dunlin::cluster_io
