/// PRESIGNED URLS: the query holds the signature, and headers that whoever follows a link could not
/// send. Once that is proven, guard and verbs see an ordinary request. Pure.
#pragma once

#include "actors/s3_gateway/target.hpp"

#include <cstdint>

namespace dunlin::s3 {

enum class signed_by : std::uint8_t { header, header_v2, url_v4, url_v2, form_v4, form_v2, nobody };

/// By its head, which says nothing of a form.
signed_by how_signed(const http::request& request, const target& where);

bool has_query_headers(const target& where);
/// With the parameters that stand for headers. Throws InvalidArgument for what can be no
/// header, or contradicts one.
http::request with_query_headers(http::request request, const target& where);

/// With only the parameters that are for the operation.
target without_presigning(target where);

/// Throws AccessDenied.
void expect_unexpired(std::int64_t end_ms, std::int64_t now_ms);

}  // namespace dunlin::s3
