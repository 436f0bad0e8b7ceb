#include "actors/placement/controller/range_plan.hpp"

#include "actors/placement/controller/plan.hpp"
#include "messages/classes/pins.hpp"
#include "runtime/observe/reached.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <numeric>

namespace dunlin::steward {

namespace {

/// Two that are merged stay well below what would split them again.
constexpr std::uint64_t calm_share = 8;

const v1::PartitionRecord& record_in(const v1::ClusterMap& map, partition_id id) {
  if (id == 0) throw refusal{"the root partition has no range of buckets"};
  const auto* found = maps::find_partition(map, id);
  if (found == nullptr) throw refusal{fmt::format("the cluster has no partition {}", id)};
  return *found;
}

v1::PartitionRecord& record_of(v1::ClusterMap& draft, partition_id id) {
  return *std::ranges::find(*draft.mutable_partitions(), record_in(draft, id).id(),
                            &v1::PartitionRecord::id);
}

void open_handover(v1::ClusterMap& draft, partition_id giver, partition_id taker,
                   const v1::HashRange& range) {
  auto& handover = *draft.mutable_handover();
  handover.set_order(draft.epoch());
  handover.set_giver(giver);
  handover.set_taker(taker);
  *handover.mutable_range() = range;
}

void expect_no_handover(const v1::ClusterMap& draft) {
  if (draft.has_handover()) throw refusal{"another split or merge is under way"};
}

/// Its first leader takes all their votes.
bool may_found_on_its_nodes(const v1::ClusterMap& draft, const survey& said,
                            const v1::PartitionRecord& one) {
  return !is_moving(one) && std::ranges::all_of(one.nodes(), [&](const node_id& name) {
    const auto* member = maps::find_member(draft, name);
    return said.of(name) != nullptr && member != nullptr && takes_partitions(*member);
  });
}

const v1::PartitionRecord* below(const v1::ClusterMap& map, const v1::PartitionRecord& one) {
  const auto found = std::ranges::find_if(map.partitions(), [&](const auto& other) {
    const auto range = maps::range_of(other);
    return !maps::is_empty(range) && maps::end_of(range) == maps::begin_of(maps::range_of(one));
  });
  return found == map.partitions().end() ? nullptr : &*found;
}

/// Returns the pinned bucket that would share its partition if this one were merged, or null.
const v1::ClassTable::Voters* pinned_beside(const v1::ClusterMap& map,
                                            const v1::PartitionRecord& one) {
  const auto begin = maps::begin_of(maps::range_of(one));
  for (const auto& bucket : map.classes().voters())
    if (std::ranges::contains(classes::borders_of(bucket), begin)) return &bucket;
  return nullptr;
}

}  // namespace

std::vector<spot> missing_borders(const v1::ClusterMap& map) {
  std::vector<spot> all;
  for (const auto& bucket : map.classes().voters())
    for (const auto& border : classes::borders_of(bucket))
      if (maps::begin_of(maps::range_of(*maps::owner(map, border))) != border)
        all.push_back(border);
  return all;
}

std::string split_for_pins(v1::ClusterMap& draft, const survey& said) {
  if (draft.has_handover() || draft.partitions_size() >= partitions_max) return {};
  for (const auto& border : missing_borders(draft))
    if (may_found_on_its_nodes(draft, said, *maps::owner(draft, border))) {
      DUNLIN_REACHED("steward.split_for_pin");
      return begin_split(draft, said, border, true);
    }
  return {};
}

spot middle_of_hashes(const v1::ClusterMap& map, partition_id id) {
  const auto& one = record_in(map, id);
  expect_no_handover(map);
  if (one.first_hash() >= one.last_hash())
    throw refusal{fmt::format("partition {} has too little to be split: name a key with --at", id)};
  return {std::midpoint(one.first_hash(), one.last_hash()) + 1};
}

std::string begin_split(v1::ClusterMap& draft, const survey& said, const spot& cut,
                        bool by_itself) {
  expect_no_handover(draft);
  const auto parent = *maps::owner(draft, cut);
  const auto id = parent.id();
  if (maps::begin_of(maps::range_of(parent)) == cut)
    throw refusal{fmt::format("partition {} begins there already", id)};
  if (draft.partitions_size() >= partitions_max)
    throw refusal{fmt::format("a cluster has {} partitions at most", partitions_max)};
  if (!may_found_on_its_nodes(draft, said, parent))
    throw refusal{fmt::format("partition {} is moving, or one of its nodes does not answer", id)};
  draft.set_last_partition(draft.last_partition() + 1);
  auto& child = *draft.add_partitions();
  child.set_id(draft.last_partition());
  maps::set_range(child, maps::no_hashes());
  *child.mutable_nodes() = parent.nodes();
  for (const auto& name : parent.nodes()) {
    draft.set_last_seat(draft.last_seat() + 1);
    auto& seat = *child.add_seats();
    seat.set_node(name);
    seat.set_number(draft.last_seat());
  }
  child.set_founding(true);
  child.set_by_itself(by_itself);
  open_handover(draft, id, child.id(), maps::from_on(maps::range_of(parent), cut));
  if (!cut.item.empty())
    return fmt::format(
        "+ partition {} takes the keys from {:?} of bucket {:#018x} onwards from partition {}",
        child.id(), cut.key(), cut.hash, id);
  return fmt::format("+ partition {} takes the buckets from {:#018x} onwards from partition {}",
                     child.id(), cut.hash, id);
}

std::string begin_merge(v1::ClusterMap& draft, partition_id id) {
  const auto& giver = record_of(draft, id);
  expect_no_handover(draft);
  const auto* taker = below(draft, giver);
  if (id <= draft.founded_partitions() || taker == nullptr)
    throw refusal{fmt::format(
        "partition {} is one that the cluster was founded with, so it cannot be merged", id)};
  if (const auto* pinned = pinned_beside(draft, giver))
    throw refusal{
        fmt::format("the pinned bucket {} must keep partitions of its own", pinned->bucket())};
  open_handover(draft, id, taker->id(), maps::range_of(giver));
  return fmt::format("- partition {} gives its buckets to partition {}", id, taker->id());
}

void call_off_handover(v1::ClusterMap& draft) {
  if (draft.has_handover() && draft.handover().phase() == v1::Handover::COPYING)
    draft.mutable_handover()->set_phase(v1::Handover::TIDYING);
}

void decide_cut(v1::ClusterMap& draft) {
  draft.mutable_handover()->set_phase(v1::Handover::CUTTING);
  record_of(draft, draft.handover().taker()).set_founding(false);
}

void give_range(v1::ClusterMap& draft) {
  auto& handover = *draft.mutable_handover();
  auto& giver = record_of(draft, handover.giver());
  auto& taker = record_of(draft, handover.taker());
  maps::set_range(giver, maps::without(maps::range_of(giver), handover.range()));
  maps::set_range(taker, maps::with(maps::range_of(taker), handover.range()));
  // Until both have been watched.
  const auto given = maps::is_empty(maps::range_of(giver)) ? giver.load() : giver.load() / 2;
  giver.set_load(giver.load() - given);
  taker.set_load(taker.load() + given);
  handover.set_phase(v1::Handover::TIDYING);
}

void end_handover(v1::ClusterMap& draft, const survey& said) {
  draft.clear_handover();
  auto& all = *draft.mutable_partitions();
  const auto has_no_range = [](const auto& one) { return maps::is_empty(maps::range_of(one)); };
  all.erase(std::remove_if(all.begin(), all.end(), has_no_range), all.end());
  even_out_partitions(draft, said);
}

void range_watch::observe(time now, const v1::ClusterMap& map, const survey& said) {
  std::map<partition_id, seen> next;
  for (const auto& one : map.partitions()) {
    const auto* leader = said.leader(one);
    if (leader == nullptr) continue;
    auto& is = next[one.id()] = {now, leader->term(), leader->requests(), now, now};
    const auto was = seen_.find(one.id());
    if (was == seen_.end() || was->second.term != is.term || now <= was->second.at ||
        is.requests < was->second.requests)
      continue;
    const auto rate = (is.requests - was->second.requests) * 1000 /
                      static_cast<std::uint64_t>((now - was->second.at).count());
    is.rate = rate;
    if (limits_.rate > 0 && rate > limits_.rate) is.busy_since = was->second.busy_since;
    if ((limits_.rate == 0 || rate < limits_.rate / calm_share) &&
        (limits_.bytes == 0 || leader->bytes() < limits_.bytes / calm_share))
      is.calm_since = was->second.calm_since;
  }
  seen_ = std::move(next);
  std::erase_if(left_until_, [&](const auto& one) { return one.second <= now; });
}

std::optional<std::uint64_t> range_watch::rate(partition_id id) const {
  const auto found = seen_.find(id);
  return found != seen_.end() ? found->second.rate : std::nullopt;
}

bool range_watch::is_calm(time now, partition_id id) const {
  const auto found = seen_.find(id);
  return found != seen_.end() && now - found->second.calm_since >= limits_.calm_for;
}

std::optional<due_split> range_watch::split_due(time now, const v1::ClusterMap& map,
                                                const survey& said) const {
  if (map.has_handover() || map.partitions_size() >= partitions_max) return std::nullopt;
  for (const auto& one : map.partitions()) {
    const auto* leader = said.leader(one);
    const auto watched = seen_.find(one.id());
    if (leader == nullptr || watched == seen_.end() || left_until_.contains(one.id())) continue;
    const auto too_large = limits_.bytes > 0 && leader->bytes() > limits_.bytes;
    if ((too_large || now - watched->second.busy_since >= limits_.busy_for) &&
        may_found_on_its_nodes(map, said, one))
      return due_split{one.id(), !too_large};
  }
  return std::nullopt;
}

std::string range_watch::merge_due(time now, v1::ClusterMap& draft) const {
  if (draft.has_handover()) return {};
  for (const auto& one : draft.partitions()) {
    const auto* taker = one.by_itself() && is_calm(now, one.id()) ? below(draft, one) : nullptr;
    if (taker != nullptr && is_calm(now, taker->id()) && pinned_beside(draft, one) == nullptr)
      return begin_merge(draft, one.id());
  }
  return {};
}

}  // namespace dunlin::steward
