/// LEASE TABLE: which nodes hold leases on which rows of a partition, and which recalls the leader
/// waits for (docs/decisions/0091). It serves one term, and knows no clock and no actor.
/// confirm() may be called on any thread, and all else only on its owner's.
#pragma once

#include "actors/partition/leases/node_leases.hpp"
#include "messages/dunlin/v1/partition.pb.h"
#include "messages/vocabulary.hpp"

#include <boost/container/small_vector.hpp>

#include <chrono>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <span>
#include <unordered_map>
#include <vector>

namespace dunlin::leases {

struct limits {
  std::size_t rows_max = 65'536;        ///< of a partition, counted once for each holder
  std::size_t node_rows_max = 524'288;  ///< of all partitions that a node leads
  std::size_t recalls_max = 256;        ///< that are kept for a holder until it has taken them
  time idle_max = std::chrono::seconds(60);
  /// A holder that has let a recall go unanswered for `patience` gets no lease for `exclusion`.
  time patience = std::chrono::milliseconds(100);
  time exclusion = std::chrono::seconds(30);
};

/// A holder relies on a lease for `valid` by its clock. That is over after `wait` by the leader's.
/// If both are zero, each read needs a confirmation, and no write waits.
struct duration {
  time valid{}, wait{};
};

class lease_table {
public:
  struct recall {
    node_id to;
    v1::LeaseRecalls message;
  };

  /// `random` keeps its sessions apart from those of a lost partition that had the same id.
  lease_table(partition_id partition, std::uint64_t term, std::uint64_t random,
              std::shared_ptr<node_leases> of_node, limits bounds = {});
  ~lease_table();
  lease_table(const lease_table&) = delete;
  lease_table& operator=(const lease_table&) = delete;

  bool serves(time now, const v1::LeaseHolder& who) const;
  /// Renews the holder's leases, and adds these rows if there is room. Returns nothing if the
  /// holder would have no lease.
  std::optional<v1::LeaseGrant> lend(time now, const v1::LeaseHolder& who, duration span,
                                     std::span<const row_hash> rows);
  void acknowledge(const v1::LeaseHolder& who, const v1::RenewLeases& taken);
  /// Returns all recalls that the holder has not taken, or none if it has no session.
  std::optional<v1::LeaseRecalls> confirm(time now, const v1::LeaseHolder& who,
                                          const v1::RenewLeases& taken);
  std::uint64_t term() const { return term_; }

  /// Returns whether anybody had a lease on the row.
  bool recall_row(time now, row_hash row);
  void recall_all(time now);
  /// Returns the messages that holders have not been sent yet.
  std::vector<recall> take_recalls(time now);

  /// Nothing that the leader computes now may leave it before has_passed(barrier()).
  std::uint64_t barrier() const { return last_awaited_; }
  bool has_passed(std::uint64_t barrier) const {
    return awaited_.empty() || barrier < awaited_.begin()->first;
  }
  bool is_waiting() const { return !awaited_.empty(); }
  bool has_rows() const { return rows_ > 0; }
  node_leases& of_node() const { return *of_node_; }

  /// Stops waiting for leases that have ended, and forgets idle holders. Returns the nodes that
  /// have not answered a recall.
  std::set<node_id> on_timer(time now);
  std::optional<time> next_wake() const;

private:
  using session = std::uint32_t;
  struct holder {
    v1::LeaseHolder name;
    time until{};  ///< its leases have ended by then
    time confirmed_at{};
    time excluded_until{};
    std::size_t rows = 0;
    std::uint64_t recalls = 0;
    std::uint64_t acknowledged = 0;
    std::deque<row_hash> latest{};  ///< the last of the recalls that it has not acknowledged
  };
  struct awaited {
    session from = 0;
    std::uint64_t recalls = 0;
    time since{}, until{};
  };

  std::optional<session> find(const v1::LeaseHolder& who) const;
  session open(const v1::LeaseHolder& who);
  bool forget_taken(session number, const v1::RenewLeases& taken);
  bool make_room(time now, std::size_t rows);
  void await(time now, session number);
  void recall_all_of(time now, session number);
  void erase_rows(const std::set<session>& of);
  void count_less(holder& one, std::size_t rows);
  v1::LeaseRecalls recalls_of(session number) const;

  partition_id partition_;
  std::uint64_t term_;
  std::shared_ptr<node_leases> of_node_;
  limits limits_;
  std::mutex guard_;  // of the next two, which the owner may search without it
  std::map<std::pair<node_id, std::uint64_t>, session> sessions_;  // by node and life
  std::map<session, holder> holders_;
  session last_session_;
  std::unordered_map<row_hash, boost::container::small_vector<session, 3>> lent_;  // ascending
  std::size_t rows_ = 0;
  std::set<session> unsent_;
  std::map<std::uint64_t, awaited> awaited_;
  std::uint64_t last_awaited_ = 0;
  time sweep_at_{};
};

}  // namespace dunlin::leases
