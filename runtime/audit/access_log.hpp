/// What the gateway and the auditor share about server access logs. In the spool, each line of
/// AWS's format follows its destination and a tab.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace dunlin::audit {

inline constexpr std::string_view logging_service = "logging.s3.amazonaws.com";

/// A node delivers a log object with a PUT to its own gateway. The request has this value in
/// `on_behalf_of`, which no client can set, and names the logged bucket in these headers.
inline constexpr std::string_view log_delivery = "service:logging.s3.amazonaws.com";
inline constexpr std::string_view source_bucket_header = "x-dunlin-source-bucket",
                                  source_account_header = "x-dunlin-source-account";

struct log_destination {
  std::string source_bucket, source_account, target_bucket;
  int key_format = 0;          ///< a Logging::KeyFormat
  std::int64_t day = 0;        ///< of the request, counted from 1970
  std::string encoded_prefix;  ///< as in a URL

  std::string text() const;
  static std::optional<log_destination> parse(std::string_view text);
};

}  // namespace dunlin::audit
