/// MinIO's admin API, as far as scripts use it for users, groups, policies, keys and quotas
/// (docs/mc-admin.md). It keeps no state: each call becomes calls of IAM.
#pragma once

#include "actors/s3_gateway/handle.hpp"

namespace dunlin::iam::minio {

/// Its clients sign for an empty region, which tells them from S3 clients of a bucket "minio".
bool is_admin_request(const http::request& request);

/// Never throws.
s3::task<s3::outcome> administer(s3::services& world);

}  // namespace dunlin::iam::minio
