/// HASHER CORE: hashes the pieces of many bodies side by side, a slice at a time. A new piece joins
/// the others at the next slice. The order in which pieces finish does not depend on the kernels,
/// so a simulation takes the same course on every processor. Pure.
#pragma once

#include "messages/vocabulary.hpp"
#include "runtime/crypto/lane_digest.hpp"

#include <cstdint>
#include <deque>
#include <vector>

namespace dunlin::s3 {

class hasher_core {
public:
  /// With MD5, a slice takes 0.2 to 0.5 ms.
  static constexpr std::size_t slice_bytes = 128u << 10;

  struct finished_piece {
    std::uint64_t id = 0;
    crypto::lane_digest digest;
  };
  struct progress {
    std::vector<finished_piece> finished;
    std::size_t bytes = 0;
    std::size_t shared_bytes = 0;  ///< the part that shared a vector with another piece
  };

  explicit hasher_core(std::span<const crypto::lane_kernel> kernels = {}) : kernels_(kernels) {}

  /// The digest must have the algorithm of the kernels.
  void add(std::uint64_t id, const crypto::lane_digest& digest, buffer bytes);
  bool is_idle() const { return pieces_.empty(); }
  /// Hashes one slice of each of the oldest pieces, up to `lanes_max` of them.
  progress hash_slice();

private:
  struct open_piece {
    std::uint64_t id = 0;
    crypto::lane_digest digest;
    buffer bytes;
    std::size_t hashed = 0;
  };

  std::span<const crypto::lane_kernel> kernels_;
  std::deque<open_piece> pieces_;
};

}  // namespace dunlin::s3
