/// Mistakes made on purpose (runtime/observe/planted.hpp) that take more than a line. Inline, so
/// that builds without them have none of this.
#pragma once

#include "actors/s3_gateway/conditions.hpp"
#include "actors/s3_gateway/context.hpp"

#include <utility>

namespace dunlin::s3 {

/// Wrong, since another write may come between the read and this one.
inline task<void> judge_condition_by_a_read(context& c, v1::PutObject& put) {
  if (!put.has_precondition()) co_return;
  v1::PartitionQuery query;
  query.mutable_get_object()->set_bucket_id(c.bucket.id());
  query.mutable_get_object()->set_key(c.where.key);
  auto route = to_bucket(c.bucket.id());
  const auto now = co_await ask(c, std::move(route), std::move(query));
  const auto& held = now.object();
  if (now.status() == v1::CommandReply::OK &&
      judge_read(c.request(), held.etag(), held.modified_ms()) != verdict::go_on)
    throw error("PreconditionFailed");
  put.clear_precondition();
}

}  // namespace dunlin::s3
