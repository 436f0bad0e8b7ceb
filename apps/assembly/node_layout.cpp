#include "apps/assembly/node_layout.hpp"

#include "actors/placement/agent/warden.hpp"
#include "apps/assembly/nodes_status.hpp"
#include "apps/assembly/role_starts.hpp"
#include "messages/classes/classes.hpp"
#include "runtime/observe/log.hpp"
#include "runtime/topology/map_size.hpp"
#include "runtime/topology/pool_keys.hpp"

#include <caf/send.hpp>

#include <algorithm>

namespace dunlin::assembly {

namespace {

void add_set_groups(const layout& map, v1::Roster& to) {
  std::map<std::tuple<std::uint32_t, std::vector<node_id>, bool>, v1::SetGroup*> groups;
  for (const auto& set : map.replica_sets()) {
    if (classes::is_external(set.id()) || classes::column_of(set.id()) != 0) continue;
    auto nodes = classes::nodes_of(map, set.id());
    std::ranges::sort(nodes);
    const auto class_id = classes::class_of(set.id());
    // A node that catches up lacks pages, so readers need another one beside it.
    const auto lags = !set.catching_up().empty();
    auto& group = groups[{classes::set_id(class_id, classes::kind_of(set.id())), nodes, lags}];
    if (group == nullptr) {
      const auto* of = classes::find_class(map, class_id);
      const auto shape = classes::shape_of(map, set.id());
      group = to.add_sets();
      group->set_storage_class(of ? of->name() : std::string(classes::base_name));
      group->mutable_nodes()->Assign(nodes.begin(), nodes.end());
      group->set_needed(shape.needed + (lags ? 1 : 0));
      group->set_quorum(shape.quorum);
      group->set_coded(classes::is_coded(set.id()));
    }
    group->set_count(group->count() + 1);
  }
}

v1::Roster roster_of_holders(const layout& map, const node_id& self) {
  auto holders = maps::partition_holders(map);
  holders.merge(maps::set_holders(map));
  v1::Roster roster;
  roster.mutable_holders()->Assign(holders.begin(), holders.end());
  // The list grows with the cluster, and without these nodes the cluster is down anyway.
  if (maps::has(map.root_nodes(), self)) add_set_groups(map, roster);
  return roster;
}

/// Half an entry: the command has to fit beside the last row.
std::uint32_t range_page_bytes(const node_context& of) {
  auto entry = topology::entry_bytes_max(of.cluster.options);
  if (const auto tuned = of.options.tuning.entry_bytes_max; tuned > 0)
    entry = std::min<std::uint64_t>(entry, tuned);
  return static_cast<std::uint32_t>(entry / 2);
}

}  // namespace

std::vector<partition_id> node_context::partition_ids() const {
  std::vector<partition_id> all{0};
  if (const auto newest = map->get())
    for (const auto& one : newest->partitions())
      all.push_back(one.id());
  else
    for (partition_id id = 1; id <= cluster.options.partitions; ++id)
      all.push_back(id);
  return all;
}

void link_with(const node_context& of, const topology::node& peer) {
  if (peer.name == of.self.name) return;
  if (of.ports.learn) of.ports.learn(peer);
  of.links->add_peer(peer.name);
  log::info("node.joined", {{"peer", peer.name}, {"control", peer.control.text()}});
}

void post_map(const node_context& of, const layout& map) {
  for (const auto& peer : of.nodes->follow(map))
    link_with(of, peer);
  of.map->post(std::make_shared<const layout>(map));
  if (of.nodes->is_removed(of.self.name))
    of.board->post(
        "removed", notices::kind::warning,
        "it has been removed from the cluster: stop it, and delete it from the topology file");
  else
    of.board->withdraw("removed");
}

// Without replicas nothing depends on the file: the next survey brings the map again.
void recall_map(const node_context& of) {
  auto kept = of.founded;
  if (!of.self.roles.contains(topology::role::database))
    if (auto read = read_layout(of.ports.storage)) kept = std::move(*read);
  if (kept && !maps::is_as_founded(*kept)) post_map(of, *kept);
}

static topology::healing healing_in(const topology::settings& now) {
  return now.sections.get<topology::healing_keys>().in_force();
}

/// Else a node that is to be lost after seconds would be so after twenty.
static std::chrono::milliseconds rest_of_steward(std::chrono::milliseconds shortest,
                                                 std::chrono::milliseconds longest,
                                                 const topology::settings& now) {
  if (const auto span = healing_in(now).lost_after; span.count() > 0)
    longest = std::min(longest, std::max(span / 4, shortest));
  for (const auto& pool : now.sections.get<topology::pool_list>())
    longest = std::min(longest, std::max(pool.grow_after / 4, shortest));
  return longest;
}

result<void> keep_steward(node_state& node) {
  const auto& of = node.of;
  steward_options options;
  options.self = of.self.name;
  options.router = node.router;
  options.discovery = node.discovery;
  options.warden_at = [links = of.links](const node_id& name) {
    return links->at<warden_actor>(name, "warden");
  };
  options.peers = [links = of.links] {
    std::map<node_id, steward_options::peer> all;
    for (const auto& peer : links->peers())
      if (peer.connected) all[peer.node] = {peer.incarnation, peer.idle};
    return all;
  };
  options.members = [nodes = of.nodes] {
    std::vector<v1::Member> all;
    for (const auto& one : nodes->all())
      all.push_back(to_member(one));
    return all;
  };
  options.map = of.map;
  options.board = of.board;
  options.counts = of.ports.counts;
  options.healing = {of.settings, healing_in};
  options.classes = {of.settings, declared_classes};
  options.budget = {of.settings, &topology::settings::repair_per_second};
  options.page_bytes = range_page_bytes(of);
  if (const auto given = of.options.tuning.survey_interval; given.count() > 0)
    options.rest_interval = given;
  const auto rest = options.rest_interval();
  options.ranges = {.busy_for = 6 * rest, .calm_for = 60 * rest};
  options.rest_interval = {of.settings,
                           std::bind_front(rest_of_steward, options.busy_interval, rest)};
  options.pools = {of.settings, section_of<topology::pool_list>};
  options.clock = of.ports.clock;
  options.access_nodes = [nodes = of.nodes] {
    std::set<node_id> all;
    for (const auto& one : nodes->all())
      if (one.leg) all.insert(one.name);
    return all;
  };
  node.steward = spawn_steward(of.system, std::move(options));
  node.keep_and_offer<steward_actor>("steward", node.steward);
  return {};
}

result<void> keep_warden(node_state& node) {
  const auto& of = node.of;
  warden_options options;
  options.fixed.set_release(of.release());
  options.fixed.set_database(node.database.keeper != nullptr);
  options.fixed.set_storage(node.storage.carrier != nullptr);
  options.fixed.set_has_ssd(
      std::ranges::count(of.self.disks, of.self.folder, &topology::page_folder::path) == 0);
  for (const auto& disk : of.self.disks)
    if (!disk.drain) disk.slow ? options.fixed.set_has_hdd(true) : options.fixed.set_has_ssd(true);
  options.map = of.map;
  options.follow = node.on_map;
  options.replicas = [table = node.database.replicas] {
    std::map<partition_id, partition_actor> all;
    for (const auto& [id, one] : table->all())
      all.emplace(id, one.replica);
    return all;
  };
  options.pass_lead = [table = node.database.replicas](const v1::Lead& lead) {
    const auto all = table->all();
    if (const auto found = all.find(lead.partition()); found != all.end())
      caf::anon_send(found->second.replica, step_aside{lead.successor()});
  };
  options.free_bytes = [disk = &of.ports.storage, kept = disk_reserve(of.ports.storage)] {
    const auto space = disk->space();
    return space && space->free_bytes > kept ? space->free_bytes - kept : 0;
  };
  options.carrier = node.storage.carrier;
  options.reports_load = {of.settings, [](const topology::settings& now) {
                            return !now.sections.get<topology::pool_list>().empty();
                          }};
  options.admission = node.balance.admission;
  options.balancer = node.balance.balancer;
  options.detached = of.options.own_threads;
  auto warden = spawn_warden(of.system, std::move(options));
  of.links->serve("warden", 0, warden);
  node.keep("warden", warden);
  return {};
}

std::function<std::optional<v1::Roster>()> roster_teller(const node_context& of) {
  const auto& self = of.self.name;
  const auto founded =
      of.founded ? std::optional{roster_of_holders(*of.founded, self)} : std::nullopt;
  return [board = of.map, founded, self]() -> std::optional<v1::Roster> {
    const auto map = board->get();
    if (!map) return founded;
    auto roster = roster_of_holders(*map, self);
    roster.set_epoch(map->epoch());
    for (const auto& one : map->members())
      if (one.state() == v1::Member::REMOVED)
        roster.add_removed(one.name());
      else if (one.state() == v1::Member::DRAINED && !one.pool().empty() &&
               !maps::has(roster.holders(), one.name()))
        roster.add_spares(one.name());
    for (const auto& one : map->members())
      if (one.state() == v1::Member::DRAINED || one.state() == v1::Member::LEAVING)
        roster.add_drained(one.name());
    for (const auto& one : map->partitions())
      if (!maps::is_empty(maps::range_of(one))) roster.add_partitions(one.id());
    return roster;
  };
}

void tell_steward(node_state& node, const settings_change& /*change*/) {
  caf::anon_send(node.steward, steward_wake{});
}

result<void> wake_steward(node_state& node, const map_change&) {
  caf::anon_send(node.steward, steward_wake{});
  return {};
}

}  // namespace dunlin::assembly
