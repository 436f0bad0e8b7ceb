// A replica whose state is damaged (docs/decisions/0057). Its log, term and vote are stored apart
// from the state, so it has forgotten no promise, and it still votes and counts.
#include "actors/partition/raft/raft_core.hpp"
#include "runtime/observe/reached.hpp"

#include <algorithm>

namespace dunlin::raft {

void raft_core::lose_state() {
  lacks_state_ = true;
  handed_to_apply_ = applied_;
  wanted_ = offered_ = nullptr;
  installing_ = fetch_unhanded_ = false;
  if (!leads()) return;
  fail_reads();
  leave_leadership();
}

/// The log must continue from the state that replaces the damaged one.
index_t raft_core::oldest_useful_state() const {
  return std::max<index_t>(log_.snapshot_index(), 1);
}

// If no intact replica has all of this log, none could ever be elected. This replica then leads for
// as long as it takes to pass its log on.
bool raft_core::may_campaign() const {
  return !lacks_state_ || (knows_voters_ && outruns_candidate_);
}

void raft_core::follow_need(const message& m) {
  if (const auto found = peers_.find(m.from); found != peers_.end())
    found->second.needs_state_at = m.needs_state_at;
}

void raft_core::leave_leadership() {
  step_aside();
  if (transferee_.empty()) become_follower(hard_.term, {});
}

// The new state may be older than the commit index, so the log may name later voters.
void raft_core::regain_state(index_t at) {
  DUNLIN_REACHED("raft.state_regained");
  lacks_state_ = false;
  knows_voters_ = true;
  for (auto index = at + 1; index <= log_.last_index(); ++index)
    roster_.on_appended(*log_.find(index));
}

}  // namespace dunlin::raft
