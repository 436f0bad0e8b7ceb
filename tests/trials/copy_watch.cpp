#include "tests/trials/copy_watch.hpp"

#include "messages/cluster_map.hpp"
#include "messages/page_id.hpp"
#include "runtime/observe/reached.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace dunlin::testkit {

namespace {

constexpr int anchor_objects = 8;
constexpr std::size_t anchor_bytes = 17'000;  // too many for a row

}  // namespace

void copy_watch::begin() {
  const auto through = cluster_.access_nodes().front();
  cluster_.call(through, "PUT", "/anchors");
  for (auto i = 0; i < anchor_objects; ++i)
    cluster_.call(through, "PUT", fmt::format("/anchors/anchor-{}", i), {},
                  std::string(anchor_bytes, 'a'));
  cluster_.time().run_for(std::chrono::milliseconds(300));
  for (std::uint32_t set = 0; set < cluster_.topology().options.replica_sets; ++set) {
    const auto nodes = cluster_.replica_set_nodes(set);
    const auto pages = cluster_.pages(nodes.front());
    const auto held = pages->list(set, "", 100);
    for (const auto& one : held ? *held : std::vector<extents::held_page>{}) {
      if (const auto item = pages->item_of(one.page); !item || !item->key.starts_with("anchor-"))
        continue;
      auto& made = anchors_.emplace_back(anchor{one.page, set, {nodes.begin(), nodes.end()}});
      for (const auto& name : nodes)
        if (cluster_.pages(name)->holds(one.page)) made.owing.insert(name);
    }
  }
}

void copy_watch::look() {
  if (anchors_.empty()) return;
  const auto map = cluster_.layout();
  for (const auto& name : cluster_.nodes()) {
    if (maps::is_lost(map, name)) ever_lost_.insert(name);
    // A disk that has met an error is left out, with its pages.
    if (name == unlucky_ || cluster_.disk_may_fail(name)) ever_failing_.insert(name);
  }
  for (auto& one : anchors_) {
    std::erase_if(one.owing, [&](const node_id& name) { return ever_failing_.contains(name); });
    follow(map, one);
    check(one);
  }
}

// Nobody waits for the pages of a node that is taken for lost.
void copy_watch::follow(const v1::ClusterMap& map, anchor& one) const {
  const auto* set = maps::find_set(map, one.set);
  if (set == nullptr) return;
  const auto was_given = std::ranges::any_of(
      one.owing, [&](const node_id& name) { return !ever_lost_.contains(name); });
  const std::set<node_id> nodes{set->nodes().begin(), set->nodes().end()};
  for (const auto& name : nodes)
    if (was_given && !one.nodes.contains(name) && !ever_failing_.contains(name)) {
      DUNLIN_REACHED("trial.anchor_moved");
      one.owing.insert(name);
    }
  std::erase_if(one.owing, [&](const node_id& name) { return !nodes.contains(name); });
  one.nodes = nodes;
}

void copy_watch::check(anchor& one) {
  std::erase_if(one.owing, [&](const node_id& name) {
    const auto pages = cluster_.pages(name);
    if (!pages || pages->holds(one.page)) return false;
    if (cluster_.disk(name).is_down()) return false;  // the power has failed under this look
    // A start in which the power fails again opens no disk.
    if (std::ranges::any_of(pages->status().disks, &extents::disk_status::away)) return false;
    mistakes_.push_back(fmt::format("at {:.3f} s {} lacks page {} of its set {}",
                                    std::chrono::duration<double>(cluster_.time().now()).count(),
                                    name, page_text(one.page), one.set));
    return true;
  });
}

}  // namespace dunlin::testkit
