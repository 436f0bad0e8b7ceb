#include "apps/assembly/node.hpp"

#include "actors/admission/connection/connection_table.hpp"
#include "actors/node_manager/node_manager.hpp"
#include "actors/partition_router/partition_router.hpp"
#include "apps/assembly/incarnation.hpp"
#include "apps/assembly/modules.hpp"
#include "apps/assembly/node_desk.hpp"
#include "apps/assembly/node_folder.hpp"
#include "apps/assembly/node_inspection.hpp"
#include "apps/assembly/node_layout.hpp"
#include "apps/assembly/node_parts.hpp"
#include "apps/assembly/node_regions.hpp"
#include "apps/assembly/nodes_status.hpp"
#include "apps/assembly/roles.hpp"
#include "messages/classes/classes.hpp"
#include "runtime/jobs/registry.hpp"
#include "runtime/observe/log.hpp"
#include "runtime/outlets/outlet.hpp"

#include <fmt/format.h>
#include <caf/event_based_actor.hpp>

#include <algorithm>
#include <atomic>
#include <mutex>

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
                  {{"peer", name}, {"reason", "it is known with other keys, or would hold data"}});
    });
  };
}

class running_node final : public node {
public:
  running_node(node_context context, std::shared_ptr<join_desk> joins)
      : of_(std::move(context)), joins_(std::move(joins)) {
    of_.connections = std::make_shared<connection_table>();
    of_.job_states = std::make_shared<jobs::registry>(of_.self.name, of_.ports.clock,
                                                      of_.ports.counts, of_.board);
    parts_.offer("jobs", of_.job_states);
    parts_.offer("notices", of_.board);
  }
  ~running_node() override { stop(); }

  result<void> start() {
    if (auto done = open_log(of_, parts_.log); !done) return done;
    if (auto done = find_home(); !done) return done;
    recall_map(of_);
    if (auto done = claim_folder(of_); !done) return done;
    parts_.on_join = joiner_at(joins_);
    parts_.on_map = [desk = maps_](const layout& map) {
      return desk->with([&](running_node* at) -> result<void> {
        if (!at) return ec::unavailable;
        return at->follow(map);
      });
    };
    parts_.apply_settings = [desk = maps_](topology::settings next) {
      return desk->with([&](running_node* at) {
        if (!at) return std::vector<std::string>{"the node is not running"};
        return at->follow(std::move(next));
      });
    };
    for (const auto& one : role_descriptions()) {
      if ((one.needs_layout && parts_.asks_others()) ||
          (one.enabled_by && !parts_.has(*one.enabled_by)))
        continue;
      if (auto done = one.start(parts_); !done) {
        log::debug("node.role_not_started", {{"role", std::string(one.name)}});
        return done;
      }
      started_.push_back(one);
    }
    return parts_.asks_others() ? of_.links->start() : listen();
  }

  node_manager_actor manager() const override { return parts_.manager; }
  node_manager_actor manager_of(const node_id& name) const override {
    return of_.links->at<node_manager_actor>(name, "node_manager");
  }
  cache_control_actor caches() const override { return parts_.manager; }

  balance_roles balance() const override {
    return {parts_.router, parts_.balance.source, parts_.balance.admission,
            parts_.balance.balancer};
  }
  const role_handles& roles() const override { return parts_.offered; }
  std::shared_ptr<const layout> map() const override { return of_.map->get(); }

  inspector_actor inspector() override {
    if (!inspector_)
      inspector_ = start_inspector(
          of_, {parts_.manager, parts_.manager,
                parts_.offered.find<partition_router_shell>("first router"), parts_.database,
                parts_.queue, parts_.caches, parts_.storage.service.node, parts_.balance,
                parts_.kept, leaving_, parts_.discovery});
    return inspector_;
  }
  std::uint64_t incarnation() const override { return of_.incarnation; }
  std::shared_ptr<message_loss> loss() const override { return of_.loss; }

  std::shared_ptr<const live<topology::settings>> settings() const override { return of_.settings; }
  std::vector<std::string> apply_settings(topology::settings next) override {
    return parts_.apply_settings(std::move(next));
  }

  result<void> add_node(const topology::node& joined) override {
    const auto is_new = of_.nodes->join(joined);
    if (!is_new) return is_new.error();
    if (!*is_new) return {};
    link_with(of_, joined);
    parts_.balance.use(of_, nodes());
    return {};
  }

  std::vector<topology::node> nodes() const override { return of_.nodes->all(); }

