/// MAIL WORDS: what a watcher is told of a message: its name, its request and a summary.
#pragma once

#include "messages/dunlin/v1/inspect.pb.h"

#include <caf/mailbox_element.hpp>

#include <optional>

namespace dunlin::inspection {

/// Fills `what`, `from` (the kind of actor, or its node), `trace_id` and `summary`. Returns nothing
/// for a timer of the actor's own.
std::optional<v1::ActorEvent> describe(const caf::mailbox_element& mail, bool shows_keys = false);

}  // namespace dunlin::inspection
