/// RAFT ROSTER: who the voters are, and which life of its disk each has, as state and log say it.
/// Other voters count from the entry that names them, committed or not (Ongaro's thesis, 4.1 and
/// 4.3). Another life of a voter counts when a majority without it has committed that entry: who
/// comes back with an emptied disk has forgotten its votes and what it acknowledged.
#pragma once

#include "actors/partition/raft/raft_types.hpp"

#include <algorithm>
#include <map>
#include <optional>
#include <vector>

namespace dunlin::raft {

class raft_roster {
public:
  /// `founders`: the voters while neither state nor log names any. `applied`: of the state at index
  /// `at`; entries above it are read.
  raft_roster(configuration_codec codec, const std::vector<node_id>& founders,
              std::optional<configuration> applied, index_t at, const std::vector<entry>& log);

  void on_appended(const entry& e);
  void on_truncated(index_t from);
  void on_committed(index_t through);
  /// A whole state took the place of entries.
  void restore(std::optional<configuration> applied, index_t at);

  /// In a group that is older than lives, or not founded yet: the founders, each with life 0.
  const configuration& in_force() const { return in_force_; }
  /// Of both halves.
  const std::vector<node_id>& voters() const { return voters_; }
  /// 0 of who is no voter, too.
  life_t life_of(const node_id& node) const;
  /// Whether that life of a node is one that counts.
  bool accepts(const node_id& node, life_t life) const;
  /// An entry that is not committed yet changes it.
  bool undecided() const { return !changes_.empty(); }

  /// Whether a majority of each half `agrees(name)`.
  template <class Agrees>
  bool is_quorum(Agrees agrees) const {
    return is_majority(in_force_.voters, agrees) &&
           (!needs_outgoing() || is_majority(in_force_.outgoing, agrees));
  }
  template <class Agrees>
  static bool is_majority(const lives& of, Agrees agrees) {
    const auto count =
        std::count_if(of.begin(), of.end(), [&](const auto& one) { return agrees(one.first); });
    return static_cast<std::size_t>(count) > of.size() / 2;
  }

  /// Entries can say it.
  bool speaks() const { return codec_.encode != nullptr; }
  buffer encode(const configuration& all) const { return codec_.encode(all); }

private:
  bool needs_outgoing() const;
  void renew();

  configuration_codec codec_;
  std::vector<node_id> founders_;
  std::optional<configuration> settled_;
  std::map<index_t, configuration> changes_;
  configuration in_force_;  // follows from these, as does the next
  std::vector<node_id> voters_;
};

}  // namespace dunlin::raft
