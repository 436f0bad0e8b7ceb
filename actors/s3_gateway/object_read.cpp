#include "actors/s3_gateway/object_read.hpp"

#include "actors/s3_gateway/files/file_bucket.hpp"
#include "actors/s3_gateway/foreign_versions.hpp"
#include "actors/s3_gateway/object_write.hpp"
#include "actors/s3_gateway/times.hpp"
#include "messages/bucket_settings.hpp"
#include "messages/cache_types.hpp"
#include "messages/classes/policy.hpp"
#include "messages/files/protocol.hpp"
#include "messages/part_marks.hpp"
#include "messages/set_id.hpp"
#include "messages/small_body.hpp"
#include "messages/watch/words.hpp"
#include "runtime/crypto/cipher.hpp"
#include "runtime/disk/crc32c.hpp"

#include <algorithm>
#include <utility>

namespace dunlin::s3 {

namespace {

constexpr std::uint32_t parts_a_query = 200;

std::uint64_t place_of(const v1::ObjectRecord& one) {
  return one.place() != 0 ? one.place() : one.tick();
}

failure absence(const context& c, v1::CommandReply::Status status, const v1::ObjectRecord& found) {
  auto missing = error_of(status);
  missing.details.emplace_back("Key", c.where.key);
  if (!found.delete_marker()) return missing;
  missing.headers = {{"x-amz-delete-marker", "true"},
                     {"x-amz-version-id", shown_version(c, found)}};
  if (status == v1::CommandReply::DELETE_MARKER) {
    missing.headers.push_back({"Last-Modified", http_time(found.modified_ms())});
    missing.headers.push_back({"Allow", "DELETE"});
  }
  return missing;
}

/// Caches hold neither older versions nor delete markers.
task<cache_answer> ask_leader(context& c, std::optional<v1::VersionId> version) {
  v1::PartitionQuery query;
  auto& get = *query.mutable_get_object();
  get.set_bucket_id(c.bucket.id());
  get.set_key(c.where.key);
  if (version) *get.mutable_version() = *version;
  get.set_as_of_ms(c.as_of_ms);
  auto reply = co_await ask_bucket(c, std::move(query));
  if (reply.status() != v1::CommandReply::OK) throw absence(c, reply.status(), reply.object());
  auto record = std::make_shared<v1::CachedRecord>();
  *record->mutable_object() = std::move(*reply.mutable_object());
  cache_answer said{record->object().tick(), record, reply.partition(), false, true};
  co_return said;
}

/// Without a record: there is none, and the leader has said so if `confirmed` is set in it.
task<cache_answer> ask_cache(context& c, bool confirmed) {
  auto item = object_item(c, c.where.key);
  auto said = co_await c.world.look_up(cached::object, std::move(item), confirmed);
  // Its bucket is being deleted, or was; to a reader it is gone.
  if (!said && said.error() == ec::not_found) throw error("NoSuchBucket");
  if (!said) throw error_of(said.error());
  co_return std::move(*said);
}

bool wants_consistency(const context& c) {
  return header_text(c.request(), watching::consistent_read) == "true";
}

/// During a conversion, the bucket's record decides whether the key is an object or a file.
task<void> confirm_conversion(context& c) {
  if (c.bucket_sure || !files::is_file_bucket(c.bucket) || holds_files(c)) co_return;
  const auto id = c.bucket.id();
  co_await find_bucket(c, true);
  if (c.bucket.id() != id) throw error("ServiceUnavailable");
}

task<cache_answer> find_object(context& c, bool confirmed) {
  if (c.as_of_ms != 0) co_return co_await ask_leader(c, std::nullopt);
  if (wants_consistency(c)) co_await confirm_conversion(c);
  const auto version = co_await requested_version(c);
  cache_answer said;
  if (holds_files(c)) {
    said = co_await find_file(c);
    if (!said.record) throw absence(c, v1::CommandReply::NO_SUCH_KEY, {});
  } else if (!version) {
    said = co_await ask_cache(c, confirmed || wants_consistency(c));
    if (!said.confirmed && classes::is_too_old(classes::policy_of(c.bucket), said.age))
      said = co_await ask_cache(c, true);
  }
  if (said.record) co_return said;
  if (version || find_setting(c.bucket, v1::BucketSetting::VERSIONS))
    said = co_await ask_leader(c, version);
  else if (!said.confirmed)
    said = co_await ask_cache(c, true);
  if (!said.record) throw absence(c, v1::CommandReply::NO_SUCH_KEY, {});
  co_return said;
}

}  // namespace

task<cache_answer> resolve_object(context& c, bool confirmed) {
  if (c.judged && c.judged->record) co_return *c.judged;
  auto said = co_await find_object(c, confirmed);
  if (c.judged) throw error("ServiceUnavailable", "The object has just been written. Try again.");
  co_return said;
}

task<void> pin_object(context& c, bool confirmed) {
  cache_answer said;
  try {
    said = co_await find_object(c, confirmed);
  } catch (const failure& why) {
    if (why.status >= 500) throw;
  }
  c.judged = std::move(said);
}

void add_version_id(std::vector<http::header>& to, const context& c, const v1::ObjectRecord& of) {
  if (of.version() != 0 || find_setting(c.bucket, v1::BucketSetting::VERSIONS))
    to.push_back({"x-amz-version-id", shown_version(c, of)});
}

void add_consistency(std::vector<http::header>& to, const context& c) {
  if (wants_consistency(c)) to.push_back({std::string(watching::consistent_read), "true"});
}

task<void> part_cursor::fetch_rows() {
  v1::PartitionQuery query;
  auto& list = *query.mutable_list_parts();
  list.set_bucket_id(c_.bucket.id());
  list.set_key(c_.where.key);
  list.set_upload_id(record_.upload_id());
  list.set_after(part_.number());
  list.set_items_max(parts_a_query);
  list.set_as_of_ms(c_.as_of_ms);
  auto route = to_bucket(c_.bucket.id());
  rows_ = co_await ask(c_, std::move(route), std::move(query));
  next_row_ = 0;
  if (rows_.status() == v1::CommandReply::NO_SUCH_UPLOAD) throw unreadable{ec::not_found};
  expect_ok(rows_.status());
  if (rows_.parts().empty()) throw unreadable{ec::damaged};
}

task<void> part_cursor::advance() {
  do {
    if (next_row_ == rows_.parts_size()) co_await fetch_rows();
    part_ = std::move(*rows_.mutable_parts(next_row_++));
  } while (!std::binary_search(record_.parts().begin(), record_.parts().end(), part_.number()));
  ++passed_;
  end_ += part_.size();
}

void part_cursor::rewind() {
  rows_.Clear();
  part_.Clear();
  next_row_ = passed_ = 0;
  end_ = 0;
}

void part_cursor::skip_marks(int marks) {
  if (marks * parts_a_mark <= passed_) return;
  passed_ = marks * parts_a_mark;
  end_ = record_.part_marks(marks - 1);
  part_.set_number(record_.parts(passed_ - 1));
  next_row_ = rows_.parts_size();
}

task<void> part_cursor::advance_to_byte(std::uint64_t offset) {
  const auto& marks = record_.part_marks();
  skip_marks(
      static_cast<int>(std::upper_bound(marks.begin(), marks.end(), offset) - marks.begin()));
  while (end_ <= offset)
    co_await advance();
}

task<void> part_cursor::advance_to_part(int n) {
  skip_marks(std::min((n - 1) / parts_a_mark, record_.part_marks_size()));
  while (passed_ < n)
    co_await advance();
}

std::uint64_t range_reader::buffered_bytes() const {
  constexpr std::uint64_t pages_ahead = 2, stripes_ahead = 4;
  const std::uint64_t piece = c_.world.options().piece_bytes;
  const auto& runs = record_.layout().runs();
  auto ahead = runs.empty() && !holds_files(c_) ? stripes_ahead * piece : 0;
  for (const auto& run : runs)
    ahead = std::max(ahead, (classes::is_coded(run.replica_set()) ? stripes_ahead : pages_ahead) *
                                run.page_bytes());
  return std::min(left_.length, piece + ahead);
}

void range_reader::limit_fetches(std::uint64_t bytes_max) {
  // Opening the rest anew drops what was read ahead.
  if (bytes_max > 0 && fetch_bytes_max_ == 0) open_bytes_ = 0;
  fetch_bytes_max_ = bytes_max;
}

task<void> range_reader::open() {
  if (record_.has_body()) {
    const auto& body = record_.body();
    if (lacks_its_body(record_) || crc32c(body.bytes()) != body.crc32c())
      throw unreadable{ec::damaged};
    open_bytes_ = left_.length;
    co_return;
  }
  const auto* layout = newer_ ? &*newer_ : &record_.layout();
  auto within = left_;
  // Of very many parts the record names only the numbers, and of none the nonces.
  if (!record_.parts().empty() && (layout->runs().empty() || key_)) {
    co_await parts_.advance_to_byte(left_.offset);
    layout = &parts_.part().layout();
    within.offset -= parts_.range().offset;
    within.length = std::min(left_.length, parts_.end() - left_.offset);
  }
  if (fetch_bytes_max_ > 0)
    within.length = std::min(within.length, fetch_bytes_max_ - within.offset % fetch_bytes_max_);
  auto opened = co_await c_.world.open_read(*layout, within.offset, within.length);
  if (!opened) throw unreadable{opened.error()};
  open_bytes_ = within.length;
}

buffer range_reader::decrypted(const byte_chain& piece) const {
  auto plain = std::make_shared<std::string>();
  plain->reserve(piece.size());
  for (const auto& slice : piece.slices())
    plain->append(slice.bytes);
  if (record_.parts().empty())
    crypto::apply_keystream(key_.secret, key_.stored.nonce(), left_.offset, *plain);
  else
    crypto::apply_keystream(key_.secret, parts_.part().nonce(),
                            left_.offset - parts_.range().offset, *plain);
  return plain;
}

task<bool> range_reader::find_again() {
  if (holds_files(c_)) {
    c_.file_map.reset();
    co_return true;
  }
  v1::VersionId version;
  version.set_id(record_.version());
  cache_answer said;
  try {
    said = co_await ask_leader(c_, version);
  } catch (const failure&) {
    co_return false;
  }
  if (said.tick == record_.tick() || place_of(said.record->object()) != place_of(record_))
    co_return false;
  newer_ = said.record->object().layout();
  parts_.rewind();
  open_bytes_ = 0;
  co_return true;
}

task<buffer> range_reader::next(std::size_t size) {
  const auto piece = co_await next_chain(size);
  co_return piece.joined();
}

// A long download may outlast the pages that a change of class has replaced.
task<byte_chain> range_reader::next_chain(std::size_t size) {
  unreadable first{};
  try {
    auto piece = co_await read(size);
    has_begun_ = true;
    co_return piece;
  } catch (const unreadable& failed) {
    if (failed.why == ec::not_found || failed.why == ec::damaged)
      c_.world.report_unreadable(
          {c_.bucket.id(), c_.where.key, holds_files(c_) ? 0 : place_of(record_)});
    if (!has_begun_) throw;
    first = failed;
  }
  const auto is_there = co_await find_again();
  if (!is_there) throw unreadable{first.why};
  co_return co_await read(size);
}

task<byte_chain> range_reader::read(std::size_t size) {
  if (fetch_bytes_max_ > 0) size = std::min<std::uint64_t>(size, fetch_bytes_max_);
  if (holds_files(c_)) {
    auto bytes = co_await read_file(c_, record_, left_, size);
    left_ = {left_.offset + bytes->size(), left_.length - bytes->size()};
    co_return byte_chain(bytes);
  }
  if (open_bytes_ == 0) co_await open();
  const auto wanted = std::min<std::uint64_t>(size, open_bytes_);
  result<byte_chain> piece = byte_chain();
  if (record_.has_body())
    piece = byte_chain(
        std::make_shared<const std::string>(record_.body().bytes(), left_.offset, wanted));
  else
    piece = co_await c_.world.next_chain(wanted);
  if (!piece) throw unreadable{piece.error()};
  const auto got = piece->size();
  // A layout that is shorter than its record would end the bytes early.
  if (got == 0 || got > open_bytes_) throw unreadable{ec::damaged};
  if (key_) *piece = byte_chain(decrypted(*piece));
  // A slice would keep the whole page or fragment in memory.
  if (fetch_bytes_max_ > 0) *piece = byte_chain(piece->joined());
  open_bytes_ -= got;
  left_.offset += got;
  left_.length -= got;
  co_return std::move(*piece);
}

}  // namespace dunlin::s3
