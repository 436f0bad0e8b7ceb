#include "apps/assembly/admin.hpp"

#include "apps/assembly/admin_backup.hpp"
#include "apps/assembly/admin_balance.hpp"
#include "apps/assembly/admin_cache.hpp"
#include "apps/assembly/admin_http.hpp"
#include "apps/assembly/admin_inspect.hpp"
#include "apps/assembly/admin_layout.hpp"
#include "apps/assembly/admin_quota.hpp"
#include "apps/assembly/admin_world.hpp"
#include "apps/assembly/bundle_status.hpp"
#include "apps/assembly/cache_change_status.hpp"
#include "apps/assembly/cluster_files.hpp"
#include "apps/assembly/fault_status.hpp"
#include "apps/assembly/nodes_status.hpp"
#include "messages/error.hpp"
#include "messages/spot.hpp"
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

bool authorised(const http::request& request, const std::string& token) {
  const auto* given = request.find("Authorization");
  if (!given) return false;
  // Compared as hashes, so that not even the token's length shows in the time it takes.
  return crypto::constant_time_equal(crypto::sha256::of(*given),
                                     crypto::sha256::of("Bearer " + token));
}

/// By one of the admin tokens that count now, or by what is derived from it.
bool authorised(const http::request& request, const admin_options& options,
                std::string (*derived)(const std::string&) = nullptr) {
  return std::ranges::any_of(options.tokens(), [&](const std::string& token) {
    return authorised(request, derived ? derived(token) : token);
  });
}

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

/// What is on its way but not there yet, and what the node itself complains of.
std::vector<std::string> troubles_of(const v1::NodeStatus& from) {
  std::vector<std::string> all{from.troubles().begin(), from.troubles().end()};
  for (const auto& replica : from.replicas()) {
    // What moves as it was told to is no trouble.
    if (!replica.learner() || replica.coming() || replica.first_hash() > replica.last_hash())
      continue;
    all.push_back(
        replica.known_commit() == 0 && replica.leader().empty()
            ? fmt::format("partition {} has a new disk here and waits for its other replicas; if "
                          "it never had a leader: dunlin init --found, and start this node again",
                          replica.partition())
            : fmt::format("partition {} catches up on a new disk, {} of {} entries",
                          replica.partition(), replica.applied(), replica.known_commit()));
  }
  const auto& storage = from.storage();
  if (storage.lacking() > 0)
    all.push_back(fmt::format("{} copies of pages are still to come", storage.lacking()));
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
    status.peers.push_back({peer.node(), peer.connected(), peer.error()});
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
      status.warnings.push_back("the data folder is full: no new pages are stored here");
  }
  status.warnings.insert(status.warnings.end(), from.warnings().begin(), from.warnings().end());
  status.troubles = troubles_of(from);
  const auto& roster = from.roster();
  status.roster = {roster.epoch(),
                   {roster.holders().begin(), roster.holders().end()},
                   {roster.removed().begin(), roster.removed().end()},
                   {roster.partitions().begin(), roster.partitions().end()}};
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

