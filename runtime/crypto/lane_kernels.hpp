/// LANE KERNELS: the compression functions of MD5 and SHA-256 for several streams at once, one
/// stream in each lane of a vector, and the choice among them (decision 0078).
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

namespace dunlin::crypto {

enum class lane_algorithm : std::uint8_t { md5, sha256 };

inline constexpr std::size_t hash_block_bytes = 64;
inline constexpr std::size_t lanes_max = 16;

/// The state of a hash between two blocks. MD5 uses the first four words.
using chain_words = std::array<std::uint32_t, 8>;

/// One stream's part in a call of a kernel.
struct lane {
  chain_words* chain = nullptr;
  const char* bytes = nullptr;
};

struct lane_kernel {
  std::string_view name;  ///< of its instruction set
  std::size_t lanes = 1;
  /// With fewer streams, a narrower kernel is as fast. Above `lanes`, this kernel never pays.
  std::size_t streams_min = 1;
  /// Hashes `blocks` blocks of each stream. It takes from one to `lanes` streams.
  void (*compress)(std::span<const lane> streams, std::size_t blocks) = nullptr;
};

/// Returns every kernel that this processor can run, whether it is fast or not.
std::span<const lane_kernel> runnable_kernels(lane_algorithm algorithm);

/// Returns the kernels that are worth using on this processor, ordered by their lanes. The first is
/// OpenSSL's, which has one lane.
std::span<const lane_kernel> preferred_kernels(lane_algorithm algorithm);

/// Returns the narrowest kernel that holds the streams, or else the widest that pays. `among` is
/// ordered by lanes, and begins with a kernel that pays for one stream.
const lane_kernel& kernel_for(std::size_t streams, std::span<const lane_kernel> among);

}  // namespace dunlin::crypto
