#include "actors/partition/machine/commands.hpp"
#include "actors/partition/machine/past_objects.hpp"
#include "actors/partition/machine/versions.hpp"
#include "messages/bucket_hash.hpp"
#include "messages/subject.hpp"
#include "runtime/observe/planted.hpp"

#include <algorithm>
#include <utility>

namespace dunlin::machine {

/// Keys whose newest version is a delete marker, that one query passes over.
static constexpr std::uint32_t deleted_keys_max = 5000;

/// What both listings ask.
struct list_request {
  std::string_view bucket_id;
  std::string_view prefix;
  std::string_view delimiter;
  std::string_view after;  ///< exclusive
  std::string from;        ///< first row that may be listed
  std::uint32_t wanted = 0;
  bool only_current = false;  ///< of objects: there may be older versions and markers to leave out
};

/// Rows of one bucket in key order, with keys that share prefix + … + delimiter rolled into one.
/// A common prefix costs one seek however many keys are below it.
class lister {
public:
  /// Adds a row to the answer; `key` is unescaped, `rest` what follows it.
  using adder = std::function<void(const keys::tail&, std::string_view value)>;

  lister(const context& at, table where, list_request request, v1::QueryReply& reply)
      : at_(at), where_(where), request_(std::move(request)), reply_(reply) {}

  void run(const adder& add) {
    const auto next_key = at_.next_key(request_.bucket_id);
    const auto end = next_key.empty() ? "" : keys::key_prefix(request_.bucket_id, next_key);
    const auto within = keys::key_prefix(request_.bucket_id, request_.prefix);
    auto position = std::max(request_.from, within);
    while (!position.empty() && !reply_.truncated()) {
      skip_to_.clear();
      at_.store.scan(where_, position, [&](std::string_view row, std::string_view value) {
        return row.starts_with(within) && (end.empty() || row < end) && visit(row, value, add);
      });
      position = skip_to_;
    }
    if (!reply_.truncated() && next_key.starts_with(request_.prefix)) reply_.set_next_key(next_key);
  }

private:
  bool visit(std::string_view row, std::string_view value, const adder& add) {
    const auto tail = keys::read_tail(row);
    if (!tail) throw store_error(ec::damaged, "a key cannot be read");
    const auto common = common_prefix(tail->key);
    if (request_.only_current && (!common || *common > request_.after)) {
      if (std::exchange(last_key_, tail->key) == tail->key) return pass_key(tail->key);
      if (context::parse<v1::ObjectRecord>(value).delete_marker()) return pass_deleted(tail->key);
    }
    if (common) return visit_common(*common);
    if (full(tail->key.size() + value.size())) {
      if (planted<"listing_skips_at_border">()) reply_.set_next_after(tail->key);
      return false;
    }
    add(*tail, value);
    ++listed_;
    return true;
  }

  bool pass_key(const std::string& key) {
    skip_to_ = keys::after_prefix(keys::object_key(request_.bucket_id, key));
    return false;
  }

  bool pass_deleted(const std::string& key) {
    if (++deleted_ < deleted_keys_max) return true;
    reply_.set_truncated(true);
    if (listed_ == 0) reply_.set_next_after(key);
    if (listed_ < request_.wanted) reply_.set_resume_after(key);
    return false;
  }

  bool visit_common(const std::string& common) {
    // One that the caller has already seen is passed over, with all below it.
    if (common > request_.after) {
      if (full(common.size())) return false;
      reply_.add_common_prefixes(common);
      reply_.set_next_after(common);
      reply_.clear_next_upload_id();
      ++listed_;
    }
    skip_to_ = keys::after_prefix(keys::key_prefix(request_.bucket_id, common));
    return false;
  }

  std::optional<std::string> common_prefix(const std::string& key) const {
    if (request_.delimiter.empty()) return std::nullopt;
    const auto at = key.find(request_.delimiter, request_.prefix.size());
    if (at == std::string::npos) return std::nullopt;
    return key.substr(0, at + request_.delimiter.size());
  }

  bool full(std::size_t bytes) {
    bytes_ += bytes;
    const bool is_full = listed_ == request_.wanted || (listed_ > 0 && bytes_ > reply_bytes_max);
    reply_.set_truncated(is_full);
    return is_full;
  }

