#include "runtime/audit/access_log.hpp"

#include <fmt/format.h>

#include <sstream>

namespace dunlin::audit {

std::string log_destination::text() const {
  return fmt::format("{} {} {} {} {} /{}", source_bucket, source_account, target_bucket, key_format,
                     day, encoded_prefix);
}

std::optional<log_destination> log_destination::parse(std::string_view text) {
  constexpr std::int64_t day_max = 1'000'000;
  log_destination read;
  std::istringstream in{std::string(text)};
  in >> read.source_bucket >> read.source_account >> read.target_bucket >> read.key_format >>
      read.day >> read.encoded_prefix;
  if (in.fail() || read.day < 0 || read.day > day_max || !read.encoded_prefix.starts_with('/'))
    return std::nullopt;
  read.encoded_prefix.erase(0, 1);
  return read;
}

}  // namespace dunlin::audit
