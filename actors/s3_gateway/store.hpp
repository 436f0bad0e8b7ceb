/// STORE: a body's way to its replicas, for PutObject and UploadPart.
#pragma once

#include "actors/s3_gateway/body.hpp"

namespace dunlin::s3 {

/// All of `body`, durable at the write quorum and proven; nothing refers to it yet. Throws before
/// anything is committed: what was written is garbage then (decision 18).
task<v1::Layout> store(context& c, v1::Item item, byte_source& body);

/// store(), and the command that makes it the object that the request names. `record` has its
/// metadata. The status is the caller's.
task<v1::CommandReply> store_object(context& c, v1::ObjectRecord record, v1::Precondition wanted,
                                    byte_source& body);

/// Likewise a part. Throws NoSuchUpload.
task<void> store_part(context& c, std::string upload_id, std::uint32_t number, byte_source& body);

}  // namespace dunlin::s3
