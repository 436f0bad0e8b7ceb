#include "actors/s3_gateway/hashing/hasher.hpp"

#include "actors/s3_gateway/hashing/hasher_core.hpp"
#include "messages/error.hpp"
#include "runtime/thread_name.hpp"

#include <caf/all.hpp>

#include <algorithm>
#include <map>
#include <utility>

namespace dunlin::s3 {

namespace {

using piece_count = std::shared_ptr<std::atomic<std::size_t>>;

struct hasher_state {
  // CAF leaves a dropped promise unanswered, and its request would delay the end of the node.
  ~hasher_state() {
    for (auto& [id, promise] : promises)
      promise.deliver(make_error(ec::stopping));
  }

  hasher_core core;
  std::map<std::uint64_t, caf::typed_response_promise<piece_hashed>> promises;
  std::uint64_t last_id = 0;
  static inline const char* name = "hasher";
};

std::string algorithm_name(crypto::lane_algorithm algorithm) {
  return algorithm == crypto::lane_algorithm::md5 ? "md5" : "sha256";
}

counter& hashed_bytes(metrics& numbers, crypto::lane_algorithm algorithm, const char* streams) {
  return numbers.counter("dunlin_s3_hashed_bytes_total",
                         "Bytes of large bodies that were hashed alone, or together with others.",
                         {{"algorithm", algorithm_name(algorithm)}, {"streams", streams}});
}

hasher_actor::behavior_type hasher(hasher_actor::stateful_pointer<hasher_state> self,
                                   crypto::lane_algorithm algorithm, const piece_count& open_pieces,
                                   const std::shared_ptr<metrics>& numbers) {
  name_own_thread(self, algorithm_name(algorithm) + " hasher");
  self->state.core = hasher_core(crypto::preferred_kernels(algorithm));
  auto* alone = &hashed_bytes(*numbers, algorithm, "alone");
  auto* together = &hashed_bytes(*numbers, algorithm, "together");
  return {
      [self](const hash_piece& piece) {
        auto& state = self->state;
        if (state.core.is_idle()) self->send(self, caf::tick_atom_v);
        state.core.add(++state.last_id, piece.digest, piece.bytes);
        return state.promises[state.last_id] = self->make_response_promise<piece_hashed>();
      },
      // The registry owns the counters.
      [self, open_pieces, numbers, alone, together](caf::tick_atom) {
        auto& state = self->state;
        const auto made = state.core.hash_slice();
        alone->add(static_cast<double>(made.bytes - made.shared_bytes));
        together->add(static_cast<double>(made.shared_bytes));
        *open_pieces -= made.finished.size();
        for (const auto& piece : made.finished)
          state.promises.extract(piece.id).mapped().deliver(piece_hashed{piece.digest});
        // The pieces that have arrived meanwhile are ahead of this message, and join the next
        // slice.
        if (!state.core.is_idle()) self->send(self, caf::tick_atom_v);
      },
  };
}

}  // namespace

hasher_pool::hasher_pool(caf::actor_system& system, const hasher_options& options) {
  const auto numbers = options.numbers ? options.numbers : std::make_shared<metrics>();
  const auto spawn = [&](crypto::lane_algorithm algorithm, std::size_t count) {
    for (std::size_t i = 0; i < std::max<std::size_t>(count, 1); ++i) {
      auto open = std::make_shared<std::atomic<std::size_t>>(0);
      auto actor = options.own_threads
                       ? system.spawn<caf::detached>(hasher, algorithm, open, numbers)
                       : system.spawn(hasher, algorithm, open, numbers);
      members_.push_back(
          {algorithm_name(algorithm) + " hasher", algorithm, std::move(actor), std::move(open)});
    }
  };
  // Fewer hashers fill their lanes better. A stream of MD5 loses little speed in a lane, but one of
  // SHA-256 loses much.
  spawn(crypto::lane_algorithm::md5, options.processors / 4);
  spawn(crypto::lane_algorithm::sha256, options.processors / 2);
}

const hasher_actor& hasher_pool::reserve(crypto::lane_algorithm algorithm) const {
  const member* best = nullptr;
  for (const auto& one : members_)
    if (one.algorithm == algorithm && (!best || *one.open_pieces < *best->open_pieces)) best = &one;
  ++*best->open_pieces;
  return best->actor;
}

}  // namespace dunlin::s3
