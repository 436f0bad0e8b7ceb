/// STORE: a body's way to its replicas, and the command that gives it a name.
#pragma once

#include "actors/s3_gateway/acl/requests.hpp"
#include "actors/s3_gateway/body.hpp"
#include "actors/s3_gateway/encryption.hpp"
#include "actors/s3_gateway/metadata.hpp"
#include "actors/s3_gateway/object_lock.hpp"
#include "actors/s3_gateway/tags.hpp"
#include "messages/classes/policy.hpp"

namespace dunlin::s3 {

/// Returns the storage class of the request if the bucket's policy maps it. Any other is STANDARD.
std::string storage_class_of_new(const context& c);

/// What the request's headers say of a new object or upload, apart from its encryption.
template <class Record>
void describe_plain(context& c, Record& record) {
  read_metadata(c.request(), *record.mutable_content_headers(), *record.mutable_user_metadata());
  *record.mutable_tags() = tags_in(c.request());
  if (const auto retention = retention_in(c.request(), c.world.now_ms()))
    *record.mutable_retention() = *retention;
  record.set_legal_hold(legal_hold_in(c.request()));
  if (auto acl = acl_of_new_object(c)) *record.mutable_acl() = std::move(*acl);
  record.set_storage_class(storage_class_of_new(c));
}

/// The same with its encryption. Answers its key.
template <class Record>
task<data_key> describe_new(context& c, Record& record) {
  describe_plain(c, record);
  auto key = co_await new_data_key(c);
  if (key) *record.mutable_encryption() = key.stored;
  co_return key;
}

/// Makes `body` the object that the request names; `record` has what describe_new() gave. Answers
/// it as it is stored. Throws before anything is committed, or what the partition says: what was
/// written is garbage then (decision 18).
task<v1::ObjectRecord> store_object(context& c, v1::ObjectRecord record, data_key key,
                                    v1::Precondition wanted, byte_source& body);

/// Of store_object() the first step and the last, for bytes that others store.
task<void> expect_room(context& c, std::uint64_t bytes);
task<v1::ObjectRecord> name_object(context& c, v1::ObjectRecord record, v1::Precondition wanted);

/// Version, encryption and expiry of an object that was just written.
std::vector<http::header> written_headers(const context& c, const v1::ObjectRecord& record);

struct stored_part {
  v1::PartRecord record;  ///< with a checksum only if that is kept: clients name what they are told
  std::vector<http::header> headers;  ///< of its encryption
};
/// Throws NoSuchUpload.
task<stored_part> store_part(context& c, std::string upload_id, std::uint32_t number,
                             byte_source& body);
/// The last step of store_part().
task<void> name_part(context& c, const std::string& upload_id, const v1::PartRecord& part);

}  // namespace dunlin::s3
