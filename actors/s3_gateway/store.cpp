#include "actors/s3_gateway/store.hpp"

#include "actors/s3_gateway/acl/rights.hpp"
#include "actors/s3_gateway/conditions.hpp"
#include "actors/s3_gateway/expiry.hpp"
#include "actors/s3_gateway/files/file_bucket.hpp"
#include "actors/s3_gateway/object_write.hpp"
#include "actors/s3_gateway/planted_bugs.hpp"
#include "actors/s3_gateway/version_id.hpp"
#include "messages/bucket_settings.hpp"
#include "runtime/crypto/cipher.hpp"
#include "runtime/disk/crc32c.hpp"
#include "runtime/observe/planted.hpp"

#include <optional>
#include <utility>

namespace dunlin::s3 {

namespace {

v1::Item item_named(const context& c, std::string upload_id) {
  v1::Item item;
  item.set_bucket_id(c.bucket.id());
  item.set_key(c.where.key);
  item.set_upload_id(std::move(upload_id));
  return item;
}

/// The command decides. But what it refuses stays on the disks for a day, and a client that tries
/// again and again would fill them.
task<void> expect_quota(context& c, std::string upload_id, std::uint32_t part,
                        std::uint64_t bytes) {
  if (!find_setting(c.bucket, v1::BucketSetting::QUOTA)) co_return;
  v1::PartitionQuery query;
  auto& wish = *query.mutable_fit_quota();
  *wish.mutable_item() = item_named(c, std::move(upload_id));
  wish.set_part(part);
  wish.set_bytes(bytes);
  const auto reply = co_await ask_bucket(c, std::move(query));
  expect_ok(reply.status());
}

/// Returns whether it added the checksum. Under a client's key it would let others test guesses.
bool add_default_checksum(byte_source& body, const data_key& key) {
  if (body.digests.computes_a_checksum() || key.of_the_client()) return false;
  body.digests.compute(default_checksum);
  return true;
}

/// A body as it is stored: encrypted, if there is a key.
class stored_pieces {
public:
  stored_pieces(byte_source& body, const data_key& key, std::string nonce)
      : body_(body), key_(key), nonce_(std::move(nonce)) {}

  /// Empty from its end on.
  task<buffer> next() {
    if (end_) co_return end_;
    auto piece = co_await body_.next();
    if (piece->empty()) end_ = piece;
    if (key_ && !end_) {
      auto encrypted = *piece;  // a hasher may still be reading the plain text
      crypto::apply_keystream(key_.secret, nonce_, size_, encrypted);
      piece = std::make_shared<const std::string>(std::move(encrypted));
    }
    size_ += piece->size();
    co_return piece;
  }

  std::uint64_t size() const { return size_; }
  std::uint64_t announced_size() const { return body_.least_bytes(); }

