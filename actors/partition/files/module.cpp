#include "actors/partition/files/module.hpp"

#include "actors/partition/files/operations.hpp"
#include "runtime/observe/planted.hpp"
#include "runtime/observe/reached.hpp"

namespace dunlin::files {

namespace {

using machine::status;

/// Sequences wrap, and a slot may count on in other buckets. Only one this close behind is older.
constexpr std::uint32_t late_sequences_max = 1U << 24U;

void fold_file(transaction& tx, const Command& command, Reply& reply) {
  auto file = tx.inode(command.inode());
  require(file.type() == REGULAR && command.data_size() == 1, ERR_INVAL);
  reply.set_error(fold(tx, file, command.fold(), command.data(0)));
  tx.put(rows::inode / file.number(), file);
}

void run(transaction& tx, const Command& command, Reply& reply) {
  switch (command.body_case()) {
    case Command::kCreate: return create_file(tx, command, command.create(), reply);
    case Command::kOpen: return open_file(tx, command, reply);
    case Command::kLink: return link_file(tx, command, reply);
    case Command::kRename: return rename_file(tx, command, reply);
    case Command::kRemove: return remove_name(tx, command, reply);
    case Command::kSet: return set_attributes(tx, command, reply);
    case Command::kWriteAt: return write_file(tx, command, reply);
    case Command::kFold: return fold_file(tx, command, reply);
    case Command::kClose: return close_file(tx, command);
    case Command::kDowngrade: return downgrade(tx, command, reply);
    case Command::kLock: return lock_range(tx, command, reply);
    case Command::kUnlock: return unlock_range(tx, command, reply);
    case Command::kFreeState: return free_state(tx, command);
    case Command::kEvict: return reply.set_more(evict(tx, command.evict()));
    case Command::kTidy: return reply.set_more(tidy(tx, command.inode()));
    case Command::kPutObject: return put_object(tx, command, reply);
    case Command::kChangeObject: return change_object(tx, command.change_object());
    case Command::kRemoveObjects: return remove_objects(tx, command.remove_objects(), reply);
    case Command::kBatch:
    case Command::BODY_NOT_SET: throw refusal{ERR_INVAL};
  }
}

void read_file(const view& in, const Query& query, Reply& reply) {
  const auto& file = *reply.mutable_inode() = in.inode(query.inode());
  auto span = query.read();
  if (query.has_read()) {
    require_io(in, query.caller(), query.state(), file, share_read);
  } else if (is_unchanged(in, file, query.read_cell(), query.known_tick())) {
    return reply.set_unchanged(true);
  } else {
    span.set_offset(query.read_cell() * cell_bytes);
    span.set_length(cell_bytes);
  }
  *reply.mutable_map() = map_of(in, file, span);
}

template <class Value>
void list_numbers(const view& in, const row<Value>& of, std::uint64_t after, Reply& reply,
                  bool (*is_wanted)(const view&, std::uint64_t) = nullptr) {
  const auto all = in.scan(of, batch_rows, keys::number(after) + '\0');
  for (const auto& one : all) {
    if (!is_wanted || is_wanted(in, one.number())) reply.add_numbers(one.number());
    reply.set_next_after(one.number());
  }
  reply.set_more(all.size() == batch_rows);
}

void run(const view& in, const Query& query, Reply& reply) {
  switch (query.body_case()) {
    case Query::kStat: *reply.mutable_inode() = in.inode(query.inode()); return;
    case Query::kLookUp: return look_up(in, query, reply);
    case Query::kParent: return find_parent(in, query, reply);
    case Query::kList: return list_directory(in, query, reply);
    case Query::kReadLink: return read_link(in, query, reply);
    case Query::kRead:
    case Query::kReadCell: return read_file(in, query, reply);
    case Query::kTestLock: return test_lock(in, query);
    case Query::kLocksFrom: return list_locks(in, query.locks_from(), reply);
    case Query::kTestState: find_state(in, query.caller(), query.state(), 0); return;
    case Query::kHoldersAfter: return list_numbers(in, rows::holder, query.holders_after(), reply);
    case Query::kChoresAfter:
      return list_numbers(in, rows::chore, query.chores_after(), reply, is_due);
    case Query::kGetObject: return get_object(in, query.get_object(), reply);
    case Query::kListObjects:
      return list_objects(in, query.list_objects(), *reply.mutable_listing());
    case Query::kBatch:
    case Query::BODY_NOT_SET: throw refusal{ERR_INVAL};
  }
}

/// Turns what an operation throws into its reply.
void guarded(Reply& reply, const std::function<void()>& operation) {
  const auto fail = [&](Error code) {
    reply.Clear();
    reply.set_error(code);
  };
  try {
    operation();
  } catch (const refusal& why) {
    fail(why.code);
  } catch (const conflict& why) {
    fail(why.code);
    *reply.mutable_conflict() = why.with;
  } catch (const crowded_cell& cell) {
    fail(ERR_FOLD_NEEDED);
    reply.set_cell(cell.index);
  }
}

void run_and_commit(machine::module_writer& stored, const Command& command, Reply& reply) {
  guarded(reply, [&] {
    transaction tx(stored);
    run(tx, command, reply);
    tx.commit();
  });
}

bool is_superseded(const Stamp& stamp, const Slot& slot) {
  if (stamp.session() != slot.session()) return stamp.session() < slot.session();
  return slot.sequence() - stamp.sequence() - 1 < late_sequences_max;
}

/// Runs an NFS operation at most once, through however many access nodes it comes.
void run_once(machine::module_writer& stored, const Command& command, Reply& reply) {
  const auto& stamp = command.stamp();
  const auto client = command.caller().client();
  const auto at = rows::slot / client / stamp.slot();
  transaction tx(stored);
  auto slot = tx.get(at).value_or(Slot());
  const auto is_new_slot = slot.session() == 0;
  if (is_superseded(stamp, slot) && !planted(bug::former_node_not_fenced))
    return reply.set_error(ERR_SEQ_MISORDERED);
  if (stamp.session() != slot.session() || stamp.sequence() != slot.sequence()) slot.clear_steps();
  for (const auto& step : slot.steps()) {
    if (step.operation() != stamp.operation() || planted(bug::slot_reply_forgotten)) continue;
    DUNLIN_REACHED("files.answered_from_slot");
    reply = step.reply();
    return;
  }
  run_and_commit(stored, command, reply);
  if (is_internal(reply.error())) return;
  slot.set_session(stamp.session());
  slot.set_sequence(stamp.sequence());
  auto& step = *slot.add_steps();
  step.set_operation(stamp.operation());
  *step.mutable_reply() = reply;
  tx.put(at, slot);
  // The janitor finds the slots of expired clients by this row.
  if (is_new_slot && !tx.get(rows::holder / client)) tx.put(rows::holder / client, {});
  guarded(reply, [&] { tx.commit(); });
}

void apply_one(machine::module_writer& stored, const Command& command, Reply& reply) {
  (command.has_stamp() ? run_once : run_and_commit)(stored, command, reply);
  // After these two errors, the writer sends the same pages again.
  if (reply.error() == ERR_FOLD_NEEDED || reply.error() == ERR_TRIMMING) return;
  for (const auto& data : command.data())
    if (data.has_pages()) stored.discard(tables::segments, keys::number(data.id()), data.pages());
}

status::Status apply_to_files(machine::module_writer& stored, const Command& command,
                              Reply& reply) {
  if (!command.has_batch()) apply_one(stored, command, reply);
  for (const auto& one : command.batch().all())
    apply_one(stored, one, *reply.add_batch());
  return status::OK;
}

status::Status answer_from_files(const machine::module_reader& stored, const Query& query,
                                 Reply& reply) {
  const view in(stored);
  if (!query.has_batch()) guarded(reply, [&] { run(in, query, reply); });
  std::size_t bytes = 0;
  for (const auto& one : query.batch().all()) {
    auto& said = *reply.add_batch();
    guarded(said, [&] { run(in, one, said); });
    bytes += said.ByteSizeLong();
    if (bytes > machine::reply_bytes_max / 2) break;
  }
  return status::OK;
}

machine::usage inode_in_quota(std::string_view value) {
  using machine::context;
  const auto file = context::parse<Inode>(context::parse<v1::ModuleRecord>(value).payload());
  return {file.size(), file.number() == root_inode ? 0U : 1U};
}

}  // namespace

machine::module_spec file_commands() {
  using namespace machine;
  constexpr since_release since{release_of_files};
  // clang-format off
  return {protocol, {
    {tables::inodes,   "file_inodes",   since, placed::by_key, in_backups::yes, compared::yes, keeps_bucket::no,  pages_of::nothing, weighed_by_size, inode_in_quota},
    {tables::entries,  "file_entries",  since, placed::by_key, in_backups::yes, compared::yes, keeps_bucket::yes, pages_of::nothing, weighed_by_size, not_in_quota},
    {tables::maps,     "file_maps",     since, placed::by_key, in_backups::yes, compared::yes, keeps_bucket::no,  pages_of::nothing, weighed_by_size, not_in_quota},
    {tables::segments, "file_segments", since, placed::by_key, in_backups::yes, compared::yes, keeps_bucket::no,  pages_of::row,     weighed_by_size, not_in_quota},
    {tables::holds,    "file_holds",    since, placed::by_key, in_backups::no,  compared::yes, keeps_bucket::no,  pages_of::nothing, not_weighed,     not_in_quota},
  }, apply_to_files, answer_from_files};
  // clang-format on
}

}  // namespace dunlin::files
