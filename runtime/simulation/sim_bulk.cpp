// The bulk half of the simulated network: exchanges of a head and a body.
#include "runtime/simulation/sim_network_inside.hpp"

namespace dunlin::simulation {

/// A head's own size must not count: it varies with the checksum of a snapshot, whose sealed
/// secrets have nonces that no seed determines.
static std::size_t size_of(const links::bulk_message& message) {
  constexpr std::size_t head_bytes = 64;
  return head_bytes + message.body_bytes();
}

/// Returns the message as its receiver gets it.
static links::bulk_message as_received(links::bulk_message sent) {
  if (sent.front.empty()) return {std::move(sent.head), std::move(sent.body)};
  auto body = std::string(sent.front);
  if (sent.body) body += *sent.body;
  return {std::move(sent.head), std::make_shared<const std::string>(std::move(body))};
}

/// Returns what holds room in the budget, or null if there is none.
static std::shared_ptr<void> reserve(const std::shared_ptr<links::bulk_budget>& budget,
                                     std::size_t bytes) {
  if (!budget->has_room(bytes)) return nullptr;
  budget->add(bytes);
  return {budget.get(), [budget, bytes](void*) { budget->remove(bytes); }};
}

void sim_network::exchange(const node_id& from, const node_id& to, links::bulk_message request,
                           std::chrono::milliseconds timeout,
                           std::function<void(result<links::bulk_message>)> done) {
  if (at(from).down) return;  // a ghost of the life that crashed
  ++counts_.exchanges;
  if (meter_) meter_(from, size_of(request), nullptr);
  auto open = std::make_shared<exchange_state>();
  open->id = ++last_exchange_;
  open->from = from;
  open->to = to;
  open->from_life = at(from).life;
  open->lane = links::lane_of(request);
  open->bytes = held_bytes(request);
  open->timeout = timeout;
  open->request = as_received(std::move(request));
  open->done = std::move(done);
  exchanges_[open->id] = open;
  const auto refuse = [&](ec why) { loop_.after({}, [this, open, why] { finish(open, why); }); };
  if (!open->request.fits()) return refuse(ec::invalid_argument);
  auto& window = at(from).windows.try_emplace({to, open->lane}, options_.bulk).first->second;
  if (!window.add(open, open->bytes)) return refuse(ec::overloaded);
  open->in_window = exchange_state::stage::waiting;
  send_waiting(*open);
  if (open->in_window != exchange_state::stage::waiting) return;
  loop_.after(timeout, [this, open] {
    if (open->in_window == exchange_state::stage::waiting) finish(open, ec::timed_out);
  });
}

void sim_network::send_waiting(const exchange_state& in_lane_of) {
  auto& here = at(in_lane_of.from);
  auto& window = here.windows.at({in_lane_of.to, in_lane_of.lane});
  while (!here.down && window.has_next()) {
    const auto open = window.take();
    open->in_window = exchange_state::stage::sent;
    loop_.after(open->timeout, [this, open] { finish(open, ec::timed_out); });
    if (happens(faults_.broken_per_million))
      loop_.after(delay(open->from, open->to, size_of(open->request)),
                  [this, open] { finish(open, ec::peer_lost); });
    else
      send(open);
  }
}

/// The way there. What the adversary repeats has left once and is served twice.
void sim_network::send(const std::shared_ptr<exchange_state>& open) {
  const auto way = delay(open->from, open->to, size_of(open->request));
  if (is_cut(open->from, open->to)) return;
  if (happens(faults_.dropped_per_million)) {
    ++counts_.dropped;
    return;
  }
  if (happens(faults_.repeated_per_million)) {
    ++counts_.repeated;
    loop_.after(way + overtake(), [this, open, copy = open->request] { arrive(open, copy); });
  }
  auto late = event_loop::time{0};
  if (happens(faults_.overtaken_per_million)) {
    ++counts_.overtaken;
    late = overtake();
  }
  loop_.after(way + late, [this, open] { arrive(open, std::move(open->request)); });
}

void sim_network::close_bulk_port(const node_id& node, bool is_closed) {
  if (is_closed)
    closed_bulk_ports_.insert(node);
  else
    closed_bulk_ports_.erase(node);
}

void sim_network::arrive(const std::shared_ptr<exchange_state>& open, links::bulk_message request) {
  auto& there = at(open->to);
  if (is_cut(open->from, open->to) || (there.down && there.silent)) return;
  if (there.paused)
    return there.waiting.push_back(
        [this, open, request = std::move(request)] { arrive(open, request); });
  if (!there.handler || closed_bulk_ports_.contains(open->to)) return finish(open, ec::unavailable);
  if (trace_)
    trace_(open->to,
           "exchange of " + std::to_string(size_of(request)) + " bytes from " + open->from);
  open->to_life = there.life;
  const auto held = std::make_shared<std::shared_ptr<void>>(reserve(there.served, open->bytes));
  if (!*held)
    return loop_.after(delay(open->to, open->from, 0),
                       [this, open] { finish(open, ec::overloaded); });
  const auto handler = there.handler;  // it may be replaced while it runs
  // Also when the caller has given up: what it sent arrives all the same.
  handler(open->from, std::move(request), [this, open, held](links::bulk_message reply) {
    held->reset();
    if (!std::exchange(open->answered, true)) answer(open, as_received(std::move(reply)));
  });
}

void sim_network::answer(const std::shared_ptr<exchange_state>& open, links::bulk_message reply) {
  if (at(open->to).life != open->to_life || is_cut(open->to, open->from)) return;
  auto way = delay(open->to, open->from, size_of(reply));
  const auto broken = !reply.fits() || happens(faults_.broken_per_million);
  if (happens(faults_.dropped_per_million)) {
    ++counts_.dropped;
    return;
  }
  if (happens(faults_.overtaken_per_million)) {
    ++counts_.overtaken;
    way += overtake();
  }
  auto held = std::shared_ptr<void>();
  if (reply.body_bytes() > 0 && !(held = reserve(at(open->to).answers, reply.body_bytes())))
    return loop_.after(way, [this, open] { finish(open, ec::overloaded); });
  loop_.after(way, [this, open, broken, held, reply = std::move(reply)]() mutable {
    held.reset();
    if (broken)
      finish(open, ec::peer_lost);
    else if (!is_cut(open->to, open->from))
      finish(open, std::move(reply));
  });
}

void sim_network::finish(const std::shared_ptr<exchange_state>& open,
                         result<links::bulk_message> outcome) {
  if (at(open->from).paused)
    return at(open->from).waiting.push_back([this, open, outcome] { finish(open, outcome); });
  exchanges_.erase(open->id);
  using stage = exchange_state::stage;
  if (const auto was = std::exchange(open->in_window, stage::outside); was != stage::outside) {
    auto& window = at(open->from).windows.at({open->to, open->lane});
    if (was == stage::sent)
      window.on_end(open->bytes);
    else
      window.remove_if([&](const auto& one) { return one == open; });
    send_waiting(*open);
  }
  const auto done = std::exchange(open->done, nullptr);
  if (!done || at(open->from).life != open->from_life) return;
  if (!outcome) ++counts_.exchanges_failed;
  done(std::move(outcome));
}

result<void> sim_network::node_bulk::serve(handler requests) {
  auto& own = network_.at(name_);
  own.handler = std::move(requests);
  own.served = std::make_shared<links::bulk_budget>(network_.options_.bulk.served);
  own.answers = std::make_shared<links::bulk_budget>(network_.options_.bulk.answers);
  own.down = false;
  return {};
}

void sim_network::node_bulk::exchange(const node_id& peer, links::bulk_message request,
                                      std::chrono::milliseconds timeout,
                                      std::function<void(result<links::bulk_message>)> done) {
  network_.exchange(name_, peer, std::move(request), timeout, std::move(done));
}

void sim_network::node_bulk::stop() {
  network_.at(name_).handler = nullptr;
  const auto open = network_.exchanges_;
  for (const auto& [id, one] : open)
    if (one->from == name_)
      network_.loop_.after({},
                           [&network = network_, one = one] { network.finish(one, ec::stopping); });
}

}  // namespace dunlin::simulation
