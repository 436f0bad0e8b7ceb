// ReadIndex: one round of heartbeats proves leadership for all reads that waited for it.
#include "actors/partition/raft/raft_core.hpp"
#include "runtime/observe/reached.hpp"

#include "runtime/observe/planted.hpp"

#include <algorithm>
#include <utility>

namespace dunlin::raft {

bool raft_core::is_confirmed_by(const voter_term& asker) const {
  return asker.term == hard_.term && may_read() && roster_.accepts(asker.node, asker.life) &&
         roster_.is_quorum(
             [&](const node_id& name) { return name == config_.self || name == asker.node; });
}

result<std::uint64_t> raft_core::read(const voter_term& asker) {
  if (!leads() || lacks_state_) return ec::not_leader;
  if (is_confirmed_by(asker)) {
    DUNLIN_REACHED("raft.read_confirmed_by_asker");
    reads_done_.push_back({++read_id_, commit_});
    return read_id_;
  }
  if (has_lease()) {
    DUNLIN_REACHED("raft.read_under_lease");
    reads_done_.push_back({++read_id_, commit_});
    return read_id_;
  }
  if (gathering_.size() + round_.size() >= config_.reads_max) return ec::overloaded;
  if (!may_read()) DUNLIN_REACHED("raft.read_before_own_entry");
  gathering_.push_back(++read_id_);
  return read_id_;
}

// Before an entry of the own term is committed, the commit index may lag behind what the last
// leader has acknowledged.
bool raft_core::may_read() const {
  return leads() && (log_.term_at(commit_) == hard_.term || planted(bug::read_before_own_entry));
}

void raft_core::start_read_round() {
  round_ = std::exchange(gathering_, {});
  ++read_context_;
  round_index_ = commit_;
  send_heartbeats();
  confirm_reads();  // a lone voter is its own quorum
}

void raft_core::repeat_read_round() {
  if (!round_.empty()) send_heartbeats();
}

void raft_core::confirm_reads() {
  if (round_.empty()) return;
  const auto confirmed =
      is_quorum_with([&](const progress& peer) { return peer.read_context == read_context_; });
  if (!confirmed && !planted(bug::stale_read_after_leadership)) return;
  for (const auto id : std::exchange(round_, {}))
    reads_done_.push_back({id, round_index_});
}

void raft_core::fail_reads() {
  if (!round_.empty() || !gathering_.empty()) DUNLIN_REACHED("raft.reads_failed_with_leadership");
  for (auto* waiting : {&round_, &gathering_}) {
    reads_failed_.insert(reads_failed_.end(), waiting->begin(), waiting->end());
    waiting->clear();
  }
}

}  // namespace dunlin::raft
