#include "actors/partition/leases/node_leases.hpp"
#include "actors/partition/leases/replica_terms.hpp"
#include "actors/partition/machine/catalog.hpp"
#include "apps/assembly/folder_guard.hpp"
#include "apps/assembly/node_inspection.hpp"
#include "apps/assembly/role_starts.hpp"
#include "apps/assembly/seed.hpp"
#include "messages/bucket_hash.hpp"
#include "messages/classes/pins.hpp"
#include "messages/files/manager.hpp"
#include "messages/query_type.hpp"
#include "runtime/disk/path.hpp"
#include "runtime/observe/log.hpp"
#include "runtime/storage/row_memory.hpp"
#include "runtime/storage/sqlite_store.hpp"
#include "runtime/topology/storage_keys.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace dunlin::assembly {

namespace {

const topology::metadata_memory& memory_settings(const node_context& of) {
  return of.cluster.options.sections.get<topology::metadata_memory>();
}

sqlite_options store_options(const node_context& of) {
  sqlite_options options;
  const auto share = memory_settings(of).page_cache / (of.cluster.options.partitions + 1);
  options.cache_bytes = std::max<std::uint64_t>(share, 1u << 20);
  options.adds_checksums = true;
  options.reserve_bytes = disk_reserve(of.ports.storage);
  // Rows that can name pages hold short contents themselves.
  for (const auto& spec : machine::catalog())
    options.long_values[spec.number()] = spec.pages == machine::pages_of::row;
  if (const auto pages = of.options.tuning.state_log_pages; pages > 0) {
    options.log_pages_wanted = pages;
    options.log_pages_a_checkpoint = std::max(pages / 4, 1u);
    options.log_pages_max = options.log_pages_of_copy = 4 * pages;
  }
  return options;
}

result<std::shared_ptr<kv_store>> open_store(disk& storage, const std::string& path,
                                             const sqlite_options& config = {}) {
  auto opened = sqlite_store::open(storage, path, config);
  if (!opened) return opened.error();
  return std::shared_ptr<kv_store>(std::move(*opened));
}

result<std::shared_ptr<kv_store>> open_state(disk& storage, std::uint32_t seat,
                                             const sqlite_options& config) {
  const auto path = state_file(seat);
  if (auto done = storage.make_folder(folder_of(path)); !done) return done.error();
  auto opened = open_store(storage, path, config);
  if (!opened && opened.error() != ec::damaged)  // The replica reports damage.
    log::error("partition.state_not_opened",
               {{"file", path}, {"reason", to_string(opened.error())}});
  return opened;
}

/// What a database file says of itself; not one that is in use.
result<state_place> inspect(disk& storage, const std::string& path) try {
  auto opened = sqlite_store::open(storage, path);
  if (!opened) return opened.error();
  const auto state = stored_state(**opened);
  return state_place{{state.applied_term(), state.applied_index()}, state.tick()};
} catch (const store_error& error) {
  return error.code();
}

state_keeper_actor start_keeper(const node_context& of, const links::page_link_service& link) {
  auto* storage = &of.ports.storage;
  state_keeper_options options;
  options.storage = storage;
  options.bulk = link;
  options.inspect = [storage](const std::string& path) { return inspect(*storage, path); };
  options.path_of = state_file;
  options.install = [storage](partition_id id, const std::string& received) {
    return install(*storage, received, state_file(id));
  };
  options.open = [storage, config = store_options(of)](partition_id id) {
    return open_state(*storage, id, config);
  };
  options.open_received = [storage](const std::string& path) { return open_store(*storage, path); };
  options.reserve_bytes = disk_reserve(*storage);
  options.verify_pause_max = {of.settings, &topology::settings::scrub_interval};
  options.verified_all =
      [&passes = of.ports.counts->counter(
           "dunlin_partition_verifications_total",
           "Passes that have verified the checksums of all replicas of this node")] {
        passes.add();
      };
  if (const auto bytes = of.options.tuning.snapshot_piece_bytes; bytes > 0)
    options.step_bytes = options.piece_bytes = bytes;
  return of.options.own_threads ? of.system.spawn<caf::detached>(state_keeper, std::move(options))
                                : of.system.spawn(state_keeper, std::move(options));
}

/// Of log that each partition keeps for voters that lag: together they leave the node's log room.
std::uint64_t laggard_bytes(const node_context& of) {
  const auto& tuning = of.options.tuning;
  if (tuning.laggard_bytes_max > 0) return tuning.laggard_bytes_max;
  constexpr std::uint64_t most = 32u << 20;
  const auto& cluster = of.cluster.options;
  return std::min(most, cluster.wal_bytes_max / 8 / (cluster.partitions + 1));
}

/// How often the leaders of this node are asked for what (Q24).
std::function<void(const v1::PartitionQuery&)> count_lookups(metrics& into) {
  std::map<std::string_view, counter*> counters;
  for (const auto type : query_types)
    counters[type] = &into.counter("dunlin_partition_lookups_total",
                                   "Reads that leaders of this node have answered",
                                   {{"type", std::string(type)}});
  return [counters](const v1::PartitionQuery& query) {
    if (const auto found = counters.find(type_of(query)); found != counters.end())
      found->second->add();
  };
}

std::function<void(bool)> count_damage(metrics& into, partition_id id) {
  auto& found = into.counter("dunlin_partition_damage_found_total",
                             "Times that a replica of this node has found its metadata damaged");
  return [&into, &found, id](bool damaged) {
    if (damaged) found.add();
    into.gauge("dunlin_partition_damaged", "1 while the replica's metadata is damaged",
               {{"partition", std::to_string(id)}})
        .set(damaged ? 1 : 0);
  };
}

/// Entries must mean to a replica that comes later what they meant to the first ones.
v1::HashRange first_range(const layout& map, const v1::PartitionRecord& is) {
  if (is.id() == 0 || maps::is_as_founded(map)) return maps::range_of(is);
  if (is.id() > map.founded_partitions()) return maps::no_hashes();
  const auto range = range_of(is.id(), map.founded_partitions());
  return maps::hashes(range.first, range.last);
}

/// A partition that comes back to a node has forgotten its votes there, as after an emptied disk.
raft::life_t life_on(std::uint32_t seat, const log_life& disk) {
  if (seat < maps::first_seat) return disk.number;
  return std::max<raft::life_t>(1, bucket_hash(fmt::format("{} {}", disk.number, seat)));
}

/// A queue stores the keys that it passes on, so a pinned partition prefers those beside it.
std::vector<node_id> queues_for(const node_context& of, const layout& map,
                                const v1::PartitionRecord& is) {
  const auto labels = classes::pin_of(map, is);
  auto queues = of.nodes->queues();
  std::erase_if(queues, [&](const auto& name) { return !classes::has_labels(map, labels, name); });
  return queues.empty() ? of.nodes->queues() : queues;
}

replica_duty duty_of(const node_context& of, const layout& map, const v1::PartitionRecord& is) {
  replica_duty duty{is.order(),
                    {is.ordered().begin(), is.ordered().end()},
                    maps::holders(is),
                    maps::has(is.coming(), of.self.name),
                    queues_for(of, map, is)};
  std::erase_if(duty.holders, [&](const node_id& name) { return maps::is_lost(map, name); });
  for (const auto& name : duty.ordered)
    duty.seats[name] = maps::seat_of(is, name);
  return duty;
}

result<partition_replica_actor> start_replica(const node_context& of, const layout& map,
                                              const log_part& log, const database_part& made,
                                              const v1::PartitionRecord& is) {
  const partition_id id = is.id();
  const auto seat = maps::seat_of(is, of.self.name);
  const auto opened = open_state(of.ports.storage, seat, store_options(of));
  if (!opened && opened.error() != ec::damaged) return opened.error();
  const auto store = opened ? *opened : nullptr;
  if (of.options.opened_state) of.options.opened_state(id, store);
  partition_replica_options options;
  options.id = id;
  options.seat = seat;
  options.first_hash = first_range(map, is).first();
  options.last_hash = first_range(map, is).last();
  options.self = of.self.name;
  options.voters.assign(is.nodes().begin(), is.nodes().end());
  options.life = life_on(seat, of.life);
  options.founding = seat < maps::first_seat ? of.life.founding : is.founding();
  options.store = store;
  // Once the node runs, a seat that has no replica yet is new.
  if (log.log) options.recovered = log.log->take_recovered(seat);
  options.writer = log.writer;
  options.keeper = made.keeper;
  options.rest = made.rest;
  options.memory = made.memory;
  const auto mark = read_mark(of.ports.storage, mark_of(state_file(seat)));
  if (!mark) return mark.error();
  options.installed = *mark;
  options.laggard_bytes_max = laggard_bytes(of);
  if (of.options.opened_state)
    options.store_changed = [tell = of.options.opened_state, id](auto store) { tell(id, store); };
  options.peer = [links = of.links, id](const node_id& peer) {
    return links->at<partition_actor>(peer, "partition", id);
  };
  options.leader_known = [leader_known = made.leader_known, id](const node_id& leader,
                                                                std::uint64_t term) {
    leader_known(id, leader, term);
  };
  // A recycled log never fills by itself; the store beside it does.
  options.disk_fullness = [room = of.room] { return room->measure(); };
  options.room_for_objects = [storage = &of.ports.storage, kept = disk_reserve(of.ports.storage)] {
    const auto space = storage->space();
    return space && space->free_bytes > kept ? space->free_bytes - kept : 0;
  };
  options.entry_bytes_max = std::min(options.entry_bytes_max, made.entry_bytes_max);
  options.announcing = announcing_of(of);
  options.announcing.queues = queues_for(of, map, is);
  options.announcing.hops = of.hops;
  options.took_office = [actors = of.actors, id](const auto& leader, const auto& announcer) {
    name_office(*actors, id, leader, announcer);
  };
  options.board = of.board;
  options.damage_changed = count_damage(*of.ports.counts, id);
  options.events_waiting = std::bind_front(made.events_waiting, id);
  if (of.ports.calls) options.holds = of.holds;
  options.went_back = [folder = of.folder](const auto& evidence) { folder->went_back(evidence); };
  options.looked_up = count_lookups(*of.ports.counts);
  const auto& tuning = of.options.tuning;
  if (tuning.entry_bytes_max > 0)
    options.entry_bytes_max = std::min(options.entry_bytes_max, tuning.entry_bytes_max);
  if (tuning.commit_entries_max > 0) options.commit_entries_max = tuning.commit_entries_max;
  if (tuning.client_lifetime.count() > 0) options.client_lifetime = tuning.client_lifetime;
  options.compare_interval = tuning.compare_interval;
  options.release = tuning.release.value_or(newest_release);
  options.inflight_bytes_max = tuning.inflight_bytes_max;
  options.inflight_messages_max = tuning.inflight_messages_max;
  options.clock = of.ports.clock.get();
  options.random = of.ports.random.get();
  options.heartbeat = of.cluster.options.heartbeat;
  options.election = of.cluster.options.election;
  options.read_lease = of.cluster.options.read_lease;
  options.lending = {[links = of.links](const node_id& node) {
                       return links->at<lease_holder_actor>(node, lease_holder_role);
                     },
                     of.ports.counts.get(), made.lent, made.terms};
  options.scrub_interval = {of.settings, &topology::settings::scrub_interval};
  if (of.options.checkpoint_bytes > 0) options.checkpoint_bytes = of.options.checkpoint_bytes;
  if (of.options.observer)
    options.observer = [observe = of.options.observer, id](const raft::raft_core& core,
                                                           const raft::ready& work) {
      observe(id, core, work);
    };
  return of.system.spawn(partition_replica, std::move(options));
}

/// Of partitions that have left: a crash may have come before their replicas had removed them.
void remove_former_seats(const node_context& of, const log_part& log, const database_part& in) {
  std::set<std::string> kept;
  for (const auto& [id, one] : in.replicas->all())
    kept.insert(std::to_string(one.seat));
  for (const auto& [seat, left] : log.log->recovered())
    if (seat < queue::spool_group - 1 && !left.entries.empty())
      caf::anon_send(log.writer, log_compact{seat, left.entries.back().index + 1, left.term});
  auto& storage = of.ports.storage;
  const auto folders = storage.list("partitions");
  for (const auto& name : folders ? *folders : std::vector<std::string>{}) {
    const auto folder = "partitions/" + name;
    const auto files = kept.contains(name) ? ec::refused : storage.list(folder);
    for (const auto& file : files ? *files : std::vector<std::string>{})
      (void)storage.remove(fmt::format("{}/{}", folder, file));
  }
}

}  // namespace

