/// SWARM: discovery cores alone on virtual time, with links that are late, lose, stand still or
/// break.
#pragma once

#include "actors/discovery/discovery_core.hpp"
#include "runtime/simulation/event_loop.hpp"

#include <fmt/format.h>

namespace dunlin::discovery::test {

using namespace std::chrono_literals;

class swarm {
public:
  /// All know each other as alive, in their first life.
  swarm(std::size_t size, std::uint64_t seed) : random_{seed} {
    std::vector<member> all;
    for (std::size_t i = 0; i < size; ++i)
      all.push_back({name(i), 1u << 20, health::alive});
    founders_ = std::make_shared<const roster>(std::move(all));
    for (std::size_t i = 0; i < size; ++i)
      start(name(i));
  }

  static node_id name(std::size_t index) { return fmt::format("n{:05}", index); }
  time now() const { return std::chrono::duration_cast<time>(loop_.now()); }
  discovery_core& core(const node_id& of) { return *daemons_.at(of).core; }

  const std::vector<node_id>& watched_by(const node_id& of) const {
    return daemons_.at(of).watched;
  }

  void run_for(time span) { loop_.run_until(loop_.now() + span); }
  /// How long it took; none: longer than `limit`.
  template <class Done>
  std::optional<time> run_until(Done done, time limit) {
    for (const auto begun = now(); now() - begun <= limit; run_for(20ms))
      if (done()) return now() - begun;
    return std::nullopt;
  }

  /// A turn of one daemon; it waits while that stands still.
  void turn(const node_id& of, std::function<discovery_core::effects(discovery_core&)> what) {
    auto& one = daemons_.at(of);
    if (!one.core) return;
    if (now() < one.still_until) return loop_.at(one.still_until, [=, this] { turn(of, what); });
    for (const auto& effect : what(*one.core))
      std::visit([&](const auto& it) { perform(of, it); }, effect);
    arm(of);
  }

  /// Nobody is told.
  void start(const node_id& who, std::uint64_t life = 1) {
    daemons_[who].core.emplace(member{who, 0, {}, {}, {}, false, {{"node", who}}}, life, founders_,
                               random_(), now());
    daemons_[who].armed.reset();
    turn(who, [](auto& it) { return it.start(); });
  }
  void link(const node_id& a, const node_id& b) {
    turn(a, [=, this](auto& it) { return it.on_link_up(now(), b); });
    turn(b, [=, this](auto& it) { return it.on_link_up(now(), a); });
  }
  /// `closed`: the others' links with it are, as after kill -9; else its power is off. In a large
  /// swarm only its neighbours have links with it.
  void kill(const node_id& who, bool closed) {
    daemons_.at(who).core.reset();
    for (const auto& [other, one] : daemons_) {
      if (!one.watched.empty() && std::ranges::count(one.watched, who) == 0) continue;
      loop_.after(closed ? 1ms : 3000ms, [=, this, at = other] {
        turn(at, [=, this](auto& it) { return it.on_link_down(now(), who, closed); });
      });
    }
  }
  void pause(const node_id& who, time span) { daemons_.at(who).still_until = now() + span; }
  void lease(const node_id& at, const std::string& id, time ttl) {
    turn(at, [=, this](auto& it) { return it.add_lease(now(), id, {"web", "h:1"}, ttl).value(); });
  }

  /// Of the daemons that run, those that have the member in that state.
  std::size_t count(const std::string& key, health state) const {
    return std::ranges::count_if(daemons_, [&](const auto& one) {
      const auto* known = one.second.core ? one.second.core->view().find(key) : nullptr;
      return known && known->state == state;
    });
  }
  bool agree() const {
    std::set<digests> views;
    for (const auto& [name, one] : daemons_)
      if (one.core) views.insert(one.core->view().sums());
    return views.size() == 1;
  }

  std::function<bool(const node_id& from, const node_id& to)> is_lost = [](auto&, auto&) {
    return false;
  };
  std::function<bool(const gossip&)> is_dropped = [](auto&) { return false; };
  std::uint32_t lost_percent = 0;
  time latency{};
  std::map<health, std::set<std::string>> ever;  ///< who was so at any daemon

private:
  struct daemon {
    std::optional<discovery_core> core;
    std::optional<time> armed;
    time still_until{};
    std::vector<node_id> watched;
  };

  void arm(const node_id& of) {
    auto& one = daemons_.at(of);
    const auto due = std::max(one.core->next_wake(), now() + 1ms);
    if (one.armed && *one.armed <= due) return;
    one.armed = due;
    loop_.at(due, [=, this, &one] {
      if (one.armed != due) return;
      one.armed.reset();
      turn(of, [this](auto& it) { return it.on_time(now()); });
    });
  }
  void perform(const node_id&, const discovery_core::changed& news) {
    ever[news.now.state].insert(news.now.key);
  }
  void perform(const node_id&, const discovery_core::heard&) {}
  void perform(const node_id& at, const discovery_core::watch& now) {
    daemons_.at(at).watched = now.neighbours;
  }
  void perform(const node_id& from, const discovery_core::send& out) {
    if (!daemons_.contains(out.to) || is_lost(from, out.to) || is_dropped(out.what) ||
        random_() % 100 < lost_percent)
      return;
    loop_.after(latency + time(1 + random_() % 5), [=, this] {
      turn(out.to, [=, this](auto& it) { return it.on_gossip(now(), from, out.what); });
    });
  }

  simulation::event_loop loop_;
  std::mt19937_64 random_;
  std::shared_ptr<const roster> founders_;
  std::map<node_id, daemon> daemons_;
};

}  // namespace dunlin::discovery::test
