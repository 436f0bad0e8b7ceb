#include "actors/admission/admission_core.hpp"

#include <algorithm>
#include <cmath>
#include <map>
#include <utility>

namespace dunlin {

namespace {

constexpr std::size_t digest_max = 31;
/// A relay takes processor time on both nodes, so a small difference in load is not worth one. A
/// node's own clients meet relative thresholds that are higher by this fraction.
constexpr double own_margin = 0.5;

std::string line_key(const admission_core::origin& of) {
  return "line/" + of.balancer + "/" + std::to_string(of.line);
}
std::string client_key(const admission_core::origin& of) { return "client/" + of.client_hash; }

}  // namespace

admission_core::admission_core(node self, const balance::settings& settings)
    : self_{std::move(self)} {
  configure(settings);
}

void admission_core::configure(const balance::settings& settings) {
  settings_ = settings;
  meter_.configure(settings.load);
  declared_.set_rate_max(2 * self_.capacity * settings.load.declared_rate);
  peers_.configure(settings.peers);
  balancing_.configure(settings);
}

// ---- a sample ----

double admission_core::on_declared(time now, const accounts& open) {
  std::map<std::uint64_t, balance::declared_meter::account> all;
  for (const auto& one : open)
    all[one.connection] = {one.declared, one.known * settings_.load.declared_rate};
  declared_.on_sample(now, all);
  return declared_.spread_of_all();
}

void admission_core::on_load(time now, std::vector<balance::resource_sample> measured,
                             std::size_t open) {
  latest_ = std::move(measured);
  // The first one knows no rates. Without connections there are none; with those of a former life
  // nothing is known until the second.
  if (std::exchange(sampled_, true) || open == 0) meter_.on_sample(now, latest_);
  sampled_connections_ = static_cast<std::uint32_t>(open);
  refusals_.forget_before(now);
  tuner_.on_sample(settings_.accept, meter_.level());
}

void admission_core::on_accounts(time now, accounts open, std::uint64_t direct_requests,
                                 std::uint64_t direct_bytes) {
  for (auto& one : open)
    one.declared = declared_.spread(one.connection);
  demands_.on_sample(now,
                     {latest_, self_.capacity, settings_.load.declared_rate,
                      settings_.rebalance.demand_history, direct_requests, direct_bytes},
                     open);
}

// ---- peers ----

admission_core::word admission_core::publish(time now, occupancy here) {
  published_ = meter_.level();
  return {level(now, here), ++sequence_};
}

peer_level admission_core::level(time now, occupancy here) const {
  const auto willing = balance::decide(settings_.accept, first_attempt(now, here)).accepted;
  return {self_.name, self_.incarnation, meter_.level(), capacity(), willing, here.connections,
          now};
}

std::vector<peer_level> admission_core::digest(time now, occupancy here) const {
  auto made = peers_.digest(now, digest_max, accepted_);
  made.insert(made.begin(), level(now, here));
  return made;
}

// ---- taking ----

balance::offer admission_core::weigh(time now, const offer& wish, occupancy here) const {
  auto weighed = first_attempt(now, here);
  weighed.attempt = wish.attempt;
  weighed.last_resort = wish.last_resort;
  weighed.cooling = cooling(now, wish);
  if (wish.own && settings_.accept.against == balance::scale::relative) {
    weighed.loads = meter_.loads_measured();  // credits are guesses, and a relay surely costs
    weighed.adjustment = (1 + weighed.adjustment) * (1 + own_margin) - 1;
  }
  return weighed;
}

admission_core::answer admission_core::on_offer(time now, const offer& wish, occupancy here) {
  answer made;
  made.weighed = weigh(now, wish, here);
  made.verdict = balance::decide(settings_.accept, made.weighed);
  tuner_.on_verdict(settings_.accept, made.weighed, made.verdict);
  if (!made.verdict.accepted) return made;
  // Beyond twice the node nobody is believed.
  if (std::isfinite(wish.demand)) made.demand = std::clamp(wish.demand, 0.0, 2 * capacity());
  made.credit = credit_for(now, made.demand);
  meter_.on_accepted(made.credit);
  ++accepted_;
  return made;
}

balance::offer admission_core::first_attempt(time now, occupancy here) const {
  return {.loads = meter_.loads(),
          .fleet_level = fleet_level(now),
          .starting = !meter_.started(),
          .draining = draining_,
          .full = here.full,
          .adjustment = adjustment()};
}

/// The very line that was given away; or a client that comes back anew, unless others of its
/// address are here: then the address is that of many, and says nothing about one of them.
bool admission_core::cooling(time now, const offer& wish) const {
  if (refusals_.refuses(line_key(wish.from), now)) return true;
  return refusals_.refuses(client_key(wish.from), now) && !wish.shares_address();
}

double admission_core::credit_for(time now, double demand) const {
  // By what was measured: credits say nothing about what a connection uses.
  const peer_table::own_level own{balance::level_of(meter_.loads_measured()), capacity(),
                                  sampled_connections_};
  const auto expected = demand > 0 ? demand : peers_.mean_demand(now, own);
  return balance::credit_for(expected, capacity(), self_.connections_max, demand > 0);
}

void admission_core::on_ended(std::uint64_t connection, time accepted_at, double credit) {
  auto used = demands_.parts(connection);
  for (auto& part : used)
    part /= capacity();
  meter_.on_departed(accepted_at, credit, used);
  balancing_.on_gone(connection);
}

// ---- giving away ----

rebalancer::decision admission_core::rebalance(
    time now, const std::function<std::vector<rebalancer::candidate>()>& movable,
    const rebalancer::draw& random) {
  rebalancer::view at;
  at.loads = meter_.loads();
  at.capacity = capacity();
  at.fleet_level = peers_.fleet_level(now, {meter_.level(), at.capacity});
  if (draining_ || !balancing_.overloaded(at)) return {};
  at.part_below = peers_.part_below(now, settings_.rebalance.peers_level.value_or(at.fleet_level));
  at.part_willing = peers_.part_willing(now);
  auto all = movable();
  if (!balancing_.overloaded(at, own_margin))
    std::erase_if(all, [](const auto& one) { return one.own; });
  return balancing_.on_time(now, at, all, random);
}

void admission_core::on_given_away(time now, std::uint64_t connection, const origin& from) {
  balancing_.on_moved(connection);
  const auto until = now + settings_.rebalance.refusal;
  refusals_.add(line_key(from), until);
  if (!from.client_hash.empty()) refusals_.add(client_key(from), until);
}

}  // namespace dunlin