std::map<partition_id, replica_table::hosted> replica_table::all() const {
  const auto lock = std::scoped_lock{guard_};
  return all_;
}

void replica_table::put(partition_id id, hosted one) {
  const auto lock = std::scoped_lock{guard_};
  all_[id] = std::move(one);
}

void replica_table::erase(partition_id id) {
  const auto lock = std::scoped_lock{guard_};
  all_.erase(id);
}

std::string state_file(std::uint32_t seat) {
  return "partitions/" + std::to_string(seat) + "/state.sqlite";
}

std::uint64_t disk_reserve(disk& storage) {
  constexpr std::uint64_t most = 64u << 20;
  const auto space = storage.space();
  return space ? std::min(most, space->total_bytes / 20) : most;
}

using replica_listener = std::function<void(partition_id, const partition_replica_actor&)>;

/// Ends and starts replicas as the map says, which is on disk. `hosted` hears of each, and of one
/// that ends beforehand and without its handle.
static result<void> host_replicas(const node_context& of, const layout& map, const log_part& log,
                                  const database_part& in, const replica_listener& hosted) {
  std::map<partition_id, v1::PartitionRecord> mine;
  for (auto& one : maps::all_partitions(map))
    if (maps::has(maps::holders(one), of.self.name)) mine[one.id()].Swap(&one);
  for (const auto& [id, one] : in.replicas->all()) {
    if (mine.contains(id) && maps::seat_of(mine.at(id), of.self.name) == one.seat) continue;
    of.links->withdraw("partition", id);
    in.replicas->erase(id);
    hosted(id, {});
    caf::anon_send(one.replica, retire{});
  }
  auto running = in.replicas->all();
  for (const auto& [id, is] : mine) {
    auto& one = running[id];
    if (!one.replica) {
      auto replica = start_replica(of, map, log, in, is);
      if (!replica) return replica.error();
      in.replicas->put(id, one = {maps::seat_of(is, of.self.name), std::move(*replica)});
      of.links->serve("partition", id, partition_actor(one.replica));
      hosted(id, one.replica);
    }
    if (!maps::is_as_founded(map)) caf::anon_send(one.replica, duty_of(of, map, is));
  }
  return {};
}

