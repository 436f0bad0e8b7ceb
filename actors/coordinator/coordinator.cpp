#include "actors/coordinator/coordinator.hpp"

#include "messages/error.hpp"
#include "messages/page_id.hpp"

#include <caf/send.hpp>

#include <algorithm>

namespace dunlin {

using self_pointer = coordinator_actor::stateful_pointer<coordinator_state>;

/// A writer that waits for a slow replica outlives its request, so no limit on requests bounds its
/// memory. Beyond this many writers and readers, a new writer leaves such a replica to repair.
static constexpr std::size_t lingering_writers_max = 64;

coordinator_state::~coordinator_state() {
  for (const auto& object : objects)
    caf::anon_send_exit(object, caf::exit_reason::kill);
}

/// Remembers a new object until it ends.
template <class Handle>
static Handle adopt(self_pointer self, const Handle& object) {
  self->monitor(object);
  self->state.objects.insert(caf::actor_cast<caf::actor>(object));
  return object;
}

std::set<node_id> object_context::up() const {
  std::set<node_id> nodes{options.self};
  for (const auto& [node, incarnation] : parts.peers())
    nodes.insert(node);
  return nodes;
}

std::optional<v1::ReplicaSetRecord> object_context::newer_set(std::uint32_t id) const {
  const auto newest = newest_map();
  const auto* set = newest != map->whole ? maps::find_set(*newest, id) : nullptr;
  return set != nullptr ? std::optional{*set} : std::nullopt;
}

shared_map object_context::newest_map() const {
  const auto newest = parts.newest ? parts.newest->get() : nullptr;
  return newest && newest->epoch() > map->whole->epoch() ? newest : map->whole;
}

/// Calls `then(context)` with the map of at least `epoch`, or fails the promise.
template <class Promise, class Then>
static void with_map(self_pointer self, std::uint64_t epoch, Promise promise, Then then) {
  // A near cache may be a second behind, in which nodes have left sets.
  if (const auto& board = self->state.parts.newest)
    if (const auto newest = board->get()) epoch = std::max(epoch, newest->epoch());
  ask_for_map(
      self, self->state.parts.map, self->state.options.map_timeout, epoch,
      [self, then](const shared_map& map) mutable {
        auto& state = self->state;
        if (!state.map || state.map->whole->epoch() != map->epoch())
          state.map = std::make_shared<object_map>(map);
        then(std::make_shared<const object_context>(
            object_context{state.options, state.parts, state.map}));
      },
      [promise](const caf::error& error) mutable { promise.deliver(error); });
}

using reader_promise = caf::typed_response_promise<object_reader_actor>;

static void open_reader(self_pointer self, const shared_context& context, const open_read& wish,
                        reader_promise promise, bool fresh_map) {
  auto runs = context->map->resolve(wish.layout);
  if (runs)
    return static_cast<void>(promise.deliver(object_reader_actor(
        adopt(self, self->spawn(object_reader, context, std::move(*runs), wish)))));
  if (fresh_map || runs.error() != ec::unavailable)
    return static_cast<void>(promise.deliver(make_error(runs.error(), "layout")));
  // The object is newer than the map that is known here.
  with_map(self, context->map->whole->epoch() + 1, promise,
           [self, wish, promise](const shared_context& newer) {
             open_reader(self, newer, wish, promise, true);
           });
}

write_core::limits share_of(const coordinator_options& options, std::size_t objects) {
  constexpr std::size_t sharers_min = 4;
  auto share = options.writing;
  const auto third = options.write_memory / 3 / std::max(objects + 1, sharers_min);
  share.window_bytes = std::max<std::size_t>(third / share.page_bytes, 1) * share.page_bytes;
  share.lag_bytes_max = std::max(share.window_bytes, 2 * third);
  return share;
}

coordinator_actor::behavior_type coordinator(self_pointer self, coordinator_options options,
                                             coordinator_parts parts) {
  self->state.options = std::move(options);
  self->state.parts = std::move(parts);
  self->set_down_handler([self](const caf::down_msg& down) {
    self->state.objects.erase(caf::actor_cast<caf::actor>(down.source));
  });
  return {
      [self](const open_write& wish) {
        auto promise = self->make_response_promise<object_writer_actor>();
        with_map(self, 0, promise, [self, promise, wish](const shared_context& context) mutable {
          auto own = std::make_shared<object_context>(*context);
          own->options.writing = share_of(self->state.options, self->state.objects.size());
          if (self->state.objects.size() >= lingering_writers_max) own->options.linger = {};
          promise.deliver(object_writer_actor(
              adopt(self, self->spawn(object_writer, shared_context(own), wish))));
        });
        return promise;
      },
      [self](const open_read& wish) {
        auto promise = self->make_response_promise<object_reader_actor>();
        with_map(self, 0, promise, [self, promise, wish](const shared_context& context) {
          open_reader(self, context, wish, promise, false);
        });
        return promise;
      },
  };
}

}  // namespace dunlin