  /// After its end: fills in what an object and a part have alike. A rename keeps its ETag.
  template <class Record>
  void describe(Record& record) const {
    record.set_size(size_);
    if (record.etag().empty()) record.set_etag(etag_under(key_, body_.digests.etag()));
    if (body_.digests.checksum()) *record.mutable_checksum() = *body_.digests.checksum();
  }

private:
  byte_source& body_;
  const data_key& key_;
  std::string nonce_;
  std::uint64_t size_ = 0;
  buffer end_;  ///< the empty piece, once it has come
};

/// `piece` and all the rest, durable at the write quorum and proven; nothing refers to it yet.
task<v1::Layout> store_pages(context& c, std::string upload_id, std::uint32_t part, buffer piece,
                             stored_pieces& rest) {
  if (piece->empty()) co_return v1::Layout();
  auto item = item_named(c, upload_id);
  auto opened = co_await c.world.open_write(std::move(item));
  if (!opened) throw error_of(opened.error());
  for (auto checked = rest.announced_size(); !piece->empty();) {
    // A body without a length is checked again each time that it has doubled.
    if (rest.size() > 2 * checked) {
      checked = rest.size();
      co_await expect_quota(c, upload_id, part, checked);
    }
    auto written = co_await c.world.write(std::move(piece));
    if (!written) throw error_of(written.error());
    piece = co_await rest.next();
  }
  auto finished = co_await c.world.finish_write();
  if (!finished) throw error_of(finished.error());
  co_return std::move(*finished);
}

/// Only a piece that is not full is known to be the last.
bool is_small(const context& c, const std::string& first) {
  const auto& set = c.world.options();
  return !first.empty() && first.size() < set.piece_bytes && first.size() <= set.small_bytes;
}

/// None, and nothing done: the partition has no room for small bodies.
task<std::optional<v1::ObjectRecord>> store_beside_row(context& c, v1::ObjectRecord record,
                                                       std::string bytes, v1::Precondition wanted) {
  record.mutable_body()->set_crc32c(crc32c(bytes));
  record.mutable_body()->set_bytes(std::move(bytes));
  std::optional<v1::ObjectRecord> stored;
  try {
    stored = co_await name_object(c, std::move(record), std::move(wanted));
  } catch (const failure& why) {
    if (why.code != "NotImplemented") throw;
  }
  co_return stored;
}

}  // namespace

std::string storage_class_of_new(const context& c) {
  const std::string name(header_text(c.request(), "x-amz-storage-class"));
  return classes::is_kept_tier(name) && !holds_files(c) ? name : "";
}

task<v1::ObjectRecord> name_object(context& c, v1::ObjectRecord record, v1::Precondition wanted) {
  record.set_owner(c.bucket.owner());
  protect_others_objects(c, wanted);
  v1::Command command;
  auto& put = *command.mutable_put_object();
  put.set_bucket_id(c.bucket.id());
  put.set_key(c.where.key);
  auto* body = record.release_body();  // The returned record has no body.
  *put.mutable_record() = record;
  put.mutable_record()->set_allocated_body(body);
  if (!empty(wanted) || wanted.unless_buried()) *put.mutable_precondition() = std::move(wanted);
  if (c.source) *put.mutable_source() = *c.source;
  if (planted(bug::condition_checked_early)) co_await judge_condition_by_a_read(c, put);
  auto name = c.where.key;
  const auto reply = co_await execute_on_object(c, std::move(name), std::move(command));
  expect_ok(reply.status());
  if (c.source && !reply.removals().empty()) c.source->clear_removes();
  record.set_version(reply.version());
  record.set_modified_ms(reply.has_object() ? reply.object().modified_ms() : c.world.now_ms());
  co_return record;
}

task<void> expect_room(context& c, std::uint64_t bytes) { return expect_quota(c, {}, 0, bytes); }

task<v1::ObjectRecord> store_object(context& c, v1::ObjectRecord record, data_key key,
                                    v1::Precondition wanted, byte_source& body) {
  add_default_checksum(body, key);
  c.world.placement = classes::placement_of(c.bucket, record.storage_class());
  if (holds_files(c)) {
    auto file = co_await store_file(c, std::move(record), std::move(wanted), body);
    co_return file;
  }
  std::string no_upload;
  co_await expect_quota(c, no_upload, 0, body.least_bytes());
  stored_pieces pieces(body, key, key.stored.nonce());
  auto first = co_await pieces.next();
  if (is_small(c, *first)) {
    co_await pieces.next();  // its end, which proves it
    pieces.describe(record);
    auto stored = co_await store_beside_row(c, record, *first, wanted);
    if (stored) co_return std::move(*stored);
  }
  auto layout = co_await store_pages(c, no_upload, 0, std::move(first), pieces);
  *record.mutable_layout() = std::move(layout);
  pieces.describe(record);
  record = co_await name_object(c, std::move(record), std::move(wanted));
  co_return record;
}

std::vector<http::header> written_headers(const context& c, const v1::ObjectRecord& record) {
  std::vector<http::header> headers;
  if (record.version() != 0)
    headers.push_back({"x-amz-version-id", show_version(record.version())});
  add_encryption(headers, c, record.encryption());
  add_expiry(headers, c, record);
  return headers;
}

task<stored_part> store_part(context& c, std::string upload_id, std::uint32_t number,
                             byte_source& body) {
  // Before gigabytes are taken in for nothing; the command decides.
  const auto found = co_await ask_upload(c, upload_id);
  expect_ok(found.status());
  const auto& upload = found.upload();
  c.world.placement = classes::placement_of(c.bucket, upload.storage_class());
  if (upload.has_checksum()) body.digests.compute(upload.checksum().algorithm());
  const auto key = co_await open_data_key(c, upload.encryption(), "InvalidRequest");
  const bool unasked = add_default_checksum(body, key);
  stored_part part;
  part.record.set_number(number);
  // Anew for each try: the part that it replaces may have had other bytes.
  if (key) part.record.set_nonce(c.world.random_bytes(crypto::nonce_bytes));
  co_await expect_quota(c, upload_id, number, body.least_bytes());
  stored_pieces pieces(body, key, part.record.nonce());
  auto first = co_await pieces.next();
  auto layout = co_await store_pages(c, upload_id, number, std::move(first), pieces);
  *part.record.mutable_layout() = std::move(layout);
  pieces.describe(part.record);
  co_await name_part(c, upload_id, part.record);
  if (unasked) part.record.clear_checksum();
  add_encryption(part.headers, c, key.stored);
  co_return part;
}

task<void> name_part(context& c, const std::string& upload_id, const v1::PartRecord& part) {
  v1::Command command;
  auto& put = *command.mutable_put_part();
  put.set_bucket_id(c.bucket.id());
  put.set_key(c.where.key);
  put.set_upload_id(upload_id);
  *put.mutable_record() = part;
  if (c.source) *put.mutable_source() = *c.source;
  const auto reply = co_await execute_in_bucket(c, std::move(command));
  expect_ok(reply.status());
}

}  // namespace dunlin::s3
