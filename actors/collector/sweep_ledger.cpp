#include "actors/collector/sweep_ledger.hpp"

#include "messages/bucket_hash.hpp"
#include "messages/cluster_map.hpp"
#include "messages/page_id.hpp"
#include "runtime/observe/planted.hpp"

#include <algorithm>
#include <sstream>

namespace dunlin::collector {

void sweep_ledger::begin(const v1::ClusterMap& map) {
  places_ = {};
  for (const auto& set : map.replica_sets())
    if (set.order() > 0) places_.orders[set.id()] = set.order();
  for (const auto& partition : map.partitions())
    if (const auto range = maps::range_of(partition); !maps::is_empty(range))
      places_.owners[maps::begin_of(range)] = partition;
  notes_.clear();
  tallies_.clear();
  strangers_.clear();
  uploads_.clear();
}

std::uint64_t sweep_ledger::places::order(std::uint32_t set) const {
  const auto found = orders.find(set);
  return found == orders.end() ? 0 : found->second;
}

std::optional<partition_id> sweep_ledger::places::owner(const v1::Item& item) const {
  const auto where = spot::of(item.bucket_id(), item.key());
  auto found = owners.upper_bound(where);
  if (found == owners.begin() || !maps::contains(maps::range_of((--found)->second), where))
    return std::nullopt;
  return found->second.id();
}

bool sweep_ledger::believes(const v1::Item& about, partition_id who, std::uint64_t tick) {
  if (owner(about) != who) return false;
  auto& heard = heard_[who];
  if (tick < heard.tick && !std::exchange(heard.went_back, true)) ++gone_back_;
  heard.tick = std::max(heard.tick, tick);
  return !heard.went_back;
}

std::string sweep_ledger::heard() const {
  std::string text;
  for (const auto& [id, last] : heard_)
    text +=
        std::to_string(id) + ' ' + std::to_string(last.tick) + (last.went_back ? " 1\n" : " 0\n");
  return text;
}

bool sweep_ledger::recall(const std::string& text) {
  heard_.clear();
  std::istringstream numbers(text);
  partition_id id = 0;
  for (last_word last; numbers >> id >> last.tick >> last.went_back;)
    heard_[id] = last;
  // Only a whole text of ours is written again as it was read.
  const auto whole = heard() == text;
  if (!whole) heard_.clear();
  gone_back_ = static_cast<std::uint64_t>(std::count_if(
      heard_.begin(), heard_.end(), [](const auto& one) { return one.second.went_back; }));
  return whole;
}

// ---- what may be done ----

bool sweep_ledger::may_act(partition_id id) const {
  if (planted(bug::sweep_without_brake)) return true;
  return !brakes_.contains(id) && !unsure_.contains(id);
}

sweep_ledger::deeds sweep_ledger::judge(time now, const held_item& left,
                                        const std::set<std::string>& old, bool gone) {
  deeds todo{{left.item, left.replica_set, {}}, {left.item, left.replica_set, {}}};
  const auto id = owner(left.item);
  if (!id) return todo;
  auto& tally = tallies_[*id];
  ++tally.look_ups;
  if (is_new(left)) ++tally.items;
  bool is_old = false;
  for (const auto& page : left.pages) {
    const auto noted = find(now, left, page);
    const auto what = noted.value_or(note{now, old.contains(page), false});
    is_old = is_old || what.old;
    const bool due =
        noted && (gone || may_act(*id)) && (what.fenced || now - what.since >= limits_.apart);
    if (due) (what.fenced ? todo.free : todo.fence).pages.push_back(page);
    // What is fenced now is noted when the partition has said so.
    if (!due || what.fenced) add(left.replica_set, page, what);
  }
  if (!left.pages.empty() && !gone) count_stranger(tally, left.item, is_old);
  return todo;
}

void sweep_ledger::fenced(time now, const held_item& of, const v1::FreePages& pages) {
  for (const auto& range : pages.ranges())
    for (std::uint64_t i = 0; i < range.pages(); ++i)
      mark_fenced(now, of, page_at(range.first_page(), i));
}

void sweep_ledger::mark_fenced(time now, const held_item& of, const std::string& page) {
  const auto noted = find(now, of, page);
  add(of.replica_set, page, {now, noted && noted->old, true});
}

void sweep_ledger::leave(time now, const held_item& item) {
  if (const auto id = owner(item.item)) {
    auto& tally = tallies_[*id];
    ++tally.left;
    if (is_new(item)) ++tally.unheard;
  }
  for (const auto& page : item.pages)
    if (const auto noted = find(now, item, page)) add(item.replica_set, page, *noted);
}

// ---- what is noted ----

std::optional<sweep_ledger::note> sweep_ledger::find(time now, const held_item& of,
                                                     const std::string& page) const {
  const auto set = of.replica_set;
  auto found = before_.upper_bound({set, page});
  if (found == before_.begin() || (--found)->first.first != set) return std::nullopt;
  const auto distance = page_distance(found->first.second, page);
  if (!distance || *distance >= found->second.pages) return std::nullopt;
  // Of another partition it was another question; but the page was found when it was found.
  if (owner(of.item) != places_before_.owner(of.item) ||
      places_.order(set) != places_before_.order(set))
    return note{now, found->second.what.old, false};
  return found->second.what;
}

void sweep_ledger::add(std::uint32_t set, const std::string& page, const note& what) {
  auto next = notes_.upper_bound({set, page});
  if (next != notes_.begin()) {
    auto& [where, run] = *std::prev(next);
    if (where.first == set && run.what == what && page_distance(where.second, page) == run.pages) {
      ++run.pages;
      return;
    }
  }
  if (notes_.size() < limits_.notes_max) notes_.emplace(place{set, page}, noted_run{1, what});
}

// ---- how many there may be ----

/// The parts of an upload lie apart from each other, and each may come in a batch of its own; other
/// objects lie in one run. Uploads that cannot be remembered are not counted: rather a brake too
/// many.
bool sweep_ledger::is_new(const held_item& held) {
  if (held.item.upload_id().empty()) return !held.goes_on;
  return uploads_.size() < limits_.notes_max &&
         uploads_.insert(bucket_hash(held.item.SerializeAsString())).second;
}

void sweep_ledger::count_stranger(tally& of, const v1::Item& item, bool old) {
  const auto hash = bucket_hash(item.SerializeAsString());
  if (strangers_.size() < limits_.notes_max && !strangers_.insert(hash).second) return;
  ++(old ? of.old_strangers : of.young_strangers);
}

bool sweep_ledger::too_many(const tally& of) const {
  const auto all = of.old_strangers + of.young_strangers;
  return of.old_strangers > std::max(limits_.strangers_min, of.items / limits_.old_share) ||
         all > std::max(limits_.strangers_min, of.items / limits_.young_share);
}

void sweep_ledger::end() {
  const auto last = std::exchange(brakes_, {});
  unsure_.clear();
  for (const auto& [id, tally] : tallies_) {
    // A few of many look-ups always meet a change of leaders.
    if (tally.left > tally.look_ups / 100) unsure_.insert(id);
    const auto braked = last.find(id);
    const auto went_back = heard_[id].went_back;
    if (too_many(tally) || went_back)
      brakes_[id] = {tally.old_strangers + tally.young_strangers, tally.items + tally.unheard,
                     braked == last.end() ? 1 : braked->second.sweeps + 1, went_back};
    else if (unsure_.contains(id) && braked != last.end())
      brakes_.insert(*braked);
  }
  before_ = std::exchange(notes_, {});
  places_before_ = places_;
}

}  // namespace dunlin::collector
