#include "runtime/policy/network.hpp"

#include <arpa/inet.h>

#include <algorithm>
#include <charconv>
#include <string>

namespace dunlin::policy {

std::optional<network> network_of(std::string_view text) {
  const auto slash = text.find('/');
  const bool short_form = text.find(':') == std::string_view::npos;
  const auto host = std::string(short_form ? "::ffff:" : "").append(text.substr(0, slash));
  network out;
  if (inet_pton(AF_INET6, host.c_str(), out.address.data()) != 1) return std::nullopt;
  if (short_form && host.find('.') == std::string::npos) return std::nullopt;
  constexpr std::array<unsigned char, 12> mapped{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff};
  out.v4 = std::equal(mapped.begin(), mapped.end(), out.address.begin());
  if (slash == std::string_view::npos) return out;
  const auto* end = text.data() + text.size();
  const auto read = std::from_chars(text.data() + slash + 1, end, out.bits);
  if (read.ec != std::errc() || read.ptr != end || out.bits > (short_form ? 32u : 128u))
    return std::nullopt;
  if (short_form) out.bits += 96;
  return out;
}

}  // namespace dunlin::policy