  void drain_connections(std::chrono::milliseconds within, std::function<void()> done) override {
    *leaving_ = true;
    if (parts_.balance.lines) parts_.balance.lines->drain(true);
    if (!parts_.balance.admission) return done();
    of_.system.spawn([within, done = std::move(done),
                      admission = parts_.balance.admission](caf::event_based_actor* self) {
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
  std::size_t lines() const override {
    return parts_.balance.lines ? parts_.balance.lines->size() : 0;
  }

  void drain_lines() override {
    if (parts_.balance.lines) parts_.balance.lines->drain();
  }

  std::size_t drain_closes() override { return parts_.drain_closes ? parts_.drain_closes() : 0; }

  void begin_drain() override {
    drain_closes();
    for (const auto& hook : hooks(&role_description::drain))
      hook.run(parts_);
    of_.folder->advance();  // so that every copy made while it ran is older
  }

  void stop() override {
    if (std::exchange(stopped_, true)) return;
    for (const auto& hook : hooks(&role_description::stop))
      hook.run(parts_);
    of_.folder->close();
    joins_->open(nullptr);
    maps_->open(nullptr);
    // The manager first: it would report every role that dies now.
    caf::anon_send_exit(parts_.manager, caf::exit_reason::kill);
    if (inspector_) caf::anon_send_exit(inspector_, caf::exit_reason::kill);
    for (const auto& [id, one] : parts_.database.replicas->all())
      caf::anon_send_exit(one.replica, caf::exit_reason::kill);
    // Who writes and serves for others ends after them: else they would report its end.
    for (auto one = parts_.kept.rbegin(); one != parts_.kept.rend(); ++one)
      caf::anon_send_exit(one->second, caf::exit_reason::kill);
    of_.connections->close();
    if (of_.ports.outlets) of_.ports.outlets->stop();
    of_.links->stop();
  }

private:
  template <class Hook>
  std::vector<Hook> hooks(Hook role_description::*kind) const {
    std::vector<Hook> all;
    for (const auto& one : started_)
      if ((one.*kind).run) all.push_back(one.*kind);
    std::ranges::stable_sort(all, {}, &Hook::rank);
    return all;
  }

  static ec untold(ec why) {
    log::error("node.home_not_read", {{"reason", to_string(why)}});
    return why;
  }

  result<void> find_home() {
    if (!of_.self.roles.contains(role::database)) return {};
    const auto life = begin_life(*parts_.log.log, *of_.ports.random, of_.options.may_found);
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

  /// On the warden's thread. The map is on disk first: by it the next start knows the replicas.
  result<void> follow(const layout& map) {
    if (auto done = write_layout(of_.ports.storage, lasting(map)); !done) return done;
    caf::anon_send(parts_.router, map);
    const auto known = nodes();
    post_map(of_, map);
    const auto as_json = [](const topology::node& one) { return to_json(one); };
    const map_change change{map, !std::ranges::equal(known, nodes(), {}, as_json, as_json)};
    for (const auto& hook : hooks(&role_description::on_map))
      if (auto done = hook.run(parts_, change); !done) return done;
    return {};
  }

  std::vector<std::string> follow(topology::settings next) {
    const auto before = of_.settings->get();
    of_.settings->set(std::move(next));
    const auto now = of_.settings->get();
    std::vector<std::string> problems;
    for (const auto& hook : hooks(&role_description::on_settings))
      hook.run(parts_, {*before, *now, problems});
    return problems;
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
    for (const auto& hook : hooks(&role_description::listen))
      if (auto done = hook.run(parts_); !done) return done;
    return {};
  }

  node_context of_;
  std::shared_ptr<join_desk> joins_;
  std::shared_ptr<node_desk<running_node>> maps_ = std::make_shared<node_desk<running_node>>();
  node_state parts_{of_};
  std::vector<role_description> started_;
  inspector_actor inspector_;
  std::shared_ptr<std::atomic<bool>> leaving_ = std::make_shared<std::atomic<bool>>(false);
  bool stopped_ = false;
};

std::shared_ptr<ballast> make_ballast(disk& storage, std::uint64_t bytes_max) {
  ballast_options options;
  const auto space = storage.space();
  if (space) options.bytes = std::min(bytes_max, space->total_bytes / 50);
  // A little less than pages must leave, so that the objects whose pages were stored can commit.
  options.reserve_bytes = disk_reserve(storage) / 4 * 3;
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

void let_links_idle(links::link_options& options, const node_tuning& tuning) {
  const auto tuned = tuning.mesh_nodes_max;
  options.mesh_nodes_max = tuned > 0 ? tuned : discovery::timings{}.mesh_nodes_max;
  if (tuning.link_idle_after.count() > 0) options.idle_after = tuning.link_idle_after;
}

}  // namespace

result<std::unique_ptr<node>> node::start(caf::actor_system& system, const topology::cluster& of,
                                          const node_id& name, node_ports ports,
                                          node_options options) {
  register_modules();
  const auto* self = of.find(name);
  if (!self) return ec::not_found;
  auto room = make_ballast(ports.storage, options.ballast_bytes_max);
  auto board = std::make_shared<notices>();
  const auto folder = open_folder(ports.storage, of, *self, options, board);
  if (!folder) return folder.error();
  const auto& outgoing = (*folder)->outgoing();
  ports.outlets = behind(outgoing, ports.outlets);
  ports.calls = behind(outgoing, ports.calls);
  ports.forwards = behind(outgoing, ports.forwards);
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
  let_links_idle(linking, options.tuning);
  const auto map = std::make_shared<map_board>();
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
  context.map = map;
  auto made = std::make_unique<running_node>(std::move(context), std::move(joins));
  if (auto done = made->start(); !done) return done.error();
  return std::unique_ptr<node>(std::move(made));
}

}  // namespace dunlin::assembly
