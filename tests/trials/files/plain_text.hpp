/// PLAIN TEXT: contents that can be recognized, and the search for them on simulated disks.
#pragma once

#include "runtime/crypto/random.hpp"

#include <string>
#include <vector>

namespace dunlin::testkit {

class virtual_cluster;

inline constexpr std::string_view plain_mark = "<plain!>";

/// Returns random bytes, of which every 48 end with the mark.
inline std::string marked_bytes(std::uint64_t seed, std::size_t length) {
  constexpr std::size_t period = 48;
  auto bytes = crypto::seeded_random(seed).bytes(length);
  for (auto end = period; end <= length; end += period)
    bytes.replace(end - plain_mark.size(), plain_mark.size(), plain_mark);
  return bytes;
}

/// Names each file of a node, table of a replica and object of the external store with the mark.
std::vector<std::string> find_plain_text(virtual_cluster& cluster, const std::string& region = {});

}  // namespace dunlin::testkit
