#include "apps/assembly/node.hpp"

#include "actors/node_manager/node_manager.hpp"
#include "actors/partition_router/partition_router.hpp"
#include "apps/assembly/incarnation.hpp"
#include "apps/assembly/node_desk.hpp"
#include "apps/assembly/node_discovery.hpp"
#include "apps/assembly/node_folder.hpp"
#include "apps/assembly/node_inspection.hpp"
#include "apps/assembly/node_layout.hpp"
#include "apps/assembly/node_parts.hpp"
#include "apps/assembly/node_regions.hpp"
#include "apps/assembly/nodes_status.hpp"
#include "apps/assembly/seed.hpp"
#include "messages/cache_types.hpp"
#include "messages/services.hpp"
#include "runtime/observe/log.hpp"

#include <fmt/format.h>
#include <caf/event_based_actor.hpp>

#include <algorithm>
#include <atomic>

namespace dunlin::assembly {

namespace {

using topology::role;

using join_desk = node_desk<node>;

/// Of one who would join.
joiner joiner_at(std::shared_ptr<join_desk> desk) {
  return [desk = std::move(desk)](const node_id& name, const std::string& about) {
    desk->with([&](node* at) {
      if (!at) return;
      const auto comes = parse_node(about);
      if (!comes || comes->name != name || !at->add_node(*comes))
        log::warn("node.join_refused",
                  {{"node", name}, {"reason", "it is known with other keys, or would hold data"}});
    });
  };
}

class running_node final : public node {
public:
  running_node(node_context context, std::shared_ptr<join_desk> joins)
      : of_(std::move(context)), joins_(std::move(joins)) {}
  ~running_node() override { stop(); }

  result<void> start() {
    if (auto done = open_log(of_, log_); !done) return done;
    if (auto done = find_home(); !done) return done;
    if (auto done = claim_folder(of_); !done) return done;
    recall_map(of_);
    start_router();
    keep("folder keeper", start_folder_keeper(of_, router_));
    keep("recovery", recovery_ = start_recovery(of_, database_));
    keep("discovery", discovery_ = start_discovery(of_, joiner_at(joins_)));
    if (asks_others()) {
      keep("layout seeker", start_asking(of_, router_));
      start_manager();
      return of_.links->start();
    }
    region_ = start_region(of_, router_);
    keep("envoy", region_.envoy);
    keep("steward", steward_ = start_steward(of_, router_, discovery_));
    link_ = of_.system.spawn(links::page_link, of_.self.name, &of_.ports.bulk);
    keep("page link", link_);
    auto opened = start_log(of_, log_);
    keep("log writer", log_.writer);
    if (!opened) return opened;
    if (has(role::database)) {
      database_.leader_known = [router = router_, envoy = region_.envoy, steward = steward_,
                                self = of_.self.name](partition_id id, const node_id& leader,
                                                      std::uint64_t term) {
        caf::anon_send(router, leader_news{id, leader, term});
        if (id == 0 && envoy) caf::anon_send(envoy, root_office{leader == self});
        if (id == 0 && steward) caf::anon_send(steward, steward_office{leader == self});
      };
      auto done = start_database(of_, link_, log_, database_);
      keep("state keeper", database_.keeper);
      if (!done) return done;
      keep("layout seeker", start_asking(of_, router_));
    }
    keep_caches();
    if (has(role::queue)) keep("message queue", queue_ = start_queue(of_, router_, log_));
    if (const auto log = std::exchange(log_.log, nullptr)) log->release_recovered();
    if (has(role::storage)) {
      auto done = start_storage(of_, link_, map_for(services::background), storage_);
      keep_storage();
      if (!done) return done;
      keep("page door", door_ = start_page_door(of_, storage_.service.node, link_, router_));
    }
    auto bulk = start_bulk(of_, storage_, database_);
    if (!bulk) return bulk.error();
    keep("page server", *bulk);
    if (has(role::access)) access_ = start_access(of_, router_, link_, caches_, storage_, region_);
    keep("coordinator", access_.coordinator);
    keep("porter", access_.porter);
    keep("access node", access_.entry);
    keep_balance();
    keep_warden();
    start_manager();
    return listen();
  }

