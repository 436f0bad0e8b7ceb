// Where partitions and replica sets are to be.
#include "actors/placement/controller/class_plan.hpp"
#include "actors/placement/controller/plan.hpp"
#include "actors/placement/controller/seating.hpp"

#include <fmt/format.h>

namespace dunlin::steward {

namespace {

using seater = void (*)(std::vector<group>&, const std::vector<place>&);
enum class basis : std::uint8_t { nodes, targets };

bool takes_anything(const v1::Member& one) {
  return one.state() == v1::Member::SERVING && !one.lost();
}

std::uint64_t room_for_rows(const v1::Holdings& of) { return of.free_bytes(); }
std::uint64_t room_for_pages(const v1::Holdings& of) {
  return of.page_capacity() > 0 ? of.page_room() : of.free_bytes();
}

std::vector<place> places_of(const v1::ClusterMap& draft, const survey& said,
                             bool (*takes)(const v1::Member&),
                             std::uint64_t (*room)(const v1::Holdings&)) {
  std::vector<place> all;
  for (const auto& one : draft.members()) {
    if (!takes(one)) continue;
    all.push_back({one.name(), one.rack(), one.host(), std::max(one.weight(), 1u)});
    all.back().zone = one.zone();
    // Clients write on meanwhile.
    if (const auto* holds = said.of(one.name())) all.back().room = room(*holds) / 10 * 9;
  }
  return all;
}

template <class Record>
group group_of(const Record& one, const survey& said, basis from) {
  group made{goal_of(one), said.bytes(one)};
  if (from == basis::nodes) made.nodes.assign(one.nodes().begin(), one.nodes().end());
  for (auto& name : maps::holders(one))
    made.familiar.insert(std::move(name));
  return made;
}

template <class Record>
void aim(Record& one, const group& at) {
  one.clear_target();
  if (!same_names(one.nodes(), at.nodes))
    one.mutable_target()->Assign(at.nodes.begin(), at.nodes.end());
}

/// A group that shrinks keeps the nodes that answer.
void resize(group& one, std::size_t seats, const survey& said) {
  if (one.nodes.size() <= seats) return add_vacancies(one, seats);
  std::stable_partition(one.nodes.begin(), one.nodes.end(),
                        [&](const node_id& name) { return said.of(name) != nullptr; });
  one.nodes.resize(seats);
}

void seat_partitions(v1::ClusterMap& draft, const survey& said, basis from, seater seat) {
  auto all = partitions_in(draft);
  std::erase_if(all, [](const auto* one) { return one->founding(); });
  std::vector<group> groups;
  for (const auto* one : all) {
    groups.emplace_back(group_of(*one, said, from)).weight += one->load();
    groups.back().rule = rule_of(draft, *one);
    resize(groups.back(), voters_wanted(draft, *one), said);
  }
  auto places = places_of(draft, said, takes_partitions, room_for_rows);
  for (auto& one : places)
    one.weight = 1;
  seat(groups, places);
  std::ranges::for_each(groups, drop_vacancies);
  for (std::size_t i = 0; i < all.size(); ++i)
    aim(*all[i], groups[i]);
}

/// All columns of a coded set form one group.
std::vector<group> groups_of_sets(const v1::ClusterMap& draft, const survey& said, basis from,
                                  bool counts_leftovers) {
  std::vector<group> groups;
  std::shared_ptr<const seating_rule> rule;
  for (const auto& one : draft.replica_sets()) {
    const auto id = one.id();
    if (id == classes::set_id(classes::class_of(id), classes::kind_of(id)))
      rule = rule_of(draft, id);
    if (classes::column_of(id) == 0) groups.push_back({.rule = rule});
    auto& made = groups.back();
    auto own = group_of(one, said, from);
    if (classes::class_of(id) == 0) add_vacancies(own, draft.classes().raised_copies());
    std::ranges::move(own.nodes, std::back_inserter(made.nodes));
    made.bytes = std::max(made.bytes, own.bytes);
    made.familiar.merge(own.familiar);
    for (const auto& [name, holds] : said.answers())
      if (counts_leftovers && said.held(name, id) != nullptr) made.familiar.insert(name);
  }
  return groups;
}

void aim_sets(v1::ClusterMap& draft, const survey& said, std::vector<group> groups) {
  std::ranges::for_each(groups, drop_vacancies);
  auto set = draft.mutable_replica_sets()->begin();
  for (const auto& one : groups)
    if (!classes::is_coded(set->id()))
      aim(*set++, one);
    else
      for (const auto& name : by_column(draft, said, set->id(), one))
        aim(*set++, {{name}});
}

/// Each class is spread evenly by itself, because one may hold nearly all data.
void seat_sets(v1::ClusterMap& draft, const survey& said, basis from, seater seat) {
  auto groups = groups_of_sets(draft, said, from, true);
  auto places = places_for_sets(draft, said);
  for (auto first = groups.begin(); first != groups.end();) {
    std::vector alike(first, std::find_if(first, groups.end(), [&](const group& one) {
                        return one.rule != first->rule;
                      }));
    seat(alike, places);
    for (auto& at : places)
      for (const auto& one : alike)
        if (at.room && maps::has(one.nodes, at.name) && !one.familiar.contains(at.name))
          *at.room -= std::min(*at.room, one.bytes);
    first = std::ranges::move(alike, first).out;
  }
  aim_sets(draft, said, std::move(groups));
}

/// With what it is about to free.
std::uint64_t room_soon(const v1::ClusterMap& map, const node_id& name, const v1::Holdings& holds) {
  auto room = holds.page_room();
  for (const auto& held : holds.sets())
    if (const auto* set = maps::find_set(map, held.id());
        set != nullptr && !maps::has(set->nodes(), name))
      room += held.bytes();
  return room;
}

}  // namespace

bool takes_partitions(const v1::Member& one) { return one.database() && takes_anything(one); }
bool takes_sets(const v1::Member& one) { return one.storage() && takes_anything(one); }

std::vector<place> places_for_sets(const v1::ClusterMap& draft, const survey& said) {
  return places_of(draft, said, takes_sets, room_for_pages);
}

void plan_all(v1::ClusterMap& draft, const survey& said) {
  seat_partitions(draft, said, basis::nodes, even_out);
  seat_sets(draft, said, basis::nodes, even_out);
}

void mend_targets(v1::ClusterMap& draft, const survey& said) {
  const auto has_its_voters = [&](const auto& one) {
    return goal_of(one).size() == voters_wanted(draft, one) && follows_pin(draft, one);
  };
  const auto has_its_copies = [&](const auto& one) { return vacancies_in(draft, one) == 0; };
  if (std::ranges::all_of(draft.replica_sets(), has_its_copies) && unrelieved(draft).empty() &&
      misplaced_classes(draft).empty() &&
      std::ranges::all_of(maps::all_partitions(draft), has_its_voters))
    return;
  seat_partitions(draft, said, basis::targets, fill_seats);
  seat_sets(draft, said, basis::targets, fill_seats);
}

void even_out_partitions(v1::ClusterMap& draft, const survey& said) {
  seat_partitions(draft, said, basis::targets, even_out);
}

std::vector<std::string> make_room(v1::ClusterMap& draft, const survey& said, double free_min,
                                   const std::map<node_id, std::uint64_t>& reserves) {
  if (free_min <= 0 || is_moving(draft)) return {};
  auto places = places_for_sets(draft, said);
  std::map<node_id, std::uint64_t> lacking;
  for (auto& one : places) {
    one.room = 0;
    const auto* holds = said.of(one.name);
    if (holds == nullptr) continue;
    const auto room = room_soon(draft, one.name, *holds);
    const auto least =
        std::max(static_cast<std::uint64_t>(free_min * static_cast<double>(holds->page_capacity())),
                 reserves.contains(one.name) ? reserves.at(one.name) : 0);
    // Half as much again, or the next write would begin the next move.
    if (room < least) lacking[one.name] = least * 3 / 2 - room;
    one.room = holds->page_room() - std::min(holds->page_room(), 2 * least);
  }
  auto groups = groups_of_sets(draft, said, basis::nodes, false);
  std::vector<std::string> told;
  for (const auto& [name, bytes] : lacking)
    if (const auto given = relieve(groups, places, name, bytes); given > 0)
      told.push_back(fmt::format("{} gives away {} MiB", name, given >> 20U));
  aim_sets(draft, said, groups);
  return told;
}

std::set<node_id> unrelieved(const v1::ClusterMap& draft) {
  std::set<node_id> with_partitions, with_sets, all;
  for (const auto& one : maps::all_partitions(draft))
    if (!one.founding())
      for (auto& name : goal_of(one))
        with_partitions.insert(std::move(name));
  for (const auto& one : draft.replica_sets())
    for (auto& name : goal_of(one))
      with_sets.insert(std::move(name));
  for (const auto& one : draft.members())
    if ((with_partitions.contains(one.name()) && !takes_partitions(one)) ||
        (with_sets.contains(one.name()) && !takes_sets(one)))
      all.insert(one.name());
  return all;
}

}  // namespace dunlin::steward
