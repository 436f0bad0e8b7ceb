#include "actors/partition/files/snapshots.hpp"

#include "actors/partition/files/epochs.hpp"
#include "actors/partition/files/operations.hpp"
#include "messages/clock_jump.hpp"
#include "messages/files/snapshots.hpp"
#include "runtime/observe/reached.hpp"

namespace dunlin::files {

namespace {

constexpr int snapshot_depth_max = 4096;

// Both count as contents, so the shard 0 decides the transaction that takes a snapshot.
row<Snapshot> listed_snapshots() { return row<Snapshot>(tables::snapshots, "", true).beside(0); }
row<SnapshotChange> last_deletion() {
  return row<SnapshotChange>(tables::epochs, "c", true).beside(0);
}

void note_snapshot(transaction& tx, const std::string& name) {
  tx.note_all_below(path_of_snapshot(name));
}

void take_snapshot(transaction& tx, const SnapshotCommand::Take& wish, Reply& reply) {
  require(is_snapshot_name(wish.wish().name()), ERR_INVAL);
  // S3 has no other way to the snapshots, and policies could not tell them from such an entry.
  require(!find_entry(tx, root_inode, snapshot_directory), ERR_BADNAME);
  gathering locks;
  for (std::uint32_t shard = 0; shard < shard_count; ++shard)
    locks.attempt([&] { tx.source().freeze(shard); });
  locks.finish();
  const auto at = listed_snapshots() / wish.wish().name();
  require(!tx.get(at), ERR_EXIST);
  require(tx.scan(listed_snapshots(), batch_rows).size() < wish.snapshots_max(), ERR_NOSPC);
  if (tx.source().is_plan()) return;
  auto& made = *reply.mutable_snapshots()->add_all() = wish.wish();
  made.set_id(tx.new_snapshot = tx.next_tick());
  made.set_taken_ms(tx.stored().partition().stamp_ms());
  if (wish.keep_s() > 0)
    made.set_expires_ms(made.taken_ms() + (1000 * static_cast<std::int64_t>(wish.keep_s())));
  tx.put(at, made);
  note_snapshot(tx, made.name());
  for (std::uint32_t shard = 0; tx.source().here().has(shard); ++shard)
    begin_epoch(tx, shard, made.id());
  DUNLIN_REACHED("files.snapshot_taken");
}

void drop_snapshot(transaction& tx, const SnapshotCommand::Drop& wish, Reply& reply) {
  const auto at = listed_snapshots() / wish.name();
  const auto found = tx.get(at);
  require(found && (wish.id() == 0 || wish.id() == found->id()), ERR_NOENT);
  const auto& state = tx.stored().partition().state;
  const auto delay_ms = age_start_ms(state.accepted_jumps(), found->taken_ms()) - found->taken_ms();
  if (wish.only_if_expired())
    require(found->expires_ms() != 0 && found->expires_ms() + delay_ms <= expiry_time_ms(state),
            ERR_PRECONDITION);
  tx.erase(at);
  note_snapshot(tx, wish.name());
  auto change = tx.get(last_deletion()).value_or(SnapshotChange());
  change.add_deleted(found->id());
  change.set_tick(tx.next_tick());
  change.set_time_ms(tx.now_ms());
  change.set_needs_sweep(true);
  tx.put(last_deletion(), change);
  *reply.mutable_snapshots()->add_all() = *found;
}

void note_swept(transaction& tx, const SnapshotChange& swept) {
  auto change = tx.get(last_deletion());
  if (!change) return;
  tx.follow(swept.tick(), swept.time_ms());
  for (const auto id : std::exchange(*change->mutable_deleted(), {}))
    if (std::ranges::count(swept.deleted(), id) == 0) change->add_deleted(id);
  if (change->tick() == swept.tick() && !swept.needs_sweep()) change->clear_needs_sweep();
  tx.put(last_deletion(), *change);
}

void list_all_snapshots(const view& in, SnapshotList& list) {
  for (auto& one : in.scan(listed_snapshots(), batch_rows))
    *list.add_all() = std::move(one.value);
  std::sort(list.mutable_all()->pointer_begin(), list.mutable_all()->pointer_end(),
            [](const Snapshot* a, const Snapshot* b) { return a->id() < b->id(); });
  *list.mutable_change() = in.get(last_deletion()).value_or(SnapshotChange());
}

/// A directory may have left a private place since, and must not bring its former contents along.
void enter_snapshot(const view& in, const Query& query, Reply& reply) {
  auto directory = *reply.mutable_inode() = in.inode(query.inode());
  require_directory(directory);
  for (int depth = 0; directory.number() != root_inode; ++depth) {
    directory = in.named_inode(directory.parent());
    require(depth < snapshot_depth_max && permits(query.caller(), directory, may_execute),
            ERR_ACCESS);
  }
}

bool is_reserved_name(const view& in, std::string_view name) {
  return name == snapshot_directory && epoch_in(in.stored()).last() != 0;
}

}  // namespace

void change_snapshots(transaction& tx, const SnapshotCommand& command, Reply& reply) {
  switch (command.body_case()) {
    case SnapshotCommand::kTake: return take_snapshot(tx, command.take(), reply);
    case SnapshotCommand::kDrop: return drop_snapshot(tx, command.drop(), reply);
    case SnapshotCommand::kSweep: return sweep_epochs(tx, command.sweep(), reply);
    case SnapshotCommand::kSwept: return note_swept(tx, command.swept());
    case SnapshotCommand::BODY_NOT_SET: return;  // shows that the partition knows snapshots
  }
}

void query_snapshots(const view& in, const Query& query, Reply& reply) {
  switch (query.snapshots().kind()) {
    case SnapshotQuery::LIST: return list_all_snapshots(in, *reply.mutable_snapshots());
    case SnapshotQuery::HELD_BYTES:
      return sum_held_bytes(in.source().here(), shard_of(query.inode()), reply);
    case SnapshotQuery::ENTER: return enter_snapshot(in, query, reply);
    default: throw refusal{ERR_INVAL};
  }
}

void require_unreserved(const view& in, std::string_view name) {
  require(!is_reserved_name(in, name), ERR_EXIST);
}

void require_real_entry(const view& in, const Command& command) {
  const auto& name = command.has_open()     ? command.open().name()
                     : command.has_rename() ? command.rename().name()
                                            : command.remove();
  if (!is_reserved_name(in, name)) return;
  directory_for(in, command.caller(), command.inode(), name, may_execute);
  if (find_entry(in, command.inode(), name)) return;
  require(command.has_open(), ERR_ROFS);
  throw refusal{command.open().guarded() ? ERR_EXIST : ERR_ISDIR};
}

}  // namespace dunlin::files
