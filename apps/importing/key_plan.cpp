#include "apps/importing/key_plan.hpp"

#include "messages/replication/rules.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

namespace dunlin::importing {

namespace {

bool are_alike(const version& one, const version& other) {
  return one.etag == other.etag && one.size == other.size && one.modified_ms == other.modified_ms &&
         one.is_marker == other.is_marker;
}

/// Gives places to the copies from `first` on, above `lower` and below `upper`. A place orders the
/// versions of a key. It is near the version's time, as for versions that clients write.
void place_copies(key_plan& plan, std::size_t first, std::uint64_t lower, std::uint64_t upper,
                  const std::set<std::uint64_t>& taken) {
  auto& all = plan.copies;
  for (auto index = first; index < all.size(); ++index) {
    const auto later = all.size() - index;
    lower = std::max(lower + 1, std::min(replication::tick_of_time(all[index].wanted.modified_ms),
                                         upper > later ? upper - later : 0));
    while (taken.contains(lower))
      ++lower;
    if (lower >= upper) {
      plan.conflicts.push_back(
          fmt::format("version {:?} cannot be put below the newer versions", all[index].wanted.id));
      all.resize(index);
      return;
    }
    all[index].place = lower;
  }
}

}  // namespace

key_plan plan_key(const std::vector<version>& in_source, const std::vector<version>& in_cluster) {
  key_plan plan;
  std::map<std::string, const version*> imported;
  std::set<std::uint64_t> taken;
  auto ceiling = UINT64_MAX;
  auto has_own_null = false;
  for (const auto& one : in_cluster) {
    taken.insert(one.place);
    if (!one.id.empty()) {
      imported.emplace(one.id, &one);
      continue;
    }
    ceiling = one.place;
    has_own_null = has_own_null || one.own_id == 0;
  }
  if (ceiling != UINT64_MAX)
    plan.conflicts.emplace_back("a client has written to it in this cluster, and that is kept");

  std::set<std::string> seen;
  std::uint64_t lower = 0;
  std::size_t unplaced = 0;
  for (auto one = in_source.rbegin(); one != in_source.rend(); ++one) {
    if (!seen.insert(one->id).second || (one->is_null() && has_own_null)) continue;
    const auto held = imported.extract(one->id);
    // A version in the wrong order is copied again, like one that has changed.
    if (held && are_alike(*one, *held.mapped()) && held.mapped()->place > lower) {
      place_copies(plan, unplaced, lower, std::min(ceiling, held.mapped()->place), taken);
      unplaced = plan.copies.size();
      lower = held.mapped()->place;
      plan.alike.push_back({*one, *held.mapped()});
    } else {
      plan.copies.push_back({*one, 0, held ? std::optional{*held.mapped()} : std::nullopt});
    }
  }
  place_copies(plan, unplaced, lower, ceiling, taken);
  for (const auto& [id, held] : imported)
    plan.deleted.push_back(*held);
  return plan;
}

}  // namespace dunlin::importing
