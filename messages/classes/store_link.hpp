/// The handle of a node's link to external stores (Q18).
#pragma once

#include "messages/storage.hpp"

namespace dunlin::classes {

/// The link answers within this time, retries included.
inline constexpr std::chrono::milliseconds store_timeout{24'000};

struct store_call {
  enum class verb : std::uint8_t {
    put,     ///< `bytes` as page number `page` of the first run
    get,     ///< a verified range of that page
    remove,  ///< all pages of the runs
    list,    ///< the ids of the pages that begin with the byte `page`
    probe,
    /// Tries the store with the secret in `bytes`, and returns that sealed. Without `bytes`, it
    /// takes the store's sealed secret.
    enroll,
    claim,  ///< makes this cluster the one that may delete pages there
  };
  verb what = verb::probe;
  v1::StorageClass in;
  std::vector<v1::PageRun> runs{};
  std::uint64_t page = 0, offset = 0, length = 0;
  buffer bytes{};
};

struct store_answer {
  std::string why{};  ///< it has failed, for people
  /// It is not_found or damaged only if the store has said so about the page itself. It is refused
  /// if the pages belong to a cluster at other addresses.
  result<buffer> bytes = buffer();
};

using store_link_actor = caf::typed_actor<caf::replies_to<store_call>::with<store_answer>>;

}  // namespace dunlin::classes

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(dunlin::classes::store_call)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(dunlin::classes::store_answer)
