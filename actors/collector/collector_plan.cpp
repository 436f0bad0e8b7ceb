#include "actors/collector/collector_plan.hpp"

#include "messages/classes/classes.hpp"
#include "messages/cluster_map.hpp"
#include "messages/majority.hpp"
#include "messages/page_id.hpp"
#include "runtime/observe/planted.hpp"

#include <algorithm>
#include <utility>

namespace dunlin::collector {

std::set<node_id> storage_nodes(const v1::ClusterMap& map) {
  std::set<node_id> nodes;
  for (const auto& set : map.replica_sets())
    nodes.insert(set.nodes().begin(), set.nodes().end());
  return nodes;
}

std::vector<partition_id> turn(const v1::ClusterMap& map, const node_id& self,
                               std::uint64_t round) {
  const auto nodes = storage_nodes(map);
  const auto found = nodes.find(self);
  std::vector<partition_id> mine;
  if (found == nodes.end()) return mine;
  const auto index = static_cast<std::uint64_t>(std::distance(nodes.begin(), found));
  const auto is_mine = [&](partition_id id) { return (id + round) % nodes.size() == index; };
  if (is_mine(0)) mine.push_back(0);
  for (const auto& partition : map.partitions())
    if (is_mine(partition.id())) mine.push_back(partition.id());
  return mine;
}

std::vector<std::uint32_t> sets_of(const v1::ClusterMap& map, const node_id& self) {
  std::vector<std::uint32_t> sets;
  for (const auto& set : map.replica_sets())
    if (std::find(set.nodes().begin(), set.nodes().end(), self) != set.nodes().end())
      sets.push_back(set.id());
  std::sort(sets.begin(), sets.end());
  return sets;
}

std::uint64_t pages_of(const v1::PageRun& run) {
  if (run.page_bytes() == 0 || run.length() == 0) return 0;
  return (run.length() - 1) / run.page_bytes() + 1;
}

v1::ForgetGarbage garbage_plan::forget(const std::set<node_id>& freed) const {
  v1::ForgetGarbage command;
  for (const auto& row : rows)
    if (std::includes(freed.begin(), freed.end(), row.nodes.begin(), row.nodes.end()))
      command.add_ticks(row.tick);
  return command;
}

using places = std::map<std::uint32_t, std::vector<node_id>>;

/// Nothing waits for a lost node that is on its way out: should it return, it asks what is named.
static std::vector<node_id> freeing_nodes(const v1::ClusterMap& map,
                                          const v1::ReplicaSetRecord& set) {
  auto all = maps::holders(set);
  std::erase_if(all, [&](const node_id& name) {
    return !maps::has(set.nodes(), name) && maps::is_lost(map, name);
  });
  return all;
}

/// Whether every run's replica set is known, or has ended with its class.
static bool placed(const v1::Layout& layout, const places& sets, const v1::ClusterMap& map) {
  return std::ranges::all_of(layout.runs(), [&](const v1::PageRun& run) {
    return sets.contains(run.replica_set()) ||
           maps::class_state(map, run.replica_set()) == v1::StorageClass::REMOVED;
  });
}

static void add(garbage_plan& plan, const v1::GarbageRecord& garbage, places& sets) {
  auto& row = plan.rows.emplace_back();
  row.tick = garbage.tick();
  for (const auto& run : garbage.layout().runs())
    for (const auto& node : sets[run.replica_set()]) {
      row.nodes.insert(node);
      auto& range = *plan.by_node[node].add_ranges();
      range.set_first_page(run.first_page());
      range.set_pages(pages_of(run));
    }
}

garbage_plan plan_garbage(const v1::QueryReply& listed, const v1::ClusterMap& map,
                          std::int64_t due_ms, std::size_t ranges_max) {
  places sets;
  for (const auto& set : map.replica_sets())
    std::ranges::move(freeing_nodes(map, set),
                      std::back_inserter(sets[classes::first_column(set.id())]));
  garbage_plan plan;
  plan.more = listed.truncated();
  std::size_t ranges = 0;
  for (const auto& garbage : listed.garbage()) {
    // Rows are as old as their ticks say, so that all behind the first young one are young.
    plan.more = plan.more && garbage.since_ms() <= due_ms;
    if (garbage.since_ms() > due_ms) break;
    if (ranges >= ranges_max) {
      plan.more = true;
      break;
    }
    plan.last_tick = garbage.tick();
    if (garbage.has_debt()) {
      if (!garbage.debt().runs().empty()) plan.debts.push_back(garbage.debt());
      plan.rows.emplace_back().tick = garbage.tick();
      continue;
    }
    // Only access nodes have the keys of external stores. No row mixes their pages with others.
    if (std::ranges::any_of(garbage.layout().runs(), classes::is_external,
                            &v1::PageRun::replica_set))
      continue;
    if (!placed(garbage.layout(), sets, map)) {
      ++plan.unplaced;
      continue;
    }
    ranges += static_cast<std::size_t>(garbage.layout().runs_size());
    add(plan, garbage, sets);
  }
  return plan;
}

std::vector<held_item> group(const v1::ListPagesReply& listed, std::uint32_t replica_set,
                             const std::string& before) {
  std::map<std::string, held_item> items;
  for (const auto& page : listed.pages()) {
    if (page.item().bucket_id().empty() || page.page().size() != page_id_bytes) continue;
    auto& held = items[page.item().SerializeAsString()];
    held.item = page.item();
    held.replica_set = replica_set;
    held.pages.push_back(page.page());
  }
  std::vector<held_item> groups;
  for (auto& [name, held] : items) {
    std::sort(held.pages.begin(), held.pages.end());
    held.goes_on = name == before;
    groups.push_back(std::move(held));
  }
  return groups;
}

std::vector<held_item> take_misfiled(held_item& held, const v1::ListPagesReply& headers) {
  const auto hinted = held.item.SerializeAsString();
  held.pages.clear();
  held.is_verified = true;
  std::vector<held_item> others;
  for (auto& one : group(headers, held.replica_set)) {
    if (one.item.SerializeAsString() == hinted) {
      held.pages = std::move(one.pages);
      continue;
    }
    // The sweep may have counted this item already, and a second count would loosen the brake.
    one.goes_on = one.is_verified = true;
    others.push_back(std::move(one));
  }
  return others;
}

std::uint32_t held_item::named_set() const {
  return planted(bug::fence_by_own_column) ? replica_set : classes::first_column(replica_set);
}

static constexpr std::uint32_t parts_at_once = 1000;

v1::RoutedQuery ask_about(const held_item& held, std::uint32_t parts_after) {
  const auto& item = held.item;
  v1::RoutedQuery wish;
  wish.mutable_route()->set_bucket_id(item.bucket_id());
  if (item.upload_id().empty()) {
    auto& query = *wish.mutable_query()->mutable_get_object();
    query.set_bucket_id(item.bucket_id());
    query.set_key(item.key());
    query.mutable_pages()->set_replica_set(held.named_set());
    query.mutable_pages()->set_first(held.pages.front());
    query.mutable_pages()->set_last(held.pages.back());
    return wish;
  }
  auto& query = *wish.mutable_query()->mutable_list_parts();
  query.set_bucket_id(item.bucket_id());
  query.set_key(item.key());
  query.set_upload_id(item.upload_id());
  query.set_after(parts_after);
  query.set_items_max(parts_at_once);
  return wish;
}

bool says_what_is_named(const v1::QueryReply& answer) {
  switch (answer.status()) {
    case v1::CommandReply::OK:
    case v1::CommandReply::NO_SUCH_KEY:
    case v1::CommandReply::NO_SUCH_UPLOAD:
    case v1::CommandReply::SEALED: return true;
    default: return false;
  }
}

void keep_named(held_item& held, const v1::Layout& layout) {
  for (const auto& run : layout.runs()) {
    if (run.replica_set() != held.named_set()) continue;
    if (run.first_page().size() != page_id_bytes) continue;
    std::erase_if(held.pages, [&](const std::string& page) {
      const auto distance = page_distance(run.first_page(), page);
      return distance && *distance < pages_of(run);
    });
  }
}

v1::FencePages fence(const held_item& held) {
  v1::FencePages command;
  *command.mutable_item() = held.item;
  const std::string* before = nullptr;
  for (const auto& page : held.pages) {
    if (before != nullptr && page_distance(*before, page) == 1u) {
      auto& run = *command.mutable_runs()->rbegin();
      run.set_length(run.length() + 1);
    } else {
      auto& run = *command.add_runs();
      run.set_replica_set(held.named_set());
      run.set_first_page(page);
      run.set_page_bytes(1);
      run.set_length(1);
    }
    before = &page;
  }
  return command;
}

v1::FreePages free(const held_item& held) {
  v1::FreePages wish;
  const auto runs = fence(held);
  for (const auto& run : runs.runs()) {
    auto& range = *wish.add_ranges();
    range.set_first_page(run.first_page());
    range.set_pages(run.length());
  }
  return wish;
}

v1::RoutedQuery ask_about_fences(const held_item& held) {
  v1::PartitionQuery query;
  *query.mutable_get_fences() = fence(held);
  v1::RoutedQuery wish;
  wish.mutable_route()->set_bucket_id(held.item.bucket_id());
  *wish.mutable_query() = majority::of_replicas(std::move(query));
  return wish;
}

held_item take_unconfirmed(held_item& held, const v1::QueryReply& all) {
  const auto asked = fence(held);
  held_item unconfirmed{held.item, held.replica_set, {}};
  auto page = 0U;
  const auto pages = std::exchange(held.pages, {});
  for (int run = 0; run < asked.runs_size(); ++run) {
    const auto is_confirmed = majority::confirms(
        all, [&](const auto& one) { return run < one.fenced_size() && one.fenced(run); });
    for (auto left = asked.runs(run).length(); left > 0; --left)
      (is_confirmed ? held : unconfirmed).pages.push_back(pages[page++]);
  }
  return unconfirmed;
}

v1::FreePages unkept(const v1::FencePages& asked, const v1::CommandReply& answer) {
  v1::FreePages free;
  const bool all = answer.status() == v1::CommandReply::OK;
  const bool some =
      answer.status() == v1::CommandReply::REFERENCED && answer.kept_size() == asked.runs_size();
  for (int i = 0; i < asked.runs_size(); ++i) {
    if (!all && !(some && !answer.kept(i))) continue;
    auto& range = *free.add_ranges();
    range.set_first_page(asked.runs(i).first_page());
    range.set_pages(asked.runs(i).length());
  }
  return free;
}

bool is_half_deleted(const v1::BucketRecord& bucket, std::int64_t since_ms) {
  return bucket.state() == v1::BucketRecord::DELETING && bucket.deleting_ms() <= since_ms;
}

}  // namespace dunlin::collector
