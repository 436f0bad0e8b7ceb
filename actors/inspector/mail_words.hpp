/// MAIL WORDS: what a watcher is told of a message: its name and its request, never its content.
#pragma once

#include "messages/dunlin/v1/inspect.pb.h"

#include <caf/mailbox_element.hpp>

#include <optional>

namespace dunlin::inspection {

/// Fills `what`, `from` (the kind of actor) and `trace_id`. None: a timer of the actor's own.
std::optional<v1::ActorEvent> describe(const caf::mailbox_element& mail);

}  // namespace dunlin::inspection
