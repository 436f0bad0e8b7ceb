#include "actors/storage_node/repair.hpp"

#include "actors/storage_node/repair_turns.hpp"
#include "messages/error.hpp"
#include "messages/page_id.hpp"
#include "runtime/observe/reached.hpp"

#include <algorithm>

namespace dunlin {

namespace repairing {

static void tick_at(self_pointer self, std::chrono::nanoseconds when) {
  auto& next = self->state.next_tick;
  if (next > now(self) && next <= when) return;
  next = std::max(when, now(self) + std::chrono::milliseconds(1));
  self->delayed_send(self, next - now(self), caf::tick_atom::value);
}

void work(self_pointer self) {
  auto& state = self->state;
  if (!state.store.get()) return;  // the next look comes back here
  for (const auto& what : state.fetches.next(now(self)))
    mend(self, what);
  const auto has_room = [&] {
    return state.fetches.has_room() && state.fetches.untried() < state.options.waiting_max;
  };
  if (has_room())
    if (const auto what = state.comparing.next(now(self))) compare(self, *what);
  if (const auto when = state.fetches.wake_at()) tick_at(self, *when);
  if (!has_room()) return;
  if (const auto when = state.comparing.wake_at()) tick_at(self, *when);
}

}  // namespace repairing

using repairing::self_pointer;

/// What there is no room for is found again by comparing.
static bool add(self_pointer self, std::uint32_t replica_set, const std::string& first_page,
                std::uint64_t pages, const node_id& source) {
  auto& state = self->state;
  if (source.empty() ? state.fetches.add(replica_set, first_page, pages, source)
                     : state.fetches.offer(replica_set, first_page, pages, source))
    return true;
  state.comparing.doubt(replica_set, repairing::now(self));
  return false;
}

static caf::result<v1::RepairPagesReply> on_report(self_pointer self, const v1::RepairPages& wish) {
  const auto& range = wish.range();
  if (range.first_page().size() != page_id_bytes) return make_error(ec::invalid_argument, "page");
  self->state.fetches.revive(range.first_page(), range.pages());
  v1::RepairPagesReply reply;
  if (add(self, wish.replica_set(), range.first_page(), range.pages(), wish.source()))
    reply.set_accepted(range.pages());
  repairing::work(self);
  return reply;
}

/// What a disk had that has gone away, peers tell.
static void look_at_disks(self_pointer self) {
  auto& state = self->state;
  const auto store = state.store.get();
  const auto losses = store ? store->losses() : 0;
  if (std::exchange(state.losses, losses) == losses) return;
  if (state.options.on_lost_disk) state.options.on_lost_disk();
  for (const auto& [id, nodes] : state.sets)
    state.comparing.doubt(id, repairing::now(self));
}

static repair_progress progress(const repair_state& state) {
  const auto& uncompared = state.comparing.uncompared();
  return {state.fetches.lacking() + state.comparing.behind(),
          state.fetches.untried(),
          {uncompared.begin(), uncompared.end()},
          std::min<std::uint64_t>(state.unrepairable.size(), state.fetches.lacking())};
}

repair_actor::behavior_type repair(self_pointer self, repair_options options, repair_parts parts) {
  auto& state = self->state;
  state.fetches = repair_core(options.fetches);
  state.comparing = compare_core(options.comparing, options.expected);
  state.options = std::move(options);
  state.store = std::move(parts.store);
  state.writer = std::move(parts.writer);
  state.reader = std::move(parts.reader);
  state.link = std::move(parts.link);
  state.map = std::move(parts.map);
  state.repaired = std::move(parts.repaired);
  self->delayed_send(self, state.options.look_interval, look_atom::value);
  return {
      [self](const v1::RepairPages& wish) { return on_report(self, wish); },
      [self](const damaged_page& found) {
        DUNLIN_REACHED("storage.damage_reported");
        add(self, found.replica_set, found.page, 1, {});
        repairing::work(self);
      },
      [self](const pages_freed& freed) {
        for (const auto& range : freed.pages.ranges())
          self->state.fetches.forget(range.first_page(), range.pages());
      },
      [self](const checked_pages& own) { repairing::compare_contents(self, own); },
      [self](const get_repair_progress&) { return progress(self->state); },
      [self](caf::tick_atom) { repairing::work(self); },
      [self](look_atom) {
        self->delayed_send(self, self->state.options.look_interval, look_atom::value);
        look_at_disks(self);
        repairing::review_contents(self);
        std::erase_if(self->state.unrepairable,
                      [&](const auto& page) { return !self->state.fetches.is_known(page, 1); });
        repairing::look_for_peers(self);
      },
  };
}

}  // namespace dunlin
