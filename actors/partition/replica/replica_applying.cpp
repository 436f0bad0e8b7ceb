// How committed entries reach a replica's state.
#include "actors/partition/replica/replica_turns.hpp"

#include "actors/partition/raft/raft_codec.hpp"
#include "runtime/observe/log.hpp"
#include "runtime/scheduling/long_turn.hpp"

#include <utility>

namespace dunlin {

// Applying more than this takes longer than waking another thread.
static constexpr std::size_t long_apply_bytes = 8u << 10;

// A commit writes every page that the entries touched, at worst one a command, and what comes
// meanwhile waits: about two milliseconds.
static constexpr std::size_t commit_bytes_max = 64u << 10;

// The contents of files fill consecutive pages, which cost little.
static std::size_t commit_weight(const raft::entry& e, const v1::CommandBatch& batch) {
  std::size_t contents = 0;
  for (const auto& command : batch.commands())
    contents += command.envelope().module().body_bytes();
  return raft::bytes_of(e) - std::min(contents, raft::bytes_of(e)) / 8 * 7;
}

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
    machine_->apply(e.index, e.term, batch, replies);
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
  uncommitted_bytes_ += commit_weight(e, batch);
  if (++uncommitted_entries_ >= options_.commit_entries_max ||
      uncommitted_bytes_ >= commit_bytes_max) {
    commit();
    if (has_state() && options_.keeper && options_.store->wants_checkpoint()) checkpoint();
  }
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

void replica_turns::commit() try {
  uncommitted_bytes_ = 0;
  if (std::exchange(uncommitted_entries_, 0) == 0 || !machine_) return;
  scheduling::others_may_go_on();
  options_.store->commit();
  store_changed_ = true;
} catch (const store_error& error) {
  on_store_error("commit", error);
}

}  // namespace dunlin
