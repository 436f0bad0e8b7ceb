#include "actors/inspector/inspector.hpp"

#include "actors/inspector/rights.hpp"
#include "runtime/observe/log.hpp"
#include "runtime/topology/spelling.hpp"

#include <fmt/format.h>
#include <caf/stateful_actor.hpp>

#include <utility>

namespace dunlin {

namespace {

using namespace std::chrono_literals;

constexpr auto lease_look_interval = 250ms;
/// An actor that has not answered by then counts as stuck.
constexpr auto survey_timeout = 1500ms;
constexpr std::size_t surveys_max = 4;

struct inspector_state {
  inspector_options options;
  std::size_t questions = 0, surveys = 0;
  v1::Faults faults;  ///< empty: nobody holds any
  std::uint64_t holder = 0;
  caf::actor_clock::time_point held_until;
  bool ticks = false;
  static inline const char* name = "inspector";

  bool holds_faults() const { return faults.ByteSizeLong() > 0; }
};

using self_pointer = inspector_actor::stateful_pointer<inspector_state>;

v1::Inspected plain_answer(self_pointer self) {
  v1::Inspected answer;
  answer.set_node(self->state.options.self);
  return answer;
}

v1::Inspected refusal(self_pointer self, ec code, std::string words) {
  auto answer = plain_answer(self);
  answer.mutable_failure()->set_code(static_cast<std::uint32_t>(code));
  answer.mutable_failure()->set_detail(std::move(words));
  return answer;
}

/// Only while there is a lease: a node that nobody inspects has no turn of this actor.
void keep_time(self_pointer self) {
  auto& state = self->state;
  if (state.ticks || (!state.holds_faults() && !state.options.actors->watched())) return;
  state.ticks = true;
  self->delayed_send(self, lease_look_interval, caf::tick_atom_v);
}

// ---- actors by name ----

template <class Map>
std::vector<std::string> keys_of(const Map& all) {
  std::vector<std::string> keys;
  for (const auto& [key, value] : all)
    keys.push_back(key);
  return keys;
}

v1::Inspected list(self_pointer self) {
  auto answer = plain_answer(self);
  for (const auto& [name, one] : self->state.options.actors->all()) {
    auto& listed = *answer.add_actors();
    listed.set_name(name);
    listed.set_status(one.status);
    for (const auto& [message, handler] : *one.messages)
      listed.add_messages(message);
  }
  return answer;
}

/// Asks all lasting actors for their ActorStatus at once.
caf::result<v1::Inspected> survey(self_pointer self) {
  if (self->state.surveys >= surveys_max)
    return refusal(self, ec::overloaded, "too many questions wait for their answers");
  ++self->state.surveys;
  struct progress {
    v1::Inspected answer;
    caf::typed_response_promise<v1::Inspected> promise;
    int open = 1;
    bool is_finished = false;
  };
  const auto run =
      std::make_shared<progress>(plain_answer(self), self->make_response_promise<v1::Inspected>());
  const auto finish = [self, run] {
    if (std::exchange(run->is_finished, true)) return;
    --self->state.surveys;
    run->promise.deliver(run->answer);
  };
  const auto count_down = [run, finish] {
    if (--run->open == 0) finish();
  };
  for (const auto& [name, one] : self->state.options.actors->all()) {
    auto to = caf::actor_cast<caf::strong_actor_ptr>(one.address);
    if (!to || inspection::covers("connection", name)) continue;
    auto* listed = run->answer.add_actors();
    listed->set_name(name);
    ++run->open;
    one.messages->at("GetActorStatus")(
        {self, std::move(to), "",
         [listed, count_down](const google::protobuf::Message* status) {
           listed->mutable_state()->CopyFrom(*status);
           count_down();
         },
         [listed, count_down](const caf::error&) {
           listed->mutable_state();  // it has ended
           count_down();
         }});
  }
  call_later(self, survey_timeout, finish);
  auto promise = run->promise;
  count_down();
  return promise;
}

v1::Inspected no_such_actor(self_pointer self, const std::string& name) {
  constexpr std::size_t compared_bytes_max = 100;
  const auto shown = name.substr(0, compared_bytes_max);
  return refusal(self, ec::not_found,
                 fmt::format("{} has no actor '{}'; {}", self->state.options.self, shown,
                             topology::suggest(shown, keys_of(self->state.options.actors->all()))));
}

v1::Inspected no_such_message(self_pointer self, const v1::AskActor& wish,
                              const inspection::named_actor& of) {
  const auto shown = wish.message().substr(0, 100);
  return refusal(self, ec::unsupported,
                 fmt::format("{} takes no message '{}'; {}", wish.name(), shown,
                             topology::suggest(shown, keys_of(*of.messages))));
}

v1::Inspected answer_with(self_pointer self, const google::protobuf::Message* said) {
  auto answer = plain_answer(self);
  if (!said) return answer;
  const std::unique_ptr<google::protobuf::Message> shown{said->New()};
  shown->CopyFrom(*said);
  inspection::hide_secrets(*shown);
  // The shell finds a message of another package by a name such as "jobs.JobReport".
  const auto& type = *shown->GetDescriptor();
  answer.set_message(type.file()->package() == "dunlin.v1"
                         ? type.name()
                         : type.full_name().substr(type.full_name().find('.') + 1));
  answer.set_payload(shown->SerializeAsString());
  return answer;
}

caf::result<v1::Inspected> ask_actor(self_pointer self, const v1::Inspect& whole) {
  auto& state = self->state;
  const auto& wish = whole.ask();
  const auto one = state.options.actors->find(wish.name());
  auto to = one ? caf::actor_cast<caf::strong_actor_ptr>(one->address) : nullptr;
  if (!one || !to) return no_such_actor(self, wish.name());
  const auto handler = one->messages->find(wish.message().empty() ? one->status : wish.message());
  if (handler == one->messages->end()) return no_such_message(self, wish, *one);
  if (inspection::needed_for(whole) == inspection::right::unsafe && !wish.unsafe())
    return refusal(self, ec::refused,
                   wish.message() + " could break a promise of the cluster; it needs --unsafe");
  if (state.questions >= state.options.questions_max)
    return refusal(self, ec::overloaded, "too many questions wait for their answers");
  ++state.questions;
  auto promise = self->make_response_promise<v1::Inspected>();
  const auto end = [self, promise](v1::Inspected answer) {
    auto open = promise;
    --self->state.questions;
    open.deliver(std::move(answer));
  };
  handler->second({self, std::move(to),
                   inspection::with_bounded_time(wish, inspection::ask_timeout - 2s),
                   [self, end](const auto* said) { end(answer_with(self, said)); },
                   [self, end](const caf::error& why) {
                     end(refusal(self, why ? code_of(why) : ec::unavailable, render(why)));
                   }});
  return promise;
}

v1::Inspected watch(self_pointer self, const v1::WatchActors& wish) {
  using board = inspection::watch_board;
  auto answer = plain_answer(self);
  if (!self->state.options.actors->watch(wish, answer))
    return refusal(self, ec::overloaded,
                   fmt::format("a node has at most {} watchers, each of {} names and {} actors",
                               board::watchers_max, board::patterns_max, board::actors_max));
  keep_time(self);
  return answer;
}

// ---- hops ----

std::vector<hop> hops_of(const hop_log& log, const v1::GetHops& wish) {
  if (wish.has_change())
    return log.find(changes_key(wish.change().partition()), wish.change().tick());
  return log.find(wish.has_client() ? client_key(wish.client()) : request_key(wish.request()));
}

v1::Inspected tell_hops(self_pointer self, const v1::GetHops& wish) {
  const auto& log = self->state.options.hops;
  if (!log) return refusal(self, ec::unsupported, "it keeps no hops: [admin] hops_kept is 0");
  const auto microseconds = [](std::chrono::nanoseconds span) {
    return static_cast<std::uint64_t>(std::max(span, 0ns) / 1us);
  };
  const auto found = hops_of(*log, wish);
  const auto now = hop_time(self);
  auto answer = plain_answer(self);
  answer.set_remembers_us(microseconds(now - log->oldest(now)));
  for (const auto& one : found) {
    auto& told = *answer.add_hops();
    told.set_kind(static_cast<v1::Hop::Kind>(one.is));
    told.set_what(std::string(one.what));
    told.set_peer(one.peer);
    told.set_detail(one.detail);
    told.set_error(static_cast<std::uint32_t>(one.error));
    told.set_instance(one.instance);
    told.set_first(one.first);
    told.set_last(one.last);
    told.set_age_us(microseconds(now - one.began));
    told.set_took_us(microseconds(one.ended - one.began));
  }
  return answer;
}

// ---- faults ----

v1::Inspected hold(self_pointer self, const v1::HoldFaults& wish) {
  auto& state = self->state;
  const auto now = self->clock().now();
  const std::chrono::milliseconds lease{wish.lease_ms()};
  if (lease <= 0ms || lease > state.options.lease_max)
    return refusal(self, ec::invalid_argument,
                   fmt::format("a lease lasts 1 ms to {} s", state.options.lease_max / 1s));
  if (state.holds_faults() && state.holder != wish.holder())
    return refusal(
        self, ec::refused,
        fmt::format("another shell holds faults on {}; if it is gone, they end in {} s",
                    state.options.self,
                    std::chrono::ceil<std::chrono::seconds>(state.held_until - now) / 1s));
  if (wish.faults().SerializeAsString() != state.faults.SerializeAsString()) {
    if (auto why = state.options.impose(state.faults, wish.faults()); !why.empty())
      return refusal(self, ec::invalid_argument, std::move(why));
    state.faults = wish.faults();
    if (state.holds_faults())
      log::warn("inspector.faults_held", {{"faults", state.faults.ShortDebugString()}});
    else
      log::info("inspector.faults_healed");
  }
  state.holder = wish.holder();
  state.held_until = now + lease;
  keep_time(self);
  return plain_answer(self);
}

void end_leases(self_pointer self) {
  auto& state = self->state;
  state.ticks = false;
  state.options.actors->expire_watches();
  if (state.holds_faults() && state.held_until <= self->clock().now()) {
    state.options.impose(std::exchange(state.faults, {}), {});
    log::warn("inspector.lease_ran_out");
  }
  keep_time(self);
}

inspector_actor::behavior_type inspector(self_pointer self, inspector_options options) {
  self->state.options = std::move(options);
  return {
      [self](const v1::Inspect& wish) -> caf::result<v1::Inspected> {
        switch (wish.wish_case()) {
          case v1::Inspect::kList:
            if (wish.list().with_status()) return survey(self);
            return list(self);
          case v1::Inspect::kAsk: return ask_actor(self, wish);
          case v1::Inspect::kWatch: return watch(self, wish.watch());
          case v1::Inspect::kHops: return tell_hops(self, wish.hops());
          case v1::Inspect::kFaults: return hold(self, wish.faults());
          case v1::Inspect::WISH_NOT_SET: break;
        }
        return refusal(self, ec::unsupported, "this node's release does not know the question");
      },
      [self](caf::tick_atom) { end_leases(self); },
  };
}

}  // namespace

inspector_actor spawn_inspector(caf::actor_system& system, inspector_options options) {
  return system.spawn(inspector, std::move(options));
}

}  // namespace dunlin
