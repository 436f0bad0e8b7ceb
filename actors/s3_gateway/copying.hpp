/// COPYING: stores a copy of an open source. Within a bucket it shares the source's pages where it
/// can (docs/decisions/0100), and otherwise it writes the bytes again.
#pragma once

#include "actors/s3_gateway/copy_source.hpp"
#include "actors/s3_gateway/store.hpp"

namespace dunlin::s3 {

/// Throws AccessDenied unless the caller may read the source's tags, and set them on the copy.
task<void> take_tags(context& c, copy_source& source, v1::ObjectRecord& copy);

/// Returns whether the copy wants the source's storage class, and its data key wrapped as it is.
/// So no copy brings back a sealing key that is being retired.
bool is_stored_alike(const copy_source& source, const v1::ObjectRecord& copy);

/// These two work like store_object() and store_part().
task<v1::ObjectRecord> store_copy(context& c, copy_source& source, v1::ObjectRecord copy,
                                  data_key key, v1::Precondition wanted);
task<stored_part> store_copied_part(context& c, copy_source& source, std::string upload_id,
                                    std::uint32_t number);

}  // namespace dunlin::s3