  node_manager_actor manager() const override { return manager_; }
  node_manager_actor manager_of(const node_id& name) const override {
    return of_.links->at<node_manager_actor>(name, "node_manager");
  }
  cache_control_actor caches() const override { return manager_; }
  coherence_sampler_actor sampler() const override { return caches_.sampler; }
  balance_roles balance() const override {
    return {router_, balance_.source, balance_.admission, balance_.balancer};
  }
  discovery_actor discovery() const override { return discovery_; }
  recovery_actor recovery() const override { return recovery_; }
  porter_actor porter() const override { return access_.porter; }
  steward_actor steward() const override { return steward_; }
  std::shared_ptr<const layout> map() const override { return of_.map->get(); }
  envoy_actor envoy() const override { return region_.envoy; }
  inspector_actor inspector() override {
    if (!inspector_)
      inspector_ =
          start_inspector(of_, {manager_, manager_, router_, database_, queue_, caches_,
                                storage_.service.node, balance_, kept_, leaving_, discovery_});
    return inspector_;
  }
  std::uint64_t incarnation() const override { return of_.incarnation; }
  std::shared_ptr<message_loss> loss() const override { return of_.loss; }

  result<void> add_node(const topology::node& joined) override {
    const auto is_new = of_.nodes->join(joined);
    if (!is_new) return is_new.error();
    if (!*is_new) return {};
    link_with(of_, joined);
    balance_.use(of_, nodes());
    return {};
  }

  std::vector<topology::node> nodes() const override { return of_.nodes->all(); }

  void drain_connections(std::chrono::milliseconds within, std::function<void()> done) override {
    *leaving_ = true;
    if (balance_.lines) balance_.lines->drain();
    if (!balance_.admission) return done();
    of_.system.spawn([within, done = std::move(done),
                      admission = balance_.admission](caf::event_based_actor* self) {
      // The answer comes at the end of the time, and is but news.
      self->request(admission, within + std::chrono::seconds(1), drain_legs{within})
          .then(
              [done](const legs_drained& said) {
                log::info("node.legs_drained", {{"left", said.left}});
                done();
              },
              [done](const caf::error&) { done(); });
    });
  }
  std::size_t lines() const override { return balance_.lines ? balance_.lines->size() : 0; }

  void drain_lines() override {
    if (balance_.lines) balance_.lines->drain();
  }

  void begin_drain() override {
    caf::anon_send(manager_, v1::BeginDrain{});
    caf::anon_send(discovery_, discovery_leave{});
    for (const auto& [id, one] : database_.replicas->all())
      caf::anon_send(one.replica, step_aside{});
    of_.folder->advance();  // so that every copy made while it ran is older
  }

  void stop() override {
    if (std::exchange(stopped_, true)) return;
    of_.folder->close();
    joins_->open(nullptr);
    maps_->open(nullptr);
    // The manager first: it would report every role that dies now.
    caf::anon_send_exit(manager_, caf::exit_reason::kill);
    if (inspector_) caf::anon_send_exit(inspector_, caf::exit_reason::kill);
    for (const auto& [id, one] : database_.replicas->all())
      caf::anon_send_exit(one.replica, caf::exit_reason::kill);
    // Who writes and serves for others ends after them: else they would report its end.
    for (auto one = kept_.rbegin(); one != kept_.rend(); ++one)
      caf::anon_send_exit(one->second, caf::exit_reason::kill);
    of_.links->stop();
  }

private:
  bool has(role which) const { return of_.self.roles.contains(which) && !asks_others(); }
  /// Until it knows what it is to hold it does nothing else.
  bool asks_others() const { return of_.self.roles.contains(role::database) && !of_.founded; }

  static ec untold(ec why) {
    log::error("node.home_not_read", {{"reason", to_string(why)}});
    return why;
  }

