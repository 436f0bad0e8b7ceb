// Message queues and near caches: who announces to whom, who hears, within which bounds.
#include "actors/events/batch_carrier.hpp"
#include "actors/near_cache/lease_holder.hpp"
#include "actors/partition/leases/replica_terms.hpp"
#include "actors/watch/watch_desk.hpp"
#include "apps/assembly/folder_guard.hpp"
#include "apps/assembly/role_starts.hpp"
#include "messages/cache_types.hpp"
#include "messages/services.hpp"

#include <algorithm>
#include <set>

#include <fmt/format.h>

namespace dunlin::assembly {

namespace {

using topology::role;

using type_names = std::set<std::string, std::less<>>;

/// What the services of a node look up, by the number of the service (Q4, Q16).
std::map<std::uint64_t, type_names> services_of(const topology::cluster& of,
                                                const topology::node& node) {
  std::map<std::uint64_t, std::set<std::string_view>> wanted;
  if (node.roles.contains(role::access)) {
    wanted[services::s3] = {cached::user, cached::bucket, cached::policy, cached::object,
                            cached::cluster_map};
    if (std::ranges::any_of(of.nodes, [](const auto& one) { return one.nfs.has_value(); }))
      wanted[services::s3].insert(cached::file);
    wanted[services::management] = {cached::user, cached::bucket, cached::policy};
  }
  // Balancers follow the settings that the map carries (B13).
  if (node.roles.contains(role::storage) || node.roles.contains(role::balancer))
    wanted[services::background] = {cached::cluster_map};
  const auto queues = !of.nodes_with(role::queue).empty();
  std::map<std::uint64_t, type_names> all;
  for (const auto& [service, types] : wanted) {
    auto& into = all[of.options.caches_shared ? services::all : service];
    for (const auto type : types)
      // Nobody tells of a new map: the router's copy, which it renews when it goes wrong, is as
      // good.
      if (find_cached_type(type) && (queues || type != cached::cluster_map)) into.emplace(type);
  }
  std::erase_if(all, [](const auto& one) { return one.second.empty(); });
  return all;
}

/// Where nobody tells of changes each look is one at the leader; a user may be as old as the bound.
topology::cache_settings settings_of(const topology::cluster& of, const topology::settings& now,
                                     const std::string& type) {
  auto settings = now.caches.at(type);
  if (of.nodes_with(role::queue).empty() && type != cached::user && cached::is_announced(type))
    settings.validated = true;
  return settings;
}

/// A node has about ten caches. Unless the file sizes them, they share a sixth of a memory limit.
/// The cache of the cluster map must hold the whole map.
topology::cache_settings fitted_settings(const node_context& of, const topology::settings& now,
                                         const std::string& type) {
  constexpr std::uint64_t shares = 64, bytes_min = 1U << 20U;
  auto settings = settings_of(of.cluster, now, type);
  if (const auto limit = of.options.memory_bytes;
      limit > 0 && type != cached::cluster_map &&
      settings.bytes_max == topology::cache_settings().bytes_max)
    settings.bytes_max = std::clamp(limit / shares, bytes_min, settings.bytes_max);
  return settings;
}

/// A cache of files that asks the leader every time gains nothing from new attributes.
bool is_subscribed(const topology::cluster& of, const std::string& type) {
  return cached::is_announced(type) || !of.options.caches.at(type).validated;
}

std::function<message_queue_actor(const node_id&)> queue_at(const node_context& of) {
  return [links = of.links](const node_id& node) {
    return links->at<message_queue_actor>(node, "message_queue");
  };
}

template <class Message>
message_queue_options::tell tell_subscriber(const node_context& of) {
  return [links = of.links](const queue::subscriber_key& to, const buffer& bytes) {
    links->tell<cache_subscriber_actor, Message>(to.node, "cache_subscriber", to.service, bytes);
  };
}

std::vector<raft::entry> to_entries(std::vector<wal::entry> from) {
  std::vector<raft::entry> made;
  made.reserve(from.size());
  for (auto& one : from)
    made.push_back(
        {one.term, one.index, static_cast<raft::entry_kind>(one.kind), std::move(one.data)});
  return made;
}

near_cache_parameters parameters_of(const topology::cache_settings& from) {
  near_cache_parameters made;
  made.mode = from.validated ? cache_mode::validated : cache_mode::bounded;
  made.time_to_live = from.time_to_live;
  made.staleness_max = from.staleness_max;
  made.items_max = from.items_max;
  made.bytes_max = from.bytes_max;
  made.carry_values = from.values;
  made.mirror = from.mirror;
  made.invalidation_interval = from.invalidation_interval;
  return made;
}

queue_choice choice_named(const std::string& selection) {
  if (selection == "round_robin") return queue_choice::round_robin;
  if (selection == "rendezvous") return queue_choice::rendezvous;
  return selection == "nearest" ? queue_choice::nearest : queue_choice::random;
}

cache_update::options subscriber_limits(const topology::queue_settings& from) {
  cache_update::options limits;
  limits.lives_in = cached::lives_in;
  limits.stamp_interval = std::max(from.news_interval / 2, std::chrono::milliseconds(1));
  limits.silence_max = std::max(limits.silence_max, 4 * from.news_interval);
  return limits;
}

/// A waiting watch keeps its connection, so half of the connections stay free for other requests.
watching::desk start_watch_desk(const node_context& of) {
  watching::desk_options options{{}, of.ports.counts, of.board};
  options.bounds.waiting_max = std::max(of.cluster.options.connections_max / 2, 1U);
  return {watching::spawn_desk(of.system, std::move(options)), of.ports.random->next(),
          [folder = std::weak_ptr(of.folder)] {
            const auto guard = folder.lock();
            return guard ? guard->founding() : 0;
          }};
}

cache_subscriber_shell start_subscriber(const node_context& of, const cache_part& made) {
  cache_subscriber_options options;
  options.node = of.self.name;
  options.service = services::all;
  options.incarnation = of.incarnation;
  options.queues = of.nodes->queues();
  options.find = queue_at(of);
  for (const auto& [service, caches] : made.services)
    for (const auto& [type, cache] : caches)
      if (is_subscribed(of.cluster, type)) options.caches.emplace(type, cache);
  options.watch_desk = made.watches.actor;
  options.limits = subscriber_limits(of.cluster.options.queue);
  options.acknowledge = [links = of.links, loss = of.loss](const node_id& queue,
                                                           const v1::BatchAck& said) {
    if (!loss->takes_ack()) links->tell<message_queue_actor>(queue, "message_queue", 0, said);
  };
  options.random = of.ports.random.get();
  options.hops = of.hops;
  auto subscriber = of.system.spawn(cache_subscriber, std::move(options));
  of.links->serve("cache_subscriber", services::all, cache_subscriber_actor(subscriber));
  const auto ids = of.partition_ids();
  if (of.map->get())
    caf::anon_send(subscriber, grid_changed{of.nodes->queues(), {ids.begin(), ids.end()}});
  of.links->on_peer([subscriber](const links::peer_event& event) {
    caf::anon_send(subscriber, queue_peer{event.node, event.up});
  });
  return subscriber;
}

/// Where nobody tells of changes nothing is promised that could be measured.
coherence_sampler_actor start_sampler(const node_context& of, const partition_router_actor& router,
                                      const lease_check_actor& lease_holder) {
  const auto a_second = of.cluster.options.cache_samples_a_second;
  if (a_second == 0 || of.cluster.nodes_with(role::queue).empty()) return {};
  coherence_sampler_options options;
  options.router = router;
  options.board = of.board;
  options.limits.a_second = a_second;
  options.lease_holder = lease_holder;
  options.query_for = query_for;
  options.is_unchanged = is_unchanged;
  if (of.options.watch_caches)
    options.watch = [watch = of.options.watch_caches](const sample_judged& what) {
      watch(what.sample.service, what.sample.type, what);
    };
  return of.system.spawn(coherence_sampler, std::move(options));
}

}  // namespace

queue::options queue_limits(const node_context& of) {
  const auto& from = of.cluster.options.queue;
  queue::options limits;
  // The log is the partitions' too: what nobody takes must not fill it.
  limits.spool_bytes_max =
      std::min<std::size_t>(limits.spool_bytes_max, of.cluster.options.wal_bytes_max / 16);
  limits.window = from.window;
  limits.attempts_max = from.attempts;
  limits.time_to_live = from.time_to_live;
  limits.news_interval = from.news_interval;
  limits.news_age_max = std::max(limits.news_age_max, 4 * from.news_interval);
  return limits;
}

result<void> keep_queue(node_state& node) {
  const auto& of = node.of;
  message_queue_options options;
  options.self = of.self.name;
  options.incarnation = of.incarnation;
  options.limits = queue_limits(of);
  auto [partitions, holders] = partitions_for_queue(of);
  options.partitions = std::move(partitions);
  options.holders = std::move(holders);
  options.spool = std::move(node.log.spool);
  options.append = [writer = node.log.writer](const log_client_actor& from, std::uint64_t token,
                                              std::vector<wal::entry> entries) {
    log_append step;
    step.from = from;
    step.group = queue::spool_group;
    step.token = token;
    step.entries = to_entries(std::move(entries));
    caf::anon_send(writer, std::move(step));
  };
  options.compact = [writer = node.log.writer](std::uint64_t position) {
    caf::anon_send(writer, log_compact{queue::spool_group, position, queue::spool_term});
  };
  options.tell_batch = [tell = tell_subscriber<v1::CacheBatch>(of), loss = of.loss](
                           const queue::subscriber_key& to, const buffer& bytes) {
    if (!loss->takes_batch()) tell(to, bytes);
  };
  if (const auto carrier = node.offered.find<events::batch_carrier_actor>("batch carrier"))
    options.carry_batch = [carrier, tell = options.tell_batch, loss = of.loss](
                              const auto& subscribers, const buffer& bytes) {
      events::fresh_batch batch{{}, bytes};
      for (const auto& one : subscribers)
        if (one.service != services::all)
          tell(one, bytes);
        else if (!loss->takes_batch())
          batch.nodes.push_back(one.node);
      if (!batch.nodes.empty()) caf::anon_send(carrier, std::move(batch));
    };
  options.tell_news = tell_subscriber<v1::QueueNews>(of);
  options.router = node.router;
  auto queue = of.system.spawn(message_queue, std::move(options), of.ports.clock.get());
  of.links->serve("message_queue", 0, message_queue_actor(queue));
  of.links->on_peer([queue](const links::peer_event& event) {
    if (!event.up) caf::anon_send(queue, queue_peer_lost{event.node});
  });
  node.keep("message queue", node.queue = queue);
  return {};
}

const near_caches& cache_part::of(std::uint64_t service) const {
  static const near_caches none;
  auto found = services.find(service);
  if (found == services.end()) found = services.find(services::all);
  return found == services.end() ? none : found->second;
}

near_cache_actor cache_part::of(std::uint64_t service, std::string_view type) const {
  const auto& caches = of(service);
  const auto found = caches.find(type);
  return found == caches.end() ? near_cache_actor() : near_cache_actor(found->second);
}

static void start_leases(const node_state& node, cache_part& made) {
  const auto& of = node.of;
  if (!of.self.roles.contains(role::access) || !of.ports.clock->since_boot()) return;
  v1::LeaseHolder name;
  name.set_node(of.self.name);
  name.set_life(of.ports.random->next());
  made.leases = std::make_shared<cluster_io::lease_board>(
      std::move(name), [clock = of.ports.clock] { return clock->since_boot().value(); });
  const auto holder = spawn_lease_holder(
      of.system,
      {.board = made.leases,
       .router = node.router,
       .ask_peer =
           [links = of.links](const node_id& to, const v1::ConfirmLeases& request) {
             links->tell<lease_confirmer_actor>(to, lease_confirmer_role, 0, request);
           },
       .ask_own_node =
           [terms = node.database.terms, board = made.leases](const v1::ConfirmLeases& request) {
             return terms->confirm(board->now(), request);
           },
       .counts = of.ports.counts});
  of.links->serve(lease_holder_role, 0, lease_holder_actor(holder));
  made.lease_holder = holder;
}

/// One cache that is much asked must not take all of the node's samples.
static std::uint32_t samples_of_a_cache(const node_context& of) {
  return (of.cluster.options.cache_samples_a_second + 3) / 4;
}

/// Any thread calls the result, so it tells the sampler of one hit in each interval.
static cluster_io::lease_board::watcher lease_watcher(const node_context& of,
                                                      const cache_part& made,
                                                      std::string_view type) {
  using time = cluster_io::lease_board::time;
  return [type, service = of.cluster.options.caches_shared ? services::all : services::s3,
          watch = of.options.watch_caches, sampler = made.sampler, board = made.leases.get(),
          interval = time(std::chrono::seconds(1)) / std::max(samples_of_a_cache(of), 1U),
          due = std::make_shared<std::atomic<time>>()](std::string_view key,
                                                       const cache_answer& answer) {
    if (watch)
      watch(service, std::string(type), cache_served{std::string(key), answer, answer.age});
    auto next = due->load(std::memory_order_relaxed);
    if (const auto now = board->now();
        sampler && now >= next && due->compare_exchange_strong(next, now + interval))
      caf::anon_send(sampler, lease_sample{service, {type, std::string(key), answer}});
  };
}

static near_caches start_caches(const node_context& of, const partition_router_actor& router,
                                const cache_part& shared, std::uint64_t service,
                                const std::set<std::string, std::less<>>& types) {
  near_caches made;
  for (const auto& type : types) {
    near_cache_options options;
    options.type = find_cached_type(type);
    options.service = service;
    options.parameters = parameters_of(fitted_settings(of, of.cluster.options, type));
    options.router = router;
    if (cached::is_announced(type)) options.sampler = shared.sampler;
    if (type == cached::object || type == cached::file) options.leases = shared.leases;
    options.samples_a_second = samples_of_a_cache(of);
    // Those who measure want each change once.
    if (of.options.heard && (service == services::s3 || service == services::all))
      options.heard = [heard = of.options.heard, type](const std::string& key, std::uint64_t tick) {
        heard(type, key, tick);
      };
    if (of.options.watch_caches)
      options.watch = [watch = of.options.watch_caches, service, type](const cache_event& event) {
        watch(service, type, event);
      };
    made.emplace(type, of.system.spawn(near_cache, std::move(options)));
  }
  return made;
}

static cache_part start_caches(const node_state& node) {
  const auto& of = node.of;
  const partition_router_actor router = node.router;
  cache_part made;
  const auto wanted = services_of(of.cluster, of.self);
  start_leases(node, made);
  if (!wanted.empty()) made.sampler = start_sampler(of, router, made.lease_holder);
  for (const auto type : {cached::object, cached::file})
    if (made.leases) made.leases->add_type(type, lease_watcher(of, made, type));
  for (const auto& [service, types] : wanted)
    made.services.emplace(service, start_caches(of, router, made, service, types));
  if (made.services.empty() || of.cluster.nodes_with(role::queue).empty()) return made;
  if (of.self.roles.contains(role::access)) made.watches = start_watch_desk(of);
  made.subscriber = start_subscriber(of, made);
  return made;
}

announcing_options announcing_of(const node_context& of) {
  announcing_options options;
  options.queues = of.nodes->queues();
  options.find = queue_at(of);
  options.choice = choice_named(of.cluster.options.queue.selection);
  options.counts = of.ports.counts;
  options.time_to_live_ms =
      static_cast<std::uint32_t>(of.cluster.options.queue.time_to_live.count());
  // A queue that was left alone for a window passes the next row on at once: going from one to the
  // next within a window makes rows wait less, and still gathers those of one commit.
  options.limits.interval =
      std::max(of.cluster.options.queue.window / 4, std::chrono::milliseconds(1));
  for (const auto& node : of.cluster.nodes)
    for (const auto& [service, types] : services_of(of.cluster, node))
      std::ranges::copy_if(
          types, std::inserter(options.types, options.types.end()),
          [&](const std::string& type) { return is_subscribed(of.cluster, type); });
  // A change that news have reported must arrive long before subscribers take it for lost.
  options.window =
      std::min(of.cluster.options.queue.window, cache_update::options().hole_grace / 6);
  type_names with_values;
  for (const auto& type : options.types)
    if (of.cluster.options.caches.at(type).values) with_values.insert(type);
  // A validated cache serves an object only after its leader has lent it.
  options.is_carried = [with_values, settings = of.settings](std::string_view type) {
    return with_values.contains(type) &&
           (type != cached::object || !settings->get()->caches.find(type)->second.validated);
  };
  options.is_fed = [settings = of.settings](std::string_view type) {
    const auto now = settings->get();
    return std::ranges::any_of(now->feeds, [type](const topology::cache_feed& one) {
      return std::ranges::binary_search(one.types, type);
    });
  };
  return options;
}

result<void> start_near_caches(node_state& node) {
  node.caches = start_caches(node);
  for (const auto& [service, caches] : node.caches.services)
    for (const auto& [type, cache] : caches) {
      node.keep(fmt::format("near cache of {} of service {}", type, services::name_of(service)),
                cache);
      if (node.of.options.opened_cache) node.of.options.opened_cache(service, type, cache);
    }
  node.keep("lease holder", node.caches.lease_holder);
  node.keep("cache subscriber", node.caches.subscriber);
  node.keep("watch desk", node.caches.watches.actor);
  node.keep("coherence sampler", node.caches.sampler);
  node.offer("sampler", node.caches.sampler);
  return {};
}

// Only what has changed is sent, so the other keys keep what an operator has set for this node.
void tune_caches(node_state& node, const settings_change& change) {
  for (const auto& [service, caches] : node.caches.services)
    for (const auto& [type, cache] : caches) {
      const auto before = fitted_settings(node.of, change.before, type);
      const auto now = fitted_settings(node.of, change.now, type);
      set_cache changed;
      bool has_changed = false;
      const auto take = [&](auto& into, auto key) {
        if (before.*key == now.*key) return;
        into = now.*key;
        has_changed = true;
      };
      using keys = topology::cache_settings;
      if (type != cached::file) take(changed.validated, &keys::validated);
      take(changed.time_to_live, &keys::time_to_live);
      take(changed.staleness_max, &keys::staleness_max);
      take(changed.invalidation_interval, &keys::invalidation_interval);
      take(changed.items_max, &keys::items_max);
      take(changed.bytes_max, &keys::bytes_max);
      if (has_changed) caf::anon_send(cache, change_caches{type, service, changed});
    }
}

result<void> tell_queue(node_state& node, const map_change&) {
  caf::anon_send(node.queue, partitions_for_queue(node.of));
  return {};
}

result<void> tell_caches(node_state& node, const map_change&) {
  const auto ids = node.of.partition_ids();
  if (node.caches.subscriber)
    caf::anon_send(node.caches.subscriber,
                   grid_changed{node.of.nodes->queues(), {ids.begin(), ids.end()}});
  return {};
}

}  // namespace dunlin::assembly
