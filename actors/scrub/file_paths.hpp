/// Translates between the inodes and the paths of a file bucket.
#pragma once

#include "actors/scrub/scrub_calls.hpp"

namespace dunlin::damage {

/// Gives each lost file its present path. A file that does not know its name keeps its old path.
task<void> find_paths(scrub_calls& at, std::vector<Loss>& losses);

/// Returns 0 if there is no such file.
task<std::uint64_t> find_inode(scrub_calls& at, const std::string& bucket_id,
                               const std::string& path);

}  // namespace dunlin::damage
