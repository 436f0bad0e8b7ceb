/// LANE DIGEST: a running MD5 or SHA-256 whose state is a plain value. It can therefore travel in a
/// message, and advance together with other digests in the lanes of a vector.
#pragma once

#include "runtime/crypto/lane_kernels.hpp"

#include <string>

namespace dunlin::crypto {

class lane_digest;

/// The next bytes of one digest.
struct digest_input {
  lane_digest* digest = nullptr;
  std::string_view bytes;
};

/// Updates all digests, which must be distinct and have the algorithm of the kernels. The lengths
/// may differ. Returns how many bytes shared a vector with those of another digest.
std::size_t update_together(std::span<const digest_input> inputs,
                            std::span<const lane_kernel> kernels);

class lane_digest {
public:
  explicit lane_digest(lane_algorithm algorithm = lane_algorithm::md5);

  lane_algorithm algorithm() const { return algorithm_; }

  /// Hashes the bytes with OpenSSL.
  void update(std::string_view bytes);
  /// Returns the raw digest of all bytes so far, and starts anew.
  std::string finish();

private:
  friend std::size_t update_together(std::span<const digest_input>, std::span<const lane_kernel>);

  /// Completes the unfinished block, and keeps the last bytes as the next one. Returns the whole
  /// blocks between them, which the caller must compress.
  std::string_view take_edges(std::string_view bytes);
  void compress(std::string_view blocks);

  lane_algorithm algorithm_;
  chain_words chain_;
  std::uint64_t length_ = 0;
  std::array<char, hash_block_bytes> unfinished_{};
};

}  // namespace dunlin::crypto