/// True: it was such a path, and is or will be answered.
bool show_health(caf::actor_system& system, const admin_options& options, const std::string& path,
                 const http::exchange_ptr& exchange) {
  if (path == "/health/live") {
    respond(exchange, 200, "text/plain", "live\n");
    return true;
  }
  if (path != "/health/ready") return false;
  ask_manager(system, options.manager, exchange, [exchange](const v1::NodeStatus& status) {
    if (status.state() == v1::NodeStatus::READY)
      return respond(exchange, 200, "text/plain", "ready\n");
    refuse(exchange, 503, "not ready");
  });
  return true;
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

void show(caf::actor_system& system, metrics& counts, const admin_options& options,
          const std::string& path, const http::exchange_ptr& exchange) {
  if (path == "/faults") return show_faults(options, exchange);
  if (path == "/nodes") return show_nodes(options, exchange);
  if (path == "/balance")
    return show_balance(system, options.fixed.name, options.balance, exchange);
  if (path == "/metrics") return show_metrics(system, counts, options, exchange);
  if (path == "/coherence")
    return ask_coherence(
        system, counts, options,
        [exchange](const coherence_status& status) { respond_json(exchange, to_json(status)); },
        [exchange](const caf::error& error) { refuse(exchange, 503, dunlin::render(error)); });
  if (path == "/layout")
    return serve_layout(system, options.steward, exchange, R"({"action": "SHOW"})");
  if (path == "/region")
    return serve_region(system, options.envoy, exchange, R"({"action": "list"})");
  ask_doubts(system, options.discovery, [&system, options, exchange](auto doubts) {
    show_status(system, options, exchange, std::move(doubts));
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
    return refuse(
        exchange, 409,
        "only nodes that have no other roles than access and balancer join a cluster that "
        "runs, each under a name of its own");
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

bool is_shown(const std::string& path) {
  return path == "/status" || path == "/coherence" || path == "/metrics" || path == "/faults" ||
         path == "/balance" || path == "/nodes" || path == "/region" || path == "/layout";
}

bool is_changed(const std::string& path) {
  return path == "/faults" || path == "/cache" || path == "/balance" || path == "/nodes" ||
         path == "/quota" || path == "/inspect" || path == "/duty" || path == "/region" ||
         path == "/layout" || path == "/backup" || path == "/recover";
}

void take_for_groups(caf::actor_system& system, const admin_options& options,
                     const http::exchange_ptr& exchange, const std::string& path) {
  const auto& request = exchange->request();
  if (!authorised(request, options) && !authorised(request, options, groups_token) &&
      !(request.method == "GET" && authorised(request, options, reading_token)))
    return refuse(exchange, 401, "send what `dunlin members token` prints as a bearer token");
  serve_groups(system, options.discovery, exchange, path);
}

void take(caf::actor_system& system, metrics& counts, const admin_options& options,
          const http::exchange_ptr& exchange) {
  const auto& request = exchange->request();
  const auto path = request.target.substr(0, request.target.find('?'));
  const auto gets = request.method == "GET";
  if (gets && show_health(system, options, path, exchange)) return;
  if (options.discovery && is_groups_path(path))
    return take_for_groups(system, options, exchange, path);
  if (!gets && !(request.method == "POST" && is_changed(path)))
    return refuse(exchange, 405, "GET, or of some paths POST, is served here");
  if (gets && !is_shown(path)) return refuse(exchange, 404, "no such path");
  const auto may_change = authorised(request, options);
  if (!may_change && !authorised(request, options, reading_token))
    return refuse(exchange, 401, "send the token of FOLDER/admin-token as a bearer token");
  if (gets) return show(system, counts, options, path, exchange);
  if (path == "/inspect" && !options.inspector) return refuse(exchange, 404, "no such path");
  if (path == "/inspect")
    return read_body(
        exchange, [&system, to = options.inspector, may_change, exchange](const std::string& body) {
          serve_inspection(system, to, may_change, exchange, body);
        });
  if (path == "/backup" && may_change) return serve_backup(system, options.porter, exchange);
  log::write(may_change ? log::level::info : log::level::warn, "admin.called",
             {{"peer", request.peer},
              {"token", may_change ? "admin" : "reading"},
              {"call", "POST " + path},
              {"allowed", may_change}});
  if (!may_change)
    return refuse(exchange, 403, "this token only reads; the call needs FOLDER/admin-token");
  read_body(exchange, [&system, options, exchange, path](const std::string& body) {
    if (path == "/cache") return change(system, options, exchange, body);
    if (path == "/quota")
      return serve_quota(system, options.fixed.name, options.balance.router, exchange, body);
    if (path == "/duty") return serve_duty(system, options.discovery, exchange, body);
    if (path == "/region") return serve_region(system, options.envoy, exchange, body);
    if (path == "/layout") return serve_layout(system, options.steward, exchange, body);
    if (path == "/recover") return serve_recovery(system, options.recovery, exchange, body);
    if (path == "/nodes") return join(options, exchange, body);
    if (path == "/balance")
      return change_balance(system, options.topology, options.fixed.name, options.balance, exchange,
                            body);
    set_faults(options, exchange, body);
  });
}

}  // namespace

http::acceptor admin_plane(caf::actor_system& system, metrics& counts, admin_options options) {
  if (!options.tokens) options.tokens = [token = options.token] { return std::vector{token}; };
  if (options.balance.router)
    options.keys =
        std::make_shared<credentials_check>(system, options.balance.router, options.topology);
  return [&system, &counts, options = std::move(options)](const http::exchange_ptr& exchange) {
    take(system, counts, options, exchange);
  };
}

}  // namespace dunlin::assembly
