// How a leader lends its read lease to other nodes, recalls it, and holds back what would show a
// change too early (docs/decisions/0091).
#include "actors/partition/replica/replica_lending.hpp"

#include "actors/partition/leases/replica_terms.hpp"
#include "actors/partition/raft/raft_codec.hpp"
#include "actors/partition/replica/replica_turns.hpp"
#include "actors/partition/rest/rest_board.hpp"
#include "messages/error.hpp"
#include "runtime/ask.hpp"
#include "runtime/observe/log.hpp"
#include "runtime/observe/reached.hpp"

#include <utility>

namespace dunlin {

leases::time replica_turns::lease_now() const { return options_.clock->since_boot().value(); }

void replica_turns::start_lending() {
  const auto& how = options_.lending;
  if (!how.holder_at || !options_.clock->since_boot()) return;
  stop_lending();
  lending_ = std::make_unique<replica_lending>(
      options_.id, led_term_, how.of_node, [this] { return lease_now(); }, options_.random->next());
  lending_->lent = &how.counts->counter("dunlin_partition_leases_lent_total",
                                        "Answers that leaders of this node have lent a lease on");
  lending_->renewed = &how.counts->counter("dunlin_partition_lease_renewals_total",
                                           "Requests to renew all leases of a node and partition");
  lending_->recalled = &how.counts->counter("dunlin_partition_lease_recalls_total",
                                            "Messages that have recalled leases from a node");
  lending_->missed =
      &how.counts->counter("dunlin_partition_lease_recalls_missed_total",
                           "Times that a partition had to wait for the end of a node's leases");
  machine_->observe(&lending_->rows);
  publish_term();
}

void replica_turns::publish_term() {
  if (!options_.lending.terms || stopped_) return;
  leases::replica_terms::replica now{published_term_ = core_->term(), core_->life()};
  if (lending_) {
    now.table = &lending_->table;
    now.voters = raft::to_message(lending_->published_voters = core_->in_force());
  }
  options_.lending.terms->publish(options_.id, seat(), std::move(now));
}

void replica_turns::follow_term() {
  if (published_term_ != core_->term() ||
      (lending_ && lending_->published_voters != core_->in_force()))
    publish_term();
}

void replica_turns::withdraw_term() {
  if (std::exchange(published_term_, 0) != 0) options_.lending.terms->withdraw(options_.id, seat());
}

// The leases need no recall. Those by the clock end before anybody can be elected, and the others
// are not confirmed any more.
void replica_turns::stop_lending() {
  if (!lending_) return;
  if (machine_) machine_->observe(nullptr);
  const auto ended = std::move(lending_);
  withdraw_term();
  publish_term();
  for (const auto& [barrier, output] : ended->held)
    output(false);
}

bool replica_turns::holds_output() const {
  return lending_ && (lending_->table.is_waiting() || !lending_->held.empty());
}

void replica_turns::hold_output(std::function<void(bool may_leave)> output) {
  lending_->held.emplace_back(lending_->table.barrier(), std::move(output));
}

void replica_turns::deliver_after_recalls(caf::typed_response_promise<v1::QueryReply> promise,
                                          v1::QueryReply reply) {
  if (!holds_output()) {
    promise.deliver(std::move(reply));
    return;
  }
  hold_output([this, promise, reply = std::move(reply)](bool may_leave) mutable {
    if (may_leave)
      promise.deliver(std::move(reply));
    else
      promise.deliver(stopped_ ? make_error(ec::stopping) : not_leader());
  });
}

std::optional<v1::LeaseGrant> replica_turns::lend(const v1::LeaseHolder& to,
                                                  std::span<const leases::row_hash> rows) {
  if ((rows.empty() && !lending_->table.has_rows()) || !lending_->table.serves(lease_now(), to))
    return std::nullopt;
  // A lone voter leads again at once after a restart, so only its own node may trust the clock.
  // That node's clock also stands still whenever its own does.
  const auto is_alone = core_->voters().size() == 1;
  const auto by_clock = is_alone ? to.node() == options_.self : options_.read_lease;
  if (by_clock && resting_) core_->take_leases(options_.rest->account(options_.id));
  const auto span = by_clock ? core_->lend() : raft::raft_core::lent_lease{};
  if (by_clock && span.valid <= leases::time{}) return std::nullopt;
  if (!lending_->table.has_rows()) lending_->basis = machine_->basis_of_answers();
  auto grant = lending_->table.lend(lease_now(), to, {span.valid, span.wait}, rows);
  if (grant && !by_clock) grant->set_lender(options_.self);
  return grant;
}

v1::QueryReply replica_turns::answer_with_lease(const v1::PartitionQuery& query) {
  if (!lending_ || !query.has_lease_for() || !(query.has_get_object() || query.has_module()))
    return machine_->answer(query);
  lending_->rows.begin_query();
  auto reply = machine_->answer(query);
  auto rows = lending_->rows.end_query();
  if (reply.status() != v1::CommandReply::OK && reply.status() != v1::CommandReply::NO_SUCH_KEY)
    rows = {};
  if (auto grant = lend(query.lease_for(), rows)) {
    if (!grant->rows().empty()) {
      DUNLIN_REACHED("lease.lent");
      lending_->lent->add();
    }
    *reply.mutable_lease() = std::move(*grant);
  }
  return reply;
}

// A renewal shows nothing of the state, so it waits for no recall.
caf::result<v1::QueryReply> replica_turns::renew_leases(const v1::PartitionQuery& wish) {
  if (!leader_) return not_leader();
  v1::QueryReply reply;
  reply.set_partition(options_.id);
  if (!lending_) return reply;
  lending_->renewed->add();
  lending_->table.acknowledge(wish.lease_for(), wish.renew_leases());
  if (auto grant = lend(wish.lease_for(), {})) *reply.mutable_lease() = std::move(*grant);
  turn();
  return reply;
}

void replica_turns::check_basis_of_leases() {
  if (lending_ && lending_->table.has_rows() && lending_->basis != machine_->basis_of_answers())
    lending_->table.recall_all(lease_now());
}

void replica_turns::send_recall(const leases::lease_table::recall& one) {
  DUNLIN_REACHED("lease.recalled");
  lending_->recalled->add();
  v1::LeaseHolder who;
  who.set_node(one.to);
  who.set_life(one.message.life());
  ask(
      self_, options_.lending.holder_at(one.to), options_.election, one.message,
      [this, who](const v1::RenewLeases& taken) {
        if (lending_) lending_->table.acknowledge(who, taken);
        turn();
      },
      [](const caf::error&) {});  // The timer ends the wait.
}

void replica_turns::on_lease_timer(leases::time armed_for) {
  if (!lending_ || lending_->timer_at != armed_for) return;
  lending_->timer_at.reset();
  for (const auto& node : lending_->table.on_timer(lease_now())) {
    DUNLIN_REACHED("lease.waited_out");
    lending_->missed->add();
    log::warn("partition.lease_recall_missed", {{"partition", options_.id}, {"holder", node}});
  }
  turn();
}

void replica_turns::follow_leases() {
  if (!lending_) return;
  auto& table = lending_->table;
  const auto wants_all = core_->wants_leases_back();
  if (wants_all && table.has_rows()) {
    DUNLIN_REACHED("lease.recalled_for_hand_over");
    table.recall_all(lease_now());
  }
  for (auto& held = lending_->held; !held.empty() && table.has_passed(held.front().first);
       held.pop_front())
    held.front().second(true);
  if (wants_all && !table.is_waiting()) core_->on_leases_returned();
  const auto wake = table.next_wake();
  if (!wake) return;
  for (const auto& one : table.take_recalls(lease_now()))
    send_recall(one);
  if (lending_->timer_at && *lending_->timer_at <= *wake) return;
  lending_->timer_at = wake;
  const auto span = std::chrono::ceil<std::chrono::milliseconds>(*wake - lease_now());
  call_later(self_, std::max(span, std::chrono::milliseconds(1)),
             [this, armed_for = *wake] { on_lease_timer(armed_for); });
}

}  // namespace dunlin
