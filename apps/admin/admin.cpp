#include "apps/admin/admin.hpp"

#include "apps/admin/admin_backup.hpp"
#include "apps/admin/admin_balance.hpp"
#include "apps/admin/admin_cache.hpp"
#include "apps/admin/admin_http.hpp"
#include "apps/admin/admin_inspect.hpp"
#include "apps/admin/admin_layout.hpp"
#include "apps/admin/admin_quota.hpp"
#include "apps/admin/admin_views.hpp"
#include "apps/admin/admin_world.hpp"
#include "apps/admin/bundle_status.hpp"
#include "apps/admin/routes.hpp"
#include "apps/assembly/cache_change_status.hpp"
#include "apps/assembly/cluster_files.hpp"
#include "apps/assembly/fault_status.hpp"
#include "apps/assembly/nodes_status.hpp"
#include "apps/assembly/quota_status.hpp"
#include "messages/classes/manager.hpp"
#include "messages/error.hpp"
#include "messages/events/desk.hpp"
#include "messages/files/manager.hpp"
#include "messages/replication/desk.hpp"
#include "messages/spot.hpp"
#include "messages/tenants/desk.hpp"
#include "runtime/crypto/hash.hpp"
#include "runtime/observe/log.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <boost/json.hpp>
#include <caf/actor_system.hpp>
#include <caf/event_based_actor.hpp>

#include <algorithm>

