/// EXPIRY: what answers say of the day on which a lifecycle rule will end an object or an upload.
#pragma once

#include "actors/s3_gateway/context.hpp"

#include <vector>

namespace dunlin::s3 {

/// Of the current version.
void add_expiry(std::vector<http::header>& to, const context& c, const v1::ObjectRecord& record);
void add_abort_date(std::vector<http::header>& to, const context& c, std::int64_t begun_ms);

}  // namespace dunlin::s3
