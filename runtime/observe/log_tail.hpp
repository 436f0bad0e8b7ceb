/// LOG TAIL: the last lines that this process has written to stderr. Thread safe.
#pragma once

#include <string>
#include <vector>

namespace dunlin::log {

inline constexpr std::size_t tail_bytes_max = 128U << 10U;

/// The oldest line comes first.
std::vector<std::string> tail();

}  // namespace dunlin::log
