// How a replica keeps its log short, gives its state to those who need what the log has forgotten,
// and takes such a state itself (decision 9, docs/decisions/0009).
#include "actors/partition/replica/replica_turns.hpp"

#include "actors/partition/machine/catalog.hpp"
#include "messages/error.hpp"
#include "runtime/observe/log.hpp"
#include "runtime/observe/reached.hpp"
#include "runtime/storage/buffered_store.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <bitset>
#include <utility>

namespace dunlin {

static constexpr std::size_t identity_bytes = 16;

// ---- starting ----

/// The contents of objects and files are always read from the store. They are long, and their
/// scrubbing must see what is stored.
static std::bitset<tables_max> tables_of_contents() {
  std::bitset<tables_max> all;
  for (const auto& spec : machine::catalog())
    all[spec.number()] = spec.pages == machine::pages_of::row;
  return all.set(static_cast<std::size_t>(table::bodies));
}

void replica_turns::open_state() {
  auto rows = std::make_shared<buffered_store>(std::move(options_.store), options_.memory,
                                               tables_of_contents());
  rows_ = rows.get();
  options_.store = std::move(rows);
  if (options_.store_changed) options_.store_changed(options_.store);
  machine_ = std::make_unique<partition_machine>(*options_.store, options_.id, options_.first_hash,
                                                 options_.last_hash, options_.release);
  state_bytes_ = options_.store->used_bytes();
  remember_changes();
  tell_of_checksums();
}

void replica_turns::close_state() {
  machine_ = nullptr;
  options_.store = nullptr;
  if (options_.store_changed) options_.store_changed(nullptr);
}

/// Returns what is damaged, and then there is no machine.
std::string replica_turns::open_state_at_start() try {
  if (!options_.store) throw store_error(ec::damaged, "the database cannot be opened");
  open_state();
  // The log is cut only below a durable state, so this one has lost changes.
  if (machine_->applied() < checkpointed_)
    throw store_error(ec::damaged, "the store has applied " + std::to_string(machine_->applied()) +
                                       ", but the log begins after " +
                                       std::to_string(checkpointed_));
  return {};
} catch (const store_error& error) {
  if (error.code() != ec::damaged || !options_.keeper) throw;
  close_state();
  return error.what();
}

// An applied entry is in the log, or was, in every life but one that a crash ended between
// installing a state and telling the log; the mark beside the state tells that one from a log that
// has lost entries.
bool replica_turns::begin_where_log_and_state_agree(raft::restored& from) {
  const raft::position at{machine_->applied_term(), machine_->applied()};
  auto known = at == raft::position{from.snapshot_term, from.snapshot_index};
  for (const auto& e : from.entries)
    known = known || at == raft::position{e.term, e.index};
  if (known) return true;
  if (options_.installed == at && at.index >= from.snapshot_index) {
    DUNLIN_REACHED("partition.started_from_installed_state");
    begin_at(from, at);
    checkpointed_ = at.index;
    self_->send(options_.writer, log_compact{seat(), at.index, at.term});
    return true;
  }
  stop("start", ec::damaged,
       "the store has applied " + std::to_string(at.index) + ", the log holds " +
           std::to_string(from.snapshot_index + 1) + " to " +
           std::to_string(from.snapshot_index + from.entries.size()));
  return false;
}

// ---- the log ----

void replica_turns::on_share(const log_share& share) {
  const turn_mark mark{*turns_};
  log_share_ = share;
  cut_log(false);
}

void replica_turns::cut_log(bool force) try {
  if (installing_) return;
  const auto over_share = log_share_.bytes && core_->log_bytes() > *log_share_.bytes;
  if (force || over_share || bytes_since_checkpoint_ >= options_.checkpoint_bytes) checkpoint();
  if (stopped_) return;
  if (catch_up_bytes_ > 0 && copy_floor_ == 0 &&
      core_->lowest_reachable_match() >= core_->index_keeping(options_.laggard_bytes_max / 2))
    catch_up_bytes_ = 0;
  const auto through = machine_ ? cut_index(force) : cut_index_without_state(force);
  if (through < core_->first_index()) return;
  if (through > core_->settled()) DUNLIN_REACHED("partition.log_cut_past_a_laggard");
  const auto term = *core_->term_at(through);
  core_->compact(through);
  self_->send(options_.writer, log_compact{seat(), through, term});
} catch (const store_error& error) {
  on_store_error("checkpoint", error);
}

void replica_turns::checkpoint() {
  if (checkpointing_) return;
  commit();
  if (!has_state()) return;
  const auto applied = machine_->applied();
  if (applied == checkpointed_ && !shrunk_ && mends_ == mends::durable) return;
  shrunk_ = false;
  bytes_since_checkpoint_ = 0;
  state_bytes_ = options_.store->used_bytes();
  if (options_.keeper) {
    checkpointing_ = true;
    if (mends_ == mends::waiting) mends_ = mends::in_checkpoint;
    self_->send(options_.keeper, checkpoint_state{seat(), applied});
    return;
  }
  options_.store->checkpoint();
  checkpointed_ = applied;
  mends_ = mends::durable;
}

void replica_turns::on_checkpointed(const state_checkpointed& done) {
  checkpointing_ = false;
  if (done.failure == ec::damaged) return on_damaged({"a checkpoint has met a wrong checksum"});
  if (done.failure) return stop("checkpoint", *done.failure, "in the background");
  checkpointed_ = std::max(checkpointed_, done.through);
  if (mends_ == mends::in_checkpoint) mends_ = mends::durable;
  cut_log(false);
}

// Up to what every voter has, else a tail for those who were away for a moment, within the share of
// a crowded log, else, when the log is full, no more than must be.
raft::index_t replica_turns::cut_index(bool force) const {
  auto settled = std::min(checkpointed_, core_->settled());
  if (!options_.keeper) return settled;
  const auto floor = catch_up_floor(force || log_share_.bytes.has_value());
  // A damaged replica has every entry, but the leader offers only a copy that its log continues.
  if (floor && copy_floor_ > 0 && *floor <= copy_floor_) settled = std::min(settled, copy_floor_);
  const auto kept = options_.laggard_bytes_max;
  const auto bytes_max = force ? 0 : std::min(kept, log_share_.bytes.value_or(kept));
  if (core_->log_bytes() <= bytes_max) return settled;
  auto through = std::max(settled, std::min(checkpointed_, core_->index_keeping(bytes_max / 2)));
  if (floor) through = std::min(through, std::max(settled, *floor));
  return through;
}

// A snapshot is useless without the entries that follow it, and a larger state takes longer to
// send. The leader therefore keeps these entries until a new snapshot would be smaller.
std::optional<raft::index_t> replica_turns::catch_up_floor(bool log_is_crowded) const {
  auto bytes_max = 2 * options_.laggard_bytes_max;
  if (!log_is_crowded) bytes_max = std::max(bytes_max, catch_up_bytes_);
  if (catch_up_bytes_ == 0 || core_->log_bytes() > bytes_max) return {};
  const auto copy_is_needed = copy_floor_ > 0 && (copy_.empty() || core_->snapshot_in_use());
  const auto floor = log_is_crowded ? core_->last_index() : core_->lowest_reachable_match();
  return copy_is_needed ? std::min(floor, copy_floor_) : floor;
}

// ---- giving ----

void replica_turns::follow_snapshots() {
  if (!options_.keeper) return;
  if (fetching_ && core_->wanted() != fetching_ && !installing_) {
    DUNLIN_REACHED("partition.snapshot_not_wanted_any_more");
    fetching_ = nullptr;
    self_->send(options_.keeper, drop_fetch{seat()});
  }
  // An offer that names the founders is refused by whoever knows their successors.
  const auto& offer = core_->offered();
  if (!copy_.empty() && (!offer || !core_->anybody_needs_snapshot() ||
                         (!offer->voters.empty() && core_->in_force().order != 0))) {
    copy_.clear();
    copy_floor_ = 0;
    core_->withdraw_snapshot();
    self_->send(options_.keeper, drop_copy{seat()});
  }
  const auto making = copy_floor_ > 0 && copy_.empty();
  if (core_->wants_snapshot() && !making && now() >= copy_next_) make_copy();
  const auto sends_entries_after_copy = core_->leads() && copy_floor_ == 0 && catch_up_bytes_ > 0;
  if (!is_snapshot_awaited() && !sends_entries_after_copy) lift_pace();
}

void replica_turns::make_copy() try {
  commit();
  if (!has_state()) return;
  copy_next_ = now() + options_.copy_interval;
  copy_.clear();
  copy_floor_ = std::max<raft::index_t>(machine_->applied(), 1);
  catch_up_bytes_ = options_.store->used_bytes();
  self_->send(options_.keeper, copy_state{seat(), options_.random->bytes(identity_bytes)});
} catch (const store_error& error) {
  on_store_error("snapshot", error);
}

void replica_turns::on_copied(const state_copied& done) {
  if (!done.copy || core_->lacks_state()) {
    copy_floor_ = 0;
    return lift_pace();
  }
  copy_ = done.copy->identity;
  auto offer = std::make_shared<raft::snapshot>(*done.copy);
  if (core_->in_force().order == 0) offer->voters = core_->voters();
  core_->offer_snapshot(std::move(offer));
  copy_next_ = now();
  if (core_->offered()) DUNLIN_REACHED("partition.snapshot_offered");
  on_snapshot_over(done.copy->at.index, false);
  turn();
}

bool replica_turns::is_snapshot_awaited() const {
  return core_->wants_snapshot() || core_->snapshot_in_use();
}

static std::string notice_of_pace(partition_id id) {
  return fmt::format("pace of partition {}", id);
}

// If the log was cut past the snapshot while it was made or fetched, the same would happen to each
// later one. Slower writes do not help a follower that refuses a usable snapshot.
void replica_turns::on_snapshot_over(raft::index_t index, bool is_refused) {
  if (!is_snapshot_awaited()) return;
  if (index + 1 >= core_->first_index()) {
    if (is_refused) lift_pace();
    return;
  }
  constexpr std::uint64_t seconds_for_laggard_bytes = 60;
  if (!pace_.slow_down(now(), index, options_.laggard_bytes_max / seconds_for_laggard_bytes))
    return;
  DUNLIN_REACHED("partition.writes_slowed");
  log::warn("partition.writes_slowed",
            {{"partition", options_.id}, {"bytes_per_second", pace_.limit().value_or(0)}});
  if (options_.board)
    options_.board->post(notice_of_pace(options_.id), notices::kind::warning,
                         fmt::format("partition {} slows its writes until a replica has caught "
                                     "up: raise wal.bytes_max if this happens often",
                                     options_.id));
}

void replica_turns::lift_pace() {
  if (pace_.limit() && options_.board) options_.board->withdraw(notice_of_pace(options_.id));
  pace_.lift(now());
}

// Deletions and the changes of the cluster's layout pass, as they do on a full disk.
caf::error replica_turns::refusal_for_pace(const v1::Command& command) try {
  if (!pace_.is_exceeded(now()) || (machine_ && machine_->effect_of(command) != space_effect::adds))
    return {};
  return make_error(ec::unavailable, "writes are slowed until a replica has caught up");
} catch (const store_error& error) {
  on_store_error("room", error);
  return make_error(ec::unavailable);
}

// ---- taking ----

void replica_turns::fetch(const raft::ready& work) {
  // Until the voters have changed, others mean another cluster. Those that the log names may be of
  // a change that was never committed.
  const auto& own = options_.voters;
  const auto& theirs = work.fetch->voters;
  if (!options_.keeper || (!theirs.empty() && !std::is_permutation(own.begin(), own.end(),
                                                                   theirs.begin(), theirs.end())))
    return refuse_fetch(*work.fetch);
  fetching_ = work.fetch;
  self_->send(options_.keeper, fetch_state{seat(), work.fetch_from, work.fetch});
}

void replica_turns::refuse_fetch(const raft::snapshot& offered) {
  DUNLIN_REACHED("partition.snapshot_refused");
  core_->on_snapshot_failed(offered.identity);
}

body_salvage::replayer replica_turns::log_replayer() const {
  std::vector<raft::entry> rest;
  for (auto index = core_->first_index(); const auto* one = core_->find(index); ++index)
    rest.push_back(*one);
  return [rest = std::move(rest), id = options_.id, first = options_.first_hash,
          last = options_.last_hash, release = options_.release](kv_store& state) {
    partition_machine machine(state, id, first, last, release);
    std::vector<v1::CommandReply> replies;
    for (const auto& one : rest)
      if (v1::CommandBatch batch;
          one.kind == raft::entry_kind::command && batch.ParseFromString(*one.data))
        machine.apply(one.index, one.term, std::move(batch), replies);
      else
        machine.skip(one.index, one.term);
  };
}

void replica_turns::on_fetched(const state_fetched& done) {
  commit();  // The state may be opened again.
  if (stopped_ || !fetching_ || fetching_->identity != done.identity) return;
  if (done.refusal) {
    fetching_ = nullptr;
    refuse_fetch({{}, {}, 0, 0, {}, done.identity});
    return turn();
  }
  if (!core_->begin_install(done.identity)) {
    fetching_ = nullptr;
    self_->send(options_.keeper, drop_fetch{seat()});
    return;
  }
  installing_ = true;
  // Confirmed in a former leadership: the state that they wait for will not pass here.
  reads_.fail_all(make_error(ec::unavailable, "takes a snapshot"));
  close_state();
  self_->send(options_.keeper, install_state{seat(), log_replayer()});
}

void replica_turns::on_installed(const state_installed& done) try {
  DUNLIN_ASSERT(installing_ && fetching_);
  if (!done.store) throw store_error(done.refusal.value_or(ec::io_error), "a snapshot");
  const auto was_damaged = core_->lacks_state();
  if (was_damaged && done.refusal) {
    refuse_fetch(*fetching_);
    return lose_state("install", "a snapshot");
  }
  options_.store = done.store;
  open_state();
  installing_ = false;
  const auto at = std::exchange(fetching_, nullptr)->at;
  if (done.refusal) {
    refuse_fetch({{}, {}, 0, 0, {}, done.identity});
    return turn();
  }
  if (raft::position{machine_->applied_term(), machine_->applied()} != at)
    return stop("install", ec::damaged, "the state is not at its place");
  DUNLIN_REACHED("partition.snapshot_installed");
  log::info("partition.snapshot_installed", {{"partition", options_.id}, {"index", at.index}});
  uncommitted_entries_ = 0;
  bytes_since_checkpoint_ = 0;
  checkpointed_ = at.index;
  checkpointing_ = false;
  mends_ = mends::durable;
  // It has brought along whatever damage its sender had.
  scrub_from_.clear();
  scrub_next_ = {};
  verifying_ = std::make_shared<verification>();
  core_->on_snapshot_installed(accepted());
  if (was_damaged) report_repair();
  turn();
} catch (const store_error& error) {
  on_store_error("install", error);
}

}  // namespace dunlin
