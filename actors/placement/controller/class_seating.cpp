// Where the sets of a class may be.
#include <fmt/ranges.h>

#include "actors/placement/controller/class_plan.hpp"

namespace dunlin::steward {
namespace {

bool has_pages_of(const survey& said, const v1::ReplicaSetRecord& column, const node_id& node) {
  const auto* held = said.held(node, column.id());
  return maps::has(maps::holders(column), node) || (held != nullptr && held->bytes() > 0);
}

}  // namespace

std::shared_ptr<const seating_rule> rule_of(const v1::ClusterMap& map, std::uint32_t set) {
  const auto* of = classes::find_class(map, classes::class_of(set));
  if (!of) return nullptr;
  const auto rule = std::make_shared<seating_rule>();
  rule->per_domain = classes::shape_of(map, set).per_domain;
  for (const auto& one : map.members())
    if (classes::has_labels(*of, one)) rule->domains[one.name()] = classes::domain_of(*of, one);
  return rule;
}

std::shared_ptr<const seating_rule> rule_of(const v1::ClusterMap& map,
                                            const v1::PartitionRecord& partition) {
  const auto is_root = partition.id() == 0;
  const auto labels =
      is_root ? classes::labels_for_root_majority(map) : classes::pin_of(map, partition);
  if (labels.empty()) return nullptr;
  const auto rule = std::make_shared<seating_rule>();
  // The nodes without the labels form one domain, which may have a minority of the root's voters.
  const auto others = is_root ? (voters_wanted(map, partition) - 1) / 2 : 0;
  rule->per_domain = std::max<std::uint32_t>(others, 1);
  for (const auto& one : map.members())
    if (classes::has_labels(map, labels, one.name()))
      rule->domains[one.name()] = one.name();
    else if (others > 0)
      rule->domains[one.name()] = "";
  return rule;
}

bool follows_pin(const v1::ClusterMap& map, const v1::PartitionRecord& partition) {
  const auto rule = partition.founding() ? nullptr : rule_of(map, partition);
  const auto goal = goal_of(partition);
  return !rule || std::ranges::all_of(
                      goal, [&](const auto& name) { return rule->allows(goal, name, name); });
}

std::string shortage_of(const v1::ClusterMap& map, const v1::StorageClass& of) {
  if (of.has_store()) return {};
  std::map<std::string, std::uint32_t> nodes;
  for (const auto& one : map.members())
    if (takes_sets(one) && classes::has_labels(of, one)) ++nodes[classes::domain_of(of, one)];
  for (const auto kind : {classes::main_kind(of), classes::set_kind::copies}) {
    const auto shape = classes::shape_of(of, kind);
    std::uint32_t seats = 0;
    std::vector<std::string> found;
    for (const auto& [domain, count] : nodes) {
      seats += std::min(count, shape.per_domain);
      found.push_back(fmt::format("{} has {}", domain, count));
    }
    if (seats >= shape.width) continue;
    if (found.empty()) found.emplace_back("no storage node matches");
    return fmt::format("class {} ({}) needs {} storage nodes in at least {} {}s, and lacks {}: {}",
                       of.name(), classes::describe(of), shape.width,
                       (shape.width + shape.per_domain - 1) / shape.per_domain,
                       classes::domain_word(of), shape.width - seats, fmt::join(found, ", "));
  }
  return {};
}

std::set<std::uint32_t> misplaced_classes(const v1::ClusterMap& map) {
  std::set<std::uint32_t> found;
  std::shared_ptr<const seating_rule> rule;
  for (const auto& set : map.replica_sets()) {
    const auto id = set.id(), class_id = classes::class_of(id);
    if (id == classes::set_id(class_id, classes::kind_of(id))) rule = rule_of(map, id);
    if (!rule || classes::column_of(id) != 0) continue;
    std::vector<node_id> goal;
    for (const auto* column : classes::columns_of(map, id))
      std::ranges::move(goal_of(*column), std::back_inserter(goal));
    for (const auto& name : goal)
      if (!rule->allows(goal, name, name)) found.insert(class_id);
  }
  return found;
}

// Columns move independently. A newcomer takes a seat in its own domain if there is one, so that
// the rule holds whichever column is done first.
std::vector<node_id> by_column(const v1::ClusterMap& map, const survey& said, std::uint32_t set,
                               const group& goal) {
  const auto columns = classes::columns_of(map, set);
  auto seated = classes::nodes_of(map, set);
  const auto pair_up = [&](const auto& suits) {
    for (std::size_t i = 0; i < seated.size(); ++i)
      for (const auto& name : goal.nodes)
        if (!maps::has(goal.nodes, seated[i]) && !maps::has(seated, name) &&
            suits(*columns[i], name))
          seated[i] = name;
  };
  const auto fits = [&](const auto& column, const node_id& name) {
    return goal.rule->allows(seated, column.nodes(0), name);
  };
  pair_up([&](const auto& column, const auto& name) {
    return has_pages_of(said, column, name) && fits(column, name);
  });
  pair_up([&](const auto& column, const auto& name) {
    return maps::has(column.target(), name) && fits(column, name);
  });
  pair_up([&](const auto& column, const auto& name) {
    return !goal.rule->allows(seated, {}, name) && fits(column, name);
  });
  for (std::size_t round = 0; round < seated.size() && !same_names(seated, goal.nodes); ++round)
    pair_up(fits);
  return seated;
}

bool is_clear_of_siblings(const v1::ClusterMap& map, const survey& said, std::uint32_t set,
                          const node_id& node) {
  return std::ranges::all_of(classes::columns_of(map, set), [&](const auto* column) {
    // Without a capacity the node has not opened its pages yet, and so has not listed them.
    return column->id() == set ||
           (!has_pages_of(said, *column, node) && said.of(node)->page_capacity() > 0);
  });
}

bool depends_on_lost(const v1::ClusterMap& map, const v1::ReplicaSetRecord& set) {
  std::size_t lost = 0;
  for (const auto* column : classes::columns_of(map, set.id()))
    lost += std::ranges::count_if(maps::sources(column->id() == set.id() ? set : *column),
                                  [&](const node_id& name) { return maps::is_lost(map, name); });
  // A column changes its node only after it has been rebuilt.
  const auto shape = classes::shape_of(map, set.id());
  return classes::is_coded(set.id()) ? lost > shape.tolerates() : lost >= shape.quorum;
}

std::vector<node_id> awaited_sources(const v1::ClusterMap& map, const v1::ReplicaSetRecord& set) {
  std::vector<node_id> all;
  if (set.catching_up().empty()) return all;
  for (const auto& name : set.nodes())
    if (name != set.catching_up() && maps::is_lost(map, name) &&
        !maps::find_member(map, name)->given_up())
      all.push_back(name);
  return all;
}

std::size_t vacancies_in(const v1::ClusterMap& map, const v1::ReplicaSetRecord& set) {
  const std::size_t wanted = classes::class_of(set.id()) == 0 ? map.classes().raised_copies() : 0;
  return wanted == 0 ? 0 : wanted - std::min(wanted, goal_of(set).size());
}

std::size_t voters_wanted(const v1::ClusterMap& map, const v1::PartitionRecord& of) {
  if (!map.has_classes() || maps::is_empty(maps::range_of(of))) return goal_of(of).size();
  auto most = classes::usual_voters(map);
  for (const auto& one : map.classes().voters())
    if (of.id() == 0 || maps::touches(maps::range_of(of), one.bucket_id()))
      most = std::max(most, one.count());
  return most;
}

}  // namespace dunlin::steward