static void keep_lease_confirmer(node_state& node) {
  const auto& of = node.of;
  if (!of.ports.clock->since_boot()) return;
  const auto confirm = [terms = node.database.terms, links = of.links,
                        clock = of.ports.clock](const v1::ConfirmLeases& request) {
    links->tell<lease_holder_actor>(request.from(), lease_holder_role, 0,
                                    terms->confirm(clock->since_boot().value(), request));
  };
  const auto confirmer =
      of.system.spawn([confirm]() -> lease_confirmer_actor::behavior_type { return {confirm}; });
  of.links->serve(lease_confirmer_role, 0, confirmer);
  node.keep("lease confirmer", confirmer);
}

result<void> keep_database(node_state& node) {
  node.database.leader_known =
      [router = node.router, envoy = node.region.envoy, steward = node.steward,
       janitor = node.offered.find<files::manager_actor>("file manager"),
       self = node.of.self.name](partition_id id, const node_id& leader, std::uint64_t term) {
        caf::anon_send(router, leader_news{id, leader, term});
        if (id == 0 && envoy) caf::anon_send(envoy, root_office{leader == self});
        if (id == 0 && steward) caf::anon_send(steward, steward_office{leader == self});
        if (id == 0) caf::anon_send(janitor, files::root_leader{leader == self, term});
      };
  const auto& of = node.of;
  auto& made = node.database;
  made.keeper = start_keeper(of, node.link);
  node.keep("state keeper", made.keeper);
  made.lent = std::make_shared<leases::node_leases>();
  keep_lease_confirmer(node);
  // The rows that are not written yet must fit well into what the disk keeps free.
  made.memory =
      std::make_shared<row_memory>(memory_settings(of).rows, disk_reserve(of.ports.storage) / 4);
  made.entry_bytes_max = node.log.log->entry_bytes_max();
  DUNLIN_ASSERT(of.founded);
  const auto done = host_replicas(of, *of.founded, node.log, made, [](auto, const auto&) {});
  if (done && !maps::is_as_founded(*of.founded)) remove_former_seats(of, node.log, made);
  of.links->on_peer([weak = std::weak_ptr(made.replicas)](const links::peer_event& event) {
    if (const auto replicas = weak.lock(); replicas && !event.up)
      for (const auto& [id, one] : replicas->all())
        caf::anon_send(one.replica, link_lost{event.node});
  });
  if (done) node.keep("layout seeker", start_asking(node.of, node.router));
  return done;
}

void hand_over_leaderships(node_state& node) {
  for (const auto& [id, one] : node.database.replicas->all())
    caf::anon_send(one.replica, step_aside{});
}

result<void> rehost(node_state& node, const map_change& change) {
  return host_replicas(node.of, change.map, node.log, node.database,
                       [&](partition_id id, const auto& replica) {
                         caf::anon_send(node.manager, replica_hosted{id, replica});
                         if (replica) name_replica(*node.of.actors, id, replica);
                       });
}

}  // namespace dunlin::assembly
