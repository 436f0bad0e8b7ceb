#include "runtime/topology/values.hpp"

#include "runtime/text.hpp"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <pwd.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdlib>
#include <filesystem>
#include <limits>
#include <span>

namespace dunlin::topology {

namespace {

bool digit(char c) { return c >= '0' && c <= '9'; }
bool letter(char c) { return (c | 0x20) >= 'a' && (c | 0x20) <= 'z'; }

struct unit {
  std::string_view name;  ///< or several, with spaces between them
  std::uint64_t factor;
};

constexpr std::array sizes{unit{"GiB", 1ull << 30}, unit{"MiB", 1ull << 20},
                           unit{"KiB", 1ull << 10}, unit{"B", 1}};
/// A letter alone is binary, as systemd and most servers mean it. So is Kubernetes' "Mi".
constexpr std::array size_units{unit{"b", 1},
                                unit{"k ki kib", 1ull << 10},
                                unit{"m mi mib", 1ull << 20},
                                unit{"g gi gib", 1ull << 30},
                                unit{"t ti tib", 1ull << 40},
                                unit{"p pi pib", 1ull << 50},
                                unit{"kb", 1'000},
                                unit{"mb", 1'000'000},
                                unit{"gb", 1'000'000'000},
                                unit{"tb", 1'000'000'000'000},
                                unit{"pb", 1'000'000'000'000'000}};
/// Capitals are not read, because "1M" may be a month.
constexpr std::array time_units{
    unit{"w week weeks", 604'800'000},   unit{"d day days", 86'400'000},
    unit{"h hr hour hours", 3'600'000},  unit{"m min minute minutes", 60'000},
    unit{"s sec second seconds", 1'000}, unit{"ms", 1}};

constexpr std::uint64_t amount_max = std::numeric_limits<std::int64_t>::max();

std::optional<std::uint64_t> factor_of(std::span<const unit> units, std::string_view name) {
  const auto word = fmt::format(" {} ", name);
  for (const auto& one : units)
    if (fmt::format(" {} ", one.name).find(word) != std::string::npos) return one.factor;
  return {};
}

/// A number such as 1.5, and the letters after it.
struct quantity {
  std::uint64_t whole = 0, fraction = 0, scale = 1;
  std::string letters;

  /// Rounds down. Returns nothing if the product is too large.
  std::optional<std::uint64_t> times(std::uint64_t factor) const {
    const auto part = factor / scale * fraction + factor % scale * fraction / scale;
    if (whole > (amount_max - part) / factor) return {};
    return whole * factor + part;
  }
  bool is_whole_times(std::uint64_t factor) const { return factor % scale * fraction % scale == 0; }
};

/// Removes a quantity from the front of `text`, with the blanks in and after it.
std::optional<quantity> take_quantity(std::string_view& text) {
  constexpr std::uint64_t scale_max = 1'000'000'000;
  quantity read;
  const auto [rest, error] = std::from_chars(text.data(), text.data() + text.size(), read.whole);
  if (error != std::errc{}) return {};
  text.remove_prefix(static_cast<std::size_t>(rest - text.data()));
  if (text.starts_with('.')) {
    for (text.remove_prefix(1); !text.empty() && digit(text.front()); text.remove_prefix(1)) {
      if (read.scale == scale_max) return {};
      read.fraction = read.fraction * 10 + static_cast<std::uint64_t>(text.front() - '0');
      read.scale *= 10;
    }
    if (read.scale == 1) return {};
  }
  text = plain_text::trimmed(text);
  for (; !text.empty() && letter(text.front()); text.remove_prefix(1))
    read.letters += text.front();
  text = plain_text::trimmed(text);
  return read;
}

std::optional<std::string> home_of(const std::string& user) {
  if (const auto* home = std::getenv("HOME"); user.empty() && home != nullptr && *home != '\0')
    return home;
  std::array<char, 4096> strings{};
  passwd entry{}, *found = nullptr;
  if (user.empty())
    ::getpwuid_r(::getuid(), &entry, strings.data(), strings.size(), &found);
  else
    ::getpwnam_r(user.c_str(), &entry, strings.data(), strings.size(), &found);
  if (found == nullptr) return {};
  return found->pw_dir;
}

bool lower_or_digit(char c) { return (c >= 'a' && c <= 'z') || digit(c); }

bool numeric(int family, const std::string& host) {
  in6_addr address{};
  return inet_pton(family, host.c_str(), &address) == 1;
}

bool good_label(std::string_view label) {
  return !label.empty() && label.size() <= 63 && label.front() != '-' && label.back() != '-' &&
         std::all_of(label.begin(), label.end(),
                     [](char c) { return lower_or_digit(c | 0x20) || c == '-'; });
}

bool good_host(const std::string& host) {
  if (host == "*" || numeric(AF_INET, host)) return true;
  if (host.empty() || host.size() > 253) return false;
  std::string_view rest = host;
  bool only_digits = true;
  while (true) {
    const auto dot = rest.find('.');
    const auto label = rest.substr(0, dot);
    if (!good_label(label)) return false;
    only_digits = std::all_of(label.begin(), label.end(), digit);
    if (dot == rest.npos) break;
    rest.remove_prefix(dot + 1);
  }
  // A name whose last label is a number is a mistyped IPv4 address, e.g. 127.0.0.256.
  return !only_digits;
}

std::optional<std::uint16_t> parse_port(std::string_view text) {
  std::uint16_t port = 0;
  const auto [rest, error] = std::from_chars(text.data(), text.data() + text.size(), port);
  if (error != std::errc{} || rest != text.data() + text.size() || port == 0) return {};
  return port;
}

}  // namespace

std::optional<url> parse_url(std::string_view text) {
  const bool secure = text.starts_with("https://");
  if (!secure && !text.starts_with("http://")) return {};
  text.remove_prefix(text.find("//") + 2);
  if (text.ends_with('/')) text.remove_suffix(1);
  auto at = parse_endpoint(text);
  if (!at) at = parse_endpoint(std::string(text) + (secure ? ":443" : ":80"));
  if (!at || wildcard(*at)) return {};
  return url{secure, *at, std::string(text)};
}

bool good_domain(const std::string& name) {
  return name != "*" && !numeric(AF_INET, name) && good_host(name);
}

std::optional<std::chrono::milliseconds> parse_duration(std::string_view text) {
  text = plain_text::trimmed(text);
  if (text == "0") return std::chrono::milliseconds(0);
  std::uint64_t sum = 0, last_factor = amount_max;
  do {
    const auto read = take_quantity(text);
    const auto factor = read ? factor_of(time_units, read->letters) : std::nullopt;
    if (!factor || *factor >= last_factor || !read->is_whole_times(*factor)) return {};
    const auto part = read->times(*factor);
    if (!part || *part > amount_max - sum) return {};
    sum += *part;
    last_factor = *factor;
  } while (!text.empty());
  return std::chrono::milliseconds(sum);
}

std::optional<std::uint64_t> parse_size(std::string_view text) {
  text = plain_text::trimmed(text);
  auto read = take_quantity(text);
  if (!read || !text.empty()) return {};
  auto& name = read->letters;
  const auto counts_bits = name.ends_with('b') && name.front() < 'a';  // "Mb"
  for (auto& c : name)
    c = static_cast<char>(c | 0x20);
  const auto factor = factor_of(size_units, name.empty() ? "b" : name);
  if (!factor || counts_bits || (*factor == 1 && read->scale > 1)) return {};
  return read->times(*factor);
}

std::optional<double> parse_percentage(std::string_view text) {
  text = plain_text::trimmed(text);
  const auto read = take_quantity(text);
  const auto digits = read ? read->times(read->scale) : std::nullopt;
  if (!digits || !read->letters.empty() || text != "%") return {};
  return static_cast<double>(*digits) / static_cast<double>(100 * read->scale);
}

std::optional<endpoint> parse_endpoint(std::string_view text) {
  const auto colon = text.rfind(':');
  if (colon == text.npos) return {};
  const auto port = parse_port(text.substr(colon + 1));
  if (!port) return {};
  auto host = std::string(text.substr(0, colon));
  if (host.starts_with('[') && host.ends_with(']')) {
    host = host.substr(1, host.size() - 2);
    if (!numeric(AF_INET6, host)) return {};
  } else if (!good_host(host)) {
    return {};
  }
  return endpoint{host, *port};
}

bool wildcard(const endpoint& where) {
  if (where.host == "*" || where.host == "0.0.0.0") return true;
  in6_addr address{};
  if (inet_pton(AF_INET6, where.host.c_str(), &address) != 1) return false;
  return IN6_IS_ADDR_UNSPECIFIED(&address);
}

bool good_name(std::string_view text) {
  return good_label(text) && std::all_of(text.begin(), text.end(),
                                         [](char c) { return lower_or_digit(c) || c == '-'; });
}

std::string with_home(const std::string& base, const std::string& path) {
  std::error_code error;
  if (!path.starts_with('~') || std::filesystem::exists(std::filesystem::path(base) / path, error))
    return path;
  const auto slash = std::min(path.find('/'), path.size());
  const auto home = home_of(path.substr(1, slash - 1));
  return home ? *home + path.substr(slash) : path;
}

std::string absolute_path(const std::string& base, const std::string& path) {
  auto made = (std::filesystem::path(base) / with_home(base, path)).lexically_normal();
  if (!made.has_filename()) made = made.parent_path();
  return made.string();
}

std::string show_size(std::uint64_t bytes) {
  for (const auto& u : sizes)
    if (bytes >= u.factor && bytes % u.factor == 0)
      return fmt::format("{}{}", bytes / u.factor, u.name);
  return fmt::format("{}B", bytes);
}

std::string show_duration(std::chrono::milliseconds time) {
  const auto ms = time.count();
  return ms % 1000 == 0 ? fmt::format("{}s", ms / 1000) : fmt::format("{}ms", ms);
}

}  // namespace dunlin::topology
