/// LEASED PATHS: finds the file of an S3 key through the near cache, which needs no message for
/// what the leaders have lent (docs/decisions/0045).
#pragma once

#include "actors/s3_gateway/context.hpp"
#include "messages/files/files.pb.h"

#include <memory>

namespace dunlin::s3 {

using shared_reply = std::shared_ptr<const files::Reply>;

/// Answers a `get_object` about the live tree with a current reply, which has the object or
/// ERR_NOENT. Returns null if the caller must send the query itself. Throws files::unanswered.
task<shared_reply> get_with_leases(context& c, const files::Query& query);

}  // namespace dunlin::s3
