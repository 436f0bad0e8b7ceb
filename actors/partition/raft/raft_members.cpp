// Members and newcomers: whose disk has been part of the group all along, and how one that was
// emptied becomes a member again.
#include "actors/partition/raft/raft_core.hpp"
#include "runtime/observe/planted.hpp"
#include "runtime/observe/reached.hpp"

#include <utility>

namespace dunlin::raft {

bool raft_core::is_founding() const {
  return config_.founding && config_.life != 0 && log_.last_index() == 0;
}

bool raft_core::is_member() const {
  return is_founding() || roster_.accepts(config_.self, config_.life) ||
         planted(bug::newcomer_votes);
}

// Whoever is not sure of itself, since its log has just begun or lacks the commit of its life, may
// trust a candidate that knows it: a life that is named has forgotten nothing.
bool raft_core::may_vote_for(const message& candidate) const {
  if (candidate.life != 0 && candidate.log_index == 0) return is_founding();
  if (is_member() && !is_founding()) return true;
  return config_.life != 0 && candidate.life_of_receiver == config_.life;
}

bool raft_core::counts(const std::pair<const node_id, progress>& peer) const {
  return roster_.accepts(peer.first, peer.second.life);
}

// What was known of a peer's log is not true of the log that took its place.
void raft_core::follow_life(const message& m) {
  const auto found = peers_.find(m.from);
  if (found == peers_.end() || found->second.life == m.life) return;
  DUNLIN_REACHED("raft.peer_with_another_life");
  found->second = progress{log_.last_index() + 1};
  found->second.life = m.life;
}

// One at a time, and only who keeps up: what the others commit meanwhile they commit without it.
void raft_core::accept_newcomer() {
  if (!lets_newcomers_in_ || !may_configure() || roster_.in_force().is_joint()) return;
  auto next = roster_.in_force();
  for (const auto& peer : peers_) {
    if (counts(peer) || !next.voters.contains(peer.first) || !peer.second.active ||
        peer.second.match() < commit_of_window_)
      continue;
    if (asks_leases_back()) return;
    DUNLIN_REACHED("raft.newcomer_accepted");
    next.voters[peer.first] = peer.second.life;
    return append_configuration(next);
  }
}

// The entry makes this log the newest, so an ordinary election follows.
bool raft_core::force_voters(const configuration& next, term_t term, position last) {
  if (!leader_.empty() || installing_ || term <= hard_.term ||
      last != position{log_.last_term(), log_.last_index()})
    return false;
  DUNLIN_REACHED("raft.voters_forced");
  knows_voters_ = true;
  become_follower(term, {});
  append({term, last.index + 1, entry_kind::configuration, roster_.encode(next)});
  return true;
}

// Only the leader of a later term may cut what was acknowledged, and that term is stored first.
bool raft_core::proves_loss(const message& m) const {
  return m.acknowledged > log_.last_index() && m.life_of_receiver == config_.life &&
         m.term >= hard_.term && is_plausible(m);
}

// Entries of older terms are never committed by counting (figure 8 of the Raft paper): this one
// carries them, and no read is answered before it. The first of all says who founded the group.
entry raft_core::first_of_term() const {
  const auto index = log_.last_index() + 1;
  if (!is_founding() || !roster_.speaks()) return {hard_.term, index, entry_kind::noop, nullptr};
  DUNLIN_REACHED("raft.group_founded");
  lives founders{{config_.self, config_.life}};
  for (const auto& [name, ballot] : ballots_)
    founders.emplace(name, ballot.life);
  return {hard_.term, index, entry_kind::configuration, roster_.encode({founders})};
}

}  // namespace dunlin::raft
