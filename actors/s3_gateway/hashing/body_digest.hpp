/// BODY DIGEST: the MD5 or SHA-256 of one body. A hasher works on each large piece while the
/// request stores that piece and reads the next. The request hashes small pieces itself.
#pragma once

#include "actors/s3_gateway/task.hpp"
#include "messages/vocabulary.hpp"
#include "runtime/crypto/lane_digest.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <string>

namespace dunlin::s3 {

class services;

/// A shorter piece does not repay two switches between threads, unless it is a whole page.
inline constexpr std::size_t handed_piece_bytes_min = 256u << 10;

class body_digest {
public:
  explicit body_digest(crypto::lane_algorithm algorithm) : digest_(algorithm) {}

  /// Waits until the previous piece is hashed, so a body has at most one piece at the hashers. The
  /// last piece must be empty. Throws if a hasher does not answer.
  task<void> add(services& world, buffer piece);
  /// Returns the raw digest, after the empty piece.
  std::string finish();

private:
  /// The hasher's answer may arrive after the request has given up the body.
  struct handed_piece {
    std::optional<result<crypto::lane_digest>> answer;
    std::function<void(bool)> wake;
  };

  crypto::lane_digest digest_;
  std::shared_ptr<handed_piece> handed_;
};

}  // namespace dunlin::s3
