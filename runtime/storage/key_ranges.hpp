/// KEY RANGES: a set of keys, kept as ranges that neither overlap nor touch.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

namespace dunlin {

/// A range includes its first key and excludes its end. An empty end lies behind all keys.
class key_ranges {
public:
  static bool is_before(std::string_view key, std::string_view end) {
    return end.empty() || key < end;
  }
  /// Returns the smallest key that is greater than this one.
  static std::string after(std::string_view key) { return std::string(key) + '\0'; }

  /// Returns the end of the range that contains the key, or null. Any change invalidates it.
  const std::string* end_of(std::string_view key) const;
  bool contains(std::string_view key) const { return end_of(key) != nullptr; }

  void add(std::string_view first, std::string end);
  void remove(std::string_view key);

  /// Returns about how much memory the ranges take.
  std::uint64_t bytes() const { return bytes_; }

private:
  using range_map = std::map<std::string, std::string, std::less<>>;

  void insert(range_map::const_iterator before, std::string first, std::string end);
  range_map::node_type take(range_map::const_iterator range);

  range_map ends_;  // by first key
  std::uint64_t bytes_ = 0;
};

}  // namespace dunlin
