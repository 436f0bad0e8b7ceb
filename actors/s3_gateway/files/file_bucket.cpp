#include "actors/s3_gateway/files/file_bucket.hpp"

#include "actors/s3_gateway/acl/rights.hpp"
#include "actors/s3_gateway/object_read.hpp"
#include "actors/s3_gateway/version_id.hpp"
#include "runtime/files/segments.hpp"
#include "runtime/rpc/xdr.hpp"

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
    case files::ERR_DQUOT: return v1::CommandReply::OVER_QUOTA;
    case files::ERR_FENCED: return v1::CommandReply::FENCED;
    case files::ERR_LOCKED:  // both are 409 OperationAborted
    case files::ERR_NO_BUCKET: return v1::CommandReply::SEALED;
    default: return v1::CommandReply::INVALID;
  }
}

template <class T>
task<T> with_s3_errors(task<T> work) {
  try {
    auto value = co_await work;
    co_return value;
  } catch (const files::unanswered& silence) {
    throw error_of(silence.why);
  }
}

task<files::Reply> ask_files(context& c, const files::Query& query) {
  auto asking = with_s3_errors(files::call(c.world, c.bucket.id(), query));
  auto reply = co_await asking;
  if (reply.error() == files::ERR_NO_BUCKET) throw error("NoSuchBucket");
  if (reply.error() != files::ERR_NOENT) expect_ok(object_status(reply.error()));
  co_return reply;
}

task<files::Reply> map_file(context& c, const files::Query::Span& span) {
  files::Query query;
  query.mutable_get_object()->set_key(c.where.key);
  *query.mutable_get_object()->mutable_span() = span;
  auto reply = co_await ask_files(c, query);
  c.file_map.reset(reply.release_map());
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

void expect_storable(const context& c, const v1::ObjectRecord& record, std::uint64_t bytes) {
  if (record.has_encryption()) throw not_with_files("server-side encryption");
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
task<void> write_stripes(context& c, files::Command& command, std::string piece, byte_source& body,
                         bool has_ended) {
  const auto settings = files::settings_of(c.bucket);
  for (std::uint64_t size = 0; !piece.empty();) {
    const auto end = size + files::stripe_bytes(settings, command.data_size());
    const auto random = rpc::reader(c.world.random_bytes(8)).u64();
    auto stripe = co_await files::begin_segment(c.world, c.bucket.id(), random);
    while (!piece.empty() && size < end) {
      size += piece.size();
      if (size > files::put_bytes_max) throw error("EntityTooLarge");
      auto writing = files::answered(
          c.world.write(std::make_shared<const std::string>(std::exchange(piece, {}))));
      co_await writing;
      if (!has_ended) piece = co_await body.next();
    }
    co_await files::finish_segment(c.world, stripe);
    *command.add_data() = std::move(stripe);
  }
}

task<files::Reply> put_file(context& c, files::Command& command, byte_source& body) {
  const auto& set = c.world.options();
  auto first = co_await body.next();
  expect_storable(c, command.put_object().record(), first.size());
  const auto fits_a_row = !first.empty() && first.size() < set.piece_bytes && set.small_bytes &&
                          first.size() <= std::min(set.small_bytes(), files::body_bytes_max);
  if (fits_a_row) {
    co_await body.next();  // the end proves the body
    *command.add_data() = files::small_segment(first);
    try {
      auto reply = co_await name_file(c, command, body);
      co_return reply;
    } catch (const files::unanswered& silence) {
      if (silence.why != ec::unsupported) throw;
    }
    command.clear_data();  // the partition has no room for bodies
  }
  co_await write_stripes(c, command, std::move(first), body, fits_a_row);
  auto reply = co_await name_file(c, command, body);
  co_return reply;
}

}  // namespace

bool holds_files(const context& c) { return files::is_file_bucket(c.bucket); }

void expect_possible_with_files(const context& c) {
  static const names lacking{"PutBucketVersioning", "PutObjectLockConfiguration",
                             "PutObjectRetention",  "PutObjectLegalHold",
                             "PutBucketEncryption", "PutBucketLifecycleConfiguration",
                             "GetObjectPlace",      "PlanObject",
                             "CommitObject"};
  if (!holds_files(c)) return;
  if (c.what->name == "CreateMultipartUpload")
    throw not_with_files("multipart uploads: send the object in one PutObject");
  if (contains(lacking, c.what->name)) throw not_with_files(c.what->name);
  if (files::settings_of(c.bucket).restoring() && c.what->name != "DeleteBucket")
    throw error("ServiceUnavailable", "The restore of this file bucket is not finished.");
}

task<cache_answer> find_file(context& c) {
  const auto version = version_named(c.where);
  if (version && version->id() != 0) throw error("NoSuchVersion");
  if (files::settings_of(c.bucket).restoring()) throw error("ServiceUnavailable");
  const auto span = likely_span(c);
  auto reply = co_await map_file(c, span);
  cache_answer said;
  said.confirmed = true;
  said.tick = reply.object().tick();
  if (!reply.has_object()) co_return said;
  auto record = std::make_shared<v1::CachedRecord>();
  record->set_allocated_object(reply.release_object());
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
    const auto is_same = now.object().etag() == record.etag() &&
                         now.object().modified_ms() == record.modified_ms() &&
                         now.object().size() == record.size();
    if (!is_same) throw unreadable{ec::stale};
  }
  const auto length = std::min({range.length, bytes_max, c.file_map->end() - range.offset});
  buffer bytes;
  try {
    bytes = co_await files::read_shared(c.world, *c.file_map, range.offset, length);
  } catch (const files::unanswered& silence) {
    throw unreadable{silence.why};
  }
  co_return bytes;
}

