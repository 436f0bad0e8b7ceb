/// The release from which nodes open sealed secrets and rewrap keys.
#pragma once

#include <cstdint>

namespace dunlin::sealing {

inline constexpr std::uint32_t release = 20;

}  // namespace dunlin::sealing
