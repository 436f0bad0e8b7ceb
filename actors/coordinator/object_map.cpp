#include "actors/coordinator/object_map.hpp"

#include "messages/page_id.hpp"

namespace dunlin {

object_map::object_map(std::shared_ptr<const v1::ClusterMap> of) : whole(std::move(of)) {
  using namespace classes;
  for (const auto& set : whole->replica_sets())
    if (const auto id = set.id(); column_of(id) == 0)
      sets_[set_id(class_of(id), kind_of(id))].push_back({id, nodes_of(*whole, id)});
  for (const auto& one : whole->classes().all())
    if (const auto id = set_id(one.id(), set_kind::external); one.has_store())
      sets_[id].push_back({id, {one.name()}});
}

std::optional<replica_set> object_map::place(const v1::Placement& wish,
                                             const classes::write_plan& plan, std::uint64_t length,
                                             const std::set<node_id>& up,
                                             const std::set<std::uint32_t>& tried,
                                             std::uint64_t random,
                                             const std::set<node_id>& slow) const {
  using classes::set_kind;
  const auto choose = [&](std::uint32_t class_id, set_kind kind) {
    const auto found = sets_.find(classes::set_id(class_id, kind));
    return found == sets_.end() ? std::nullopt : choose_set(found->second, up, tried, random, slow);
  };
  const auto kind = plan.kind_for(length);
  auto chosen = choose(plan.class_id, kind);
  if (wish.complete() || kind == set_kind::copies) return chosen;
  if (kind == set_kind::external)
    return chosen || !wish.spills() ? chosen
                                    : choose(whole->classes().default_id(), set_kind::copies);
  if (!chosen || !tried.empty()) return choose(plan.class_id, set_kind::copies);
  // Copies need a smaller quorum, so they avoid a few slow nodes. If most are slow, nothing does.
  const auto slow_ones = count_among(chosen->nodes, slow);
  const auto avoided = 2 * slow_ones < std::ssize(chosen->nodes) ? slow_ones : 0;
  const auto has_quorum =
      count_among(chosen->nodes, up) - avoided >= classes::shape_of(*whole, chosen->id).quorum;
  return has_quorum ? chosen : choose(plan.class_id, set_kind::copies);
}

result<std::vector<resolved_run>> object_map::resolve(const v1::Layout& layout) const {
  std::vector<resolved_run> runs;
  for (const auto& run : layout.runs()) {
    if (run.first_page().size() != page_id_bytes || run.page_bytes() == 0) return ec::unsupported;
    const auto id = run.replica_set();
    runs.push_back({id, {}, run.first_page(), run.page_bytes(), run.length()});
    const auto* of = classes::find_class(*whole, classes::class_of(id));
    // Stripes and stores fail over by themselves, so the read core sees one source.
    if (of && classes::kind_of(id) != classes::set_kind::copies)
      runs.back().nodes = {of->name()};
    else if (const auto* set = maps::find_set(*whole, id))
      runs.back().nodes = maps::sources(*set);
    else
      return of ? ec::not_found : ec::unavailable;
  }
  return runs;
}

}  // namespace dunlin
