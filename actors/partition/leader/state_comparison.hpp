/// STATE COMPARISON: how a leader finds a replica whose rows are not those of the others: one range
/// after the other, round and round. A command in the log names the range, each replica hashes it
/// at that place, and what they got is compared here. Pure.
#pragma once

#include "messages/dunlin/v1/stored.pb.h"
#include "messages/vocabulary.hpp"

#include <chrono>
#include <map>
#include <optional>
#include <set>

namespace dunlin {

struct comparison_limits {
  std::chrono::milliseconds interval{30'000};  ///< between two ranges, a tenth once some differed
  std::chrono::milliseconds patience{20'000};  ///< with replicas that have not applied it yet
  std::uint32_t rows_max = 1024;               ///< of a range
  std::uint32_t bytes_max = 256u << 10;
};

class state_comparison {
public:
  using time = std::chrono::milliseconds;

  explicit state_comparison(comparison_limits limits = {}) : limits_{limits} {}

  /// The range whose turn it is; none: not yet, or one is being compared.
  std::optional<v1::CompareStates> next(time now);
  /// It was not proposed, or did not take effect.
  void again(time now);
  void postpone(time span) {
    if (next_) *next_ += span;
  }

  /// The leader has applied it and got this.
  void on_own(const node_id& self, const v1::StateDigest& got, time now);
  /// What another replica got; of other comparisons: ignored.
  void on_other(const node_id& of, const v1::StateDigest& got);

  enum class outcome : std::uint8_t {
    open,            ///< not all have said what they got
    equal,           ///< of all who said so in time
    others_differ,   ///< they are the minority
    leader_differs,  ///< from most
    unclear,         ///< no majority holds the same
  };
  struct verdict {
    outcome is = outcome::open;
    std::set<node_id> minority;
  };
  /// Ends the comparison unless it is open. Equal: the next range's turn comes; else this range's
  /// again.
  verdict judge(std::size_t voters, time now);

  /// With its rows, of the range that was judged last.
  v1::CompareStates with_rows() const;
  /// Only what was judged of it. Rows may have gone meanwhile, and as many as then reach farther:
  /// into some of which nobody knows who is right.
  v1::StateDigest judged_part(v1::StateDigest rows) const;

private:
  verdict weigh(std::size_t voters) const;

  comparison_limits limits_;
  std::optional<v1::RowPlace> place_;       // none: where the leader before this one was
  std::optional<v1::RowPlace> judged_end_;  // of the range judged last; none: the last row
  std::optional<v1::StateDigest> own_;
  node_id self_;
  std::map<node_id, std::uint64_t> hashes_;
  std::optional<time> next_;
  time until_{};
  bool asked_ = false;
  bool hurries_ = false;  // since a difference, until a whole pass has found none
  bool pass_is_whole_ = false;
};

}  // namespace dunlin
