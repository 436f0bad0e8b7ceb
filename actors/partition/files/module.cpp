#include "actors/partition/files/module.hpp"

#include "actors/partition/files/chain_steps.hpp"
#include "actors/partition/files/execution.hpp"
#include "actors/partition/files/file_events.hpp"
#include "actors/partition/files/operations.hpp"
#include "actors/partition/files/snapshots.hpp"
#include "actors/partition/machine/directory_sums.hpp"
#include "runtime/files/optimizer.hpp"

namespace dunlin::files {

namespace {

using machine::status;

void fold_or_pack(transaction& tx, const Command& command, Reply& reply) {
  auto file = tx.inode(command.inode());
  require(file.type() == REGULAR && command.data_size() == 1, ERR_INVAL);
  reply.set_error(command.has_pack() ? pack(tx, file, command.pack(), command.data(0))
                                     : fold(tx, file, command.fold(), command.data(0)));
  tx.put(rows::inode / file.number(), file);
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

void add_usage(transaction& tx, const Usage& more) {
  const auto at = rows::usage.beside(root_inode);
  if (more.ByteSizeLong() == 0) return tx.erase(at);
  tx.put(at, recent_usage(tx.get(at).value_or(Usage()), more));
}

void forget_debts(transaction& tx, const Command& command) {
  for (const auto& rest : command.forget_debts().all())
    tx.erase(rows::debt.beside(command.inode()) / rest);
}

status::Status apply_to_files(machine::module_writer& stored, const Command& command,
                              Reply& reply) {
  const piece here(stored);
  if (!command.has_batch()) execute(here, stored, command, reply);
  for (const auto& one : command.batch().all())
    execute(here, stored, one, *reply.add_batch());
  return status::OK;
}

status::Status answer_from_files(const machine::module_reader& stored, const Query& query,
                                 Reply& reply) {
  const piece here(stored);
  if (!query.has_batch()) execute(here, query, reply);
  std::size_t bytes = 0;
  for (const auto& one : query.batch().all()) {
    auto& said = *reply.add_batch();
    execute(here, one, said);
    bytes += said.ByteSizeLong();
    if (bytes > machine::reply_bytes_max / 2) break;
  }
  return status::OK;
}

machine::usage inode_in_quota(std::string_view value) {
  using machine::context;
  const auto file = context::parse<Inode>(context::parse<v1::ModuleRecord>(value).payload());
  return {file.size() + file.xattr_bytes(), file.number() == root_inode ? 0U : 1U, file.quota()};
}

}  // namespace

void run_command(transaction& tx, const Command& command, Reply& reply) {
  require_real_entry(tx, command);
  switch (command.body_case()) {
    case Command::kSnapshot: return change_snapshots(tx, command.snapshot(), reply);
    case Command::kCreate: return create_file(tx, command, command.create(), reply);
    case Command::kOpen: return open_file(tx, command, reply);
    case Command::kLink: return link_file(tx, command, reply);
    case Command::kRename: return rename_file(tx, command, reply);
    case Command::kRemove: return remove_name(tx, command, reply);
    case Command::kSet: return set_attributes(tx, command, reply);
    case Command::kWriteAt: return write_file(tx, command, reply);
    case Command::kFold:
    case Command::kPack: return fold_or_pack(tx, command, reply);
    case Command::kClose: return close_file(tx, command);
    case Command::kDowngrade: return downgrade(tx, command, reply);
    case Command::kLock: return lock_range(tx, command, reply);
    case Command::kUnlock: return unlock_range(tx, command, reply);
    case Command::kFreeState: return free_state(tx, command);
    case Command::kStateStep: return take_state_step(tx, command, reply);
    case Command::kEvict: return reply.set_more(evict(tx, command));
    case Command::kTidy: return reply.set_more(tidy(tx, command.inode()));
    case Command::kPutObject: return put_object(tx, command, reply);
    case Command::kChangeObject: return change_object(tx, command.change_object());
    case Command::kRemoveObjects: return remove_objects(tx, command, reply);
    case Command::kReshape: return reshape(tx, command.reshape());
    case Command::kSetXattr: return set_xattr(tx, command, reply);
    case Command::kAllocate: return allocate(tx, command, reply);
    case Command::kDeallocate: return deallocate(tx, command, reply);
    case Command::kClone: return clone_file(tx, command, reply);
    case Command::kRestore: return restore_path(tx, command, reply);
    case Command::kExtendDraft:
    case Command::kDropDraft: return change_draft(tx, command, reply);
    case Command::kForgetDebts: return forget_debts(tx, command);
    case Command::kAddUsage: return add_usage(tx, command.add_usage());
    case Command::kReleaseOwner: return release_owner(tx, command);
    case Command::kCountXattrs: return count_xattrs(tx, command.inode());
    case Command::kRecode: return recode_segment(tx, command);
    case Command::kSetQuota: return set_quota(tx, command, reply);
    case Command::kShareQuotas: return store_shares(tx, command.share_quotas());
    case Command::kStep:
    case Command::kBatch:
    case Command::BODY_NOT_SET: throw refusal{ERR_INVAL};
  }
}

void run_query(const view& in, const Query& query, Reply& reply) {
  switch (query.body_case()) {
    case Query::kStat: *reply.mutable_inode() = in.inode(query.inode()); return;
    case Query::kSnapshots: return query_snapshots(in, query, reply);
    case Query::kLookUp: return look_up(in, query, reply);
    case Query::kParent: return find_parent(in, query, reply);
    case Query::kList: return list_directory(in, query, reply);
    case Query::kReadLink: return read_link(in, query, reply);
    case Query::kRead:
    case Query::kReadCell: return read_file(in, query, reply);
    case Query::kTestLock: return test_lock(in, query);
    case Query::kReclaimOpen: return reclaim_open(in, query, reply);
    case Query::kReclaimLock: return reclaim_lock(in, query, reply);
    case Query::kTestState: return test_state(in, query, reply);
    case Query::kSurvey: return survey(in, query, reply);
    case Query::kDecision:
      if (auto found = find_decision(in, query.decision())) *reply.mutable_decision() = *found;
      return;
    case Query::kShardForKey: return find_shard_for_key(in, query.shard_for_key(), reply);
    case Query::kGetXattr: return get_xattrs(in, query, reply);
    case Query::kSeek:
      *reply.mutable_inode() = in.inode(query.inode());
      require_io(in, query.caller(), query.state(), reply.inode(), share_read);
      return seek(in, reply.inode(), query.seek(), reply);
    case Query::kUsage:
      *reply.mutable_usage() = in.get(rows::usage.beside(root_inode)).value_or(Usage());
      return;
    case Query::kGetObject: return get_object(in, query.get_object(), reply);
    case Query::kKeyStep: return take_key_step(in, query, reply);
    case Query::kListObjects:
      return list_objects(in, query.list_objects(), *reply.mutable_listing(),
                          query.snapshot_path());
    case Query::kQuotas: return list_quotas(in, query, reply);
    case Query::kPath: return reply.set_target(path_of_directory(in, query.inode()));
    case Query::kListFile: return list_file(in, query, reply);
    case Query::kDescribe: return describe_path(in, query.describe(), reply);
    case Query::kPlan:
    case Query::kBatch:
    case Query::BODY_NOT_SET: throw refusal{ERR_INVAL};
  }
}

machine::module_spec file_commands() {
  using namespace machine;
  constexpr since_release since{17}, later{22};
  // clang-format off
  return {protocol, {
    {tables::snapshots,   "file_snapshots",   later, placed::by_key, in_backups::yes, compared::yes, keeps_bucket::yes, pages_of::nothing, not_weighed,     not_in_quota},
    {tables::epochs,      "file_epochs",      later, placed::by_key, in_backups::yes, compared::yes, keeps_bucket::no,  pages_of::nothing, not_weighed,     not_in_quota},
    {tables::former_rows, "file_former_rows", later, placed::by_key, in_backups::yes, compared::yes, keeps_bucket::no,  pages_of::nothing, weighed_by_size, not_in_quota},
    {tables::inodes,   "file_inodes",   since, placed::by_key, in_backups::yes, compared::yes, keeps_bucket::no,  pages_of::nothing, weighed_by_size, inode_in_quota},
    {tables::entries,  "file_entries",  since, placed::by_key, in_backups::yes, compared::yes, keeps_bucket::yes, pages_of::nothing, weighed_by_size, not_in_quota},
    {tables::maps,     "file_maps",     since, placed::by_key, in_backups::yes, compared::yes, keeps_bucket::no,  pages_of::nothing, weighed_by_size, not_in_quota},
    {tables::segments, "file_segments", since, placed::by_key, in_backups::yes, compared::yes, keeps_bucket::no,  pages_of::row,     weighed_by_size, not_in_quota},
    {tables::holds,    "file_holds",    since, placed::by_key, in_backups::no,  compared::yes, keeps_bucket::no,  pages_of::nothing, not_weighed,     not_in_quota},
    {tables::lock_index, "file_lock_index", later, placed::by_key, in_backups::no, compared::yes, keeps_bucket::no, pages_of::nothing, not_weighed, not_in_quota},
    {tables::intents,  "file_intents",  since, placed::by_key, in_backups::yes, compared::yes, keeps_bucket::yes, pages_of::nothing, not_weighed,     not_in_quota},
    {tables::tasks,    "file_tasks",    since, placed::by_key, in_backups::yes, compared::yes, keeps_bucket::no,  pages_of::nothing, not_weighed,     not_in_quota},
    {directory_sums_table, "directory_sums", later, placed::locally, in_backups::no, compared::yes, keeps_bucket::no, pages_of::nothing, not_weighed, not_in_quota},
  }, apply_to_files, answer_from_files};
  // clang-format on
}

}  // namespace dunlin::files
