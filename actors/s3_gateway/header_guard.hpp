/// HEADER GUARD: the part of the guard (guard.hpp) that reads headers. It refuses a header only if
/// ignoring it would break what the client asked for. It ignores all others, as S3 does.
#pragma once

#include "actors/s3_gateway/error.hpp"
#include "actors/s3_gateway/guard.hpp"

#include <string>
#include <string_view>

namespace dunlin::s3 {

/// 501 for a "header", "query parameter" or "method" of that name.
failure not_implemented(std::string_view kind, const std::string& name);

/// Throws NotImplemented, or a 400 for a wrong value or a repeated header. The failure names it.
void check_headers(const operation& what, const http::request& request);

}  // namespace dunlin::s3