namespace dunlin::assembly {

namespace {

constexpr auto answer_timeout = std::chrono::seconds(5);

/// Asks the manager from an actor of its own: the HTTP thread must not wait.
template <class Answer>
void ask_manager(caf::actor_system& system, const node_manager_actor& manager, Answer answer,
                 std::function<void(const caf::error&)> failed) {
  system.spawn([manager, answer, failed](caf::event_based_actor* self) {
    self->request(manager, answer_timeout, v1::GetNodeStatus{})
        .then([answer](const v1::NodeStatus& status) { answer(status); }, failed);
  });
}

template <class Answer>
void ask_manager(caf::actor_system& system, const node_manager_actor& manager,
                 const http::exchange_ptr& exchange, Answer answer) {
  ask_manager(system, manager, answer, [exchange](const caf::error& error) {
    refuse(exchange, 503, dunlin::render(error));
  });
}

std::string quoted_key(const std::string& item) {
  return item.empty() ? item : fmt::format("{:?}", spot::of_item(item).key());
}

cluster_facts facts_of(const v1::ReplicaStatus& root) {
  const auto& from = root.facts();
  cluster_facts facts;
  if (from.founding() != 0) facts.founding = fmt::format("{:016x}", from.founding());
  if (from.last_backup_ms() != 0)
    facts.backup_age_s = (root.clock_ms() - from.last_backup_ms()) / 1000;
  facts.restoring =
      std::ranges::any_of(from.restores(), [](const auto& one) { return one.bucket().empty(); });
  return facts;
}

std::string why_it_does_not_count(const v1::ReplicaStatus& replica) {
  if (replica.known_commit() == 0 && replica.leader().empty())
    return fmt::format(
        "partition {} has a new disk here and waits for its other replicas; if it never had a "
        "leader, run dunlin init --found and restart this node",
        replica.partition());
  // Every voter reports itself as a learner until a change of the voters has reached its disk.
  if (std::ranges::any_of(replica.configuration().members(),
                          [&](const auto& member) { return member.life() == replica.life(); }))
    return fmt::format("partition {} is saving a change of its members", replica.partition());
  return fmt::format("partition {} catches up on a new disk, {} of {} entries", replica.partition(),
                     replica.applied(), replica.known_commit());
}

/// What is on its way but not there yet, and what the node itself complains of.
std::vector<std::string> troubles_of(const v1::NodeStatus& from) {
  std::vector<std::string> all{from.troubles().begin(), from.troubles().end()};
  for (const auto& replica : from.replicas()) {
    // What moves as it was told to is no trouble.
    if (!replica.learner() || replica.coming() || replica.first_hash() > replica.last_hash())
      continue;
    all.push_back(why_it_does_not_count(replica));
  }
  const auto& storage = from.storage();
  if (storage.lacking() > 0)
    all.push_back(fmt::format("{} copies of pages are still being fetched", storage.lacking()));
  if (storage.uncompared_size() > 0)
    all.push_back(fmt::format("pages are still to be compared with {}",
                              fmt::join(storage.uncompared(), ", ")));
  return all;
}

}  // namespace

node_status to_status(const v1::NodeStatus& from, node_status fixed) {
  static constexpr const char* states[] = {"starting", "ready", "draining"};
  auto status = std::move(fixed);
  status.name = from.name();
  status.state = states[from.state()];
  status.incarnation = from.incarnation();
  status.uptime_s = from.uptime_s();
  for (const auto& peer : from.peers())
    status.peers.push_back({peer.node(), peer.connected(), peer.error(), peer.idle()});
  for (const auto& replica : from.replicas()) {
    auto& one = status.partitions.emplace_back();
    one.id = replica.partition();
    one.role = replica.role();
    one.leader = replica.leader();
    one.term = replica.term();
    one.commit = replica.commit();
    one.applied = replica.applied();
    one.known_commit = replica.known_commit();
    one.learner = replica.learner();
    one.resting = replica.resting();
    one.release = replica.agreed_release();
    one.members.assign(replica.members().begin(), replica.members().end());
    for (const auto& key : replica.sealing_keys())
      one.sealing_keys.push_back(crypto::hex(key));
    if (replica.has_facts()) one.facts = facts_of(replica);
    if (replica.partition() == 0) continue;  // root owns no range
    one.first_hash = fmt::format("{:#018x}", replica.first_hash());
    one.last_hash = fmt::format("{:#018x}", replica.last_hash());
    one.from_key = quoted_key(replica.from());
    one.until_key = quoted_key(replica.until());
  }
  if (from.has_storage()) {
    const auto& storage = from.storage();
    status.storage = {{"pages", storage.pages()},
                      {"bytes", storage.bytes()},
                      {"free_bytes", storage.free_bytes()},
                      {"full", storage.full() ? 1 : 0},
                      {"repairs_total", storage.repairs_total()},
                      {"damaged_total", storage.damaged_total()},
                      {"lacking", storage.lacking()}};
    for (const auto& one : storage.disks()) {
      status.disks.push_back({one.folder(), one.slow() ? "hdd" : "ssd", one.state(), one.pages(),
                              one.bytes(), one.room()});
      // No trouble once its copies are made anew: the restart that takes it out waits for none.
      if (!one.trouble().empty())
        status.warnings.push_back(
            fmt::format("disk {} is {}: {}", one.folder(), one.state(), one.trouble()));
    }
    if (storage.full())
      status.warnings.push_back(
          "the data folder is full: no new pages are stored here; add a disk or delete objects");
  }
  status.warnings.insert(status.warnings.end(), from.warnings().begin(), from.warnings().end());
  status.troubles = troubles_of(from);
  const auto& roster = from.roster();
  status.roster = {roster.epoch(),
                   {roster.holders().begin(), roster.holders().end()},
                   {roster.removed().begin(), roster.removed().end()},
                   {roster.partitions().begin(), roster.partitions().end()},
                   {roster.spares().begin(), roster.spares().end()}};
  return status;
}

http::rendered render_admin_error(const http::refusal& why, const std::string&) {
  return {{{"Content-Type", "application/json"}},
          boost::json::serialize(boost::json::object{{"error", why.message}}) + "\n"};
}

namespace {

// ---- what is asked ----

/// What the manager says of near caches and queue, with what the sampler found about them.
template <class Answer>
void ask_coherence(caf::actor_system& system, metrics& counts, const admin_options& options,
                   Answer answer, std::function<void(const caf::error&)> failed) {
  system.spawn([&counts, manager = options.manager, sampler = options.sampler, answer,
                failed](caf::event_based_actor* self) {
    ask_figures(self, counts, manager, sampler, answer, failed);
  });
}

/// What the node counts, and what its caches and its queue say; without them if they do not answer.
void show_metrics(caf::actor_system& system, metrics& counts, const admin_options& options,
                  const http::exchange_ptr& exchange) {
  const auto show = [exchange, &counts, bundle = options.bundle](const std::string& more) {
    respond(exchange, 200, "text/plain; version=0.0.4",
            counts.text() + more + (bundle ? bundle_metrics(*bundle) : ""));
  };
  ask_coherence(
      system, counts, options, [show](const coherence_status& status) { show(to_metrics(status)); },
      [show](const caf::error&) { show({}); });
}

void show_faults(const admin_options& options, const http::exchange_ptr& exchange) {
  const auto& loss = *options.loss;
  respond_json(exchange, to_json(fault_status{options.fixed.name, loss.fraction(), loss.batches(),
                                              loss.acks()}));
}

void show_nodes(const admin_options& options, const http::exchange_ptr& exchange) {
  respond_json(exchange,
               to_json(describe(options.fixed.name, options.topology.options, options.nodes())));
}

void show_status(caf::actor_system& system, const admin_options& options,
                 const http::exchange_ptr& exchange, std::vector<member_doubt> doubts) {
  ask_manager(
      system, options.manager, exchange, [exchange, options, doubts](const v1::NodeStatus& from) {
        auto status = to_status(from, options.fixed);
        status.doubts = doubts;
        if (options.bundle) describe_bundle(*options.bundle, status);
        if (auto warning = certificate_warning(options.topology))
          (s3_certificate_expired(options.topology) ? status.troubles : status.warnings)
              .push_back(std::move(*warning));
        if (!options.keys || from.state() != v1::NodeStatus::READY)
          return respond_json(exchange, to_json(status));
        options.keys->check([exchange, status](const std::optional<std::string>& warning) mutable {
          if (warning) status.warnings.push_back(*warning);
          respond_json(exchange, to_json(status));
        });
      });
}

// ---- what is changed ----

void set_faults(const admin_options& options, const http::exchange_ptr& exchange,
                const std::string& body) {
  boost::system::error_code error;
  const auto wish = boost::json::parse(body, error);
  const auto* said = wish.is_object() ? wish.as_object().if_contains("cache_update_loss") : nullptr;
  const auto fraction = said ? said->to_number<double>(error) : 0;
  if (!said || error || !options.loss->set(fraction))
    return refuse(exchange, 400, "send {\"cache_update_loss\": x} with 0 <= x < 1");
  log::warn("node.message_loss_set", {{"fraction", fmt::format("{}", fraction)}});
  show_faults(options, exchange);
}

void join(const admin_options& options, const http::exchange_ptr& exchange,
          const std::string& body) {
  const auto node = parse_node(body);
  if (!node) return refuse(exchange, 400, "send a node as GET /nodes shows them");
  if (const auto done = options.join(*node); !done)
    return refuse(exchange, 409,
                  "this route admits only nodes with a new name and no roles other than access and "
                  "balancer; use dunlin apply");
  show_nodes(options, exchange);
}

void change(caf::actor_system& system, const admin_options& options,
            const http::exchange_ptr& exchange, const std::string& body) {
  auto wish = read_cache_instruction(options.topology, body);
  if (const auto* no = std::get_if<std::string>(&wish)) return refuse(exchange, 400, *no);
  system.spawn([exchange, caches = options.caches, name = options.fixed.name,
                wish = std::get<change_caches>(wish)](caf::event_based_actor* self) {
    self->request(caches, answer_timeout, wish)
        .then(
            [exchange, name](const caches_changed& done) {
              cache_change_status status{name, {}};
              for (const auto& one : done.all)
                status.caches.push_back({one.service, one.type, one.error});
              respond_json(exchange, to_json(status));
            },
            [exchange](const caf::error& error) { refuse(exchange, 503, dunlin::render(error)); });
  });
}

void show_ready(const admin_call& c) {
  ask_manager(c.system, c.options.manager, c.exchange,
              [exchange = c.exchange](const v1::NodeStatus& status) {
                if (status.state() == v1::NodeStatus::READY)
                  return respond(exchange, 200, "text/plain", "ready\n");
                refuse(exchange, 503, "not ready");
              });
}

void show_coherence(const admin_call& c) {
  ask_coherence(
      c.system, c.counts, c.options,
      [exchange = c.exchange](const coherence_status& status) {
        respond_json(exchange, to_json(status));
      },
      [exchange = c.exchange](const caf::error& error) {
        refuse(exchange, 503, dunlin::render(error));
      });
}

void show_status_with_doubts(const admin_call& c) {
  ask_doubts(c.system, c.options.discovery,
             [&system = c.system, options = c.options, exchange = c.exchange](auto doubts) {
               show_status(system, options, exchange, std::move(doubts));
             });
}

void take_for_groups(const admin_call& c) {
  if (!c.options.discovery) return refuse(c.exchange, 404, "no such path");
  serve_groups(c.system, c.options.discovery, c.exchange, c.path);
}

void take_inspection(const admin_call& c) {
  if (!c.options.inspector) return refuse(c.exchange, 404, "no such path");
  serve_inspection(c.system, c.options.inspector, c.may_change, c.exchange, c.body);
}

}  // namespace

std::vector<admin_route>& admin_routes() {
  using enum admin_token;
  using call = const admin_call&;
  static std::vector<admin_route> all{
      {"GET", "/health/live", none, "Answers 200 while the process runs.",
       [](call c) { respond(c.exchange, 200, "text/plain", "live\n"); }},
      {"GET", "/health/ready", none, "Answers 200 if the node is ready, and otherwise 503.",
       show_ready},
      {"GET", "/status", reading, "Returns the node's status (`apps/assembly/node_status.hpp`).",
       show_status_with_doubts},
      {"GET", "/coherence", reading,
       "Returns the state of caches and queue (`apps/assembly/coherence_status.hpp`).",
       show_coherence},
      {"GET", "/metrics", reading, "Returns the metrics as Prometheus text.",
       [](call c) { show_metrics(c.system, c.counts, c.options, c.exchange); }},
      {"GET", "/faults", reading, "Returns how many cache updates the node loses on purpose.",
       [](call c) { show_faults(c.options, c.exchange); }},
      {"POST", "/faults", admin, "Sets `cache_update_loss` until the node stops.",
       [](call c) { set_faults(c.options, c.exchange, c.body); }},
      {"POST", "/cache", admin, "Changes or empties near caches (`apps/admin/admin_cache.hpp`).",
       [](call c) { change(c.system, c.options, c.exchange, c.body); }},
      {"GET", "/balance", reading,
       "Returns how connections are placed (`apps/assembly/balance_status.hpp`).",
       [](call c) { show_balance(c.system, c.options.fixed.name, c.options.balance, c.exchange); }},
      {"POST", "/balance", admin,
       "Changes the cluster's balancing settings (`apps/admin/admin_balance.hpp`).",
       [](call c) {
         change_balance(c.system, c.options.topology, c.options.fixed.name, c.options.balance,
                        c.exchange, c.body);
       }},
      {"GET", "/nodes", reading, "Returns the topology in use (`apps/assembly/nodes_status.hpp`).",
       [](call c) { show_nodes(c.options, c.exchange); }},
      {"POST", "/nodes", admin, "Lets an access node or balancer join.",
       [](call c) { join(c.options, c.exchange, c.body); }},
      {"POST", "/quota", reading,
       "Shows a bucket's quota. The admin token may also set or remove it "
       "(`apps/assembly/quota_status.hpp`).",
       [](call c) {
         const auto wish = parse_quota_wish(c.body);
         if ((wish && wish->action == quota_action::show) || admit_change(c.exchange, c.may_change))
           serve_quota(c.system, c.options.fixed.name, c.options.balance.router, c.exchange, c.body,
                       c.options.roles.find<classes::manager_actor>("class manager"));
       }},
      {"POST", "/duty", admin, "Marks a member as in service, draining or in maintenance.",
       [](call c) { serve_duty(c.system, c.options.discovery, c.exchange, c.body); }},
      {"GET", "/region", reading, "Lists the regions.",
       [](call c) {
         serve_region(c.system, c.options.envoy, c.exchange, R"({"action": "list"})");
       }},
      {"POST", "/region", admin, "Carries out a `RegionOrder`.",
       [](call c) { serve_region(c.system, c.options.envoy, c.exchange, c.body); }},
      {"GET", "/layout", reading, "Returns members, partitions and moves as a `LayoutReport`.",
       [](call c) {
         serve_layout(c.system, c.options.steward, c.exchange, R"({"action": "SHOW"})");
       }},
      {"POST", "/layout", admin, "Carries out a `LayoutOrder`.",
       [](call c) { serve_layout(c.system, c.options.steward, c.exchange, c.body); }},
      route<v1::RecoveryOrder, v1::RecoveryPlan, recovery_actor>(
          "POST", "/recover", admin, "recovery",
          "Plans or runs the recovery from a lost majority."),
      route<files::BucketOrder, files::BucketReport, files::manager_actor>(
          "POST", "/v1/buckets", admin, "file manager", "Carries out a `BucketOrder`."),
      route<files::BucketOrder, files::BucketReport, files::manager_actor>(
          "GET", "/v1/buckets", reading, "file manager", "Lists the file buckets."),
      route<classes::ClassOrder, classes::ClassReport, classes::manager_actor>(
          "POST", "/v1/classes", admin, "class manager",
          "Changes storage classes, stores and policies."),
      route<classes::ClassOrder, classes::ClassReport, classes::manager_actor>(
          "GET", "/v1/classes", reading, "class manager", "Lists the storage classes."),
      route<events::TargetOrder, events::TargetReport, events::desk_actor>(
          "POST", "/v1/events", admin, "event desk", "Tests or purges an event target."),
      route<events::TargetOrder, events::TargetReport, events::desk_actor>(
          "GET", "/v1/events", reading, "event desk",
          "Lists the event targets with their backlogs."),
      route<replication::ReplicationOrder, replication::ReplicationReport, replication::desk_actor>(
          "POST", "/v1/replication", admin, "replicator",
          "Changes standbys, pins and the stores of replication rules."),
      route<replication::ReplicationOrder, replication::ReplicationReport, replication::desk_actor>(
          "GET", "/v1/replication", reading, "replicator",
          "Lists standbys and replication rules with their lag."),
      route<tenants::TenantOrder, tenants::TenantReport, tenants::desk_actor>(
          "POST", "/v1/tenants", admin, "tenant manager",
          "Creates, changes and deletes tenants, and sets prices."),
      {"GET", "/tenants/", reading,
       "Lists the tenants as a `TenantReport`. Append its `next` for another page.", show_tenants},
      {"GET", "/usage/", reading,
       "Returns the usage of `TENANT/FROM/TO/NEXT` as a `TenantReport`. A dash stands for a "
       "default.",
       show_tenants},
      {"GET", "/protection/", reading,
       "Compares the data of `BUCKET` with its policy, as a `ClassReport`. `BUCKET/NEXT` is "
       "another page.",
       show_protection},
      {"GET", "/nfs-clients/", reading,
       "Lists NFS clients as a `BucketReport`. Append its `next` for another page.",
       show_nfs_clients},
      {"GET", "/nfs-locks/", reading,
       "Lists the locks of `BUCKET` as a `BucketReport`. `BUCKET/NEXT` is another page.",
       show_bucket_view},
      {"GET", "/file-transactions/", reading,
       "Lists the open and recovered transactions of `BUCKET` in the same way.", show_bucket_view},
      {"GET", "/file-graphs/", reading,
       "Lists the arrays of the large directories of `BUCKET` in the same way.", show_bucket_view},
      {"GET", "/file-proposals/", reading, "Shows what the optimizer proposes for `BUCKET`.",
       show_bucket_view},
      {"GET", "/actors/", reading,
       "Lists the named actors, or returns the state of `NAME` as text.", show_actors},
      {"GET", "/requests/", reading,
       "Lists the last 100 requests, the last `slow` or `failed` ones, or the steps of `ID`.",
       show_requests},
      {"GET", "/traffic", reading,
       "Returns how many S3 and NFS requests the node has served and failed.", show_traffic},
      {"GET", "/log", admin, "Returns the last 128 KiB of the log.", show_log,
       route_style::self_served},
      {"POST", "/inspect", reading,
       "Serves the shell, in binary Protobuf. A call that changes something needs the admin token.",
       take_inspection},
      {"POST", "/backup", admin, "Reads or writes rows and pages for backups, in binary Protobuf.",
       [](call c) { serve_backup(c.system, c.options.porter, c.exchange); },
       route_style::self_served},
      {"GET", "/v1/groups/", application, "Lists all groups, or the members of `GROUP`.",
       take_for_groups, route_style::self_served},
      {"PUT", "/v1/groups/", application, "Registers `GROUP/ID` with an `address` and a `ttl`.",
       take_for_groups, route_style::self_served},
      {"DELETE", "/v1/groups/", application, "Removes `GROUP/ID`.", take_for_groups,
       route_style::self_served},
  };
  return all;
}

http::acceptor admin_plane(caf::actor_system& system, metrics& counts, admin_options options) {
  if (!options.tokens) options.tokens = [token = options.token] { return std::vector{token}; };
  if (options.balance.router)
    options.keys =
        std::make_shared<credentials_check>(system, options.balance.router, options.topology);
  return [&system, &counts, options = std::make_shared<const admin_options>(std::move(options))](
             const http::exchange_ptr& exchange) { dispatch(system, counts, options, exchange); };
}

}  // namespace dunlin::assembly
