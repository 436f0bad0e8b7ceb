/// The release that has changed what partitions store about rights.
#pragma once

#include <cstdint>

namespace dunlin {

/// Uploads record the condition keys that began them, and a region that leaves keeps the home's
/// order of users and trust policies.
inline constexpr std::uint32_t release_of_upload_facts = 19, release_of_kept_trust = 19;

}  // namespace dunlin
