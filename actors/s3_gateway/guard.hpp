/// GUARD: which operation a request asks for, and proof that nothing which matters is ignored. What
/// is known to S3 but not built answers 501 NotImplemented and never falls through to another verb:
/// `DELETE /b?lifecycle` must not delete a bucket.
#pragma once

#include "actors/s3_gateway/operations.hpp"
#include "actors/s3_gateway/target.hpp"
#include "runtime/http/exchange.hpp"

#include <span>
#include <string_view>

namespace dunlin::s3 {

/// Throws NotImplemented, MethodNotAllowed or InvalidArgument.
const operation& operation_of(const http::request& request, const target& where);

/// S3's sub-resources and selecting parameters that answer 501 wherever no operation takes them.
std::span<const std::string_view> unbuilt_parameters();

}  // namespace dunlin::s3
