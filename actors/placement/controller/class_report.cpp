// What operators are told about storage classes.
#include <fmt/ranges.h>

#include "actors/placement/controller/class_plan.hpp"
#include "actors/placement/controller/range_plan.hpp"
#include "messages/disk_space.hpp"

namespace dunlin::steward {
namespace {

/// Returns the silent nodes of the sets that cannot be read.
std::set<node_id> count_sets(const v1::ClusterMap& draft, const survey& said,
                             std::uint32_t class_id, v1::ClassState& state) {
  std::set<node_id> missed;
  for (const auto& set : draft.replica_sets()) {
    if (classes::class_of(set.id()) != class_id) continue;
    for (const auto& name : maps::holders(set))
      if (const auto* held = said.held(name, set.id()))
        state.set_raw_bytes(state.raw_bytes() + held->bytes());
    if (classes::column_of(set.id()) != 0) continue;
    auto silent = classes::nodes_of(draft, set.id());
    std::erase_if(silent, [&](const node_id& name) { return said.of(name) != nullptr; });
    const auto left = static_cast<int>(classes::shape_of(draft, set.id()).tolerates()) -
                      static_cast<int>(silent.size());
    state.set_tolerates_now(std::min(state.tolerates_now(), left));
    if (left < 0) missed.insert(silent.begin(), silent.end());
  }
  return missed;
}

void report_class(const v1::ClusterMap& draft, const survey& said, const v1::StorageClass& of,
                  v1::LayoutReport& to) {
  const auto shape = classes::shape_of(of, classes::main_kind(of));
  auto& state = *to.add_classes();
  state.set_name(of.name());
  state.set_description(classes::describe(of));
  state.set_is_default(of.id() == draft.classes().default_id());
  for (const auto& tier : draft.classes().tiers())
    if (tier.class_name() == of.name()) state.add_storage_classes(tier.storage_class());
  state.set_external(of.has_store());
  state.set_overhead(static_cast<double>(shape.width) / shape.needed);
  state.set_tolerates(shape.tolerates());
  state.set_tolerates_now(static_cast<int>(shape.tolerates()));
  for (const auto& one : draft.members()) {
    if (of.has_store() || !takes_sets(one) || !classes::has_labels(of, one)) continue;
    state.set_nodes(state.nodes() + 1);
    if (const auto* holds = said.of(one.name())) {
      state.set_capacity(state.capacity() + holds->page_capacity());
      state.set_background_room(state.background_room() +
                                background_room(holds->page_room(), holds->page_capacity()));
    }
  }
  const auto missed = count_sets(draft, said, of.id(), state);
  state.set_state(std::cmp_less(state.tolerates_now(), state.tolerates()) ? "degraded" : "ok");
  if (of.state() == v1::StorageClass::REMOVING) state.set_state("removing");
  if (missed.empty()) return;
  state.set_state("unreadable");
  if (of.id() != 0)
    to.add_troubles(fmt::format(
        "data of class {} cannot be read without {}: `dunlin policy show` counts them for a bucket",
        of.name(), fmt::join(missed, ", ")));
}

}  // namespace

void report_classes(const v1::ClusterMap& draft, const survey& said, v1::LayoutReport& to) {
  for (const auto& one : classes::all_classes(draft))
    if (one.state() != v1::StorageClass::REMOVED) report_class(draft, said, one, to);
  for (const auto id : misplaced_classes(draft))
    to.add_troubles(
        fmt::format("some sets of class {} break its placement rule, and no node can take them",
                    classes::find_class(draft, id)->name()));
  for (const auto& one : draft.partitions())
    if (!follows_pin(draft, one))
      to.add_troubles(fmt::format(
          "partition {} is pinned to {}, but too few database nodes with these labels can take it",
          one.id(), fmt::join(classes::pin_of(draft, one), ", ")));
  if (!missing_borders(draft).empty() && draft.partitions_size() >= partitions_max)
    to.add_troubles(fmt::format("a bucket cannot be pinned, because the cluster has {} partitions",
                                partitions_max));
  const auto is_short = [&](const auto& one) { return vacancies_in(draft, one) > 0; };
  if (std::ranges::any_of(draft.replica_sets(), is_short))
    to.add_troubles(fmt::format("class {} wants {} copies, but too few storage nodes can take them",
                                classes::base_name, classes::base_copies(draft)));
  for (const auto& one : maps::all_partitions(draft))
    if (const auto wanted = voters_wanted(draft, one);
        goal_of(one).size() < wanted &&
        std::cmp_less(std::ranges::count_if(draft.members(), takes_partitions), wanted))
      return to.add_troubles(
          fmt::format("{} wants {} metadata copies, but there are too few database nodes",
                      wanted > classes::usual_voters(draft) ? "a bucket" : "the cluster", wanted));
}

}  // namespace dunlin::steward
