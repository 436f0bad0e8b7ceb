#include "actors/admission/connection/connection.hpp"

#include "messages/error.hpp"
#include "runtime/ask.hpp"

#include <caf/actor_cast.hpp>
#include <caf/actor_system.hpp>
#include <caf/send.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <algorithm>
#include <optional>
#include <utility>

namespace dunlin {

namespace {

std::chrono::milliseconds time_on(const caf::actor_clock& clock) {
  return std::chrono::duration_cast<std::chrono::milliseconds>(clock.now().time_since_epoch());
}

class balanced final : public balanced_connection::base {
public:
  balanced(caf::actor_config& config, std::shared_ptr<const connection_context> shared)
      : balanced_connection::base(config), shared_(std::move(shared)) {}

  const char* name() const override { return "connection"; }

  /// An open promise refers to this actor, and would keep it in memory.
  void on_exit() override { move_.reset(); }

  behavior_type make_behavior() override {
    return {
        [this](const v1::GetConnectionStatus&) -> caf::result<v1::LegStatus> {
          const auto leg = shared_->legs->find(number_);
          if (!leg) return make_error(ec::closed, "the connection has closed");
          return status_of(*leg, time_on(clock()));
        },
        [](const weigh_offer& asked) {
          return balance::decide(asked.settings->accept, asked.offer);
        },
        [this](connection_accepted given) { number_ = given.number; },
        [this](const move_connection& order) { return begin_move(order); },
        [this](const leg_stopped& leg) { on_stopped(leg); },
    };
  }

private:
  struct running_move {
    move_connection order;
    node_id balancer;
    caf::actor_addr admission;
    caf::typed_response_promise<move_outcome> answer;
    bool stopped = false;
  };

  caf::result<move_outcome> begin_move(const move_connection& order) {
    const auto leg = shared_->legs->find(number_);
    if (!leg || move_) return move_outcome{};
    // A move ends with its node.
    auto admission = caf::actor_cast<caf::actor_addr>(current_sender());
    monitor(current_sender());
    set_down_handler([this](const caf::down_msg& down) { quit(down.reason); });
    auto answer = make_response_promise<move_outcome>();
    move_ = std::make_unique<running_move>(
        running_move{order, leg->agreed.balancer, std::move(admission), answer});
    if (order.why == move_connection::purpose::close)
      leg->handle->close_cleanly(boundary_wait(), report_stop());
    else
      offer_to_balancer();
    return answer;
  }

  void offer_to_balancer() {
    v1::OfferMove offer;
    offer.set_access_node(shared_->node);
    offer.set_connection(number_);
    offer.set_reason(move_->order.why == move_connection::purpose::drain
                         ? v1::OfferMove::DRAIN
                         : v1::OfferMove::REBALANCE);
    offer.set_demand(move_->order.demand);
    offer.set_incarnation(shared_->incarnation);
    ask(
        this, shared_->find_balancer(move_->balancer), shared_->call_timeout, offer,
        [this](const v1::MoveReady& ready) {
          if (ready.ready()) return stop_leg(ready.forwarded());
          end_move({.all_refused = ready.reason() == v1::MoveReady::ALL_REFUSED});
        },
        [this](const caf::error&) { end_move({}); });
  }

  void stop_leg(std::uint64_t forwarded) {
    const auto leg = shared_->legs->find(number_);
    if (!leg) return on_stopped({});
    leg->handle->hand_over(forwarded, boundary_wait(), report_stop());
  }

  std::chrono::milliseconds boundary_wait() {
    const auto wait =
        std::min(shared_->boundary_timeout, shared_->drain_deadline.load() - time_on(clock()));
    return std::max(wait, std::chrono::milliseconds{1});
  }

  /// The leg calls back on its own thread, so its result arrives as a message.
  std::function<void(result<std::string>)> report_stop() {
    return [me = address(), left = move_->order.left](result<std::string> unread) {
      leg_stopped said{unread.has_value(), {}};
      if (unread) said.unread = std::move(*unread);
      if (said.at_boundary) *left = true;
      if (const auto to = caf::actor_cast<balanced_connection>(me))
        caf::anon_send(to, std::move(said));
    };
  }

  void on_stopped(const leg_stopped& leg) {
    if (!move_ || std::exchange(move_->stopped, true)) return;
    const move_outcome outcome{.moved = leg.at_boundary};
    if (move_->order.why == move_connection::purpose::close) return end_move(outcome);
    v1::HandOver over;
    over.set_access_node(shared_->node);
    over.set_connection(number_);
    over.set_declined(!leg.at_boundary);
    over.set_unread(leg.unread);
    over.set_incarnation(shared_->incarnation);
    ask(
        this, shared_->find_balancer(move_->balancer), shared_->call_timeout, over,
        [this, outcome](const v1::HandOverReply&) { end_move(outcome); },
        [this, outcome](const caf::error&) {
          // The balancer may still read from the stopped leg. Closing it makes the balancer find
          // another node for the client.
          if (const auto open = shared_->legs->find(number_); open && outcome.moved)
            open->handle->close_soon();
          end_move(outcome);
        });
  }

  void end_move(move_outcome outcome) {
    const auto ended = std::move(move_);
    demonitor(ended->admission);
    ended->answer.deliver(outcome);
  }

  std::shared_ptr<const connection_context> shared_;
  std::uint64_t number_ = 0;
  std::unique_ptr<running_move> move_;
};

class direct_connection final : public connection_actor::base {
public:
  direct_connection(caf::actor_config& config, std::uint64_t number, std::string client,
                    std::function<http::leg_counts()> counts)
      : connection_actor::base(config), counts_(std::move(counts)) {
    known_.connection = number;
    known_.client = std::move(client);
    known_.agreed.accepted_at = time_on(clock());
  }

  const char* name() const override { return "connection"; }

  behavior_type make_behavior() override {
    return {[this](const v1::GetConnectionStatus&) {
      known_.counts = counts_();
      return status_of(known_, time_on(clock()));
    }};
  }

private:
  std::function<http::leg_counts()> counts_;
  leg_table::open_leg known_;
};

}  // namespace

v1::LegStatus status_of(const leg_table::open_leg& leg, std::chrono::milliseconds now) {
  v1::LegStatus status;
  status.set_connection(leg.connection);
  status.set_balancer(leg.agreed.balancer);
  status.set_attempt(leg.agreed.attempt);
  status.set_client(leg.client);
  status.set_age_ms(static_cast<std::uint64_t>((now - leg.agreed.accepted_at).count()));
  status.set_requests(leg.counts.requests);
  status.set_bytes_in(leg.counts.bytes_in);
  status.set_bytes_out(leg.counts.bytes_out);
  status.set_drops(leg.counts.drops);
  return status;
}

balanced_connection spawn_balanced_connection(caf::actor_system& system,
                                              std::shared_ptr<const connection_context> context) {
  return system.spawn<balanced, caf::lazy_init>(std::move(context));
}

connection_actor spawn_direct_connection(caf::actor_system& system, std::uint64_t number,
                                         std::string client,
                                         std::function<http::leg_counts()> counts) {
  return system.spawn<direct_connection, caf::lazy_init>(number, std::move(client),
                                                         std::move(counts));
}

}  // namespace dunlin
