#include "actors/partition/machine/partition_machine.hpp"

#include "actors/partition/machine/bodies.hpp"
#include "actors/partition/machine/bucket_sums.hpp"
#include "actors/partition/machine/change_notes.hpp"
#include "actors/partition/machine/commands.hpp"
#include "actors/partition/machine/directory.hpp"
#include "actors/partition/machine/former_rows.hpp"
#include "actors/partition/machine/history.hpp"
#include "actors/partition/machine/loans.hpp"
#include "actors/partition/machine/modules.hpp"
#include "actors/partition/machine/observed_rows.hpp"
#include "actors/partition/machine/replication_watch.hpp"
#include "actors/partition/machine/undo_log.hpp"
#include "messages/cache_types.hpp"
#include "messages/cluster_map.hpp"
#include "messages/replication/rules.hpp"
#include "runtime/observe/planted.hpp"

namespace dunlin {

using namespace machine;

static constexpr std::string_view state_key = "state";

partition_machine::partition_machine(kv_store& store, partition_id id, std::uint64_t first_hash,
                                     std::uint64_t last_hash, std::uint32_t knows)
    : observed_(std::make_unique<observed_rows>(store)),
      sums_(std::make_unique<bucket_sums>(*observed_)),
      formers_(std::make_unique<former_rows>(*sums_)),
      notes_(std::make_unique<change_notes>(*formers_)),
      undo_(std::make_unique<undo_log>(*notes_)),
      watch_(std::make_unique<replication_watch>(*undo_)),
      context_(new context{*watch_, maps::hashes(first_hash, last_hash), knows}) {
  context_->sums = sums_.get();
  sums_->follow(context_->state);
  formers_->follow(context_->state);
  notes_->follow(context_->state);
  undo_->follow(context_->state);
  if (const auto held = context_->get<v1::PartitionState>(table::meta, state_key)) {
    context_->state = *held;
    if (held->partition() != id)
      throw store_error(ec::invalid_argument, "the store belongs to another partition");
    require_known(held->release(), knows);
  }
  if (planted(bug::tick_goes_back)) context_->state.set_tick(context_->state.tick() / 64 * 64);
  context_->state.set_partition(id);
}

v1::PartitionState stored_state(kv_store& store) {
  v1::PartitionState state;
  if (const auto held = store.get(table::meta, state_key); held && !state.ParseFromString(*held))
    throw store_error(ec::damaged, "the state of a partition cannot be read");
  return state;
}

partition_machine::~partition_machine() = default;

static v1::CommandReply dispatch(context& at, v1::Command& command) {
  if (is_for_the_home(at, command)) return reply(status::INVALID);
  if (meets_closing(at, command)) return reply(status::CLOSING);
  if (at.is_write_fenced || meets_conversion(at, command) || meets_succession(at, command))
    return reply(status::FENCED);
  switch (command.body_case()) {
    case v1::Command::kExpireClients: return apply(at, command.expire_clients());
    case v1::Command::kSeedCluster: return apply(at, command.seed_cluster());
    case v1::Command::kSetBalance: return apply(at, command.set_balance());
    case v1::Command::kCreateBucket: return apply(at, command.create_bucket());
    case v1::Command::kBeginDeleteBucket: return apply(at, command.begin_delete_bucket());
    case v1::Command::kEndDeleteBucket: return apply(at, command.end_delete_bucket());
    case v1::Command::kPutObject: return apply(at, *command.mutable_put_object());
    case v1::Command::kDeleteObjects: return apply(at, command.delete_objects());
    case v1::Command::kCreateUpload: return apply(at, command.create_upload());
    case v1::Command::kPutPart: return apply(at, command.put_part());
    case v1::Command::kCompleteUpload: return apply(at, command.complete_upload());
    case v1::Command::kAbortUpload: return apply(at, command.abort_upload());
    case v1::Command::kSealBucket: return apply(at, command.seal_bucket());
    case v1::Command::kFencePages: return apply(at, command.fence_pages());
    case v1::Command::kForgetGarbage: return apply(at, command.forget_garbage());
    case v1::Command::kOpenClient: return open_client(at, command.client());
    case v1::Command::kPutBucketPolicy: return apply(at, command.put_bucket_policy());
    case v1::Command::kCreateUser: return apply(at, command.create_user());
    case v1::Command::kDeleteUser: return apply(at, command.delete_user());
    case v1::Command::kCreateAccessKey: return apply(at, command.create_access_key());
    case v1::Command::kSetAccessKey: return apply(at, command.set_access_key());
    case v1::Command::kDeleteAccessKey: return apply(at, command.delete_access_key());
    case v1::Command::kPutPolicy: return apply(at, command.put_policy());
    case v1::Command::kDeletePolicy: return apply(at, command.delete_policy());
    case v1::Command::kAttachPolicy: return apply(at, command.attach_policy());
    case v1::Command::kRaiseRelease: return apply(at, command.raise_release());
    case v1::Command::kCompareStates: return apply(at, command.compare_states());
    case v1::Command::kRestoreRows: return apply(at, command.restore_rows());
    case v1::Command::kChangeBucket: return apply(at, command.change_bucket());
    case v1::Command::kChangeUser: return apply(at, command.change_user());
    case v1::Command::kChangePolicy: return apply(at, command.change_policy());
    case v1::Command::kJoinGroup: return apply(at, command.join_group());
    case v1::Command::kChangeTenant: return apply(at, command.change_tenant());
    case v1::Command::kSetBucketRules: return apply(at, command.set_bucket_rules());
    case v1::Command::kChangeObject: return apply(at, command.change_object());
    case v1::Command::kRemoveVersions: return apply(at, command.remove_versions());
    case v1::Command::kSetQuota: return apply(at, command.set_quota());
    case v1::Command::kWorld: return apply(at, command.world());
    case v1::Command::kRange: return apply(at, command.range());
    case v1::Command::kChangeLayout: return apply(at, command.change_layout());
    case v1::Command::kMoment: return apply(at, command.moment());
    case v1::Command::kRevival: return apply(at, command.revival());
    case v1::Command::kPiece: return apply(at, command.piece());
    case v1::Command::kNoteFacts: return apply(at, command.note_facts());
    case v1::Command::kAcceptClock: return apply(at, command.accept_clock());
    case v1::Command::kBindPage: return apply(at, command.bind_page());
    case v1::Command::kModule: return apply(at, command.module());
    case v1::Command::kEnvelope:
      if (!has_rules_of_9(at.state) || command.envelope().has_raise_release()) break;
      return dispatch(at, *command.mutable_envelope());
    case v1::Command::BODY_NOT_SET: break;
  }
  return reply(status::INVALID);
}

static v1::CommandReply run(context& at, v1::Command& command) {
  if (!command.has_client() || command.has_open_client()) return dispatch(at, command);
  // A kept answer would be of the piece as it was, and its next key of the piece as it is.
  if (command.envelope().has_piece())
    return is_held_back(at, command) ? reply(status::HELD) : dispatch(at, command);
  const auto admitted = admit(at, command.client());
  if (!admitted.run) return admitted.answer;
  if (is_held_back(at, command)) return reply(status::HELD);
  auto answer = dispatch(at, command);
  keep_answer(at, command.client(), answer);
  return answer;
}

void partition_machine::apply(std::uint64_t index, std::uint64_t term, v1::CommandBatch batch,
                              std::vector<v1::CommandReply>& replies) {
  replies.clear();
  auto& at = *context_;
  if (index <= applied()) return;
  if (!knows_all(at, index, batch)) return skip(index, term);
  watch_clock(at, batch);
  at.take_time(batch.leader_time_ms());
  at.trim_outbox(batch.announced_through());
  age_moment(at, term != applied_term());
  at.state.set_applied_term(term);
  replies.reserve(static_cast<std::size_t>(batch.commands_size()));
  for (auto& command : *batch.mutable_commands()) {
    // Only some replicas change rows for it, and all must hold the same notes.
    notes_->pause(command.has_restore_rows());
    formers_->pause(command.has_restore_rows());
    sums_->pause(command.has_restore_rows());
    // Rows that come or go with their range do not change by that.
    undo_->pause(command.has_restore_rows() || command.envelope().has_range());
    at.running = &command;
    watch_->begin(at, command);
    replies.push_back(run(at, command));
    watch_->end(at, command, replies.back());
    at.running = &v1::Command::default_instance();
    attach_records(at, without_envelope(command), replies.back());
    // Every reply carries a tick (decision 12): of the change, else the newest.
    if (replies.back().tick() == 0) replies.back().set_tick(at.state.tick());
    replies.back().set_partition(id());
    if (command.has_envelope()) replies.back().set_release(at.state.release());
  }
  undo_->pause(true);
  age_history(at, undo_->take_count());
  sums_->flush();
  skip(index, term);
}

void partition_machine::skip(std::uint64_t index, std::uint64_t term) {
  if (index <= applied()) return;
  if (term != applied_term()) age_moment(*context_, true);
  context_->state.set_applied_index(index);
  context_->state.set_applied_term(term);
  context_->put(table::meta, state_key, context_->state);
}

/// Entries that were lost with a majority have used ticks and ordinals, which caches and clients
/// have seen. The partition goes on far above them, and tells caches to drop what they hold.
static void pass_lost_changes(context& at) {
  constexpr std::uint64_t lost_changes_max = 1ULL << 36U;
  // A lost version may have raised the tick to its time.
  const auto floor = has_rules_of_22(at.state) && !at.root()
                         ? replication::tick_of_time(at.state.leader_time_ms())
                         : 0;
  at.state.set_tick(std::max(at.state.tick(), floor) + lost_changes_max);
  const auto types =
      at.root() ? std::vector{cached::bucket, cached::cluster_map, cached::policy, cached::user}
                : std::vector{cached::object};
  for (const auto type : types)
    at.announce_all(type, lost_changes_max);
  doubt_standbys(at);
}

void partition_machine::configure(std::uint64_t index, std::uint64_t term,
                                  const v1::RaftConfiguration& is) {
  if (index <= applied()) return;
  if (is.recoveries() != configuration().recoveries()) pass_lost_changes(*context_);
  *context_->state.mutable_configuration() = is;
  skip(index, term);
}

const v1::RaftConfiguration& partition_machine::configuration() const {
  return context_->state.configuration();
}

static status::Status dispatch(const context& at, const v1::PartitionQuery& query,
                               v1::QueryReply& reply) {
  switch (query.body_case()) {
    case v1::PartitionQuery::kGetObject: return answer(at, query.get_object(), reply);
    case v1::PartitionQuery::kListObjects: return list_objects(at, query, reply);
    case v1::PartitionQuery::kGetUpload: return answer(at, query.get_upload(), reply);
    case v1::PartitionQuery::kListUploads: return list_uploads(at, query, reply);
    case v1::PartitionQuery::kListParts: return answer(at, query.list_parts(), reply);
    case v1::PartitionQuery::kListGarbage: return answer(at, query.list_garbage(), reply);
    case v1::PartitionQuery::kGetFences: return answer(at, query.get_fences(), reply);
    case v1::PartitionQuery::kGetBucketRules: return answer(at, query.get_bucket_rules(), reply);
    case v1::PartitionQuery::kFitQuota: return answer(at, query.fit_quota(), reply);
    case v1::PartitionQuery::kGetBody: return answer(at, query.get_body(), reply);
    case v1::PartitionQuery::kReadRange: return answer(at, query.read_range(), reply);
    case v1::PartitionQuery::kReadMoment: return answer(at, query.read_moment(), reply);
    case v1::PartitionQuery::kWeigh: return answer(at, query.weigh(), reply);
    case v1::PartitionQuery::kGetBucket: return answer(at, query.get_bucket(), reply);
    case v1::PartitionQuery::kListBuckets: return answer(at, query.list_buckets(), reply);
    case v1::PartitionQuery::kGetAccessKey: return answer(at, query.get_access_key(), reply);
    case v1::PartitionQuery::kGetClusterMap: return answer(at, query.get_cluster_map(), reply);
    case v1::PartitionQuery::kGetNews: return answer(at, query.get_news(), reply);
    case v1::PartitionQuery::kGetUser: return answer(at, query.get_user(), reply);
    case v1::PartitionQuery::kListUsers: return answer(at, query.list_users(), reply);
    case v1::PartitionQuery::kGetPolicy: return answer(at, query.get_policy(), reply);
    case v1::PartitionQuery::kListPolicies: return answer(at, query.list_policies(), reply);
    case v1::PartitionQuery::kWorld: return answer(at, query.world(), reply);
    case v1::PartitionQuery::kModule: return answer(at, query.module(), reply);
    case v1::PartitionQuery::kGetChangeAge:
    case v1::PartitionQuery::kRenewLeases:
    case v1::PartitionQuery::BODY_NOT_SET: break;
  }
  return status::INVALID;
}

v1::QueryReply partition_machine::answer(const v1::PartitionQuery& query) const {
  v1::QueryReply reply;
  reply.set_status(dispatch(*context_, query, reply));
  if (meets_conversion(*context_, query, reply)) reply.set_status(status::FENCED);
  if (reply.status() != status::WRONG_PARTITION && meets_standby(*context_, query)) {
    reply.Clear();
    reply.set_status(status::FENCED);
  }
  reply.set_partition(id());
  reply.set_tick(tick());
  reply.set_leader_time_ms(leader_time_ms());
  if (context_->state.has_clock_jump()) *reply.mutable_clock_jump() = context_->state.clock_jump();
  if (query.has_list_objects() || query.has_list_uploads())
    *reply.mutable_accepted_jumps() = context_->state.accepted_jumps();
  if (query.has_get_news() && context_->root()) *reply.mutable_facts() = context_->state.facts();
  if (query.has_list_buckets())  // whoever ends deletions that were left goes by it
    for (auto& bucket : *reply.mutable_buckets())
      bucket.set_deleting_ms(context_->believed(bucket.deleting_ms()));
  return reply;
}

void partition_machine::observe(row_observer* observer) { observed_->observe(observer); }

std::string partition_machine::basis_of_answers() const {
  const auto& state = context_->state;
  return context_->own_range().SerializeAsString() + (state.replicates() ? 'r' : '-') +
         std::to_string(state.release());
}

void partition_machine::describe(v1::ReplicaStatus& to) const {
  to.set_release(context_->knows);
  to.set_agreed_release(context_->state.release());
  to.set_leader_time_ms(leader_time_ms());
  if (context_->state.has_clock_jump()) *to.mutable_clock_jump() = context_->state.clock_jump();
  *to.mutable_digests() = {context_->digests.begin(), context_->digests.end()};
  if (context_->state.has_facts()) *to.mutable_facts() = context_->state.facts();
  for (const auto& [name, row] : context_->sealing_keys.examples())
    to.add_sealing_keys(name);
}

bool partition_machine::count_sealing_keys() {
  context_->sealing_keys.step(context_->store, context_->own_range());
  return !context_->sealing_keys.is_complete();
}

std::uint64_t partition_machine::applied() const { return context_->state.applied_index(); }
std::uint64_t partition_machine::applied_term() const { return context_->state.applied_term(); }
std::uint64_t partition_machine::tick() const { return context_->state.tick(); }
std::uint64_t partition_machine::announced_through() const {
  return context_->state.announced_through();
}
std::uint32_t partition_machine::agreed_release() const { return context_->state.release(); }
std::int64_t partition_machine::leader_time_ms() const { return context_->state.leader_time_ms(); }
const google::protobuf::RepeatedPtrField<v1::EventBacklog>& partition_machine::backlogs() const {
  return context_->state.backlogs();
}
bool partition_machine::has_standby(std::string_view bucket_id) const {
  return standby_role(*context_, bucket_id) != v1::StandbyRule::NONE;
}
partition_id partition_machine::id() const { return context_->state.partition(); }
v1::HashRange partition_machine::range() const { return context_->own_range(); }

}  // namespace dunlin
