#include "actors/near_cache/lease_checks.hpp"

#include "runtime/observe/planted.hpp"
#include "runtime/observe/reached.hpp"

#include <algorithm>
#include <utility>

namespace dunlin {

namespace {

/// While the voters change, a majority of each half must agree.
template <class Agrees>
bool is_quorum(const v1::RaftConfiguration& of, Agrees agrees) {
  const auto is_majority = [&](const auto& half) {
    return std::ranges::count_if(half, agrees) > half.size() / 2;
  };
  return is_majority(of.members()) && (of.outgoing().empty() || is_majority(of.outgoing()));
}

}  // namespace

lease_checks::check_id lease_checks::add(leases all) {
  const auto id = ++last_check_;
  auto& check = checks_.emplace_hint(checks_.end(), id, open_check{std::move(all)})->second;
  const auto is_early = planted<"confirmation_asked_too_early">() && needs_ticks();
  for (const auto& lease : check.all) {
    auto& waiting = groups_[lease->partition()].waiting;
    if (!waiting.empty() && waiting.back().check == id) continue;
    waiting.push_back({id, last_request_ - (is_early ? 1 : 0)});
    awaited_.insert(lease->partition());
    ++check.partitions_left;
  }
  return id;
}

void lease_checks::conclude(check_id id, bool is_confirmed) {
  const auto check = checks_.find(id);
  if (check == checks_.end() || (is_confirmed && --check->second.partitions_left > 0)) return;
  const auto is_current =
      is_confirmed && std::ranges::none_of(check->second.all, &read_lease::is_recalled);
  if (is_current)
    DUNLIN_REACHED("lease.confirmed");
  else if (is_confirmed)
    DUNLIN_REACHED("lease.recalled_by_confirmation");
  else
    DUNLIN_REACHED("lease.not_confirmed");
  results_.push_back({id, is_current});
  checks_.erase(check);
}

void lease_checks::fail(partition_id partition) {
  awaited_.erase(partition);
  if (const auto failed = groups_.extract(partition))
    for (const auto& one : failed.mapped().waiting)
      conclude(one.check, false);
}

bool lease_checks::is_confirmed(const group& of, request_number after) {
  const auto leader = of.votes.find(of.leader);
  if (leader == of.votes.end() || leader->second.number <= after) return false;
  return planted<"confirmed_without_majority">() ||
         is_quorum(of.voters, [&](const v1::RaftMember& voter) {
           const auto given = of.votes.find(voter.node());
           return given != of.votes.end() && given->second.number > after &&
                  given->second.term == of.term && given->second.life == voter.life();
         });
}

void lease_checks::take_vote(const v1::LeasesConfirmed& reply,
                             const v1::LeasesConfirmed::Partition& part) {
  auto& of = groups_[part.id()];
  auto& given = of.votes[reply.from()];
  if (reply.number() <= given.number) return;
  given = {reply.number(), part.term(), part.replica_life()};
  const auto loan = board_->loan_from(part.id());
  const auto& session = loan.taken.session();
  const auto is_lender = reply.from() == loan.lender;
  if (part.term() > session.term() ||
      (is_lender && (!part.has_recalls() || !board_->take(part.recalls())))) {
    board_->drop(part.id(), session);
    return fail(part.id());
  }
  if (is_lender) {
    of.leader = reply.from();
    of.term = part.term();
    of.voters = part.voters();
  } else if (reply.from() == of.leader) {
    of.leader.clear();
  }
  // The leases may have been replaced by those of another leader since the last reply.
  if (of.leader != loan.lender || of.term != session.term()) return;
  for (; !of.waiting.empty() && is_confirmed(of, of.waiting.front().after); of.waiting.pop_front())
    conclude(of.waiting.front().check, true);
  if (of.waiting.empty()) awaited_.erase(part.id());
}

void lease_checks::on_reply(const v1::LeasesConfirmed& reply) {
  const auto from = peers_.find(reply.from());
  if (reply.life() != board_->name().life() || from == peers_.end()) return;
  if (reply.number() == from->second.in_flight) from->second = {};
  for (const auto& one : reply.partitions())
    take_vote(reply, one);
}

void lease_checks::on_tick() {
  // An overdue peer may be asked again after the same time, since the request may have been lost.
  for (auto& [name, one] : peers_)
    if (one.in_flight != 0 && ++one.ticks == 2 * overdue_ticks) one = {0, overdue_ticks};
  // The node's own replica is the first to know that a silent leader has been replaced.
  for (const auto partition : awaited_)
    groups_.at(partition).votes.erase(board_->name().node());
}

bool lease_checks::needs_ticks() const {
  return std::ranges::any_of(peers_, [](const auto& one) { return one.second.in_flight != 0; });
}

/// Returns the leader and the quickest voters that make a majority with it, or none if there are
/// too few in its term.
std::optional<std::set<node_id>> lease_checks::choose_peers(const group& of,
                                                            const node_id& leader) {
  std::set<node_id> chosen{leader};
  if (of.leader != leader) return chosen;
  const auto is_chosen = [&](const v1::RaftMember& one) { return chosen.contains(one.node()); };
  const auto rank = [&](const node_id& name) {
    if (name == board_->name().node()) return 0;
    const auto ticks = peers_[name].ticks;
    return ticks < slow_ticks ? 1 : ticks < overdue_ticks ? 2 : 3;
  };
  for (const auto wanted : {0, 1, 2, 3})
    for (const auto* half : {&of.voters.members(), &of.voters.outgoing()})
      for (const auto& voter : *half) {
        if (rank(voter.node()) != wanted) continue;
        const auto given = of.votes.find(voter.node());
        if (given != of.votes.end() &&
            (given->second.term != of.term || given->second.life != voter.life()))
          continue;
        if (is_quorum(of.voters, is_chosen)) return chosen;
        chosen.insert(voter.node());
      }
  return is_quorum(of.voters, is_chosen) ? std::optional(chosen) : std::nullopt;
}

/// Returns false if the waiting checks cannot be confirmed soon.
bool lease_checks::ask_for(partition_id partition, const group& of, requests& out) {
  const auto loan = board_->loan_from(partition);
  const auto chosen = loan.lender.empty() ? std::nullopt : choose_peers(of, loan.lender);
  if (!chosen) return false;
  // The reply to a request in flight is near, and all are asked together after it.
  if (std::ranges::any_of(*chosen, [&](const node_id& name) {
        return peers_[name].in_flight != 0 && peers_[name].ticks < slow_ticks;
      }))
    return true;
  const auto is_known = of.leader == loan.lender && of.term == loan.taken.session().term();
  auto can_wait = true, is_pending = false;
  for (const auto& name : *chosen) {
    const auto& one = peers_[name];
    can_wait = can_wait && one.ticks < overdue_ticks;
    const auto given = of.votes.find(name);
    const auto has_voted = given != of.votes.end() &&
                           given->second.number > of.waiting.back().after &&
                           (is_known || name != loan.lender);
    is_pending = is_pending || !has_voted;
    if (has_voted || one.in_flight != 0) continue;
    auto& asked = *out[name].add_partitions();
    asked.set_id(partition);
    *asked.mutable_taken() = loan.taken;
  }
  return can_wait && is_pending;
}

lease_checks::requests lease_checks::take_requests() {
  requests out;
  for (auto next = awaited_.begin(); next != awaited_.end();)
    if (const auto partition = *next++; !ask_for(partition, groups_.at(partition), out))
      fail(partition);
  if (!out.empty()) ++last_request_;
  for (auto& [name, request] : out) {
    request.set_from(board_->name().node());
    request.set_life(board_->name().life());
    request.set_number(peers_[name].in_flight = last_request_);
  }
  return out;
}

}  // namespace dunlin
