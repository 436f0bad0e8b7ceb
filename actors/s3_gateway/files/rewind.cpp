// The step of a file bucket's rewind. The path is a parameter, because it need not be UTF-8.
#include "actors/s3_gateway/access.hpp"
#include "actors/s3_gateway/acl/requests.hpp"
#include "actors/s3_gateway/direct.hpp"
#include "actors/s3_gateway/files/file_bucket.hpp"
#include "actors/s3_gateway/verbs/walks.hpp"
#include "messages/files/snapshots.hpp"
#include "runtime/policy/facts.hpp"

namespace dunlin::s3 {

namespace {

failure missing_snapshot() {
  return {404, "NoSuchSnapshot", "A snapshot of the rewind is deleted.", {}, {}};
}

files::Snapshot snapshot_in(const files::SnapshotList& list, const std::string& id) {
  const auto found =
      std::ranges::find(list.all(), parse_number(id, UINT64_MAX).value_or(0), &files::Snapshot::id);
  if (found == list.all().end()) throw missing_snapshot();
  return *found;
}

task<files::Reply> describe_in(context& c, const files::Snapshot& snapshot) {
  files::Query query;
  query.set_snapshot(snapshot.id());
  query.set_describe(c.where.key);
  auto reply = co_await call_files(c, query);
  if (reply.error() == files::ERR_STALE) throw missing_snapshot();
  expect_named(reply);
  co_return reply;
}

/// The owner and the mode count as an ACL.
task<void> expect_restorable(context& c, const files::Snapshot& from,
                             const v1::ObjectRecord& object) {
  auto reading = c;
  auto record = std::make_shared<v1::CachedRecord>();
  *record->mutable_object() = object;
  reading.judged.emplace().record = std::move(record);
  reading.where.key = files::path_of_snapshot(from.name()) + c.where.key;
  co_await expect_rights(reading, {permission_for("s3:GetObject", reading.where)});
  std::vector wanted{permission_for("s3:PutObject", c.where),
                     permission_for("s3:PutObjectAcl", c.where)};
  if (!object.tags().empty()) wanted.push_back(permission_for("s3:PutObjectTagging", c.where));
  for (auto& one : wanted)
    one.facts = policy::facts_of_tags(object.tags());
  if (object.has_acl() && acls_of(c.bucket)) expect_permitted(c, object.acl());
  co_await expect_rights(c, std::move(wanted));
}

/// The draft lies beside its source, so it can share every segment.
task<void> build_draft(context& c, const files::Snapshot& from, const files::Inode& source,
                       files::Command& restore) {
  files::Command command;
  command.set_inode(files::first_number(files::shard_of(source.number())));
  auto& order = *command.mutable_clone();
  order.set_use(files::Command::Clone::INTO_DRAFT);
  order.set_source(source.number());
  order.set_snapshot(from.id());
  order.set_length(source.size());
  do {
    const auto reply = co_await call_files(c, command);
    expect_named(reply);
    command.set_inode(reply.inode().number());
    restore.set_draft(reply.inode().number());
    files::advance(order, reply.offset());
  } while (order.length() > 0);
}

void expect_restored(const files::Reply& reply) {
  static const std::map<files::Error, std::string> reasons{
      {files::ERR_NOENT, "its directory is missing, so rewind the folder above it"},
      {files::ERR_EXIST, "another entry has its name"},
      {files::ERR_NOTEMPTY, "the directory is not empty"},
      {files::ERR_LOCKED, "it has a quota, or an NFS client denies writers"}};
  if (const auto found = reasons.find(reply.error()); found != reasons.end())
    throw error("InvalidObjectState", found->second);
  expect_named(reply);
}

}  // namespace

task<void> rewind_file(context& c) {
  if (c.anonymous()) throw error("AccessDenied");
  if (!holds_files(c)) throw error("InvalidRequest", "The bucket holds objects.");
  c.where.key = c.where.value("prefix");
  if (c.where.key.size() > key_bytes_max) throw error("KeyTooLongError");
  if (c.where.key.empty()) throw invalid_argument("prefix", "", "Name a path.");
  const auto snapshots = co_await ask_for_snapshots(c);
  const auto from = snapshot_in(snapshots, c.where.value("snapshot"));
  const auto then = co_await describe_in(c, from);
  const auto before = co_await describe_in(c, snapshot_in(snapshots, c.where.value("over")));
  files::Command command;
  auto& order = *command.mutable_restore();
  order.set_key(c.where.key);
  order.set_over(before.fingerprint());
  order.set_source(then.inode().number());
  const auto& object = then.description().object();
  if (then.has_description()) {
    *order.mutable_wanted() = then.description();
    co_await expect_restorable(c, from, object);
  } else {
    co_await expect_rights(c, {permission_for("s3:DeleteObject", c.where)});
  }
  // Only a client's later write can have made the walk see a difference.
  if (then.fingerprint() == before.fingerprint() && !c.where.key.ends_with('/'))
    throw error("PreconditionFailed");
  const auto is_file = then.inode().type() == files::REGULAR;
  const auto keeps_contents = is_file && before.inode().number() == then.inode().number() &&
                              before.description().object().etag() == object.etag();
  if (is_file && !keeps_contents) co_await build_draft(c, from, then.inode(), command);
  const auto reply = co_await call_files(c, command);
  if (command.draft() != 0 && (reply.error() != files::OK || reply.unchanged())) {
    files::Command dropping;
    dropping.set_inode(command.draft());
    dropping.mutable_drop_draft();
    co_await call_files(c, dropping);
  }
  expect_restored(reply);
  const auto is_linked = then.inode().type() != files::DIRECTORY && then.inode().links() > 1;
  co_await answer_json(
      c, {{"changed", !reply.unchanged()}, {"separated", is_linked && !keeps_contents}});
}

}  // namespace dunlin::s3
