#include "actors/storage_node/yielding_reader.hpp"

#include "messages/error.hpp"
#include "runtime/ask.hpp"

#include <caf/actor_system.hpp>

namespace dunlin {
namespace {

constexpr std::size_t yielding_reads_max = 64;

struct yielding_state {
  static inline const char* name = "yielding_reader";
  extent_reader_actor reader;
  std::shared_ptr<const client_activity> clients;
  std::deque<std::function<void()>> reads;  ///< the first one is running, or its rest is
};
using yielding_pointer = extent_reader_actor::stateful_pointer<yielding_state>;

void rest_and_go_on(yielding_pointer self, caf::actor_clock::time_point began) {
  const auto go_on = [self] {
    self->state.reads.pop_front();
    if (!self->state.reads.empty()) self->state.reads.front()();
  };
  const auto now = self->clock().now();
  const auto rest = self->state.clients->rest_after(now - began, now.time_since_epoch());
  if (rest.count() == 0) return go_on();
  call_later(self, rest, go_on);
}

template <class Reply, class Wish>
caf::result<Reply> pass_on_in_turn(yielding_pointer self, const Wish& wish) {
  auto& reads = self->state.reads;
  if (reads.size() >= yielding_reads_max) return make_error(ec::overloaded, "background reads");
  auto promise = self->make_response_promise<Reply>();
  reads.emplace_back([self, wish, promise] {
    const auto began = self->clock().now();
    ask(
        self, self->state.reader, caf::infinite, wish,
        [self, began, asker = promise](const Reply& reply) mutable {
          asker.deliver(reply);
          rest_and_go_on(self, began);
        },
        [self, began, asker = promise](const caf::error& error) mutable {
          asker.deliver(error);
          rest_and_go_on(self, began);
        });
  });
  if (reads.size() == 1) reads.front()();
  return promise;
}

bool reads_headers(const v1::ListPages& wish) {
  return (wish.with_items() && !wish.from_index()) || !wish.owners_of().empty();
}

extent_reader_actor::behavior_type yielding_reader(yielding_pointer self,
                                                   extent_reader_actor reader,
                                                   std::shared_ptr<const client_activity> clients) {
  self->state.reader = std::move(reader);
  self->state.clients = std::move(clients);
  return {
      [self](const read_page& wish) { return pass_on_in_turn<extents::page_range>(self, wish); },
      [self](const v1::ListPages& wish) -> caf::result<v1::ListPagesReply> {
        // Other lists come from the index alone.
        if (!reads_headers(wish) && wish.hash_of().empty())
          return self->delegate(self->state.reader, wish);
        return pass_on_in_turn<v1::ListPagesReply>(self, wish);
      },
      [self](const find_missing& wish) { return self->delegate(self->state.reader, wish); },
      [self](const check_next& wish) { return pass_on_in_turn<checked_pages>(self, wish); },
  };
}

}  // namespace

extent_reader_actor spawn_yielding_reader(caf::actor_system& system, extent_reader_actor reader,
                                          std::shared_ptr<const client_activity> clients) {
  return system.spawn(yielding_reader, std::move(reader), std::move(clients));
}

}  // namespace dunlin
