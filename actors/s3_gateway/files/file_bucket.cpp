#include "actors/s3_gateway/files/file_bucket.hpp"

#include "actors/s3_gateway/acl/rights.hpp"
#include "actors/s3_gateway/events/verbs.hpp"
#include "actors/s3_gateway/files/content_type.hpp"
#include "actors/s3_gateway/files/file_encryption.hpp"
#include "actors/s3_gateway/files/leased_paths.hpp"
#include "actors/s3_gateway/files/snapshot_keys.hpp"
#include "actors/s3_gateway/object_read.hpp"
#include "actors/s3_gateway/version_id.hpp"
#include "messages/files/snapshots.hpp"
#include "runtime/files/adoption.hpp"
#include "runtime/files/segments.hpp"
#include "runtime/side_by_side.hpp"

namespace dunlin::s3 {

namespace {

failure not_with_files(std::string_view what) {
  return error("NotImplemented", "File buckets do not support " + std::string(what) + ".");
}

v1::CommandReply::Status object_status(files::Error code) {
  switch (code) {
    case files::OK: return v1::CommandReply::OK;
    case files::ERR_NOENT: return v1::CommandReply::NO_SUCH_KEY;
    case files::ERR_PRECONDITION: return v1::CommandReply::PRECONDITION_FAILED;
    case files::ERR_MUST_ENCRYPT:
    case files::ERR_DELAY: return v1::CommandReply::BACKLOG_FULL;
    case files::ERR_DQUOT: return v1::CommandReply::OVER_QUOTA;
    case files::ERR_STALE:  // a part was replaced during the completion
    case files::ERR_FENCED: return v1::CommandReply::FENCED;
    case files::ERR_LOCKED:  // both are 409 OperationAborted
    case files::ERR_NO_BUCKET: return v1::CommandReply::SEALED;
    default: return v1::CommandReply::INVALID;
  }
}

void expect_undelegated(const files::Reply& reply) {
  if (reply.error() == files::ERR_DELAY && !reply.callbacks().empty())
    throw throttled("An NFS client has not yet returned its delegation of this file.");
}

void throw_if_key_refused(const files::unanswered& silence) {
  if (files::is_key_refused(silence))
    throw error("AccessDenied", "The bucket's key cannot be used: " + silence.why + ".");
}

template <class T>
task<T> with_s3_errors(task<T> work) {
  try {
    auto value = co_await work;
    co_return value;
  } catch (const files::unanswered& silence) {
    throw_if_key_refused(silence);
    if (silence.transaction.empty()) throw error_of(silence.code);
    throw error("ServiceUnavailable",
                "The outcome is unknown. An operator can ask for the transaction " +
                    silence.transaction + ".");
  }
}

task<files::Reply> ask_files(context& c, const files::Query& query) {
  auto reply = co_await call_files(c, query);
  if (reply.error() == files::ERR_NO_BUCKET) throw error("NoSuchBucket");
  // The snapshot has just been deleted.
  if (query.snapshot() != 0 && reply.error() == files::ERR_STALE) reply.set_error(files::ERR_NOENT);
  if (reply.error() != files::ERR_NOENT) expect_ok(object_status(reply.error()));
  co_return reply;
}

task<shared_reply> map_file(context& c, const files::Query::Span& span) {
  files::Query query;
  query.mutable_get_object()->set_key(c.where.key);
  *query.mutable_get_object()->mutable_span() = span;
  query.set_decrypts(true);
  shared_reply reply;
  if (const auto key = snapshot_key_of(c, c.where.key)) {
    const auto all = co_await ask_for_snapshots(c);
    const auto* snapshot = files::find_snapshot(all, key->name);
    if (!snapshot) co_return std::make_shared<const files::Reply>();
    query.set_snapshot(snapshot->id());
    query.mutable_get_object()->set_key(key->path);
  } else {
    auto reading = with_s3_errors(get_with_leases(c, query));
    reply = co_await reading;
  }
  if (!reply) {
    auto asked = co_await ask_files(c, query);
    reply = std::make_shared<const files::Reply>(std::move(asked));
  }
  c.file_map = {reply, reply->has_map() ? &reply->map() : nullptr};
  co_return reply;
}

/// The record and the map come in one answer, so that a busy writer cannot come between them. The
/// size is not known yet; a range far beyond any size is therefore one that counts from the end.
files::Query::Span likely_span(const context& c) try {
  constexpr auto huge = 4 * files::file_bytes_max;
  files::Query::Span span;
  if (c.request().method != "GET") return span;
  const auto range = read_range(c.request(), {}, 0, huge).value_or(byte_range{0, huge});
  span.set_offset(range.offset);
  span.set_length(range.length);
  span.set_at_end(range.offset > huge / 2);
  return span;
} catch (const failure&) {
  return {};
}

void add_missing_type(v1::ObjectRecord& record, std::string_view key) {
  const auto type = content_type_by_name(key);
  const auto is_type = [](const v1::Header& one) { return one.name() == "Content-Type"; };
  if (type.empty() || std::ranges::any_of(record.content_headers(), is_type)) return;
  auto& header = *record.add_content_headers();
  header.set_name("Content-Type");
  header.set_value(std::string(type));
}

template <class Record>
void expect_storable(const context& c, const Record& record, std::uint64_t bytes) {
  expect_buckets_encryption(c, record.encryption());
  if (record.has_retention() || record.legal_hold() != v1::HOLD_UNSET)
    throw not_with_files("object lock");
  if (files::components_of(c.where.key).empty())
    throw error("InvalidArgument",
                "A key in a file bucket must be a path. Its names have 1 to 255 bytes, and are "
                "neither . nor ..");
  if (bytes > 0 && c.where.key.ends_with('/'))
    throw error("InvalidArgument", "A key that ends with a slash is a directory, and has no body.");
  if (bytes > files::put_bytes_max) throw error("EntityTooLarge");
}

task<files::Reply> name_file(context& c, files::Command& command, const byte_source& body) {
  auto& record = *command.mutable_put_object()->mutable_record();
  record.set_etag(body.digests.etag());
  if (body.digests.checksum()) *record.mutable_checksum() = *body.digests.checksum();
  return files::call(c.world, c.bucket.id(), command);
}

/// Each stripe goes to a replica set of its own (F6).
task<void> write_stripes(context& c, files::Command& command, buffer piece, byte_source& body,
                         bool has_ended) {
  const auto settings = files::settings_of(c.bucket);
  auto keys = keys_of_files(c);
  const auto is_left = [&piece] { return piece && !piece->empty(); };
  if (is_left()) co_await files::choose_shard(c.world, c.bucket.id(), command);
  for (std::uint64_t size = 0; is_left();) {
    const auto end = size + files::stripe_bytes(settings, command.data_size());
    const auto random = files::random_number(c.world);
    auto key = co_await keys.new_segment_key();
    files::segment_writer stripe(c.world, std::move(key));
    co_await stripe.begin(c.bucket.id(), command.tuning().shard(), random);
    while (is_left() && size < end) {
      size += piece->size();
      if (size > files::put_bytes_max) throw error("EntityTooLarge");
      auto writing = stripe.write_shared(std::exchange(piece, nullptr));
      co_await writing;
      if (!has_ended) piece = co_await body.next();
    }
    auto segment = co_await stripe.finish();
    *command.add_data() = std::move(segment);
  }
}

task<files::Reply> put_file(context& c, files::Command& command, byte_source& body) {
  const auto& set = c.world.options();
  auto first = co_await body.next();
  expect_storable(c, command.put_object().record(), first->size());
  const auto fits_a_row = !first->empty() && first->size() < set.piece_bytes &&
                          first->size() <= std::min(set.small_bytes, files::body_bytes_max);
  if (fits_a_row) {
    co_await body.next();  // the end proves the body
    auto keys = keys_of_files(c);
    auto key = co_await keys.new_segment_key();
    *command.add_data() = files::small_segment(*first, std::move(key));
    try {
      auto reply = co_await name_file(c, command, body);
      co_return reply;
    } catch (const files::unanswered& silence) {
      if (silence.code != ec::unsupported) throw;
    }
    command.clear_data();  // the partition has no room for bodies
  }
  co_await write_stripes(c, command, std::move(first), body, fits_a_row);
  auto reply = co_await name_file(c, command, body);
  co_return reply;
}

files::Command put_command(context& c, v1::ObjectRecord record, v1::Precondition wanted) {
  protect_others_objects(c, wanted);
  files::Command command;
  auto& put = *command.mutable_put_object();
  put.set_key(c.where.key);
  (*put.mutable_record() = std::move(record)).clear_encryption();
  *put.mutable_precondition() = std::move(wanted);
  note_cause(c);
  files::tune(c.world, files::settings_of(c.bucket), command);
  return command;
}

/// Lists one snapshot after the other, until the page is full or ends early.
task<v1::QueryReply> list_in_snapshots(context& c, v1::ListObjects wish) {
  const auto all = co_await ask_for_snapshots(c);
  std::map<std::string, std::uint64_t> by_path;
  for (const auto& one : all.all())
    by_path[files::path_of_snapshot(one.name())] = one.id();
  v1::QueryReply page;
  for (auto one = by_path.begin(); one != by_path.end() && !page.truncated(); ++one) {
    const auto& top = one->first;
    const auto position = std::max(wish.after(), wish.resume_after());
    if ((!top.starts_with(wish.prefix()) && !wish.prefix().starts_with(top)) ||
        (position > top && !position.starts_with(top)))
      continue;
    v1::QueryReply part;
    const auto cut =
        wish.delimiter().empty() ? top.npos : top.find(wish.delimiter(), wish.prefix().size());
    if (cut == top.npos) {
      files::Query query;
      query.set_snapshot(one->second);
      query.set_snapshot_path(top);
      *query.mutable_list_objects() = wish;
      auto reply = co_await ask_files(c, query);
      part = std::move(*reply.mutable_listing());
    } else if (const auto common = top.substr(0, cut + wish.delimiter().size());
               common > wish.after()) {
      part.set_truncated(wish.items_max() == 0);
      if (!part.truncated()) part.set_next_after(*part.add_common_prefixes() = common);
    }
    page.MergeFrom(part);
    wish.set_after(std::max(wish.after(), part.next_after()));
    wish.set_items_max(wish.items_max() - part.objects_size() - part.common_prefixes_size());
  }
  co_return page;
}

task<void> remove_some(context& c, std::span<const v1::RemoveVersions::One> wishes,
                       std::vector<v1::Removal>& done) {
  files::Command command;
  *command.mutable_remove_objects()->mutable_all() = {wishes.begin(), wishes.end()};
  const auto reply = co_await call_files(c, std::move(command));
  if (reply.error() != files::ERR_NO_BUCKET) expect_ok(object_status(reply.error()));
  for (const auto code : reply.removals())
    done.emplace_back().set_status(object_status(static_cast<files::Error>(code)));
}

}  // namespace

task<files::SnapshotList> ask_for_snapshots(context& c) {
  return with_s3_errors(files::list_snapshots(c.world, c.bucket.id()));
}

task<files::Reply> call_files(context& c, const files::Query& query) {
  return with_s3_errors(files::call(c.world, c.bucket.id(), query));
}

task<files::Reply> call_files(context& c, files::Command command) {
  note_cause(c);
  files::tune(c.world, files::settings_of(c.bucket), command);
  auto reply = co_await with_s3_errors(files::call(c.world, c.bucket.id(), command));
  expect_undelegated(reply);
  co_return reply;
}

void expect_named(const files::Reply& reply) {
  expect_undelegated(reply);
  if (reply.error() == files::ERR_NOTDIR)
    throw error("InvalidArgument", "A name in a file bucket is either a file or a directory.");
  if (reply.error() == files::ERR_EXIST)
    throw error("InvalidArgument", "The name .snapshot is reserved in a bucket with snapshots.");
  expect_ok(object_status(reply.error()));
}

bool holds_files(const context& c) {
  if (!files::is_file_bucket(c.bucket)) return false;
  const auto phase = files::settings_of(c.bucket).conversion();
  return phase == files::FileSettings::DONE || phase == files::FileSettings::SWITCHED;
}

void expect_possible_upload(const context& c, const v1::UploadRecord& upload) {
  if (!holds_files(c)) return;
  expect_storable(c, upload, 1);
  if (!upload.has_encryption() && files::settings_of(c.bucket).has_encryption())
    throw error("InvalidRequest",
                "The bucket was encrypted after this upload had begun: abort it, and begin again.");
}

void expect_possible_with_files(const context& c) {
  static const names lacking{"PutBucketVersioning", "PutObjectLockConfiguration",
                             "PutObjectRetention",  "PutObjectLegalHold",
                             "GetObjectPlace",      "PlanObject",
                             "CommitObject",        "RenameObject",
                             "RewindObject"};
  if (!files::is_file_bucket(c.bucket) || c.what->name == "DeleteBucket") return;
  if (contains(lacking, c.what->name)) throw not_with_files(c.what->name);
  const auto settings = files::settings_of(c.bucket);
  const auto changes_keys =
      c.request().method == "POST" ||
      (!c.where.key.empty() && (c.request().method == "PUT" || c.request().method == "DELETE"));
  if (changes_keys && settings.conversion() != files::FileSettings::DONE)
    throw error("ServiceUnavailable", "This bucket is being converted into a file bucket.");
  c.world.read_hint.set_threshold(settings.congestion_threshold());
  if (settings.restoring())
    throw error("ServiceUnavailable", "The restore of this file bucket is not finished.");
}

task<cache_answer> find_file(context& c) {
  const auto version = version_named(c.where);
  if (version && version->id() != 0) throw error("NoSuchVersion");
  if (files::settings_of(c.bucket).restoring()) throw error("ServiceUnavailable");
  const auto span = likely_span(c);
  const auto reply = co_await map_file(c, span);
  cache_answer said;
  said.confirmed = true;
  said.tick = reply->object().tick();
  if (!reply->has_object()) co_return said;
  const auto& file = reply->inode();
  c.file_changed_ms = file.ctime().seconds() * 1000;
  auto record = std::make_shared<v1::CachedRecord>();
  auto& object = *record->mutable_object() = reply->object();
  add_missing_type(object, c.where.key);
  // An empty file counts as encrypted if its first write would be.
  if (file.content_key() != 0 || (file.used() == 0 && keys_of_files(c).encrypts())) {
    auto keys = keys_of_files(c);
    auto finding = with_s3_errors(keys.content_key(file.content_key()));
    auto key = co_await finding;
    *object.mutable_encryption() = std::move(key);
  }
  said.record = std::move(record);
  co_return said;
}

task<buffer> read_file(context& c, const v1::ObjectRecord& record, byte_range range,
                       std::size_t bytes_max) {
  if (!c.file_map || range.offset < c.file_map->begin() || range.offset >= c.file_map->end()) {
    files::Query::Span span;
    span.set_offset(range.offset);
    span.set_length(range.length);
    const auto now = co_await map_file(c, span);
    // An MD5 alone would also match other bytes that were made to collide with it.
    const auto is_same = now->object().etag() == record.etag() &&
                         now->object().modified_ms() == record.modified_ms() &&
                         now->object().size() == record.size();
    if (!is_same) throw unreadable{ec::stale};
  }
  const auto length = std::min({range.length, bytes_max, c.file_map->end() - range.offset});
  buffer bytes;
  auto keys = keys_of_files(c);
  try {
    bytes = co_await files::read_shared(keys, *c.file_map, range.offset, length);
  } catch (const files::unanswered& silence) {
    throw_if_key_refused(silence);
    throw unreadable{silence.code};
  }
  co_return bytes;
}

task<v1::ObjectRecord> store_file(context& c, v1::ObjectRecord record, v1::Precondition wanted,
                                  byte_source& body) {
  expect_storable(c, record, body.least_bytes());
  auto command = put_command(c, std::move(record), std::move(wanted));
  auto& put = *command.mutable_put_object();
  auto putting = with_s3_errors(put_file(c, command, body));
  const auto reply = co_await putting;
  expect_named(reply);
  const auto& time = reply.inode().mtime();
  put.mutable_record()->set_size(reply.inode().size());
  put.mutable_record()->set_modified_ms(time.seconds() * 1000 + time.nanos() / 1'000'000);
  if (const auto keys = files::keys_of(c.bucket); !keys.empty())
    *put.mutable_record()->mutable_encryption() = keys.back();
  co_return put.record();
}

task<void> complete_file(context& c, const v1::UploadRecord& upload, v1::ObjectRecord object,
                         const std::vector<v1::PartRecord>& parts, const v1::Precondition& wanted) {
  expect_possible_upload(c, upload);
  auto keys = keys_of_files(c);
  files::Cipher cipher;
  if (upload.has_encryption()) {
    auto borrowing = with_s3_errors(keys.borrow_key(upload.encryption()));
    cipher = co_await borrowing;
  }
  std::vector<files::NewSegment> pages;
  for (const auto& part : parts) {
    cipher.set_nonce(part.nonce());
    files::add_lent_runs(pages, part.layout(), cipher);
  }
  object.set_owner(upload.owner());
  object.set_storage_class(upload.storage_class());
  *object.mutable_content_headers() = upload.content_headers();
  *object.mutable_user_metadata() = upload.user_metadata();
  if (upload.has_acl()) *object.mutable_acl() = upload.acl();
  v1::Item lender;
  lender.set_bucket_id(c.bucket.id());
  lender.set_key(c.where.key);
  lender.set_upload_id(upload.upload_id());
  auto adopting = with_s3_errors(
      files::adopt(c.world, lender, pages, put_command(c, files::record_for_file(object), wanted)));
  const auto reply = co_await adopting;
  expect_named(reply);
  v1::Command command;
  command.mutable_abort_upload()->set_bucket_id(lender.bucket_id());
  command.mutable_abort_upload()->set_key(lender.key());
  command.mutable_abort_upload()->set_upload_id(lender.upload_id());
  auto ending = execute(c, to_bucket(c.bucket.id()), command);
  co_await ending;
}

task<v1::CommandReply> change_file(context& c, const v1::ChangeObject& wish) {
  files::Command command;
  *command.mutable_change_object() = wish;
  const auto reply = co_await call_files(c, std::move(command));
  v1::CommandReply outcome;
  outcome.set_status(object_status(reply.error()));
  co_return outcome;
}

task<std::vector<v1::Removal>> remove_files(context& c,
                                            std::span<const v1::RemoveVersions::One> wishes) {
  // Across partitions, each key is a transaction of its own.
  const auto is_spread = files::piece_with(c.world, c.bucket.id(), files::shard_count - 1) > 0;
  std::vector<std::vector<v1::Removal>> outcomes(is_spread ? wishes.size() : 1);
  auto removing = coro::side_by_side(outcomes.size(), [&](std::size_t index) {
    return remove_some(c, is_spread ? wishes.subspan(index, 1) : wishes, outcomes[index]);
  });
  co_await removing;
  std::vector<v1::Removal> done;
  for (auto some = outcomes.begin(); some != outcomes.end() && !some->empty(); ++some)
    done.insert(done.end(), some->begin(), some->end());
  co_return done;
}

task<v1::QueryReply> list_files(context& c, const v1::ListObjects& wish) {
  if (snapshot_key_of(c, wish.prefix())) {
    auto page = co_await list_in_snapshots(c, wish);
    co_return page;
  }
  files::Query query;
  *query.mutable_list_objects() = wish;
  auto reply = co_await ask_files(c, query);
  co_return std::move(*reply.mutable_listing());
}

}  // namespace dunlin::s3
