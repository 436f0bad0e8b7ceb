#include "messages/cluster_map.hpp"
#include "messages/set_id.hpp"

#include <map>
#include <utility>

namespace dunlin::maps {

namespace {

std::uint32_t key_of(const v1::PartitionRecord& one) { return one.id(); }
std::uint32_t key_of(const v1::ReplicaSetRecord& one) { return one.id(); }
std::string key_of(const v1::Member& one) { return one.name(); }

template <class Record, class Key>
const Record* find_in(const google::protobuf::RepeatedPtrField<Record>& all, const Key& key) {
  const auto found =
      std::find_if(all.begin(), all.end(), [&](const Record& one) { return key_of(one) == key; });
  return found == all.end() ? nullptr : &*found;
}

/// Leaves in `after` what is new or different; answers the keys of what is gone.
template <class Records>
auto keep_news(const Records& before, Records& after) {
  std::map<decltype(key_of(before[0])), std::string> known;
  for (const auto& one : before)
    known.emplace(key_of(one), one.SerializeAsString());
  Records news;
  for (auto& one : after)
    if (const auto was = known.extract(key_of(one));
        was.empty() || was.mapped() != one.SerializeAsString())
      *news.Add() = std::move(one);
  after = std::move(news);
  return known;
}

template <class Records, class Keys>
void take_news(Records& all, const Records& news, const Keys& gone) {
  std::map<decltype(key_of(all[0])), typename Records::value_type> by_key;
  for (auto& one : all)
    by_key[key_of(one)].Swap(&one);
  for (const auto& one : news)
    by_key[key_of(one)] = one;
  for (const auto& key : gone)
    by_key.erase(key);
  all.Clear();
  for (auto& [key, one] : by_key)
    *all.Add() = std::move(one);
}

}  // namespace

std::vector<v1::PartitionRecord> all_partitions(const v1::ClusterMap& map) {
  std::vector<v1::PartitionRecord> all{map.root()};
  *all.front().mutable_nodes() = map.root_nodes();
  all.insert(all.end(), map.partitions().begin(), map.partitions().end());
  return all;
}

const v1::PartitionRecord* find_partition(const v1::ClusterMap& map, partition_id id) {
  if (id == 0) return map.has_root() ? &map.root() : nullptr;
  return find_in(map.partitions(), id);
}

const v1::ReplicaSetRecord* find_set(const v1::ClusterMap& map, std::uint32_t id) {
  const auto at = static_cast<int>(id);
  if (at >= 0 && at < map.replica_sets_size() && map.replica_sets(at).id() == id)
    return &map.replica_sets(at);
  if (is_as_founded(map)) return find_in(map.replica_sets(), id);
  const auto found =
      std::ranges::lower_bound(map.replica_sets(), id, {}, &v1::ReplicaSetRecord::id);
  return found != map.replica_sets().end() && found->id() == id ? &*found : nullptr;
}

const v1::Member* find_member(const v1::ClusterMap& map, std::string_view name) {
  const auto found = std::ranges::find(map.members(), name, &v1::Member::name);
  return found == map.members().end() ? nullptr : &*found;
}

bool is_lost(const v1::ClusterMap& map, std::string_view name) {
  const auto* member = find_member(map, name);
  return member != nullptr && member->lost();
}

std::vector<node_id> holders(const v1::PartitionRecord& of) {
  std::vector<node_id> all{of.nodes().begin(), of.nodes().end()};
  all.insert(all.end(), of.coming().begin(), of.coming().end());
  return all;
}

std::vector<node_id> sources(const v1::ReplicaSetRecord& of) {
  std::vector<node_id> all{of.nodes().begin(), of.nodes().end()};
  all.insert(all.end(), of.going().begin(), of.going().end());
  return all;
}

std::vector<node_id> holders(const v1::ReplicaSetRecord& of) {
  auto all = sources(of);
  if (!of.coming().empty() && !has(all, of.coming())) all.push_back(of.coming());
  return all;
}

std::set<node_id> partition_holders(const v1::ClusterMap& map) {
  std::set<node_id> all;
  for (const auto& one : all_partitions(map))
    for (auto& name : holders(one))
      all.insert(std::move(name));
  return all;
}

std::set<node_id> set_holders(const v1::ClusterMap& map) {
  std::set<node_id> all;
  for (const auto& one : map.replica_sets())
    for (auto& name : holders(one))
      all.insert(std::move(name));
  return all;
}

std::uint32_t seat_of(const v1::PartitionRecord& of, std::string_view node) {
  const auto found = std::ranges::find(of.seats(), node, &v1::Seat::node);
  return found == of.seats().end() ? of.id() : found->number();
}

std::uint32_t founded_partitions(const v1::ClusterMap& map) {
  return is_as_founded(map) ? static_cast<std::uint32_t>(map.partitions_size())
                            : map.founded_partitions();
}

int founded_sets(const v1::ClusterMap& map) {
  return static_cast<int>(std::ranges::count_if(
      map.replica_sets(), [](const auto& one) { return classes::class_of(one.id()) == 0; }));
}

v1::StorageClass::State class_state(const v1::ClusterMap& map, std::uint32_t set) {
  const auto id = static_cast<int>(classes::class_of(set));
  const auto is_listed = id > 0 && id <= map.classes().all_size();
  return is_listed ? map.classes().all(id - 1).state() : v1::StorageClass::ACTIVE;
}

v1::HashRange hashes(std::uint64_t first, std::uint64_t last) {
  v1::HashRange range;
  range.set_first(first);
  range.set_last(last);
  return range;
}

v1::HashRange range_of(const v1::PartitionRecord& of) {
  auto range = hashes(of.first_hash(), of.last_hash());
  range.set_from(of.from());
  range.set_until(of.until());
  return range;
}

void set_range(v1::PartitionRecord& of, const v1::HashRange& range) {
  of.set_first_hash(range.first());
  of.set_last_hash(range.last());
  of.set_from(range.from());
  of.set_until(range.until());
}

std::optional<spot> end_of(const v1::HashRange& range) {
  if (!range.until().empty()) return spot{range.last(), range.until()};
  if (range.last() == UINT64_MAX) return std::nullopt;
  return spot{range.last() + 1};
}

bool contains(const v1::HashRange& range, const spot& one) {
  return one.hash >= range.first() && one.hash <= range.last() &&
         (one.hash > range.first() || one.item >= range.from()) &&
         (one.hash < range.last() || range.until().empty() || one.item < range.until());
}

bool touches(const v1::HashRange& range, std::string_view bucket_id) {
  return contains(range, spot::of(bucket_id)) || range.from().starts_with(bucket_id);
}

std::string next_key(const v1::HashRange& range, std::string_view bucket_id) {
  return range.until().starts_with(bucket_id) ? range.until().substr(bucket_id.size()) : "";
}

bool is_well_formed(const v1::HashRange& range) {
  const auto is_sound = [](std::uint64_t hash, const std::string& item) {
    return item.empty() || (item.size() > spot::id_bytes && spot::of_item(item).hash == hash);
  };
  const auto end = end_of(range);
  return is_sound(range.first(), range.from()) && is_sound(range.last(), range.until()) &&
         (!end || begin_of(range) < *end);
}

bool cover_all(std::vector<v1::HashRange> ranges) {
  std::erase_if(ranges, is_empty);
  std::ranges::sort(ranges, {}, begin_of);
  std::optional next{spot{}};
  for (const auto& one : ranges)
    if (!is_well_formed(one) || std::exchange(next, end_of(one)) != begin_of(one)) return false;
  return !next;
}

const v1::PartitionRecord* owner(const v1::ClusterMap& map, const spot& of) {
  const auto found = std::ranges::find_if(map.partitions(), [&](const auto& one) {
    return one.first_hash() <= of.hash && of.hash <= one.last_hash() && contains(range_of(one), of);
  });
  return found == map.partitions().end() ? nullptr : &*found;
}

v1::HashRange from_on(v1::HashRange range, const spot& cut) {
  range.set_first(cut.hash);
  range.set_from(cut.item);
  return range;
}

v1::HashRange without(const v1::HashRange& range, const v1::HashRange& part) {
  if (begin_of(part) == begin_of(range)) return no_hashes();
  auto left = range;
  left.set_last(part.from().empty() ? part.first() - 1 : part.first());
  left.set_until(part.from());
  return left;
}

v1::HashRange with(const v1::HashRange& range, const v1::HashRange& part) {
  return is_empty(range) ? part : from_on(part, begin_of(range));
}

v1::ChangeLayout difference(const v1::ClusterMap& before, const v1::ClusterMap& after) {
  v1::ChangeLayout by;
  auto& news = *by.mutable_changed();
  news = after;
  news.clear_balance();
  news.clear_module_settings();
  for (const auto& [id, was] : keep_news(before.partitions(), *news.mutable_partitions()))
    by.add_ended_partitions(id);
  for (const auto& [name, was] : keep_news(before.members(), *news.mutable_members()))
    by.add_forgotten_members(name);
  keep_news(before.replica_sets(), *news.mutable_replica_sets());
  return by;
}

v1::ClusterMap changed(v1::ClusterMap before, const v1::ChangeLayout& by) {
  const auto& news = by.changed();
  auto map = std::move(before);
  map.set_epoch(news.epoch());
  take_news(*map.mutable_partitions(), news.partitions(), by.ended_partitions());
  take_news(*map.mutable_members(), news.members(), by.forgotten_members());
  if (news.has_classes()) *map.mutable_classes() = news.classes();
  *map.mutable_pools() = news.pools();
  std::vector<std::uint32_t> ended;
  for (const auto& one : map.replica_sets())
    if (class_state(map, one.id()) == v1::StorageClass::REMOVED) ended.push_back(one.id());
  take_news(*map.mutable_replica_sets(), news.replica_sets(), ended);
  *map.mutable_root() = news.root();
  *map.mutable_root_nodes() = news.root().nodes();
  map.set_founded_partitions(news.founded_partitions());
  map.set_last_partition(news.last_partition());
  map.set_last_seat(news.last_seat());
  map.clear_handover();
  if (news.has_handover()) *map.mutable_handover() = news.handover();
  return map;
}

}  // namespace dunlin::maps
