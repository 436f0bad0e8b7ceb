/// PAGE HOP: one page to or from one storage node, for `dunlin explain`. Internal to the folder.
#pragma once

#include "runtime/observe/hop_log.hpp"

namespace dunlin {

/// Of a large object only the first pages and those that fail: it must not push all else out of
/// the log.
template <class Self>
void add_page_hop(Self* self, std::string_view what, const node_id& node, std::uint64_t page,
                  std::chrono::nanoseconds began, ec error) {
  constexpr std::uint64_t pages_shown = 2;
  const auto& log = self->state.context->parts.hops;
  if (!log || (page >= pages_shown && error == ec{})) return;
  log->add({.key = request_key(self->state.trace_id),
            .is = hop::kind::page,
            .error = error,
            .what = what,
            .peer = node,
            .first = page,
            .began = began,
            .ended = hop_time(self)});
}

}  // namespace dunlin
