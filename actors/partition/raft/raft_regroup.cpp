// Other voters, by joint consensus (Ongaro's thesis, 4.3): who is to vote learns first, then a
// majority of the old voters and one of the new ones decide together, then the new ones alone.
#include "actors/partition/raft/raft_core.hpp"
#include "runtime/observe/reached.hpp"

#include <algorithm>
#include <utility>

namespace dunlin::raft {

void raft_core::regroup(std::uint64_t order, std::vector<node_id> voters) {
  if (order <= ordered_ || voters.empty()) return;
  ordered_ = order;
  ordered_voters_ = std::move(voters);
}

void raft_core::forget_order() {
  ordered_ = 0;
  ordered_voters_.clear();
}

bool raft_core::has_order() const { return ordered_ > roster_.in_force().order; }

std::vector<node_id> raft_core::readers() const {
  auto names = roster_.voters();
  if (has_order()) names.insert(names.end(), ordered_voters_.begin(), ordered_voters_.end());
  return names;
}

// Who has an entry that leaves it out would neither vote for a shorter log nor lead itself, and the
// others may need it for either: so nobody is sent that entry until it is committed.
void raft_core::choose_peers() {
  auto names = roster_.voters();
  if (has_order() && !roster_.undecided() && !roster_.in_force().is_joint())
    names.insert(names.end(), ordered_voters_.begin(), ordered_voters_.end());
  std::erase_if(peers_, [&](const auto& one) { return std::ranges::count(names, one.first) == 0; });
  for (const auto& name : names)
    if (name != config_.self)
      if (const auto [at, fresh] = peers_.try_emplace(name, log_.last_index() + 1); fresh)
        at->second.life = roster_.life_of(name);
}

void raft_core::append_configuration(const configuration& next) {
  append({hard_.term, log_.last_index() + 1, entry_kind::configuration, roster_.encode(next)});
  uncommitted_bytes_ += bytes_of(*log_.find(log_.last_index()));
  appends_pending_ = true;
  choose_peers();
}

bool raft_core::may_configure() const {
  return roster_.speaks() && !roster_.undecided() && may_read() && transferee_.empty();
}

bool raft_core::keeps_up(const progress& peer) const {
  return peer.active && peer.match() > 0 && peer.match() >= commit_of_window_;
}

void raft_core::follow_order() {
  if (!may_configure()) return;
  choose_peers();
  if (roster_.in_force().is_joint()) return leave_joint();
  if (has_order()) enter_joint();
}

// Not before the new voters could commit: the group would stand still until they can.
void raft_core::enter_joint() {
  const auto& now = roster_.in_force();
  configuration next{{}, now.voters, ordered_, now.recoveries};
  for (const auto& name : ordered_voters_) {
    const auto stays = now.voters.contains(name);
    if (!stays && !keeps_up(peers_.at(name))) return;
    next.voters[name] = stays ? now.voters.at(name) : peers_.at(name).life;
  }
  const auto is_there = [&](const node_id& name) {
    return name == config_.self ||
           (keeps_up(peers_.at(name)) && peers_.at(name).life == next.voters.at(name));
  };
  if (!raft_roster::is_majority(next.voters, is_there) || asks_leases_back()) return;
  // The entry is needed all the same: with it no earlier order can be carried out any more.
  if (next.voters == now.voters) next.outgoing.clear();
  DUNLIN_REACHED("raft.regrouping_began");
  append_configuration(next);
}

// A leader never leaves itself out: one of the new voters takes over, and ends it.
void raft_core::leave_joint() {
  auto next = roster_.in_force();
  if (next.voters.contains(config_.self)) {
    if (asks_leases_back()) return;
    next.outgoing.clear();
    return append_configuration(next);
  }
  DUNLIN_REACHED("raft.outgoing_leader_handed_over");
  step_aside();
}

}  // namespace dunlin::raft
