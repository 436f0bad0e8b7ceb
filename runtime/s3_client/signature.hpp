/// SIGNATURE: version 4, for the calls that libcurl signs wrongly. Its release 7.88 sorts headers
/// together with their colons, so it puts x-amz-meta-a-b before x-amz-meta-a.
#pragma once

#include "runtime/s3_client/web.hpp"

namespace dunlin::s3_client {

/// Adds Host, the date and Authorization. The lines must include x-amz-content-sha256.
void add_signature(const web_call& call, std::time_t now, std::vector<std::string>& lines);

}  // namespace dunlin::s3_client