task<v1::ObjectRecord> store_file(context& c, v1::ObjectRecord record, v1::Precondition wanted,
                                  byte_source& body) {
  expect_storable(c, record, body.least_bytes());
  protect_others_objects(c, wanted);
  files::Command command;
  auto& put = *command.mutable_put_object();
  put.set_key(c.where.key);
  *put.mutable_record() = std::move(record);
  *put.mutable_precondition() = std::move(wanted);
  auto putting = with_s3_errors(put_file(c, command, body));
  const auto reply = co_await putting;
  if (reply.error() == files::ERR_NOTDIR)
    throw error("InvalidArgument", "A name in a file bucket is either a file or a directory.");
  expect_ok(object_status(reply.error()));
  const auto& time = reply.inode().mtime();
  put.mutable_record()->set_size(reply.inode().size());
  put.mutable_record()->set_modified_ms(time.seconds() * 1000 + time.nanos() / 1'000'000);
  co_return put.record();
}

task<v1::CommandReply> change_file(context& c, const v1::ChangeObject& wish) {
  files::Command command;
  *command.mutable_change_object() = wish;
  auto changing = with_s3_errors(files::call(c.world, c.bucket.id(), command));
  const auto reply = co_await changing;
  v1::CommandReply outcome;
  outcome.set_status(object_status(reply.error()));
  co_return outcome;
}

task<std::vector<v1::Removal>> remove_files(context& c,
                                            std::span<const v1::RemoveVersions::One> wishes) {
  files::Command command;
  *command.mutable_remove_objects()->mutable_all() = {wishes.begin(), wishes.end()};
  auto removing = with_s3_errors(files::call(c.world, c.bucket.id(), command));
  const auto reply = co_await removing;
  if (reply.error() != files::ERR_NO_BUCKET) expect_ok(object_status(reply.error()));
  std::vector<v1::Removal> done;
  for (const auto code : reply.removals())
    done.emplace_back().set_status(object_status(static_cast<files::Error>(code)));
  co_return done;
}

task<v1::QueryReply> list_files(context& c, const v1::ListObjects& wish) {
  files::Query query;
  *query.mutable_list_objects() = wish;
  auto reply = co_await ask_files(c, query);
  co_return std::move(*reply.mutable_listing());
}

}  // namespace dunlin::s3