  result<void> find_home() {
    if (!of_.self.roles.contains(role::database)) return {};
    const auto life = begin_life(*log_.log, *of_.ports.random, of_.options.may_found);
    if (!life) return untold(life.error());
    of_.life = *life;
    auto founds = of_.options.founds;
    if (of_.options.may_found && !founds) founds = make_layout(of_.cluster);
    auto found = find_layout(of_.ports.storage, of_.cluster, of_.self.name, of_.life, founds);
    // Of the others find_layout has told itself.
    if (!found && found.error() != ec::refused && found.error() != ec::damaged)
      return untold(found.error());
    if (!found) return found.error();
    of_.founded = std::move(*found);
    if (!of_.founded && !of_.options.start_again) return ec::unavailable;
    return {};
  }

  /// Who has the root partition, or may know.
  std::vector<node_id> root_nodes() const {
    // Without a layout: where the file would place it, unless racks or nodes have changed since.
    // And the others: a node that was founded with another file hears of its mistake from them.
    auto all = of_.founded ? voters_of(*of_.founded, 0) : of_.cluster.partition_nodes(0);
    for (const auto& one : nodes())
      if (one.roles.contains(role::database) && !maps::has(all, one.name)) all.push_back(one.name);
    return all;
  }

  /// Watched while it runs and ended with the node.
  template <class Handle>
  void keep(std::string name, const Handle& role) {
    if (role) kept_.emplace_back(std::move(name), caf::actor_cast<caf::actor>(role));
  }

  void start_router() {
    partition_router_options options;
    options.self = of_.self.name;
    options.incarnation = of_.incarnation;
    options.root_nodes = root_nodes();
    options.hops = of_.hops;
    options.find = [links = of_.links](const node_id& at, partition_id id) {
      return links->at<partition_actor>(at, "partition", id);
    };
    router_ = of_.system.spawn(partition_router, std::move(options), of_.ports.random.get(),
                               of_.ports.counts.get());
    keep("partition router", router_);
    if (of_.options.opened_router) of_.options.opened_router(router_);
  }

  void keep_warden() {
    keep("warden", start_warden(of_, database_, storage_, [desk = maps_](const layout& map) {
           return desk->with([&](running_node* at) -> result<void> {
             if (!at) return ec::unavailable;
             return at->follow(map);
           });
         }));
  }

  /// On the warden's thread. The map is on disk first: by it the next start knows the replicas.
  result<void> follow(const layout& map) {
    if (auto done = write_layout(of_.ports.storage, lasting(map)); !done) return done;
    caf::anon_send(router_, map);
    const auto known = nodes();
    post_map(of_, map);
    if (!std::ranges::equal(known, nodes(), {}, to_json_of, to_json_of)) balance_.use(of_, nodes());
    const auto ids = of_.partition_ids();
    if (queue_) caf::anon_send(queue_, queue_partitions{ids});
    if (caches_.subscriber)
      caf::anon_send(caches_.subscriber,
                     grid_changed{of_.nodes->queues(), {ids.begin(), ids.end()}});
    caf::anon_send(steward_, steward_wake{});
    if (!database_.keeper) return {};
    return host_replicas(of_, map, log_, database_, [&](partition_id id, const auto& replica) {
      caf::anon_send(manager_, replica_hosted{id, replica});
      if (replica) name_replica(*of_.actors, id, replica);
    });
  }

  static std::string to_json_of(const topology::node& one) { return to_json(one); }

  void keep_storage() {
    keep("storage node", storage_.service.node);
    keep("repair", storage_.service.repair);
    keep("extent writer", storage_.service.writer);
    for (const auto& reader : storage_.service.readers)
      keep("extent reader", reader);
    keep("carrier", storage_.carrier);
    for (const auto& collector : storage_.collectors)
      keep("collector", collector);
  }

  void keep_balance() {
    const auto service = has(role::access) ? services::s3 : services::background;
    balance_ = start_balance(of_, map_for(service));
    keep("balance source", balance_.source);
    keep("admission", balance_.admission);
    keep("balancer", balance_.balancer);
  }

  map_source map_for(std::uint64_t service) const {
    return {router_, caches_.of(service, cached::cluster_map)};
  }

