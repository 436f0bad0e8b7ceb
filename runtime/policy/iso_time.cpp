#include "runtime/policy/iso_time.hpp"

#include <chrono>
#include <ctime>
#include <string>

namespace dunlin::policy {

std::optional<std::int64_t> parse_iso_time(std::string_view text) {
  using namespace std::chrono;
  if (text.size() < 10 || text[4] != '-' || text[7] != '-') return std::nullopt;
  const std::string whole(text);
  std::tm read{};
  const char* at = strptime(whole.c_str(), text.size() == 10 ? "%F" : "%FT%T", &read);
  if (!at) return std::nullopt;
  milliseconds fraction{0};
  if (*at == '.')
    for (int worth = 100; *++at >= '0' && *at <= '9'; worth /= 10)
      fraction += milliseconds((*at - '0') * worth);
  if (*at != '\0') at = strptime(at, "%z", &read);
  const auto date = year(read.tm_year + 1900) / (read.tm_mon + 1) / read.tm_mday;
  if (at != whole.c_str() + whole.size() || !date.ok()) return std::nullopt;
  const auto time = sys_days(date) + hours(read.tm_hour) + minutes(read.tm_min) +
                    seconds(read.tm_sec - read.tm_gmtoff) + fraction;
  return time.time_since_epoch().count();
}

}  // namespace dunlin::policy
