#include "actors/watch/watch_core.hpp"

#include "messages/cache_types.hpp"
#include "runtime/observe/planted.hpp"

#include <algorithm>

namespace dunlin::watching {

/// Returns whether the item stands for many keys, of which some may have the prefix.
static bool covers_prefix(std::string_view item, std::string_view prefix) {
  return item.ends_with(cached::all_below) &&
         (item.starts_with(prefix) || prefix.starts_with(item.substr(0, item.size() - 1)));
}

watch_core::answers watch_core::on_wish(time now, wish what) {
  const auto id = what.id;
  answers out;
  waiter one{std::move(what)};
  catch_up(one);
  auto& asked = one.asked;
  if (!one.changed.empty())
    asked.until = std::min(asked.until, asked.cursor ? now : now + limits_.repeat_pause);
  if (one.must_reset || asked.until <= now) {
    out.emplace_back(id, outcome_of(std::move(one)));
  } else if (!has_place_for(asked.account)) {
    out.emplace_back(id, outcome{outcome::kind::refused});
  } else {
    deadlines_.emplace(asked.until, id);
    by_prefix_[asked.bucket_id + asked.prefix].insert(id);
    ++by_account_[asked.account];
    waiters_.emplace(id, std::move(one));
  }
  return out;
}

void watch_core::catch_up(waiter& one) const {
  const auto prefix = one.asked.bucket_id + one.asked.prefix;
  const auto visit = [&](const std::string& item) {
    if (item.starts_with(prefix) || covers_prefix(item, prefix)) name(one, item);
  };
  for (const auto& [partition, tick] : one.asked.after) {
    const auto known = partitions_.find(partition);
    if ((known != partitions_.end() && tick < known->second.base_tick) ||
        !ring_.visit_after(partition, tick, one.asked.cursor.value_or(0), visit))
      one.must_reset = true;
  }
}

void watch_core::name(waiter& to, const std::string& item) const {
  constexpr std::size_t overhead = 16;
  if (item.ends_with(cached::all_below)) to.must_reset = true;
  if (to.must_reset) return;
  const auto [key, is_new] = to.changed.insert(item.substr(to.asked.bucket_id.size()));
  if (is_new) to.bytes += key->size() + overhead;
  to.must_reset = to.bytes > limits_.answer_bytes_max;
}

// An account that shares leaves at least as many places free as it has.
bool watch_core::has_place_for(const std::string& account) const {
  const auto own = account.empty() ? by_account_.end() : by_account_.find(account);
  return waiters_.size() + (own == by_account_.end() ? 0 : own->second) < limits_.waiting_max;
}

outcome watch_core::outcome_of(waiter one) const {
  if (one.must_reset) return {outcome::kind::reset};
  outcome out{outcome::kind::answered, std::move(one.changed), std::move(one.asked.after),
              ring_.last_number()};
  auto oldest = time::max();
  auto has_all = !out.after.empty();
  for (auto& [partition, tick] : out.after) {
    const auto known = partitions_.find(partition);
    if (known == partitions_.end() || !known->second.proven) {
      has_all = false;
      continue;
    }
    oldest = std::min(oldest, *known->second.proven);
    tick = std::max(tick, known->second.proven_tick);
  }
  if (has_all) out.proven = oldest;
  return out;
}

void watch_core::release(std::uint64_t id, answers& out) {
  auto found = waiters_.extract(id);
  if (!found) return;
  const auto& asked = found.mapped().asked;
  deadlines_.erase({asked.until, id});
  const auto group = by_prefix_.find(asked.bucket_id + asked.prefix);
  group->second.erase(id);
  if (group->second.empty()) by_prefix_.erase(group);
  if (--by_account_.at(asked.account) == 0) by_account_.erase(asked.account);
  out.emplace_back(id, outcome_of(std::move(found.mapped())));
}

watch_core::answers watch_core::on_end_wait(std::uint64_t id) {
  answers out;
  release(id, out);
  return out;
}

watch_core::answers watch_core::on_timer(time now) {
  answers out;
  while (!deadlines_.empty() && deadlines_.begin()->first <= now)
    release(deadlines_.begin()->second, out);
  return out;
}

std::optional<time> watch_core::next_wake() const {
  return deadlines_.empty() ? std::nullopt : std::optional(deadlines_.begin()->first);
}

// The prefixes of an item sort before it. Each step finds one, or skips all that differ as early.
void watch_core::name_to_waiters(partition_id partition, const change& what,
                                 std::set<std::uint64_t>& woken) {
  const std::string_view item = what.item;
  const auto name_to = [&](const std::set<std::uint64_t>& ids) {
    for (const auto id : ids) {
      auto& one = waiters_.at(id);
      const auto position = one.asked.after.find(partition);
      if (position == one.asked.after.end() || what.tick <= position->second) continue;
      name(one, what.item);
      woken.insert(id);
    }
  };
  for (auto below = by_prefix_.lower_bound(item.substr(0, item.size() - 1));
       below != by_prefix_.end() && covers_prefix(item, below->first); ++below)
    name_to(below->second);
  for (auto group = by_prefix_.upper_bound(item); group != by_prefix_.begin();) {
    --group;
    if (!item.starts_with(group->first)) {
      const auto common = std::ranges::mismatch(item, group->first).in1 - item.begin();
      group = by_prefix_.upper_bound(item.substr(0, static_cast<std::size_t>(common)));
      continue;
    }
    name_to(group->second);
  }
}

watch_core::answers watch_core::on_changes(partition_id partition, std::vector<change> all) {
  std::set<std::uint64_t> woken;
  for (auto& one : all) {
    name_to_waiters(partition, one, woken);
    ring_.add(partition, one.tick, std::move(one.item));
  }
  answers out;
  for (const auto id : woken)
    release(id, out);
  return out;
}

watch_core::answers watch_core::on_dropped(partition_id partition, std::uint64_t base_tick,
                                           bool is_whole) {
  if (is_whole && planted<"giver_proves_moved_keys">()) return {};
  auto& base = partitions_[partition].base_tick;
  base = std::max(base, base_tick);
  std::vector<std::uint64_t> behind;
  for (auto& [id, one] : waiters_) {
    const auto position = one.asked.after.find(partition);
    if (position == one.asked.after.end() || position->second >= base) continue;
    one.must_reset = true;
    behind.push_back(id);
  }
  answers out;
  for (const auto id : behind)
    release(id, out);
  return out;
}

void watch_core::on_proven(partition_id partition, time at, std::uint64_t tick) {
  auto& known = partitions_[partition];
  known.proven = std::max(known.proven.value_or(at), at);
  known.proven_tick = std::max(known.proven_tick, tick);
}

void watch_core::on_proven_again(const std::vector<partition_id>& partitions, time at) {
  // Both are in ascending order.
  auto known = partitions_.begin();
  for (const auto partition : partitions) {
    while (known != partitions_.end() && known->first < partition)
      ++known;
    if (known == partitions_.end()) return;
    auto& proven = known->second.proven;
    if (known->first == partition && proven) proven = std::max(*proven, at);
  }
}

}  // namespace dunlin::watching
