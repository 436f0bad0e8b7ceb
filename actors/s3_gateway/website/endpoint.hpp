/// WEBSITE ENDPOINT: serves a bucket to browsers. Every request is anonymous, even a signed one, so
/// the endpoint serves only what a policy or ACL makes public.
#pragma once

#include "actors/s3_gateway/context.hpp"
#include "actors/s3_gateway/handle.hpp"

namespace dunlin::s3 {

/// Sets context::what, and drops the headers of the S3 API. Throws MethodNotAllowed.
void read_as_website(context& c);

/// Returns an HTML page that contains no text of the client.
refusal website_error(const failure& what, const http::request& request);

}  // namespace dunlin::s3
