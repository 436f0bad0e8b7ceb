/// ONE READING: of a request whose Host is no known name, path style and virtual-hosted style may
/// make two things. `DELETE /key` at photos.s3.example deletes an object, or a bucket called key.
/// Where the wrong reading would merely find nothing, path style holds; where it would change or
/// show something else than the client means, the request is refused.
#pragma once

#include "actors/s3_gateway/context.hpp"

namespace dunlin::s3 {

/// Which operation is asked for. Throws as operation_of() does, InvalidHostHeader for what only the
/// bucket can be asked for that the Host may name, and InvalidBucketName where it names none.
const operation& read_operation(const context& c);

/// Throws InvalidHostHeader if context::what could mean harm in the other style.
task<void> expect_one_reading(context& c);

}  // namespace dunlin::s3
