/// CONDITIONS and RANGES of requests: If-*, Range. Pure.
#pragma once

#include "messages/dunlin/v1/stored.pb.h"
#include "runtime/http/exchange.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace dunlin::s3 {

/// If-Match and If-None-Match of a write, to be decided in the partition's command.
/// Throws InvalidArgument for what is no list of ETags.
v1::Precondition write_precondition(const http::request& request);
/// Reads the condition by which a walk changes only the very object that it has listed.
std::uint64_t tick_in(std::string_view text);
bool empty(const v1::Precondition& wanted);

/// Without blanks and quotes around it.
std::string unquoted(std::string_view etag);

enum class verdict { go_on, not_modified, failed };

/// RFC 9110 13.2.2: If-Match beats If-Unmodified-Since, If-None-Match beats If-Modified-Since.
/// If-Modified-Since also holds if `changed_ms` is later, because a file's new bytes can come with
/// an older time.
verdict judge_read(const http::request& request, const std::string& etag, std::int64_t modified_ms,
                   std::int64_t changed_ms = 0);

/// Returns the name of the header because of which judge_read() gave that verdict.
std::string failed_condition(const http::request& request, verdict said);

struct byte_range {
  std::uint64_t offset = 0;
  std::uint64_t length = 0;
};

/// The range asked for, clipped to the object; none: the whole object, also for what is no range,
/// for several ranges, and where If-Range does not hold (S3 does the same). Throws InvalidRange.
std::optional<byte_range> read_range(const http::request& request, const std::string& etag,
                                     std::int64_t modified_ms, std::uint64_t size);

}  // namespace dunlin::s3
