#include "actors/partition/leases/lease_table.hpp"

#include "runtime/observe/planted.hpp"

#include <algorithm>
#include <utility>

namespace dunlin::leases {

lease_table::lease_table(partition_id partition, std::uint64_t term, std::uint64_t random,
                         std::shared_ptr<node_leases> of_node, limits bounds)
    : partition_{partition},
      term_{term},
      of_node_{std::move(of_node)},
      limits_{bounds},
      last_session_{static_cast<session>(random % INT32_MAX)} {}

lease_table::~lease_table() { of_node_->rows -= rows_; }

std::optional<lease_table::session> lease_table::find(const v1::LeaseHolder& who) const {
  const auto found = sessions_.find({who.node(), who.life()});
  return found == sessions_.end() ? std::nullopt : std::optional(found->second);
}

lease_table::session lease_table::open(const v1::LeaseHolder& who) {
  if (const auto known = find(who)) return *known;
  holders_.emplace(++last_session_, holder{who});
  return sessions_[{who.node(), who.life()}] = last_session_;
}

bool lease_table::serves(time now, const v1::LeaseHolder& who) const {
  const auto number = find(who);
  return !number || now >= holders_.at(*number).excluded_until;
}

// A holder does not say which items it has evicted, so the one with the most rows begins again.
bool lease_table::make_room(time now, std::size_t rows) {
  if (rows_ + rows <= limits_.rows_max && of_node_->rows + rows <= limits_.node_rows_max)
    return true;
  const auto largest = std::ranges::max_element(
      holders_, {}, [](const auto& one) -> std::size_t { return one.second.rows; });
  if (has_rows()) {
    recall_all_of(now, largest->first);
    erase_rows({largest->first});
  }
  return false;
}

std::optional<v1::LeaseGrant> lease_table::lend(time now, const v1::LeaseHolder& who, duration span,
                                                std::span<const row_hash> rows) {
  const std::scoped_lock lock(guard_);
  if (!rows.empty() && !make_room(now, rows.size())) rows = {};
  if (const auto known = find(who); rows.empty() && (!known || holders_.at(*known).rows == 0))
    return std::nullopt;
  if (holders_.empty()) sweep_at_ = now + limits_.idle_max / 4;
  const auto number = open(who);
  auto& one = holders_.at(number);
  one.until = std::max(one.until, now + span.wait);
  if (one.acknowledged < one.recalls && !is_waiting()) unsent_.insert(number);
  v1::LeaseGrant grant;
  *grant.mutable_recalls() = recalls_of(number);
  grant.set_valid_us(static_cast<std::uint64_t>(span.valid.count()));
  for (const auto row : rows) {
    grant.add_rows(row);
    auto& all = lent_[row];
    const auto place = std::lower_bound(all.begin(), all.end(), number);
    if (place != all.end() && *place == number) continue;
    all.insert(place, number);
    ++one.rows;
    ++rows_;
    ++of_node_->rows;
  }
  return grant;
}

/// Returns false if the holder speaks of another session.
bool lease_table::forget_taken(session number, const v1::RenewLeases& taken) {
  auto& one = holders_.at(number);
  if (taken.session().term() != term_ || taken.session().number() != number ||
      taken.recalls() > one.recalls)
    return false;
  one.acknowledged = std::max(one.acknowledged, taken.recalls());
  while (one.latest.size() > one.recalls - one.acknowledged)
    one.latest.pop_front();
  return true;
}

void lease_table::acknowledge(const v1::LeaseHolder& who, const v1::RenewLeases& taken) {
  const std::scoped_lock lock(guard_);
  const auto number = find(who);
  if (!number || !forget_taken(*number, taken)) return;
  std::erase_if(awaited_, [&](const auto& entry) {
    return entry.second.from == *number && entry.second.recalls <= taken.recalls();
  });
}

std::optional<v1::LeaseRecalls> lease_table::confirm(time now, const v1::LeaseHolder& who,
                                                     const v1::RenewLeases& taken) {
  const std::scoped_lock lock(guard_);
  const auto number = find(who);
  if (!number) return std::nullopt;
  forget_taken(*number, taken);
  holders_.at(*number).confirmed_at = now;
  return recalls_of(*number);
}

void lease_table::count_less(holder& one, std::size_t rows) {
  one.rows -= rows;
  rows_ -= rows;
  of_node_->rows -= rows;
}

// Each later grant carries the recall, so only the lease that the holder has now can delay it.
void lease_table::await(time now, session number) {
  const auto& one = holders_.at(number);
  if (now >= one.until) return;
  unsent_.insert(number);
  if (!planted<"lease_effects_not_held">())
    awaited_.emplace_hint(awaited_.end(), ++last_awaited_,
                          awaited{number, one.recalls, now, one.until});
}

bool lease_table::recall_row(time now, row_hash row) {
  if (!has_rows() || planted<"lease_recall_missed">()) return false;
  const auto found = lent_.extract(row);
  if (!found) return false;
  const std::scoped_lock lock(guard_);
  for (const auto number : found.mapped()) {
    auto& one = holders_.at(number);
    count_less(one, 1);
    ++one.recalls;
    one.latest.push_back(row);
    if (one.latest.size() > limits_.recalls_max) one.latest.pop_front();
    await(now, number);
  }
  return true;
}

// The holder finds that it lacks a recall, and drops all its leases.
void lease_table::recall_all_of(time now, session number) {
  auto& one = holders_.at(number);
  count_less(one, one.rows);
  ++one.recalls;
  one.latest.clear();
  await(now, number);
}

void lease_table::recall_all(time now) {
  if (!has_rows()) return;
  const std::scoped_lock lock(guard_);
  for (const auto& [number, one] : holders_)
    if (one.rows > 0) recall_all_of(now, number);
  lent_ = decltype(lent_)();
}

void lease_table::erase_rows(const std::set<session>& of) {
  for (auto row = lent_.begin(); row != lent_.end();) {
    auto& all = row->second;
    all.erase(std::remove_if(all.begin(), all.end(), [&](session one) { return of.contains(one); }),
              all.end());
    row = all.empty() ? lent_.erase(row) : std::next(row);
  }
  if (lent_.empty()) lent_ = decltype(lent_)();
}

v1::LeaseRecalls lease_table::recalls_of(session number) const {
  const auto& one = holders_.at(number);
  v1::LeaseRecalls made;
  made.set_partition(partition_);
  made.mutable_session()->set_term(term_);
  made.mutable_session()->set_number(number);
  made.set_count(one.recalls);
  made.mutable_rows()->Assign(one.latest.begin(), one.latest.end());
  made.set_life(one.name.life());
  return made;
}

std::vector<lease_table::recall> lease_table::take_recalls(time now) {
  const std::scoped_lock lock(guard_);
  std::vector<recall> all;
  for (const auto number : std::exchange(unsent_, {}))
    if (const auto one = holders_.find(number); one != holders_.end() && now < one->second.until)
      all.push_back({one->second.name.node(), recalls_of(number)});
  return all;
}

std::set<node_id> lease_table::on_timer(time now) {
  const std::scoped_lock lock(guard_);
  std::set<node_id> silent;
  std::erase_if(awaited_, [&](const auto& entry) {
    if (now < entry.second.until) return false;
    if (entry.second.until - entry.second.since < limits_.patience) return true;
    auto& one = holders_.at(entry.second.from);
    one.excluded_until = now + limits_.exclusion;
    silent.insert(one.name.node());
    return true;
  });
  if (now < sweep_at_) return silent;
  sweep_at_ = now + limits_.idle_max / 4;
  std::set<session> idle;
  for (auto& [number, one] : holders_)
    if (now >= std::max(one.until, one.confirmed_at) + limits_.idle_max &&
        now >= one.excluded_until) {
      count_less(one, one.rows);
      sessions_.erase({one.name.node(), one.name.life()});
      idle.insert(number);
    }
  if (!idle.empty()) erase_rows(idle);
  for (const auto number : idle)
    holders_.erase(number);
  return silent;
}

std::optional<time> lease_table::next_wake() const {
  if (holders_.empty()) return std::nullopt;
  auto wake = sweep_at_;
  for (const auto& [number, one] : awaited_)
    wake = std::min(wake, one.until);
  return wake;
}

}  // namespace dunlin::leases
