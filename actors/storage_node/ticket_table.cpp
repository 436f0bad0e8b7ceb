#include "actors/storage_node/ticket_table.hpp"

#include "messages/page_id.hpp"

namespace dunlin {

void ticket_table::drop(std::string secret) {
  const auto gone = tickets_.extract(secret);
  deadlines_.erase({gone.mapped().deadline, secret});
  writes_.erase({gone.mapped().grant.first_page, std::move(secret)});
}

void ticket_table::drop_late(time now) {
  while (!deadlines_.empty() && deadlines_.begin()->first <= now)
    drop(deadlines_.begin()->second);
}

void ticket_table::revoke(const std::string& first_page) {
  for (auto one = writes_.lower_bound({first_page, ""});
       one != writes_.end() && one->first == first_page;)
    drop(one++->second);
  ++revocations_;
  revoked_.insert(latest_revoked_.emplace_back(first_page));
  if (latest_revoked_.size() <= limits_.revoked_max) return;
  revoked_.erase(revoked_.find(latest_revoked_.front()));
  latest_revoked_.pop_front();
}

bool ticket_table::is_unrevoked(const std::string& first_page, std::uint64_t seen) const {
  return seen <= revocations_ && revocations_ - seen <= latest_revoked_.size() &&
         !revoked_.contains(first_page);
}

bool ticket_table::make_room(time now) {
  if (tickets_.size() < limits_.tickets_max) return true;
  constexpr int candidates_max = 64;
  auto next = deadlines_.begin();
  for (int seen = 0; seen < candidates_max && next != deadlines_.end(); ++seen, ++next) {
    const auto& old = tickets_.at(next->second);
    // A writer does not know its length, so most have finished with pages left on their ticket.
    const auto was_used = old.grant.kind == transfer_kind::write && old.spent_below > 0;
    if (!was_used && old.since + limits_.droppable_after > now) continue;
    drop(next->second);
    return true;
  }
  return false;
}

result<void> ticket_table::add(const std::string& secret, transfer_grant grant, time now,
                               time lifetime) {
  drop_late(now);
  if (!make_room(now)) return ec::overloaded;
  const auto deadline = now + lifetime;
  if (tickets_.contains(secret)) return ec::already_exists;
  if (grant.kind == transfer_kind::write) writes_.emplace(grant.first_page, secret);
  tickets_.emplace(secret, ticket{std::move(grant), now, deadline, 0, {}});
  deadlines_.emplace(deadline, secret);
  return {};
}

bool ticket_table::take(ticket& of, std::uint64_t index) const {
  if (index < of.spent_below || of.spent.contains(index)) return false;
  if (index - of.spent_below > limits_.ahead_max) return false;
  of.spent.insert(index);
  while (of.spent.erase(of.spent_below) > 0)
    ++of.spent_below;
  return true;
}

result<transfer_grant> ticket_table::spend(const std::string& secret, transfer_kind kind,
                                           const std::string& page, time now) {
  drop_late(now);
  const auto at = tickets_.find(secret);
  if (at == tickets_.end() || page.size() != page_id_bytes) return ec::refused;
  auto& found = at->second;
  const auto index = page_distance(found.grant.first_page, page);
  if (found.grant.kind != kind || !index || *index >= found.grant.pages) return ec::refused;
  if (!take(found, *index)) return ec::refused;
  auto grant = found.grant;
  // Most tickets are for one small object: they need not wait for their deadline.
  if (found.spent_below == found.grant.pages) drop(secret);
  return grant;
}

}  // namespace dunlin
