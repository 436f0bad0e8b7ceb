/// HEADER GUARD: the part of the guard (guard.hpp) that reads headers: none is ignored that might
/// mean something to the client.
#pragma once

#include "actors/s3_gateway/error.hpp"
#include "actors/s3_gateway/guard.hpp"

#include <string>
#include <string_view>

namespace dunlin::s3 {

/// 501 for a "header", "query parameter" or "method" of that name.
failure not_implemented(std::string_view kind, const std::string& name);

/// Throws NotImplemented, what S3 says to an ACL, and InvalidArgument for what is given twice.
void check_headers(const operation& what, const http::request& request);

}  // namespace dunlin::s3
