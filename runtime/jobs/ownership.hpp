/// Chooses the node that is responsible for a key, by rendezvous hashing. Pure.
#pragma once

#include "messages/bucket_hash.hpp"
#include "messages/vocabulary.hpp"

#include <algorithm>
#include <vector>

namespace dunlin::jobs {

/// Nodes with different candidates may both own a key, so a job must tolerate a second owner. The
/// hash input must never change, because two releases run side by side during an upgrade.
inline bool is_owner(const node_id& self, const std::vector<node_id>& candidates,
                     const std::string& key) {
  const auto rank = [&](const node_id& node) { return bucket_hash(key + node); };
  return !candidates.empty() && *std::ranges::max_element(candidates, {}, rank) == self;
}

}  // namespace dunlin::jobs
