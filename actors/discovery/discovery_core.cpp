#include "actors/discovery/discovery_core.hpp"

#include <algorithm>
#include <bit>
#include <tuple>
#include <utility>

namespace dunlin::discovery {

namespace {

using namespace std::chrono_literals;

/// The rest of a version counts refutations.
constexpr int life_shift = 20;
/// Nobody could refute a claim at the greatest number.
constexpr std::uint64_t claim_version_max = 1ull << 62;
constexpr std::size_t accusers_max = 4;
constexpr std::size_t rumours_at_once = 64, rumour_rounds_max = 5;
/// Each round reaches all neighbours, so the second only makes up for a link that has just broken.
constexpr std::size_t neighbour_rounds = 2;
constexpr std::size_t word_bytes_max = 256, about_bytes_max = 2048, functions_max = 16;
constexpr time sweep_interval = 250ms;
constexpr time late = 1s;
constexpr time lease_min = 1s, lease_max = 24h;

auto rank_of(const member& one) { return std::tie(one.version, one.state, one.keeper); }
auto duty_of(const member& one) { return std::pair{one.duty_version, one.duty}; }

bool is_word(const std::string& text) {
  return !text.empty() && text.size() <= word_bytes_max &&
         std::ranges::all_of(text, [](char c) { return c > ' ' && c < '\x7f'; });
}

bool is_sound(const member& one) {
  const auto most = one.state == health::alive ? 2 * claim_version_max : claim_version_max;
  const auto sound_function = [](const function& it) {
    return is_word(it.group) && it.address.size() <= word_bytes_max;
  };
  return is_word(one.key) && one.version <= most && one.duty_version <= claim_version_max &&
         one.state <= health::left && one.duty <= duty::maintenance &&
         one.about.size() <= about_bytes_max && one.functions.size() <= functions_max &&
         std::ranges::all_of(one.functions, sound_function) &&
         one.accusers.size() <= accusers_max && std::ranges::all_of(one.accusers, is_word) &&
         (one.is_node() ||
          (is_word(one.keeper) && one.lease >= lease_min && one.lease <= lease_max));
}

/// False: there was nothing new.
bool add_accusers(member& to, const member& from) {
  bool more = from.closed && !std::exchange(to.closed, true);
  for (const auto& name : from.accusers)
    if (to.accusers.size() < accusers_max && std::ranges::count(to.accusers, name) == 0) {
      to.accusers.push_back(name);
      more = true;
    }
  return more;
}

}  // namespace

discovery_core::discovery_core(member self, std::uint64_t life,
                               std::shared_ptr<const roster> founders, std::uint64_t seed, time now,
                               timings times)
    : name_{self.key},
      times_{times},
      view_{std::move(founders)},
      random_{static_cast<std::uint32_t>(std::mt19937_64{seed}())},
      now_{now},
      probe_at_{now + time(random_() % times.probe_interval.count())},
      gossip_at_{now},
      reconcile_at_{now + time(random_() % times.reconcile_interval.count())},
      sweep_at_{now},
      next_target_{random_()},
      next_unheard_{next_target_},
      formed_at_{now + times.forming_pause} {
  self.version = life << life_shift;
  self.state = health::alive;
  self.since = now;
  const auto* listed = view_.find(name_);
  if (listed && rank_of(*listed) == rank_of(self))
    view_.put(std::move(self));
  else
    believe(std::move(self));
  choose_neighbours();
  std::erase_if(out_, [](const effect& one) { return !std::holds_alternative<watch>(one); });
}

// ---- turns ----

/// Whoever has stood still would blame all others, and take away leases that it did not hear of.
void discovery_core::wake_up(time now) {
  const bool stood_still = now > next_wake() + late;
  now_ = now;
  if (!stood_still) return;
  probes_.clear();
  probe_at_ = gossip_at_ = sweep_at_ = now;
  reconcile_at_ = std::min(reconcile_at_, now);
  doubt_ = std::max(doubt_, 1);
  for (auto* waits : {&suspects_, &renewals_})
    for (auto& [key, since] : *waits)
      since = now;
  std::erase_if(favours_, [&](const auto& one) { return one.second.due < now; });
}

discovery_core::effects discovery_core::done() {
  if (!rumours_.empty() && now_ >= gossip_at_) spread();
  if (neighbours_at_ && now_ >= *neighbours_at_) choose_neighbours();
  return std::exchange(out_, {});
}

time discovery_core::next_wake() const {
  auto next = std::min(probe_at_, reconcile_at_);
  if (!rumours_.empty()) next = std::min(next, gossip_at_);
  if (neighbours_at_) next = std::min(next, *neighbours_at_);
  if (view_.leases() > 0) next = std::min(next, sweep_at_);
  for (const auto& [target, one] : probes_)
    next = std::min(next, one.due);
  for (const auto& [sequence, one] : favours_)
    next = std::min(next, one.due);
  for (const auto& [key, since] : suspects_)
    next = std::min(next, end_of_suspicion(*view_.find(key)));
  return std::max(next, now_);
}

discovery_core::effects discovery_core::on_time(time now) {
  wake_up(now);
  look_at_probes();
  if (now >= probe_at_) probe_next();
  if (now >= sweep_at_) sweep();
  if (now >= reconcile_at_) {
    const auto half = times_.reconcile_interval / 2;
    reconcile_at_ = now + half + time(random_() % times_.reconcile_interval.count());
    // The failed ones too: two sides of a cut may each have given the other up.
    reconcile(contact(random_()).key);
  }
  return done();
}

discovery_core::effects discovery_core::on_gossip(time now, const node_id& from,
                                                  const gossip& said) {
  wake_up(now);
  if (said.what == gossip::kind::differences) answer_differences(from, said);
  for (const auto& one : said.members)
    learn(from, one);
  switch (said.what) {
    case gossip::kind::ping:
      out_.emplace_back(send{from, {gossip::kind::ack, said.sequence, name_, {self()}}});
      break;
    case gossip::kind::ack:
    case gossip::kind::no_ack: take_answer(from, said); break;
    case gossip::kind::ping_for_me: do_favour(from, said); break;
    case gossip::kind::compare: answer_comparison(from, said); break;
    case gossip::kind::news:
    case gossip::kind::differences: break;
  }
  return done();
}

discovery_core::effects discovery_core::on_link_up(time now, const node_id& peer) {
  wake_up(now);
  unlinked_.erase(peer);
  probes_.erase(peer);
  const auto* known = view_.find(peer);
  const bool accused = known && known->state >= health::suspected;
  tell(peer, accused ? std::vector{self(), *known} : std::vector{self()});
  if (accused || young_comparisons_ > 0) reconcile(peer);
  young_comparisons_ = std::max(young_comparisons_ - 1, 0);
  return done();
}

discovery_core::effects discovery_core::on_link_down(time now, const node_id& peer, bool closed) {
  wake_up(now);
  unlinked_[peer] = closed;
  probes_.erase(peer);
  begin_probe(peer);
  return done();
}

// The peer's neighbours watch it. If each helper that fails to reach it asked helpers of its own,
// the whole cluster would dial a dead node.
discovery_core::effects discovery_core::on_link_not_opened(time now, const node_id& peer,
                                                           bool closed) {
  wake_up(now);
  unlinked_[peer] = closed;
  for (auto& [sequence, one] : favours_)
    if (one.target == peer) one.due = now;
  look_at_probes();
  return done();
}

discovery_core::effects discovery_core::leave(time now) {
  wake_up(now);
  auto last = self();
  last.state = health::left;
  last.since = now;
  believe(last);
  for (const auto& to : some_nodes(view_.nodes()))
    tell(to, {last});
  return done();
}

// ---- what is believed ----

void discovery_core::believe(member one) {
  const auto* held = view_.find(one.key);
  const bool shows = !held || held->state != one.state || held->duty != one.duty ||
                     held->functions != one.functions || held->about != one.about;
  if (one.state != health::suspected || (held && held->version != one.version))
    suspects_.erase(one.key);
  if (one.state == health::suspected) suspects_.emplace(one.key, now_);
  if (!held || held->version != one.version) renewals_.erase(one.key);
  // Enough rounds for all to hear, though most that are told know it already.
  const auto rounds = std::clamp<std::size_t>(std::bit_width(view_.nodes()), 2, rumour_rounds_max);
  rumours_[one.key] = is_sparse() ? neighbour_rounds : rounds;
  if (shows) out_.emplace_back(changed{one});
  const auto is_news =
      !held || held->state != one.state || held->version >> life_shift != one.version >> life_shift;
  if (held && held->state == health::unheard && one.state != health::unheard)
    formed_at_ = now_ + times_.forming_pause;
  if (is_news && one.is_node() && one.key != name_) {
    out_.emplace_back(heard{one.key, one.state, one.version >> life_shift, one.release});
    if (!neighbours_at_ && view_.nodes() >= times_.mesh_nodes_max)
      neighbours_at_ = now_ + times_.neighbours_delay;
  }
  view_.put(std::move(one));
}

void discovery_core::learn_of_self(const member& said) {
  auto own = self();
  if (duty_of(said) > duty_of(own)) {
    std::tie(own.duty_version, own.duty) = duty_of(said);
    believe(own);
  }
  if (own.state == health::left || rank_of(said) == rank_of(own)) return;
  if (said.version >= own.version) {
    if (said.state == health::suspected) doubt_ = std::min(doubt_ + 1, 7);
    own.version = said.version + 1;
  }
  if (said.state != health::unheard) believe(own);
}

void discovery_core::learn(const node_id& from, member said) {
  if (!is_sound(said)) return;
  if (said.key == name_) return learn_of_self(said);
  const auto* held = view_.find(said.key);
  if (!held) {
    // Forgotten here, it would come back from those who forget it later.
    const bool old = said.is_gone() && now_ - said.since >= times_.forget_after / 2;
    const bool room = said.is_node() ? view_.nodes() < nodes_max : view_.leases() < leases_max;
    if (!old && room) believe(std::move(said));
    return;
  }
  // One daemon's word is not enough against a node to which this one has a link.
  if (said.is_node() && said.state == health::failed && held->state == health::alive &&
      !unlinked_.contains(said.key)) {
    said.state = health::suspected;
    said.accusers = {from};
    said.closed = false;
  }
  auto next = rank_of(said) > rank_of(*held) ? said : *held;
  bool news = rank_of(said) > rank_of(*held) || duty_of(said) > duty_of(*held);
  std::tie(next.duty_version, next.duty) = std::max(duty_of(said), duty_of(*held));
  if (rank_of(said) == rank_of(*held) && said.state == health::suspected)
    news = add_accusers(next, said) || news;
  if (rank_of(said) < rank_of(*held) && from == said.key) tell(from, {*held});
  if (news) believe(std::move(next));
}

// ---- how it spreads ----

void discovery_core::tell(const node_id& to, std::vector<member> all) {
  if (!all.empty()) out_.emplace_back(send{to, {.members = std::move(all)}});
}

/// Each at most once, of those that may answer.
std::vector<node_id> discovery_core::some_nodes(std::size_t count, const node_id& but) {
  std::vector<node_id> all;
  const auto nodes = contacts();
  count = std::min(count, nodes);
  const auto take = [&](std::size_t index) {
    const auto& one = contact(index);
    if (one.key != name_ && one.key != but && !one.is_gone() && one.state != health::unheard &&
        !unlinked_.contains(one.key) && std::ranges::count(all, one.key) == 0)
      all.push_back(one.key);
  };
  for (std::size_t tries = 0; tries < 2 * count && all.size() < count; ++tries)
    take(random_());
  const auto first = random_();
  for (std::size_t step = 0; step < nodes && all.size() < count; ++step)
    take(first + step);
  return all;
}

void discovery_core::spread() {
  gossip_at_ = now_ + times_.gossip_interval;
  const auto listeners = some_nodes(
      is_sparse() ? contacts() : std::max<std::size_t>(3, std::bit_width(view_.nodes()) / 2));
  std::vector<std::pair<std::size_t, std::string>> freshest;
  for (const auto& [key, left] : rumours_)
    freshest.emplace_back(left, key);
  std::ranges::sort(freshest, std::greater{});
  freshest.resize(std::min(freshest.size(), rumours_at_once));
  std::vector<member> news;
  for (const auto& [left, key] : freshest) {
    news.push_back(*view_.find(key));
    if (--rumours_[key] == 0) rumours_.erase(key);
  }
  for (const auto& to : listeners)
    tell(to, news);
}

void discovery_core::reconcile(const node_id& with) {
  if (with != name_)
    out_.emplace_back(send{with, {.what = gossip::kind::compare, .sums = view_.sums()}});
}

void discovery_core::answer_comparison(const node_id& from, const gossip& said) {
  gossip answer{.what = gossip::kind::differences};
  for (std::size_t shelf = 0; shelf < shelves; ++shelf)
    if (said.sums[shelf] != view_.sums()[shelf]) answer.wanted |= 1u << shelf;
  if (answer.wanted == 0) return;
  view_.each([&](const member& one) {
    if ((answer.wanted >> shelf_of(one.key) & 1) != 0 && !view_.is_retired(one.key))
      answer.members.push_back(one);
  });
  out_.emplace_back(send{from, std::move(answer)});
}

void discovery_core::answer_differences(const node_id& from, const gossip& said) {
  std::map<std::string_view, const member*> theirs;
  for (const auto& one : said.members)
    theirs[one.key] = &one;
  std::vector<member> newer;
  view_.each([&](const member& one) {
    if ((said.wanted >> shelf_of(one.key) & 1) == 0) return;
    const auto found = theirs.find(one.key);
    if (found == theirs.end()
            ? !view_.is_retired(one.key)
            : rank_of(one) > rank_of(*found->second) || duty_of(one) > duty_of(*found->second))
      newer.push_back(one);
  });
  tell(from, std::move(newer));
}

// ---- leases, and the end of the gone ----

void discovery_core::look_at_lease(const member& one) {
  const auto* keeper = view_.find(one.keeper);
  if (one.keeper != name_ && keeper && !keeper->is_gone() && keeper->state != health::unheard)
    return void(renewals_.erase(one.key));
  if (now_ - renewals_.emplace(one.key, now_).first->second < one.lease) return;
  auto overdue = one;
  overdue.state = health::suspected;
  overdue.since = now_;
  overdue.accusers = {name_};
  believe(std::move(overdue));
}

void discovery_core::sweep() {
  sweep_at_ = now_ + sweep_interval;
  std::vector<std::string> forgotten;
  for (const auto& [key, one] : view_.changed()) {
    if (!one.is_node() && one.state == health::alive) look_at_lease(one);
    if (!one.is_gone() || view_.is_founder(key)) continue;
    if (now_ - one.since >= times_.forget_after / 2) view_.retire(key);
    if (now_ - one.since >= times_.forget_after) forgotten.push_back(key);
  }
  for (const auto& key : forgotten) {
    view_.forget(key);
    rumours_.erase(key);
    renewals_.erase(key);
    probes_.erase(key);
  }
  if (!forgotten.empty()) choose_neighbours();
}

result<discovery_core::effects> discovery_core::add_lease(time now, const std::string& id,
                                                          function performs, time lease) {
  member next{.key = performs.group + '/' + id, .state = health::alive, .since = now};
  next.functions.push_back(std::move(performs));
  next.keeper = name_;
  next.lease = lease;
  if (!is_word(id) || std::ranges::count(next.key, '/') != 1 || !is_sound(next))
    return ec::invalid_argument;
  const auto* held = view_.find(next.key);
  if (!held && view_.leases() >= leases_max) return ec::overloaded;
  wake_up(now);
  const auto key = next.key;
  if (held) std::tie(next.duty_version, next.duty) = duty_of(*held);
  if (held && held->state == health::alive) next.since = held->since;
  next.version = held ? held->version + 1 : 1;
  // A renewal that changes nothing is nobody else's business.
  if (!held || held->state != health::alive || held->keeper != name_ || held->lease != lease ||
      held->functions != next.functions)
    believe(std::move(next));
  renewals_[key] = now;
  sweep_at_ = std::max(sweep_at_, now);
  return done();
}

result<discovery_core::effects> discovery_core::end_lease(time now, const std::string& key) {
  const auto* held = view_.find(key);
  if (!held || held->is_node()) return ec::not_found;
  wake_up(now);
  auto last = *held;
  ++last.version;
  last.state = health::left;
  last.since = now;
  believe(std::move(last));
  return done();
}

result<discovery_core::effects> discovery_core::set_duty(time now, const std::string& key,
                                                         duty to) {
  const auto* held = view_.find(key);
  if (!held) return ec::not_found;
  wake_up(now);
  auto next = *held;
  next.duty = to;
  ++next.duty_version;
  believe(std::move(next));
  return done();
}

}  // namespace dunlin::discovery
