// How committed entries reach a replica's state.
#include "actors/partition/replica/replica_turns.hpp"

#include "actors/partition/raft/raft_codec.hpp"
#include "runtime/ask.hpp"
#include "runtime/observe/log.hpp"
#include "runtime/scheduling/long_turn.hpp"
#include "runtime/storage/buffered_store.hpp"

#include <utility>

namespace dunlin {

// Applying more than this takes longer than waking another thread.
static constexpr std::size_t long_apply_bytes = 8u << 10;

// After a restart, the replica applies the entries since its last commit again.
static constexpr std::chrono::milliseconds commit_interval_max{5000};

// A cache that is not read for one to two of these is freed.
static constexpr std::chrono::milliseconds cache_watch_interval{5000};
// A single query leaves less behind, which is not worth waking a resting replica for.
static constexpr std::uint64_t unwatched_cache_bytes = 4U << 10U;

void replica_turns::apply_all(const raft::ready& work) {
  std::size_t bytes = 0;
  for (const auto& e : work.committed)
    bytes += raft::bytes_of(e);
  if (bytes > long_apply_bytes) scheduling::others_may_go_on();  // above all, what was just sent
  for (const auto& e : work.committed)
    if (has_state()) apply(e);
  if (has_state() && !work.committed.empty()) core_->on_applied(work.committed.back().index);
}

void replica_turns::apply(const raft::entry& e) {
  std::vector<v1::CommandReply> replies;
  v1::CommandBatch batch;
  v1::RaftConfiguration members;
  const auto range = machine_->range().SerializeAsString();
  // Unreadable is unreadable on every replica alike.
  if (e.kind == raft::entry_kind::command && batch.ParseFromString(*e.data))
    machine_->apply(e.index, e.term, std::move(batch), replies);
  else if (e.kind == raft::entry_kind::configuration && members.ParseFromString(*e.data))
    configure(e, members);
  else
    machine_->skip(e.index, e.term);
  if (range != machine_->range().SerializeAsString()) {
    changes_.forget(now_us());
    inherited_through_ = machine_->tick();
  }
  bytes_since_checkpoint_ += raft::bytes_of(e);
  check_basis_of_leases();
  answer_applied(e, std::move(replies));
  ++uncommitted_entries_;
  commit_in_steps();
}

// After a power failure too it must be known at once who counts: without it a majority might wait
// for somebody who is gone.
void replica_turns::configure(const raft::entry& e, const v1::RaftConfiguration& members) {
  machine_->configure(e.index, e.term, members);
  configured_ = e.index;
  bytes_since_checkpoint_ = options_.checkpoint_bytes;
  log::info("partition.members_changed", {{"partition", options_.id}, {"index", e.index}});
}

std::optional<raft::configuration> replica_turns::accepted() const {
  return raft::configuration_of(machine_->configuration());
}

// One step follows each entry, so that requests are answered in between.
void replica_turns::commit_in_steps() {
  if (!has_state()) return;
  const auto is_due = uncommitted_entries_ >= options_.commit_entries_max || rows_->wants_commit();
  if (!is_due || !rows_->prepare_commit()) return;
  commit();
  // A checkpoint begins with a commit, which costs nothing now.
  if (has_state() && options_.keeper &&
      (rows_->wants_checkpoint() || bytes_since_checkpoint_ >= options_.checkpoint_bytes))
    checkpoint();
}

// While entries keep coming, they change many of the same rows again.
void replica_turns::commit_at_tick() {
  if (!machine_) return;
  const auto is_quiet = std::exchange(applied_at_tick_, machine_->applied()) == machine_->applied();
  const auto is_short = log_full_ || disk_fullness_ != fullness::ample;
  if (is_quiet || is_short || shrunk_ || now() - committed_at_ >= commit_interval_max) commit();
  if (proposals_.empty()) rows_admitted_ = 0;
  watch_cache();
}

void replica_turns::commit() try {
  committed_at_ = now();
  if (std::exchange(uncommitted_entries_, 0) == 0 || !machine_) return;
  scheduling::others_may_go_on();
  options_.store->commit();
  store_changed_ = true;
} catch (const store_error& error) {
  on_store_error("commit", error);
}

// It has its own timer, because a replica that is only read has no ticks.
void replica_turns::watch_cache() {
  if (!has_state() || rows_->cached_bytes() <= unwatched_cache_bytes ||
      std::exchange(watches_cache_, true))
    return;
  call_later(self_, cache_watch_interval, [this] {
    watches_cache_ = false;
    if (has_state()) rows_->release_unused_memory();
    watch_cache();
  });
}

}  // namespace dunlin