  const context& at_;
  table where_;
  list_request request_;
  v1::QueryReply& reply_;
  std::string skip_to_;
  std::string last_key_;
  std::uint32_t deleted_ = 0;
  std::uint32_t listed_ = 0;
  std::size_t bytes_ = 0;
};

static status::Status check(const context& at, const v1::PartitionQuery& whole,
                            std::string_view prefix, std::string_view delimiter,
                            std::string_view after) {
  if (std::max({prefix.size(), delimiter.size(), after.size()}) > key_bytes_max)
    return status::INVALID;
  const auto [bucket_id, first] = subject_of(whole);
  if (const auto code = at.owns_place(bucket_id, first); code != status::OK) return code;
  return at.sealed(bucket_id) ? status::SEALED : status::OK;
}

v1::ListedObject listed(const std::string& key, const v1::ObjectRecord& record) {
  v1::ListedObject item;
  item.set_key(key);
  item.set_size(record.size());
  item.set_etag(record.etag());
  item.set_modified_ms(record.modified_ms());
  item.set_owner(record.owner());
  if (record.has_acl()) item.set_acl_owner(record.acl().owner());
  item.set_tick(record.tick());
  item.set_storage_class(record.storage_class());
  item.set_version(record.version());
  item.set_foreign_version(record.foreign_version());
  item.set_delete_marker(record.delete_marker());
  if (record.has_checksum()) {
    item.mutable_checksum()->set_algorithm(record.checksum().algorithm());
    item.mutable_checksum()->set_composite(record.checksum().composite());
  }
  return item;
}

std::uint64_t fingerprint_of(const v1::ObjectRecord& record) {
  v1::ObjectRecord seen;
  seen.set_size(record.size());
  seen.set_etag(record.etag());
  seen.set_storage_class(record.storage_class());
  *seen.mutable_content_headers() = record.content_headers();
  *seen.mutable_user_metadata() = record.user_metadata();
  *seen.mutable_tags() = record.tags();
  *seen.mutable_acl() = record.acl();
  if (record.has_encryption())
    seen.mutable_encryption()->mutable_kms()->set_key(record.encryption().kms().key());
  return bucket_hash(seen.SerializeAsString());
}

static std::string first_object(const context& at, const v1::ListObjects& query) {
  const object_name after{query.bucket_id(), std::max(query.after(), query.resume_after())};
  if (after.key.empty()) return keys::bucket(after.bucket_id);
  const auto of_key = keys::object_key(after.bucket_id, after.key);
  if (!query.has_after_version()) return keys::after_prefix(of_key);
  auto place = query.after_version().id();
  if (const auto newest = place == 0 ? find_newest(at, after) : std::nullopt)
    place = null_place_of(newest->record);
  // Who cleans up has deleted the version that it names, and wants all that is left.
  if (place == 0) return of_key;
  return keys::after_prefix(keys::version(after.bucket_id, after.key, place));
}

/// Marks all but the newest version of each key.
static void mark_noncurrent(const context& at, const v1::ListObjects& query,
                            v1::QueryReply& reply) {
  const std::string* before = nullptr;
  for (auto& one : *reply.mutable_objects()) {
    if (before)
      one.set_noncurrent(*before == one.key());
    else
      one.set_noncurrent(find_newest(at, {query.bucket_id(), one.key()})->record.tick() !=
                         one.tick());
    before = &one.key();
  }
}

status::Status list_objects(const context& at, const v1::PartitionQuery& whole,
                            v1::QueryReply& reply) {
  const auto& query = whole.list_objects();
  const auto code = check(at, whole, query.prefix(), query.delimiter(), query.after());
  if (code != status::OK || (query.items_max() == 0 && whole.from_key().empty())) return code;
  const auto from =
      std::max(first_object(at, query), keys::key_prefix(query.bucket_id(), whole.from_key()));
  if (query.changed_after_ms() != 0) return list_changes(at, query, from, reply);
  const bool has_versions = rules_of(at, query.bucket_id()).versioning() != v1::BucketRules::NEVER;
  lister list(at, table::objects,
              {query.bucket_id(), query.prefix(), query.delimiter(), query.after(), from,
               std::min(query.items_max(), items_max), has_versions && !query.versions()},
              reply);
  list.run([&](const keys::tail& tail, std::string_view value) {
    const auto record = context::parse<v1::ObjectRecord>(value);
    auto& item = *reply.add_objects() = listed(tail.key, record);
    if (query.versions() && record.version() == 0) item.set_place(place_of(record));
    if (query.with_fingerprints()) item.set_fingerprint(fingerprint_of(record));
    if (query.with_tags()) *item.mutable_tags() = record.tags();
    reply.set_next_after(tail.key);
  });
  if (has_versions && query.versions()) mark_noncurrent(at, query, reply);
  return status::OK;
}

/// Uploads after the marker: of greater keys, and of the marker's key with a greater upload id.
static std::string first_upload(const v1::ListUploads& query) {
  if (query.key_marker().empty()) return keys::bucket(query.bucket_id());
  const auto row = keys::object_key(query.bucket_id(), query.key_marker());
  return keys::after_prefix(query.upload_id_marker().empty() ? row
                                                             : row + query.upload_id_marker());
}

status::Status list_uploads(const context& at, const v1::PartitionQuery& whole,
                            v1::QueryReply& reply) {
  const auto& query = whole.list_uploads();
  auto code = check(at, whole, query.prefix(), query.delimiter(), query.key_marker());
  if (query.upload_id_marker().size() > key_bytes_max) code = status::INVALID;
  if (code != status::OK || (query.items_max() == 0 && whole.from_key().empty())) return code;
  lister list(at, table::uploads,
              {query.bucket_id(), query.prefix(), query.delimiter(), query.key_marker(),
               std::max(first_upload(query), keys::key_prefix(query.bucket_id(), whole.from_key())),
               std::min(query.items_max(), items_max)},
              reply);
  list.run([&](const keys::tail& tail, std::string_view value) {
    auto& item = *reply.add_uploads();
    item.set_key(tail.key);
    *item.mutable_record() = context::parse<v1::UploadRecord>(value);
    item.mutable_record()->set_initiated_ms(at.believed(item.record().initiated_ms()));
    reply.set_next_after(tail.key);
    reply.set_next_upload_id(std::string(tail.rest));
  });
  return status::OK;
}

}  // namespace dunlin::machine
