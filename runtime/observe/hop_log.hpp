/// HOP LOG: the newest steps that requests have taken on one node, for `dunlin explain` (X3). A
/// ring in memory; whoever ends a step adds it. Times are those of the actors' clock.
#pragma once

#include "messages/vocabulary.hpp"

#include <chrono>
#include <cstdint>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

namespace dunlin {

/// What hops are found by.
using hop_key = std::uint64_t;
hop_key request_key(std::string_view request_id);
/// Returns the id of 16 hex digits that has this key.
std::string request_id_of(hop_key key);
/// Connections are placed before a request has a name.
hop_key client_key(std::string_view address);
/// Changes travel to caches together with others, after their request is answered.
hop_key changes_key(partition_id partition);

struct hop {
  /// In the order of v1::Hop::Kind.
  enum class kind : std::uint8_t {
    request,    ///< what: operation; peer: client; detail: method and path; first: status
    cache,      ///< what: type; detail: "held", "asked", "leased", "confirmed" or "unconfirmed"
    router,     ///< what: command or query; instance and first: partition and tick of a change
    attempt,    ///< of the router; peer and instance: the replica; detail: of the error
    served,     ///< for a peer; detail and instance: the role
    page,       ///< what: "read" or "write"; peer: the storage node; first: number of the page
    offer,      ///< of a connection to `peer`; what: the verdict; instance: attempt; first: line
    announced,  ///< ticks first … last were given to the queue `peer`
    heard,      ///< ticks first … last came from the queue `peer`
  };

  hop_key key = 0;
  kind is{};
  ec error{};  ///< zero: none
  std::uint32_t instance = 0;
  std::string_view what{};  ///< static storage
  std::string peer{}, detail{};
  std::uint64_t first = 0, last = 0;
  std::chrono::nanoseconds began{}, ended{};
  std::string s3_error{};  ///< of a request that has failed
};

/// Thread safe.
class hop_log {
public:
  /// Room is taken as hops come.
  explicit hop_log(std::size_t hops_max) : hops_max_{hops_max} { DUNLIN_ASSERT(hops_max > 0); }

  void add(hop one);

  /// Oldest first; the newest `found_max` of them. With `tick`: only those whose range has it.
  std::vector<hop> find(hop_key key, std::uint64_t tick = 0) const;
  static constexpr std::size_t found_max = 1000;

  /// Returns the newest requests for which `is_wanted` holds, the newest first.
  std::vector<hop> requests(bool (*is_wanted)(const hop&), std::size_t count_max) const;

  /// When the oldest one ended; `otherwise` if there is none.
  std::chrono::nanoseconds oldest(std::chrono::nanoseconds otherwise) const;

private:
  const std::size_t hops_max_;
  mutable std::mutex guard_;
  std::vector<hop> ring_;
  std::size_t next_ = 0;  // the oldest, once the ring is full
};

/// The time of hops, for an actor.
template <class Self>
std::chrono::nanoseconds hop_time(Self* self) {
  return self->clock().now().time_since_epoch();
}

}  // namespace dunlin