  void keep_caches() {
    caches_ = start_caches(of_, router_);
    for (const auto& [service, caches] : caches_.services)
      for (const auto& [type, cache] : caches) {
        keep(fmt::format("near cache of {} of service {}", type, services::name_of(service)),
             cache);
        if (of_.options.opened_cache) of_.options.opened_cache(service, type, cache);
      }
    keep("cache subscriber", caches_.subscriber);
    keep("coherence sampler", caches_.sampler);
  }

  void start_manager() {
    node_manager_options options;
    options.self = of_.self.name;
    options.incarnation = of_.incarnation;
    options.warnings = of_.options.warnings;
    const auto room = has(role::database) ? of_.room : nullptr;
    options.more_warnings = [loss = of_.loss, board = of_.board, room] {
      auto all = loss->warnings();
      if (auto full = room ? room->shortage() : std::string{}; !full.empty())
        all.push_back(std::move(full));
      for (auto& one : board->all(notices::weight::warning))
        all.push_back(std::move(one));
      return all;
    };
    options.troubles = [board = of_.board] { return board->all(notices::weight::trouble); };
    options.on_fatal = of_.options.on_fatal;
    options.roster = roster_teller(of_);
    options.space = [storage = &of_.ports.storage] { return storage->space(); };
    options.peers = [links = of_.links, nodes = of_.nodes] {
      std::vector<v1::PeerStatus> all;
      for (const auto& peer : links->peers()) {
        if (nodes->is_removed(peer.node)) continue;
        auto& one = all.emplace_back();
        one.set_node(peer.node);
        one.set_connected(peer.connected);
        one.set_error(peer.last_error);
      }
      return all;
    };
    options.waits = asks_others();
    if (const auto given = of_.options.tuning.ready_interval; given.count() > 0)
      options.look_interval = given;
    // A seed may be large, and those who lead or elect the root partition are enough to propose it.
    if (of_.options.seed && !options.waits && !of_.map->get() &&
        database_.replicas->all().contains(0)) {
      options.seed = make_seed(of_.cluster, *of_.options.seed);
      if (of_.founded) *options.seed->mutable_map() = *of_.founded;
    }

    node_roles roles;
    roles.router = router_;
    for (const auto& [id, one] : database_.replicas->all()) {
      roles.replicas.emplace(id, one.replica);
      roles.watched.emplace_back("partition " + std::to_string(id), one.replica.address());
    }
    if (storage_.service.node) roles.storage = storage_.service.node;
    roles.queue = queue_;
    if (caches_.subscriber) roles.subscribers.push_back(caches_.subscriber);
    for (const auto& [service, caches] : caches_.services)
      for (const auto& [type, cache] : caches)
        roles.caches.push_back(cache);
    for (const auto& [name, role] : kept_)
      roles.watched.emplace_back(name, role.address());
    manager_ = of_.system.spawn(node_manager, std::move(options), std::move(roles));
    of_.links->serve("node_manager", 0, node_manager_actor(manager_));
  }

  /// Last: whoever comes in finds every role in its place.
  result<void> listen() {
    joins_->open(this);
    maps_->open(this);
    if (auto done = of_.links->start(); !done) {
      log::error("node.control_not_listening",
                 {{"address", of_.self.control.text()}, {"reason", to_string(done.error())}});
      return done.error();
    }
    if (auto done = assembly::listen(of_, balance_); !done) return done;
    if (auto done = assembly::listen(of_, door_); !done) return done;
    // A node that joins has nobody to hear from until it has knocked.
    caf::anon_send(discovery_, caf::tick_atom_v, std::int64_t{-1});
    if (!access_.entry) return {};
    const auto requests = acceptor_of(access_.entry, access_.gate);
    if (auto done = assembly::listen(of_, region_, requests); !done) return done;
    if (!of_.ports.s3) return {};
    auto done = of_.ports.s3->serve(requests);
    if (!done)
      log::error("node.s3_not_listening",
                 {{"address", of_.self.s3 ? of_.self.s3->text() : of_.self.leg->text()},
                  {"reason", to_string(done.error())}});
    return done;
  }

