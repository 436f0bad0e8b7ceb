#include "actors/inspector/watch_board.hpp"

#include "actors/inspector/mail_words.hpp"
#include "runtime/observe/log.hpp"
#include "runtime/scheduling/turn_watch.hpp"

#include <caf/scheduled_actor.hpp>

#include <algorithm>
#include <mutex>
#include <utility>

namespace dunlin::inspection {

bool covers(std::string_view pattern, std::string_view name) {
  return pattern.empty() || name == pattern ||
         (name.starts_with(pattern) && name[pattern.size()] == '/');
}

namespace {

/// CAF delivers the timeout of a request even if its answer has come, and the actor drops it.
struct response_filter : caf::scheduled_actor {
  static bool is_dropped(const caf::actor_addr& by, const caf::mailbox_element& mail) {
    const auto* actor =
        dynamic_cast<caf::scheduled_actor*>(caf::actor_cast<caf::abstract_actor*>(by));
    return actor != nullptr && mail.mid.is_response() &&
           mail.content().match_elements<caf::error>() &&
           (actor->*&response_filter::awaited_responses_).empty() &&
           (actor->*&response_filter::multiplexed_responses_).count(mail.mid) == 0;
  }
};

}  // namespace

struct watch_board::watcher {
  struct seen {
    v1::ActorEvent event;
    caf::actor_id sender = 0;
    caf::actor_clock::time_point at;
  };

  explicit watcher(caf::actor_clock& of) : clock{of} {}

  bool wants(std::string_view name) const {
    return std::ranges::any_of(patterns, [&](const auto& one) { return covers(one, name); });
  }

  /// Before the work of describing is done.
  bool has_room() {
    const std::scoped_lock held{guard};
    if (events.size() >= events_max) ++missed;
    return events.size() < events_max;
  }

  void add(v1::ActorEvent event, caf::actor_id sender = 0) {
    const std::scoped_lock held{guard};
    events.push_back({std::move(event), sender, clock.now()});
  }

  void follow(const std::string& name, const caf::actor_addr& address) {
    turns.erase(name);
    if (turns.size() >= actors_max) return;
    turns.try_emplace(name, address, [this, name, address](const caf::mailbox_element& mail) {
      if (response_filter::is_dropped(address, mail)) return;
      auto event = has_room() ? describe(mail, shows_keys) : std::nullopt;
      if (!event) return;
      event->set_name(name);
      add(std::move(*event), mail.sender ? mail.sender->id() : 0);
    });
  }

  void hand_out(const actors& all, v1::Inspected& answer) {
    std::map<caf::actor_id, std::string_view> names;
    for (const auto& [name, address] : all)
      names[address.id()] = name;
    const std::scoped_lock held{guard};
    answer.set_events_missed(std::exchange(missed, 0));
    for (auto& one : std::exchange(events, {})) {
      if (const auto found = names.find(one.sender); found != names.end())
        one.event.set_from(std::string(found->second));
      one.event.set_age_us(
          static_cast<std::uint64_t>((clock.now() - one.at) / std::chrono::microseconds{1}));
      *answer.add_events() = std::move(one.event);
    }
  }

  caf::actor_clock& clock;
  std::vector<std::string> patterns;
  bool shows_keys = false;
  caf::actor_clock::time_point until;
  std::mutex guard;  // of the next two
  std::vector<seen> events;
  std::uint64_t missed = 0;
  std::map<std::string, scheduling::turn_watch> turns;  // last: they use the rest
};

watch_board::watch_board(caf::actor_clock& clock) : clock_{clock} {}
watch_board::~watch_board() = default;

result<void> watch_board::watch(const v1::WatchActors& wish, const actors& all,
                                v1::Inspected& answer) {
  const std::vector<std::string> patterns{wish.names().begin(), wish.names().end()};
  const auto covered = std::ranges::count_if(all, [&](const auto& one) {
    return std::ranges::any_of(patterns, [&](const auto& it) { return covers(it, one.first); });
  });
  if (patterns.size() > patterns_max || std::cmp_greater(covered, actors_max))
    return ec::overloaded;
  if (!watchers_.contains(wish.watcher()) && watchers_.size() >= watchers_max)
    return ec::overloaded;
  auto& one = watchers_[wish.watcher()];
  // Who knows a watcher's number must not get the keys that it has collected.
  if (!one || one->shows_keys != wish.shows_keys()) {
    one = std::make_unique<watcher>(clock_);
    one->shows_keys = wish.shows_keys();
  }
  one->until = clock_.now() + lease;
  if (one->patterns != patterns) {
    // The admin plane believes a caller who says that it only renews.
    if (wish.renews())
      log::info("inspector.watch_began",
                {{"names", patterns.size()},
                 {"first", patterns.empty() ? "" : patterns.front().substr(0, 200)}});
    one->patterns = patterns;
    one->turns.clear();
    for (const auto& [name, address] : all)
      if (one->wants(name)) one->follow(name, address);
  }
  one->hand_out(all, answer);
  if (patterns.empty()) watchers_.erase(wish.watcher());
  return {};
}

void watch_board::expire() {
  std::erase_if(watchers_, [this](const auto& one) { return one.second->until <= clock_.now(); });
}

bool watch_board::wants_some(std::string_view family) const {
  return std::ranges::any_of(watchers_, [&](const auto& one) {
    return std::ranges::any_of(one.second->patterns, [&](const auto& pattern) {
      return pattern.empty() || covers(family, pattern);
    });
  });
}

void watch_board::heard(v1::ActorEvent event) {
  for (const auto& [number, one] : watchers_)
    if (one->wants(event.name()) && one->has_room()) one->add(event);
}

void watch_board::began(const std::string& name, const caf::actor_addr& address) {
  v1::ActorEvent event;
  event.set_kind(v1::ActorEvent::BEGAN);
  event.set_name(name);
  heard(std::move(event));
  for (const auto& [number, one] : watchers_)
    if (one->wants(name)) one->follow(name, address);
}

void watch_board::ended(const std::string& name, const std::string& reason) {
  v1::ActorEvent event;
  event.set_kind(v1::ActorEvent::ENDED);
  event.set_name(name);
  event.set_what(reason);
  heard(std::move(event));
  for (const auto& [number, one] : watchers_)
    one->turns.erase(name);
}

}  // namespace dunlin::inspection
