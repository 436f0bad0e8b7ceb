#include "actors/discovery/discovery.hpp"

#include "actors/discovery/discovery_wire.hpp"
#include "messages/error.hpp"
#include "runtime/observe/log.hpp"
#include "runtime/wake_timer.hpp"

#include <caf/typed_event_based_actor.hpp>

#include <algorithm>

namespace dunlin {

namespace {

using discovery::discovery_core;

constexpr discovery::time knock_interval{1000};

struct discovery_state {
  discovery_options options;
  std::optional<discovery_core> core;
  discovery::time started{};
  wake_timer timer;
  std::optional<discovery::time> knock_at;
  counter* sent = nullptr;
  static inline const char* name = "discovery";
};

using daemon_pointer = discovery_shell::stateful_pointer<discovery_state>;

discovery::time clock_of(daemon_pointer self) {
  return std::chrono::duration_cast<discovery::time>(self->clock().now().time_since_epoch());
}

void perform(daemon_pointer self, const discovery_core::send& out) {
  const auto message = to_message(self->state.options.self.key, out.what, clock_of(self));
  self->state.sent->add(static_cast<double>(message.ByteSizeLong()));
  self->state.options.tell(out.to, message);
}

void perform(daemon_pointer self, const discovery_core::changed& news) {
  const auto& one = news.now;
  const bool ill =
      one.state == discovery::health::suspected || one.state == discovery::health::failed;
  log::write(ill ? log::level::warn : log::level::info, "discovery.member_changed",
             {{"member", one.key}, {"state", to_string(one.state)}, {"duty", to_string(one.duty)}});
  self->state.options.counts
      ->counter("dunlin_discovery_changes_total", "State changes of members, by new state.",
                {{"state", std::string(to_string(one.state))}})
      .add();
  self->state.options.on_change(one);
}

void perform(daemon_pointer self, const discovery_core::heard& news) {
  self->state.options.on_heard(news);
}

void perform(daemon_pointer self, const discovery_core::watch& out) {
  self->state.options.on_watch(out.neighbours);
}

void perform_each(daemon_pointer self, const discovery_core::effects& all) {
  auto& state = self->state;
  for (const auto& one : all)
    std::visit([self](const auto& effect) { perform(self, effect); }, one);
  const auto now = clock_of(self);
  if (state.knock_at && now >= *state.knock_at) {
    state.knock_at = now + knock_interval;
    state.options.knock();
  }
  state.timer.arm(self, now, state.core->next_wake(), knock_interval);
}

v1::Members members_of(daemon_pointer self, const std::string& group) {
  v1::Members all;
  all.set_name(self->state.options.self.key);
  self->state.core->view().each([&](discovery::member one) {
    if (one.state == discovery::health::unheard) one.since = self->state.started;
    add_instances(all, one, group, clock_of(self));
  });
  std::sort(all.mutable_instances()->pointer_begin(), all.mutable_instances()->pointer_end(),
            [](const auto* a, const auto* b) {
              return std::tie(a->group(), a->id()) < std::tie(b->group(), b->id());
            });
  return all;
}

caf::result<v1::Members> change(daemon_pointer self, const std::string& key,
                                const result<discovery_core::effects>& done) {
  if (!done) return make_error(done.error());
  perform_each(self, *done);
  v1::Members answer;
  answer.set_name(self->state.options.self.key);
  add_instances(answer, *self->state.core->view().find(key), {}, clock_of(self));
  return answer;
}

discovery_shell::behavior_type discovery_daemon(daemon_pointer self, discovery_options options) {
  auto& state = self->state;
  state.started = clock_of(self);
  state.core.emplace(options.self, options.life, options.founders, options.seed, state.started,
                     options.times);
  state.sent = &options.counts->counter("dunlin_discovery_sent_bytes_total",
                                        "Bytes of gossip sent, excluding link framing.");
  if (!options.joins_through.empty()) state.knock_at = clock_of(self);
  state.options = std::move(options);
  perform_each(self, state.core->start());
  return {
      [self](const v1::Gossip& message) {
        if (const auto said = discovery::to_gossip(message, clock_of(self)))
          perform_each(self, self->state.core->on_gossip(clock_of(self), message.from(), *said));
      },
      [self](const v1::GetMembers& wish) { return members_of(self, wish.group()); },
      [self](const v1::RegisterInstance& wish) {
        const auto lease = discovery::time(std::min<std::uint64_t>(wish.ttl_ms(), UINT32_MAX));
        return change(self, wish.group() + '/' + wish.id(),
                      self->state.core->add_lease(clock_of(self), wish.id(),
                                                  {wish.group(), wish.address()}, lease));
      },
      [self](const v1::DeregisterInstance& wish) {
        const auto key = wish.group() + '/' + wish.id();
        return change(self, key, self->state.core->end_lease(clock_of(self), key));
      },
      [self](const v1::SetDuty& wish) -> caf::result<v1::Members> {
        const auto duty = discovery::duty_named(wish.duty());
        if (!duty) return make_error(ec::invalid_argument);
        return change(self, wish.member(),
                      self->state.core->set_duty(clock_of(self), wish.member(), *duty));
      },
      [self](const discovery_link& link) {
        auto& core = *self->state.core;
        const auto now = clock_of(self);
        if (link.peer == self->state.options.joins_through)
          self->state.knock_at = link.up ? std::nullopt : std::optional{now + knock_interval};
        if (link.was_idle)
          return perform_each(self, core.on_link_not_opened(now, link.peer, !link.silent));
        perform_each(self, link.up ? core.on_link_up(now, link.peer)
                                   : core.on_link_down(now, link.peer, !link.silent));
      },
      [self](discovery_leave) { perform_each(self, self->state.core->leave(clock_of(self))); },
      [self](caf::tick_atom, std::int64_t armed_for) {
        if (self->state.timer.fires(armed_for))
          perform_each(self, self->state.core->on_time(clock_of(self)));
      },
  };
}

}  // namespace

discovery_shell spawn_discovery(caf::actor_system& system, discovery_options options) {
  // Lazy: it knocks at its first turn, when the links must have been started.
  return system.spawn<caf::lazy_init>(discovery_daemon, std::move(options));
}

}  // namespace dunlin
