/// TURN WATCH: sees each message of one actor just before the actor does (U8). The scheduler asks,
/// so no actor needs to know; a watched one takes one message a turn. Actors with a thread of
/// their own pass no scheduler, and are not seen.
#pragma once

#include <caf/actor_addr.hpp>
#include <caf/mailbox_element.hpp>
#include <caf/resumable.hpp>

#include <functional>

namespace dunlin::scheduling {

class turn_watch {
public:
  /// On the thread of the turn. It must not block, nor make or end a watch.
  using listener = std::function<void(const caf::mailbox_element&)>;

  turn_watch(caf::actor_addr whom, listener sees);
  turn_watch(const turn_watch&) = delete;
  turn_watch& operator=(const turn_watch&) = delete;
  /// The listener is not called any more when this returns.
  ~turn_watch();

private:
  friend bool show_turn(caf::resumable* next);

  caf::actor_addr whom_;  // keeps the place in memory from being another actor's
  caf::resumable* job_ = nullptr;
  listener sees_;
};

/// For whoever is about to resume `next`. True: it is watched, and must be given but one message.
/// One relaxed load while nobody watches anything.
bool show_turn(caf::resumable* next);

}  // namespace dunlin::scheduling
