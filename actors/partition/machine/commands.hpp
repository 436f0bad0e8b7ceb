/// COMMANDS AND QUERIES: one file per family; partition_machine.cpp dispatches here. Each checks
/// first and writes after, so that a refused command leaves nothing behind.
#pragma once

#include "actors/partition/machine/context.hpp"
#include "messages/dunlin/v1/partition.pb.h"

#include <functional>
#include <vector>

namespace dunlin::machine {

// objects.cpp
/// Takes the record out of the command.
v1::CommandReply apply(context& at, v1::PutObject& command);
status::Status answer(const context& at, const v1::GetObject& query, v1::QueryReply& reply);

/// The version of an object that reads see, with its row.
struct current_object {
  std::string row;
  v1::ObjectRecord record;
};
std::optional<current_object> find_object(const context& at, std::string_view bucket_id,
                                          std::string_view key);

/// OK, NO_SUCH_KEY, PRECONDITION_FAILED or INVALID.
status::Status check(const v1::Precondition& wish, const std::optional<current_object>& current);

/// OK, at the tick of the record that the key holds.
v1::CommandReply reply_with(v1::ObjectRecord stored);

// versions.cpp
v1::CommandReply apply(context& at, const v1::SetBucketRules& command);
status::Status answer(const context& at, const v1::GetBucketRules& query, v1::QueryReply& reply);

// quotas.cpp
v1::CommandReply apply(context& at, const v1::SetQuota& command);
status::Status answer(const context& at, const v1::FitQuota& query, v1::QueryReply& reply);

// removals.cpp
v1::CommandReply apply(context& at, const v1::DeleteObjects& command);
v1::CommandReply apply(context& at, const v1::RemoveVersions& command);

// object_changes.cpp
v1::CommandReply apply(context& at, const v1::ChangeObject& command);

/// Whether its retention lasts, for who may or may not bypass governance.
bool is_retained(const context& at, const v1::ObjectRecord& record, bool bypass_governance);

/// Of an object, an upload or a change: only a bucket with a lock takes it.
template <class Record>
bool names_a_lock(const Record& record) {
  return record.has_retention() || record.legal_hold() != v1::HOLD_UNSET;
}

// uploads.cpp
v1::CommandReply apply(context& at, const v1::CreateUpload& command);
v1::CommandReply apply(context& at, const v1::PutPart& command);
v1::CommandReply apply(context& at, const v1::AbortUpload& command);
status::Status answer(const context& at, const v1::GetUpload& query, v1::QueryReply& reply);
status::Status answer(const context& at, const v1::ListParts& query, v1::QueryReply& reply);

/// Buries the parts of an upload except those that `keep` wants.
using part_filter = std::function<bool(std::uint32_t number)>;
void bury_parts(context& at, const v1::Item& upload, const part_filter& keep);

/// Counts part rows, but no further than `enough`.
std::uint64_t count_parts(const context& at, std::string_view upload_row, std::uint64_t enough);

/// Puts the runs of its parts into a multipart object's layout, if they are few: whoever holds the
/// record can read the object and need not ask for its parts. What is stored has none.
void lay_out_parts(const context& at, std::string_view bucket_id, std::string_view key,
                   v1::ObjectRecord& object);

// complete.cpp
v1::CommandReply apply(context& at, const v1::CompleteUpload& command);

// releases.cpp
v1::CommandReply apply(context& at, const v1::RaiseRelease& command);
/// Throws store_error, with what is to be done, if the entry holds what this replica does not know.
/// Throws store_error (unsupported) unless this node can run a partition that has that release.
void require_known(std::uint32_t release, std::uint32_t knows);
bool knows_all(const context& at, std::uint64_t index, const v1::CommandBatch& batch);

// comparing.cpp
v1::CommandReply apply(context& at, const v1::CompareStates& command);
v1::CommandReply apply(context& at, const v1::RestoreRows& command);

// ranges.cpp
v1::CommandReply apply(context& at, const v1::RangeCommand& command);

// range_giving.cpp
status::Status answer(const context& at, const v1::ReadRange& query, v1::QueryReply& reply);

// moments.cpp
v1::CommandReply apply(context& at, const v1::MomentCommand& command);
status::Status answer(const context& at, const v1::ReadMoment& query, v1::QueryReply& reply);
/// Before the commands of each entry: ends a moment that nobody looks after, and tidies.
void age_moment(context& at, bool new_leader);
bool is_held_back(const context& at, const v1::Command& command);

// revivals.cpp
v1::CommandReply apply(context& at, const v1::Revival& command);
v1::CommandReply apply(context& at, const v1::NoteFacts& command);

// times.cpp
/// Records or ends a jump of the clocks, before the partition takes the time of the entry.
void watch_clock(context& at, const v1::CommandBatch& batch);
/// A range brings the jump of its giver along, before its rows arrive.
void take_clock_jump(context& at, const v1::RangePage& page);
v1::CommandReply apply(context& at, const v1::AcceptClock& command);
v1::CommandReply apply(context& at, const v1::BindPage& command);
/// Records that the plan of these pages is committed. False: it has been committed before.
bool use_plan(context& at, const v1::Item& item, const v1::Layout& layout);
void forget_old_fences(context& at);

// seals.cpp
v1::CommandReply apply(context& at, const v1::SealBucket& command);
/// Both of as much of the bucket as is this partition's.
bool has_objects(const context& at, std::string_view bucket_id);
v1::CommandReply seal(context& at, const std::string& bucket_id);

// pieces.cpp
v1::CommandReply apply(context& at, const v1::PieceCommand& command);
/// Whether it would add a version to a piece that is closing.
bool meets_closing(const context& at, const v1::Command& command);
/// The first piece has changed them.
void begin_revision(v1::BucketRules& rules);
/// Whether all of it is here, and stays so.
bool has_whole_bucket(const context& at, std::string_view bucket_id);

// weighing.cpp
status::Status answer(const context& at, const v1::Weigh& query, v1::QueryReply& reply);

// garbage.cpp
v1::CommandReply apply(context& at, const v1::FencePages& command);
v1::CommandReply apply(context& at, const v1::ForgetGarbage& command);
status::Status answer(const context& at, const v1::ListGarbage& query, v1::QueryReply& reply);
status::Status answer(const context& at, const v1::FencePages& query, v1::QueryReply& reply);

/// Of another partition; its time begins anew.
void take_fence(context& at, const std::string& row, v1::FenceRecord record);
void take_garbage(context& at, const v1::GarbageRecord& record);

/// Whether a page of the layout is garbage of this item, or of one of its older versions.
bool buried(const context& at, const v1::Item& item, const v1::Layout& layout);
/// Returns the item's pages that wait for the garbage collector. Each counts as one byte.
v1::Layout queued_garbage(const context& at, const v1::Item& item);

/// Returns a test of whether a row of the item, or its garbage, names any page of a run.
std::function<bool(const v1::PageRun&)> naming_test(const context& at, const v1::Item& item);
bool is_garbage(const context& at, const v1::Item& item, const v1::PageRun& run);
/// Fences a run that nothing names, and makes it garbage in which each page counts as one byte.
void abandon(context& at, const v1::Item& item, const v1::PageRun& run);
/// Whether a page of the layout was fenced for this item.
bool fenced(const context& at, const v1::Item& item, const v1::Layout& layout);

// root.cpp
v1::CommandReply apply(context& at, const v1::SeedCluster& command);
v1::CommandReply apply(context& at, const v1::SetBalance& command);
v1::CommandReply apply(context& at, const v1::ChangeLayout& command);
v1::CommandReply apply(context& at, const v1::CreateBucket& command);
v1::CommandReply apply(context& at, const v1::BeginDeleteBucket& command);
v1::CommandReply apply(context& at, const v1::EndDeleteBucket& command);
v1::CommandReply apply(context& at, const v1::PutBucketPolicy& command);
status::Status answer(const context& at, const v1::GetBucket& query, v1::QueryReply& reply);
status::Status answer(const context& at, const v1::ListBuckets& query, v1::QueryReply& reply);
status::Status answer(const context& at, const v1::GetAccessKey& query, v1::QueryReply& reply);
status::Status answer(const context& at, const v1::GetClusterMap& query, v1::QueryReply& reply);

std::optional<v1::BucketRecord> find_bucket(const context& at, std::string_view name);
/// At a new tick, and announces it.
void store_bucket(context& at, v1::BucketRecord& bucket, const partial_change& only = {});
/// Takes its row away, and announces that; the record gets the tick.
void erase_bucket(context& at, v1::BucketRecord& bucket);
/// The key and its user, which may be absent.
std::optional<v1::CachedUser> find_user(const context& at, std::string_view access_key);
std::optional<v1::ClusterMap> find_cluster_map(const context& at);
/// Stores and announces the map with the next epoch. Returns false if the map is too large.
bool store_next_map(context& at, v1::ClusterMap& map);

// bucket_changes.cpp
v1::CommandReply apply(context& at, const v1::ChangeBucket& command);
/// False: they have become too large.
bool change_settings(v1::BucketRecord& bucket, const v1::ChangeBucket& by);

// iam_changes.cpp
v1::CommandReply apply(context& at, const v1::ChangeUser& command);
v1::CommandReply apply(context& at, const v1::JoinGroup& command);
v1::CommandReply apply(context& at, const v1::ChangePolicy& command);
/// Returns the key that is `begin` and some spelling of `rest`. The given spelling comes first.
std::optional<std::string> row_in_any_case(const context& at, table in, const std::string& begin,
                                           std::string_view rest);
bool has_user_in_any_case(const context& at, std::string_view name);

// users.cpp
v1::CommandReply apply(context& at, const v1::CreateUser& command);
v1::CommandReply apply(context& at, const v1::DeleteUser& command);
v1::CommandReply apply(context& at, const v1::CreateAccessKey& command);
v1::CommandReply apply(context& at, const v1::SetAccessKey& command);
v1::CommandReply apply(context& at, const v1::DeleteAccessKey& command);
status::Status answer(const context& at, const v1::GetUser& query, v1::QueryReply& reply);
status::Status answer(const context& at, const v1::ListUsers& query, v1::QueryReply& reply);

std::optional<v1::UserRecord> find_user_named(const context& at, std::string_view name);
/// Stores a user that was changed, or whose keys were, at a new tick, which it answers; gives each
/// of its access keys a greater one and announces it (messages/cache_types.hpp).
std::uint64_t store_user(context& at, v1::UserRecord& user);

/// In the order of their names.
std::vector<v1::AccessKeyRecord> keys_of(const context& at, std::string_view user);
/// The user as it is given, with just these keys; one that is another user's becomes this one's.
void replace_user(context& at, v1::UserRecord user, const std::vector<v1::AccessKeyRecord>& all);
/// With its keys, whatever depends on it.
void remove_user(context& at, const std::string& name);
/// Erases only the user's row, and what the index says of its former names.
void erase_user_row(context& at, const std::string& name);
/// Returns the present names of the users that once had this name.
std::vector<std::string> former_holders(const context& at, const std::string& name);
/// Returns whether another user than `taker` once had this name.
bool inherits_name(const context& at, const std::string& name, const std::string& taker);

// policies.cpp
v1::CommandReply apply(context& at, const v1::PutPolicy& command);
v1::CommandReply apply(context& at, const v1::DeletePolicy& command);
v1::CommandReply apply(context& at, const v1::AttachPolicy& command);
status::Status answer(const context& at, const v1::GetPolicy& query, v1::QueryReply& reply);
status::Status answer(const context& at, const v1::ListPolicies& query, v1::QueryReply& reply);

/// By the key under which caches hold it.
std::optional<v1::PolicyRecord> find_policy(const context& at, std::string_view key);
/// At a new tick, which it answers, and announces it.
std::uint64_t store_policy(context& at, v1::PolicyRecord& policy);

void erase_policy(context& at, const std::string& key);

// replies.cpp
/// Adds to the answer of a command on buckets, users and policies what there is of them now, and to
/// that of a repeated write of an object the object, if it is still the one that was written. An
/// answer that is kept for retries has no records.
void attach_records(const context& at, const v1::Command& command, v1::CommandReply& reply);

// announcements.cpp
status::Status answer(const context& at, const v1::GetNews& query, v1::QueryReply& reply);

// listing.cpp
status::Status list_objects(const context& at, const v1::PartitionQuery& whole,
                            v1::QueryReply& reply);
status::Status list_uploads(const context& at, const v1::PartitionQuery& whole,
                            v1::QueryReply& reply);

// clients.cpp
v1::CommandReply apply(context& at, const v1::ExpireClients& command);
v1::CommandReply open_client(context& at, const v1::ClientStamp& stamp);

/// What is known of a stamped command before it may run.
struct admission {
  bool run = false;
  v1::CommandReply answer;  ///< if it may not
};
admission admit(context& at, const v1::ClientStamp& stamp);

/// Keeps the answer of a command that was admitted.
void keep_answer(context& at, const v1::ClientStamp& stamp, const v1::CommandReply& reply);

inline v1::Item item_of(std::string_view bucket_id, std::string_view key,
                        std::string_view upload_id = {}) {
  v1::Item item;
  item.set_bucket_id(std::string(bucket_id));
  item.set_key(std::string(key));
  item.set_upload_id(std::string(upload_id));
  return item;
}

/// Objects and files share these two.
v1::ListedObject listed(const std::string& key, const v1::ObjectRecord& record);
void change_record(const v1::ChangeObject& command, v1::ObjectRecord& record);

}  // namespace dunlin::machine
