/// COMPARE: finds the pages that peers hold and this node lacks (decision 19). A peer that comes is
/// asked which of the shared sets it holds otherwise, of these which ranges, and only of those
/// ranges the pages; one question at a time, until all is answered. Knows no clock, no actor.
#pragma once

#include "actors/storage_node/repair_order.hpp"
#include "messages/page_digest.hpp"
#include "messages/vocabulary.hpp"

#include <array>
#include <chrono>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace dunlin {

/// Whether two nodes hold the same of a set, or of a range of it.
bool same(const page_digest& a, const page_digest& b);

class compare_core {
public:
  using time = std::chrono::nanoseconds;
  using shared_sets = std::map<node_id, std::vector<std::uint32_t>>;  ///< with each peer

  static constexpr std::size_t lanes = 16;

  struct limits {
    time settle = std::chrono::seconds(2);  ///< pages on their way arrive meanwhile
    time back_off_first = std::chrono::seconds(1);
    time back_off_max = std::chrono::seconds(30);
    time again = std::chrono::minutes(10);  ///< a peer that stays is compared so often
    std::uint64_t list_max = 256;           ///< pages that are listed at once
    std::uint64_t sparse_list_max = 1000;   ///< the same, after a list that showed few gaps
  };

  /// Effect: what to ask a peer now.
  struct question {
    enum class kind : std::uint8_t {
      sets,    ///< which of `sets` do you hold otherwise?
      ranges,  ///< digests of the ranges of `replica_set`
      pages,   ///< pages of `replica_set` behind `after`, up to `last`
    };
    kind what = kind::sets;
    node_id peer;
    std::uint64_t round = 0;
    /// The peer was compared before: what seems to be missing may be on its way here.
    bool routine = false;
    /// The first of this process to the peer. Pages may still be on their way, so the same question
    /// follows when they have settled. Until then, equal sets count as compared.
    bool is_early = false;
    std::vector<std::uint32_t> sets;
    std::uint32_t replica_set = 0;
    std::string after, last;
    bool is_sparse = false;             ///< few pages of the list before were missing
    std::uint64_t behind = 0;           ///< so many copies fewer are here, as far as digests tell
    std::vector<std::string> suspects;  ///< missing a moment ago: see whether they still are
  };

  compare_core() : compare_core(limits{}) {}
  /// `expected`: peers that may hold pages of this node, until on_peers() knows better.
  explicit compare_core(limits bounds, const std::set<node_id>& expected = {})
      : limits_(bounds), open_(expected) {}

  /// The connected peers, with the incarnation of each, and who shares which sets. True: one came.
  bool on_peers(const std::map<node_id, std::uint64_t>& connected, shared_sets shared, time now);

  /// Something that is missing of the set could not be remembered.
  void doubt(std::uint32_t replica_set, time now);

  void set_order(set_ranks ranks) { ranks_ = std::move(ranks); }

  /// At most one at a time. All peers are asked about their sets first, because the answers decide
  /// the order. Then up to `lanes` sets of the lowest rank take turns, so that their pages come
  /// from the disks of many peers. Each set is compared with one peer after the other.
  std::optional<question> next(time now);

  /// It is answered; what is to be asked `then` comes first for its set, suspects after a while.
  void on_answered(const question& what, std::vector<question> then, time now);
  void on_failed(const question& what, time now);

  /// When next() may have more.
  std::optional<time> wake_at() const;

  /// Peers whose pages have yet to be compared; one that is away counts if it never was, or went
  /// before the end.
  const std::set<node_id>& uncompared() const { return open_; }

  /// Copies that digests have shown to be missing and nobody has listed yet.
  std::uint64_t behind() const;

private:
  struct round {
    std::uint64_t number = 0;
    node_id peer;
    std::deque<question> questions;
    time not_before{};
    std::uint32_t failures = 0;
  };
  enum class cause : std::uint8_t { first_contact, change, routine };
  void begin(const node_id& peer, cause why, time now);
  void drop(const node_id& peer);
  bool runs(const node_id& peer) const;
  round* asked(const question& what);

  limits limits_;
  std::map<node_id, std::uint64_t> connected_;
  shared_sets shared_;
  set_ranks ranks_;
  std::map<node_id, time> compared_at_;
  std::set<node_id> open_;
  std::deque<round> rounds_;  // the first is at work
  std::uint64_t rounds_begun_ = 0;
  std::uint64_t turns_ = 0;
  std::array<std::uint64_t, lanes> last_turns_{};
  std::uint64_t asked_ = 0;  // round of the question that is out; 0: none
};

/// What to ask after the digests of a set's ranges, here and there: lists of those that differ,
/// small ones together.
std::vector<compare_core::question> lists_of(const compare_core::question& of,
                                             const range_digests& here, const range_digests& there,
                                             std::uint64_t list_max);

}  // namespace dunlin
