#include "apps/balance_model/fleet.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

namespace dunlin::balance_model {

namespace {

constexpr std::uint32_t connections_max = 100'000;
/// Requests a second of a unit node: so many that whole numbers are exact enough.
constexpr double unit_rate = 1e6;
/// Of samples: demand is a mean over minutes, and accounts are most of a model's time.
constexpr std::uint64_t accounts_every = 4;

double seconds_of(std::chrono::milliseconds time) {
  return static_cast<double>(time.count()) / 1000;
}

admission_core::origin origin_of(std::size_t client) { return {.line = client}; }

}  // namespace

fleet::fleet(fleet_options options, workload& load)
    : options_{std::move(options)},
      load_{load},
      step_{seconds_of(options_.settings.load.sample_interval)} {
  for (std::uint32_t i = 0; i <= options_.balancers; ++i)
    dice_.push_back(std::make_unique<crypto::seeded_random>(options_.seed * 1000 + i));
  for (std::uint32_t i = 0; i < options_.balancers; ++i) {
    balancers_.push_back(std::make_unique<selection>("r1", *dice_[i + 1]));
    balancers_.back()->set_settings(options_.settings);
  }
  for (const auto capacity : options_.capacities)
    add_node(capacity);
  meet();
  lines_.resize(load_.clients().size());
  for (std::size_t i = 0; i < lines_.size(); ++i)
    arrivals_.push({load_.clients()[i].begins, ++order_, i});
}

void fleet::add_node(double capacity) {
  const auto name = fmt::format("n{:03}", nodes_.size() + 1);
  by_name_[name] = nodes_.size();
  nodes_.push_back({name, capacity, {{name, 1, capacity, connections_max}, options_.settings}});
  sample(nodes_.back());
}

/// All hear of all.
void fleet::meet() {
  std::vector<node_id> names;
  selection::nodes places;
  for (const auto& node : nodes_) {
    names.push_back(node.name);
    places[node.name] = {"r1", ""};
  }
  for (auto& node : nodes_) {
    auto others = names;
    std::erase(others, node.name);
    node.core.set_peers(others);
  }
  for (auto& balancer : balancers_)
    balancer->set_nodes(places);
}

std::vector<level_report> fleet::digest(const access_node& of) const {
  std::vector<level_report> made;
  for (const auto& one : of.core.digest(now(), of.occupancy()))
    made.push_back({one.node, one.incarnation, one.level, one.capacity, now() - one.said_at,
                    one.willing, one.connections});
  return made;
}

bool fleet::offer(std::size_t client, std::size_t index, std::uint32_t attempt, bool last,
                  double demand) {
  auto& node = nodes_[index];
  last_answer_ =
      node.core.on_offer(now(), {origin_of(client), attempt, last, demand}, node.occupancy());
  const auto& verdict = last_answer_.verdict;
  if (watch) watch(time_, node.name, last_answer_.weighed, verdict);
  ++(verdict.accepted ? figures_.accepted : figures_.refused);
  return verdict.accepted;
}

/// As balancer_core places a line; returns the node that took it.
std::optional<std::size_t> fleet::place(std::size_t client, std::size_t exclude, bool may_last) {
  auto& by = *balancers_[lines_[client].balancer];
  const auto& accept = options_.settings.accept;
  std::set<node_id> refused, gone;
  if (exclude != none) gone.insert(nodes_[exclude].name);
  const auto moving = exclude != none;
  const auto size = moving ? demand_known(client) : 0.0;
  std::map<node_id, double> at_least;
  std::uint32_t attempt = 1;
  bool desperate = false;
  for (;;) {
    const auto last = attempt > accept.steps.size();
    if (last && (!accept.last_resort || !may_last)) return {};
    if (last && !std::exchange(desperate, true)) refused.clear();
    auto not_these = gone;
    not_these.insert(refused.begin(), refused.end());
    auto chosen =
        last ? by.pick_last(now(), not_these, at_least) : by.pick(now(), attempt, not_these, size);
    if (!chosen && !last) chosen = by.pick(now(), attempt, gone, size);
    if (!chosen) return {};
    const auto index = by_name_.at(*chosen);
    by.offered(*chosen);
    if (!nodes_[index].up) {
      by.unreachable(now(), *chosen);
      gone.insert(*chosen);
      continue;
    }
    const auto yes = offer(client, index, attempt, last, size);
    by.heard(now(), digest(nodes_[index]));
    if (yes) {
      by.accepted(now(), *chosen, size);
      if (!moving) ++figures_.attempts[attempt];
      if (!moving && steady()) {
        offers_steady_ += attempt;
        ++connects_steady_;
      }
      return index;
    }
    by.refused(now(), *chosen, attempt, last);
    refused.insert(*chosen);
    at_least[*chosen] = by.refused_from(now(), attempt, last);
    ++attempt;
  }
}

void fleet::attach(std::size_t client, std::size_t index) {
  auto& line = lines_[client];
  line.node = index;
  line.accepted_at = now();
  line.credit = last_answer_.credit;
  line.known = last_answer_.demand;
  line.used = line.declared = 0;
  line.connection = ++order_ * lines_.size() + client;
  nodes_[index].lines.insert(client);
}

void fleet::detach(std::size_t client) {
  auto& line = lines_[client];
  if (line.node == none) return;
  auto& node = nodes_[line.node];
  node.core.on_ended(line.connection, line.accepted_at, line.credit);
  node.lines.erase(client);
  line.node = none;
}

void fleet::connect(std::size_t client) {
  auto& line = lines_[client];
  line.balancer = static_cast<std::uint32_t>(dice_[0]->next() % options_.balancers);
  ++figures_.connects;
  const auto found = place(client, none, true);
  if (watch_connects) watch_connects(time_, found.has_value());
  if (found) {
    line.wait = 0.5;
    return attach(client, *found);
  }
  ++figures_.failed;
  line.wait = std::min(line.wait * 2, 30.0);
  const auto again = time_ + line.wait;
  if (again < load_.clients()[client].ends) arrivals_.push({again, ++order_, client});
}

/// Of one that is to be moved: what its node can say of it.
double fleet::demand_known(std::size_t client) {
  if (options_.ask_every <= 0) return load_.demand(client, time_);
  return nodes_[lines_[client].node].core.demand(lines_[client].connection);
}

/// The node hears what its clients have declared since the last sample.
void fleet::ask(access_node& node) {
  const auto rate = options_.settings.load.declared_rate;
  admission_core::accounts open;
  for (const auto client : node.lines) {
    auto& line = lines_[client];
    line.asks_at = std::max(line.asks_at, load_.clients()[client].begins);
    for (; line.asks_at <= time_; line.asks_at += options_.ask_every)
      line.declared += load_.demand(client, time_) * options_.ask_every * rate;
    open.push_back({line.connection, 0, 0, line.declared, line.known});
  }
  const auto declared = node.core.on_declared(now(), open);
  const auto more = declared - std::exchange(node.declared_before, declared);
  node.core.on_load(now(), {{balance::resource::declared, more / step_, node.capacity * rate}},
                    open.size());
  if (steps_ % accounts_every == 0) node.core.on_accounts(now(), std::move(open));
}

/// The node sees of each client requests in proportion to its demand. A real one counts its bytes
/// too: decision 0015 says what leaving them out hides.
void fleet::count_work(access_node& node) {
  admission_core::accounts open;
  for (const auto client : node.lines) {
    const auto requests = lines_[client].used * unit_rate;
    open.push_back({lines_[client].connection, static_cast<std::uint64_t>(requests), 0, 0,
                    demand_known(client)});
  }
  node.core.on_accounts(now(), std::move(open));
}

void fleet::sample(access_node& node) {
  double cpu = 0, net = 0, mem = 0;
  for (const auto client : node.lines) {
    const auto demand = load_.demand(client, time_);
    const auto& of = load_.clients()[client];
    lines_[client].used += demand * step_;
    cpu += demand;
    net += demand * of.net;
    mem += of.memory;
  }
  node.use = node.peak = cpu / node.capacity;
  node.smooth += (node.use - node.smooth) * (1 - std::exp(-step_ / 60));
  if (options_.ask_every > 0) return ask(node);
  node.peak = std::max({cpu, net, mem}) / node.capacity;
  using balance::resource;
  node.core.on_load(now(),
                    {{resource::cpu, cpu, node.capacity},
                     {resource::net, net, node.capacity},
                     {resource::mem, mem, node.capacity}},
                    node.lines.size());
  if (steps_ % accounts_every == 0) count_work(node);
}

void fleet::exchange(access_node& node) {
  const auto word = node.core.publish(now(), node.occupancy());
  for (auto& other : nodes_)
    if (other.up && &other != &node) other.core.on_word(word);
}

void fleet::move(std::size_t from, std::size_t client) {
  auto& node = nodes_[from];
  const auto taker = place(client, from, false);
  if (!taker) {
    ++figures_.moves_refused;
    node.core.on_nobody_takes();
    return node.core.on_kept(now(), lines_[client].connection);
  }
  auto& line = lines_[client];
  const auto& by = options_.settings.rebalance;
  if (time_ - line.moved_at < seconds_of(by.cool_down)) ++figures_.moved_soon;
  node.core.on_given_away(now(), lines_[client].connection, origin_of(client));
  detach(client);
  line.moved = true;
  line.moved_at = time_;
  attach(client, *taker);
  ++figures_.moves;
  if (steady()) ++moves_steady_;
  if (added_ && !figures_.add_minutes) ++figures_.add_moves;
}

void fleet::close(std::size_t from, std::size_t client) {
  nodes_[from].core.on_given_away(now(), lines_[client].connection, origin_of(client));
  detach(client);
  ++figures_.moves;
  if (steady()) ++moves_steady_;
  connect(client);
}

void fleet::rebalance(std::size_t index) {
  auto& node = nodes_[index];
  const auto movable = [&] {
    std::vector<rebalancer::candidate> all;
    for (const auto client : node.lines)
      all.push_back({lines_[client].connection, now() - lines_[client].accepted_at,
                     node.core.demand(lines_[client].connection), lines_[client].moved});
    return all;
  };
  const auto decision = node.core.rebalance(now(), movable, [this](std::size_t below) {
    return static_cast<std::size_t>(dice_[0]->next() % below);
  });
  if (watch_decisions && !decision.connections.empty()) watch_decisions(time_, node.name);
  for (const auto connection : decision.connections)
    if (decision.what == rebalancer::act::move)
      move(index, connection % lines_.size());
    else if (decision.what == rebalancer::act::close)
      close(index, connection % lines_.size());
}

void fleet::kill() {
  auto& node = nodes_.front();
  node.up = false;
  const auto orphans = node.lines;
  for (const auto client : orphans) {
    detach(client);
    arrivals_.push(
        {time_ + 2.0 * static_cast<double>(dice_[0]->next() % 1000) / 1000, ++order_, client});
  }
}

void fleet::step() {
  const auto due = [this](double at, const std::optional<double>& when) {
    return when && at >= *when && at < *when + step_;
  };
  if (due(time_, options_.add_at)) {
    add_node(1);
    added_ = nodes_.size() - 1;
    meet();
  }
  if (due(time_, options_.kill_at)) kill();
  const auto every = std::max<std::uint64_t>(
      1, static_cast<std::uint64_t>(
             std::llround(seconds_of(options_.settings.peers.exchange) / step_)));
  for (std::size_t i = 0; i < nodes_.size(); ++i) {
    if (!nodes_[i].up) continue;
    sample(nodes_[i]);
    if ((steps_ + i) % every == 0) exchange(nodes_[i]);
  }
  for (std::size_t i = 0; i < nodes_.size(); ++i)
    if (nodes_[i].up) rebalance(i);
  measure();
  ++steps_;
}

fleet_figures fleet::run() {
  for (double tick = step_; tick < options_.seconds; tick += step_) {
    const auto next = [&] {
      const auto arrival = arrivals_.empty() ? 1e18 : arrivals_.top().at;
      return std::min(arrival, ends_.empty() ? 1e18 : ends_.top().at);
    };
    while (next() < tick) {
      const auto ending =
          !ends_.empty() && (arrivals_.empty() || ends_.top().at <= arrivals_.top().at);
      auto& from = ending ? ends_ : arrivals_;
      const auto event = from.top();
      from.pop();
      time_ = std::max(time_, event.at);
      if (ending) {
        detach(event.client);
      } else {
        // One that was orphaned or refused comes again; its end is known already.
        if (event.at == load_.clients()[event.client].begins)
          ends_.push({load_.clients()[event.client].ends, ++order_, event.client});
        if (event.at < load_.clients()[event.client].ends) connect(event.client);
      }
    }
    time_ = tick;
    step();
  }
  return finish();
}

}  // namespace dunlin::balance_model
