/// GROUNDS: the policies that a decision rests on: of the bucket, of the user or role, of its
/// groups, of its session.
#pragma once

#include "actors/s3_gateway/context.hpp"
#include "runtime/policy/document.hpp"

namespace dunlin::s3 {

struct gathered {
  policy::grounds grounds;
  bool sure = true;  ///< a "no" needs no second look
};

/// As it is known; `sure`: as the leaders say from now on.
task<gathered> gather(context& c, bool sure);

/// Of context::bucket, which has one.
policy::document_ptr bucket_document(context& c);

}  // namespace dunlin::s3