  node_context of_;
  std::shared_ptr<join_desk> joins_;
  std::shared_ptr<node_desk<running_node>> maps_ = std::make_shared<node_desk<running_node>>();
  kept_actors kept_;
  discovery_shell discovery_;
  recovery_actor recovery_;
  region_part region_;
  page_door_actor door_;
  partition_router_shell router_;
  log_part log_;
  database_part database_;
  message_queue_shell queue_;
  cache_part caches_;
  links::page_link_service link_;
  storage_part storage_;
  access_part access_;
  steward_shell steward_;
  balance_part balance_;
  node_manager_shell manager_;
  inspector_actor inspector_;
  std::shared_ptr<std::atomic<bool>> leaving_ = std::make_shared<std::atomic<bool>>(false);
  bool stopped_ = false;
};

std::shared_ptr<ballast> make_ballast(disk& storage, std::uint64_t bytes_max) {
  ballast_options options;
  const auto space = storage.space();
  if (space) options.bytes = std::min(bytes_max, space->total_bytes / 50);
  // Half of what pages must leave: where they have filled the disk, objects can still be deleted.
  options.reserve_bytes = disk_reserve(storage) / 2;
  return std::make_shared<ballast>(storage, options);
}

/// From the start as the topology says.
std::shared_ptr<message_loss> make_loss(const topology::cluster& of, const node_ports& ports) {
  auto loss = std::make_shared<message_loss>(ports.random, *ports.counts);
  loss->set(of.options.faults.cache_update_loss);
  for (const auto& warning : loss->warnings())
    log::warn("node.faults_on_purpose", {{"what", warning}});
  return loss;
}

links::link_options link_options_of(const topology::cluster& of, const node_id& self,
                                    std::uint64_t incarnation, std::shared_ptr<hop_log> hops) {
  links::link_options options;
  options.hops = std::move(hops);
  options.cluster = of.options.name;
  options.self = self;
  options.incarnation = incarnation;
  for (const auto& node : of.nodes)
    if (node.name != self) options.peers.push_back(node.name);
  return options;
}

}  // namespace

result<std::unique_ptr<node>> node::start(caf::actor_system& system, const topology::cluster& of,
                                          const node_id& name, node_ports ports,
                                          node_options options) {
  const auto* self = of.find(name);
  if (!self) return ec::not_found;
  auto room = make_ballast(ports.storage, options.ballast_bytes_max);
  auto board = std::make_shared<notices>();
  const auto folder = open_folder(ports.storage, of, *self, options, board);
  if (!folder) return folder.error();
  // Greater than that of any former disk, also where nobody has kept that one: peers refuse older
  // ones.
  const auto seconds =
      static_cast<std::uint64_t>(std::max<std::int64_t>(ports.clock->now_ms() / 1000, 1));
  const auto incarnation = next_incarnation(ports.storage, seconds, options.incarnation_seen);
  if (!incarnation) {
    log::error("node.incarnation_not_written", {{"reason", to_string(incarnation.error())}});
    return incarnation.error();
  }
  auto hops = of.options.hops_kept > 0 ? std::make_shared<hop_log>(of.options.hops_kept) : nullptr;
  auto linking = link_options_of(of, name, *incarnation, hops);
  linking.release = options.tuning.release.value_or(newest_release);
  linking.folder = *folder;
  auto joins = std::make_shared<join_desk>();
  if (of.options.joins_by_seed) linking.on_knock = joiner_at(joins);
  auto links = std::make_shared<links::node_links>(system, std::move(linking), ports.wires,
                                                   ports.identity, *ports.random, *ports.counts);
  auto loss = make_loss(of, ports);
  node_context context{system,
                       of,
                       *self,
                       std::move(ports),
                       std::move(options),
                       *incarnation,
                       std::move(links),
                       std::move(room),
                       std::move(loss),
                       std::move(hops)};
  context.board = std::move(board);
  context.folder = *folder;
  auto made = std::make_unique<running_node>(std::move(context), std::move(joins));
  if (auto done = made->start(); !done) return done.error();
  return std::unique_ptr<node>(std::move(made));
}

}  // namespace dunlin::assembly
