#include "actors/nfs_gateway/snapshot_calls.hpp"

#include "messages/cache_types.hpp"
#include "messages/files/snapshots.hpp"

namespace dunlin::nfs {

namespace {

/// The number of a stored state has only a shard above its lowest 48 bits.
constexpr std::uint64_t snapshot_state_mark = 0xFE, snapshot_state_shift = 56;

/// Each is new, because Linux waits for a missing reply if it gets the same stateid twice.
StateId new_snapshot_state(compound& c) {
  StateId made;
  made.set_number(snapshot_state_mark << snapshot_state_shift |
                  c.node.options.random->next() >> 8U);
  made.set_seqid(1);
  return made;
}

/// `.snapshot` has the owner and the permissions of its directory.
task<Reply> describe_snapshots(compound& c, const file_ref& about) {
  const file_ref directory{about.in->live, about.number};
  Query query;
  query.mutable_stat();
  auto reply = co_await ask(c, directory, query);
  const auto list = co_await list_snapshots(c.cluster, about.in->id);
  auto changed = list.change();
  if (!list.all().empty() && list.all().rbegin()->id() > changed.tick()) {
    changed.set_tick(list.all().rbegin()->id());
    changed.set_time_ms(list.all().rbegin()->taken_ms());
  }
  auto& shown = *reply.mutable_inode();
  shown.set_mode(shown.mode() & 0555U);
  if (shown.has_shown_mode()) shown.set_shown_mode(shown.shown_mode() & 0555U);
  shown.set_links(2 + list.all_size());
  shown.set_change(shown.change() + changed.tick());
  shown.mutable_mtime()->set_seconds(changed.time_ms() / 1000);
  shown.mutable_mtime()->set_nanos(changed.time_ms() % 1000 * 1'000'000);
  *shown.mutable_ctime() = shown.mtime();
  *reply.mutable_snapshots() = list;
  co_return reply;
}

task<Reply> open_in_snapshot(compound& c, const file_ref& about, const Command::Open& wish) {
  require(!wish.has_create() && wish.access() == share_read, ERR_ROFS);
  Query query;
  query.mutable_stat();
  if (wish.has_name() && about.in->snapshot.id != 0) query.set_look_up(wish.name());
  auto reply = co_await call_in_snapshot(c, about, query);
  // Among the snapshots, this error makes a client look the name up.
  require_regular(reply.inode());
  const auto who = caller_in(c, about.in.get());
  require(permits(who, reply.inode(), may_read) || permits(who, reply.inode(), may_execute),
          ERR_ACCESS);
  if (wish.has_name()) {
    query.mutable_stat();
    const auto directory = co_await call_in_snapshot(c, about, query);
    reply.mutable_directory()->set_before(directory.inode().change());
    reply.mutable_directory()->set_after(directory.inode().change());
  }
  *reply.mutable_state() = new_snapshot_state(c);
  co_return reply;
}

}  // namespace

volume_ptr volume_at(const volume_ptr& from, snapshot_place place) {
  auto made = std::make_shared<volume>(*from);
  made->settings.set_read_only(true);
  made->snapshot = place;
  if (!made->live) made->live = from;
  return made;
}

bool is_snapshot_state(const StateId& state) {
  return state.number() >> snapshot_state_shift == snapshot_state_mark;
}

task<Reply> call_in_snapshot(compound& c, const file_ref& about, Query& query) {
  if (query.has_test_state() || query.has_test_lock()) co_return Reply();
  const auto& place = about.in->snapshot;
  if (place.id == 0) {
    require(!query.has_read_link(), ERR_WRONG_TYPE);
    require(query.has_stat() || query.has_get_xattr(), ERR_ISDIR);
    require(query.get_xattr().empty(), ERR_NOXATTR);
    auto described = co_await describe_snapshots(c, about);
    co_return described;
  }
  auto as_then = query;
  as_then.set_snapshot(place.id);
  as_then.clear_state();
  // The users of a client share what it has looked up, so each ACCESS must check the way here.
  if (query.has_stat() && about.number == place.directory)
    as_then.mutable_snapshots()->set_kind(SnapshotQuery::ENTER);
  const file_ref file{about.in->live, about.number};
  auto reply = co_await ask(c, file, as_then);
  co_return reply;
}

task<Reply> call_in_snapshot(compound& c, const file_ref& about, Command& command) {
  if (command.has_open()) {
    auto opened = co_await open_in_snapshot(c, about, command.open());
    co_return opened;
  }
  require(!command.has_state_step(), ERR_BAD_STATEID);
  require(command.has_close() || command.has_downgrade() || command.has_lock() ||
              command.has_unlock() || command.has_free_state(),
          ERR_ROFS);
  require(is_snapshot_state(command.state()), ERR_BAD_STATEID);
  require(!command.lock().range().exclusive(), ERR_OPENMODE);
  Reply reply;
  (*reply.mutable_state() = command.state()).set_seqid(std::max(command.state().seqid() + 1, 2U));
  if (command.lock().has_owner()) *reply.mutable_state() = new_snapshot_state(c);
  co_return reply;
}

task<file_ref> find_snapshots(compound& c) {
  const auto directory = c.file();
  if (!directory.in->settings.snapshots().taken()) {
    // The first snapshot may be newer than the cache.
    auto looking = answered(c.cluster.look_up(cached::bucket, directory.in->name, true));
    const auto said = co_await looking;
    require(said.record && said.record->bucket().id() == directory.in->id &&
                settings_of(said.record->bucket()).snapshots().taken(),
            ERR_NOENT);
  }
  co_return file_ref{.in = volume_at(directory.in, {directory.number, 0}),
                     .number = directory.number};
}

task<file_ref> enter_snapshot(compound& c, std::uint64_t id) {
  auto found = c.file();
  found.in = volume_at(found.in, {found.number, id});
  Query query;
  query.mutable_stat();
  try {
    const auto reply = co_await call_in_snapshot(c, found, query);
    found.known = reply.inode();
  } catch (const refusal& why) {
    // The directory is younger than the snapshot, or the snapshot has just been deleted.
    throw refusal{why.code == ERR_STALE ? ERR_NOENT : why.code};
  }
  co_return found;
}

}  // namespace dunlin::nfs
