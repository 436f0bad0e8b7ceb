#include "actors/partition/rest/rest_board.hpp"

#include "runtime/observe/reached.hpp"

#include <algorithm>

namespace dunlin::rest {

void rest_board::enter(partition_id partition, sleeper one) {
  const auto lock = std::scoped_lock{guard_};
  entry made{.replica = std::move(one), .listed_after = options_.clock()};
  for (const auto& name : made.replica.followers)
    made.followers.push_back({name});
  leaders_ += made.leads() ? 1 : 0;
  const auto is_new = entries_.emplace(partition, std::move(made)).second;
  DUNLIN_ASSERT(is_new);
}

raft::rest_account rest_board::account_of(const entry& one) const {
  raft::rest_account made{one.silent_ticks, one.promised_until, {}, {}};
  for (const auto& follower : one.followers) {
    made.leases[follower.name] = follower.lease_until;
    if (follower.silent_ticks >= options_.election_ticks) made.unheard.push_back(follower.name);
  }
  return made;
}

raft::rest_account rest_board::account(partition_id partition) const {
  const auto lock = std::scoped_lock{guard_};
  return account_of(entries_.at(partition));
}

raft::rest_account rest_board::leave(partition_id partition) {
  const auto lock = std::scoped_lock{guard_};
  const auto found = entries_.find(partition);
  DUNLIN_ASSERT(found != entries_.end());
  leaders_ -= found->second.leads() ? 1 : 0;
  auto account = account_of(found->second);
  entries_.erase(found);
  return account;
}

int rest_board::stretch(partition_id partition) const {
  const auto lock = std::scoped_lock{guard_};
  const auto found = entries_.find(partition);
  if (found == entries_.end() || found->second.ticks < idle_ticks()) return 1;
  return static_cast<int>(std::max<std::size_t>(1, leaders_ / unhurried_leaders_max));
}

void rest_board::wake(entry& one) {
  if (!std::exchange(one.called, true)) one.replica.call(reason::wake);
}

void rest_board::wake_all() {
  const auto lock = std::scoped_lock{guard_};
  for (auto& [partition, one] : entries_)
    wake(one);
}

std::map<node_id, heartbeat> rest_board::tick() {
  const auto lock = std::scoped_lock{guard_};
  const auto now = options_.clock();
  std::map<node_id, heartbeat> out;
  for (auto& [partition, one] : entries_) {
    if (one.ticks < idle_ticks() && ++one.ticks == idle_ticks()) one.replica.call(reason::is_idle);
    if (one.leads()) {
      tick_leader(partition, one, now, out);
      continue;
    }
    one.silent_ticks = std::min(one.silent_ticks + 1, 2 * options_.election_ticks);
    // The follower counts the last tick itself, so it campaigns no later than one that never rests.
    if (one.silent_ticks < std::max(2, options_.election_ticks - 1)) continue;
    DUNLIN_REACHED("rest.leader_silent");
    wake(one);
  }
  return out;
}

void rest_board::tick_leader(partition_id partition, entry& one, raft::lease_time now,
                             std::map<node_id, heartbeat>& out) const {
  for (auto& follower : one.followers) {
    if (follower.silent_ticks < options_.election_ticks) ++follower.silent_ticks;
    if (follower.silent_ticks < options_.election_ticks) continue;
    DUNLIN_REACHED("rest.follower_silent");
    wake(one);
  }
  const auto turns = one.replica.turns->load();
  const auto is_stuck = std::exchange(one.turns_seen, turns) == turns && turns % 2 == 1;
  if (is_stuck || one.called) {
    one.listed_after = now;
    return;
  }
  for (const auto& follower : one.followers) {
    auto& beat = out[follower.name];
    beat.lease_from = now;
    beat.partitions.emplace_back(partition, one.replica.term);
  }
}

heartbeat_reply rest_board::on_heartbeat(const node_id& from, const heartbeat& said) {
  const auto lock = std::scoped_lock{guard_};
  heartbeat_reply reply{said.lease_from, raft::promise_given(options_.promise), {}};
  const auto until = options_.clock() + reply.promise;
  for (const auto& [partition, term] : said.partitions) {
    const auto found = entries_.find(partition);
    if (found == entries_.end() || found->second.leads() || found->second.replica.leader != from ||
        found->second.replica.term != term) {
      reply.refused.push_back(partition);
      continue;
    }
    found->second.silent_ticks = 0;
    if (!said.needs_no_promise) found->second.promised_until = until;
  }
  return reply;
}

void rest_board::on_reply(const node_id& from, heartbeat_reply said) {
  std::ranges::sort(said.refused);
  const auto lock = std::scoped_lock{guard_};
  if (said.lease_from > options_.clock() || said.promise <= raft::lease_time{}) return;
  for (auto& [partition, one] : entries_) {
    const auto follower = std::ranges::find(one.followers, from, &follower_state::name);
    if (follower == one.followers.end() || said.lease_from <= one.listed_after) continue;
    if (std::ranges::binary_search(said.refused, partition)) {
      DUNLIN_REACHED("rest.heartbeat_refused");
      wake(one);
      continue;
    }
    follower->silent_ticks = 0;
    follower->answered = std::max(follower->answered, said.lease_from);
    follower->lease_until =
        std::max(follower->lease_until, said.lease_from + raft::promise_relied_on(said.promise));
  }
}

std::vector<std::pair<partition_id, std::uint64_t>> rest_board::leased() const {
  const auto lock = std::scoped_lock{guard_};
  const auto now = options_.clock();
  std::vector<std::pair<partition_id, std::uint64_t>> all;
  for (const auto& [partition, one] : entries_)
    if (one.has_majority([&](const auto& follower) { return now < follower.lease_until; }))
      all.emplace_back(partition, one.replica.tick);
  return all;
}

rest_board::confirmation rest_board::confirmed_after(raft::lease_time asked) const {
  const auto lock = std::scoped_lock{guard_};
  confirmation found;
  for (const auto& [partition, one] : entries_)
    if (one.has_majority([&](const auto& follower) { return asked < follower.answered; }))
      found.ticks.emplace_back(partition, one.replica.tick);
    else if (one.leads() && !one.called && one.listed_after <= asked)
      found.is_complete = false;
  return found;
}

rest_board::totals rest_board::count() const {
  const auto lock = std::scoped_lock{guard_};
  return {leaders_, entries_.size() - leaders_};
}

}  // namespace dunlin::rest
