/// HASHERS: the actors that compute MD5 and SHA-256 for the large bodies of all requests of a node
/// (decision 0078). In production each has its own thread.
#pragma once

#include "messages/vocabulary.hpp"
#include "runtime/crypto/lane_digest.hpp"
#include "runtime/observe/metrics.hpp"

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/atom.hpp>
#include <caf/typed_actor.hpp>

#include <atomic>
#include <memory>
#include <string>
#include <vector>

namespace dunlin::s3 {

struct hash_piece {
  crypto::lane_digest digest;
  buffer bytes;
};
struct piece_hashed {
  crypto::lane_digest digest;
};

using hasher_actor = caf::typed_actor<
    // Returns the digest after these bytes.
    caf::replies_to<hash_piece>::with<piece_hashed>,
    // INTERNAL: hashes the next slice.
    caf::reacts_to<caf::tick_atom>>;

struct hasher_options {
  std::size_t processors = 1;
  bool own_threads = false;
  std::shared_ptr<metrics> numbers{};  ///< may be null
};

/// Thread safe.
class hasher_pool {
public:
  struct member {
    std::string name;
    crypto::lane_algorithm algorithm{};
    hasher_actor actor;
    std::shared_ptr<std::atomic<std::size_t>> open_pieces;
  };

  /// Spawns the hashers. The caller must end them.
  hasher_pool(caf::actor_system& system, const hasher_options& options);

  const std::vector<member>& members() const { return members_; }
  /// Returns the algorithm's hasher with the fewest open pieces. The caller must send it one piece.
  const hasher_actor& reserve(crypto::lane_algorithm algorithm) const;

private:
  std::vector<member> members_;
};

}  // namespace dunlin::s3

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(dunlin::s3::hash_piece)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(dunlin::s3::piece_hashed)
