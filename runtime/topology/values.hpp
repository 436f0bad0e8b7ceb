/// Values of a topology file that are more than TOML: durations, sizes, addresses, names.
#pragma once

#include "runtime/topology/topology.hpp"

#include <chrono>
#include <cstdint>
#include <optional>
#include <string_view>

namespace dunlin::topology {

/// "250ms", "1.5s", "2min", "1h30m", "28 days" or "0". The result is whole milliseconds.
std::optional<std::chrono::milliseconds> parse_duration(std::string_view text);

/// "4096", "64KiB" or "1.5 TB". "512M" and "512Mi" are 512MiB, and "1GB" is 10^9 bytes.
std::optional<std::uint64_t> parse_size(std::string_view text);

/// Reads "70%" as 0.7.
std::optional<double> parse_percentage(std::string_view text);

/// "127.0.0.1:7101", "[::1]:7101", "n1.example.org:7101", "*:7101"; the port is 1–65535.
std::optional<endpoint> parse_endpoint(std::string_view text);

struct url {
  bool secure = false;
  endpoint at;
  std::string host;  ///< as the header Host has it
};
/// "https://s3.example.org", "http://127.0.0.1:7110/": no path, no user.
std::optional<url> parse_url(std::string_view text);

/// "s3.example.org": a name, no address.
bool good_domain(const std::string& name);

/// Every address of the machine: 0.0.0.0, :: or *.
bool wildcard(const endpoint& where);

/// Of a cluster or node: lower-case letters, digits and inner dashes, at most 63; it is a
/// certificate's name and a folder's.
bool good_name(std::string_view text);

/// Replaces a leading ~ or ~USER with the home folder. The path stays as it is if `base` has a file
/// or folder of that literal name, because releases before 19 have put data there.
std::string with_home(const std::string& base, const std::string& path);

/// `path`, if it is absolute or in a home folder, or else below `base`; "data/" and "data" are one
/// folder.
std::string absolute_path(const std::string& base, const std::string& path);

/// "16MiB": the largest unit that divides it.
std::string show_size(std::uint64_t bytes);

/// "1s", "250ms".
std::string show_duration(std::chrono::milliseconds time);

}  // namespace dunlin::topology
