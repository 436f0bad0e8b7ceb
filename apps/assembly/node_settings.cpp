#include "apps/assembly/node_settings.hpp"

#include "actors/access_node/access_node.hpp"
#include "actors/cluster_settings/settings_desk.hpp"
#include "actors/s3_gateway/s3_request.hpp"
#include "apps/assembly/incarnation.hpp"
#include "apps/assembly/node_sealing.hpp"
#include "apps/assembly/roles.hpp"
#include "apps/assembly/whole_file.hpp"
#include "runtime/observe/log.hpp"
#include "runtime/outlets/outlet.hpp"
#include "runtime/text.hpp"
#include "runtime/topology/values.hpp"

#include <unistd.h>

#include <filesystem>
#include <mutex>

namespace dunlin::assembly {

namespace {

using cluster_settings::NodeRecord;
using cluster_settings::url_paths;

constexpr auto settings_record_file = "node/settings";
constexpr std::size_t settings_record_bytes_max = 4U << 20U;

/// A section that with_kept_settings() fills.
struct settings_at_start {
  std::optional<topology::key_values> keys;
  bool has_run = false;
};

/// Returns nothing if there is no record, and an empty record in place of a damaged one.
result<std::optional<NodeRecord>> read_settings_record(disk& storage) {
  const auto bytes = read_whole_file(storage, settings_record_file, settings_record_bytes_max);
  if (!bytes && bytes.error() != ec::damaged) return bytes.error();
  if (bytes && !*bytes) return std::optional<NodeRecord>();
  if (NodeRecord record; bytes && parse_checksummed(**bytes, record)) return std::optional(record);
  log::warn("settings.record_damaged", {{"file", settings_record_file}});
  return std::optional(NodeRecord());
}

/// Leaders deliver events, and queues publish feeds. The other files are for serving clients.
bool needs_file(const topology::node& self, const std::string& key) {
  using topology::role;
  if (key.starts_with("target."))
    return self.roles.contains(role::database) || self.roles.contains(role::queue);
  if (key == "oidc.console_secret_file") return self.console.has_value();
  if (key.starts_with("nfs.") && !self.nfs && !self.leg) return false;
  return self.roles.contains(role::access);
}

/// A simulation has no files but those on its disks, and a test's cluster has stand-ins.
void connect_to_files(const node_context& of, cluster_settings::desk_options& to) {
  const auto is_real =
      of.options.own_threads && !of.cluster.options.sections.get<topology::file_source>().adapt;
  to.own_thread = of.options.own_threads;
  to.sealer = secret_sealer_of(of.options);
  to.save = [storage = &of.ports.storage, sealer = to.sealer](const NodeRecord& record) {
    const auto bytes = checksummed(with(url_paths::sealed, sealer, record));
    return write_whole_file(*storage, settings_record_file, bytes).has_value();
  };
  to.read_file = [is_real, file = of.cluster.file]() -> std::optional<std::string> {
    std::error_code error;
    if (!is_real || !std::filesystem::is_regular_file(file, error)) return {};
    return plain_text::read_file(file, settings_record_bytes_max);
  };
  to.lacks_file = [is_real, self = of.self,
                   folder = std::filesystem::absolute(of.cluster.file).parent_path().string()](
                      const std::string& key, const std::string& path) {
    return is_real && needs_file(self, key) &&
           ::access(topology::absolute_path(folder, path).c_str(), R_OK) != 0;
  };
}

auto settings_peers(const node_context& of) {
  return [links = of.links, nodes = of.nodes, peers = of.connected_peers(), self = of.self.name] {
    std::map<node_id, cluster_settings::peer_actor> all;
    const auto connected = peers();
    for (const auto& one : nodes->all())
      if (one.name == self || connected.contains(one.name) ||
          !(nodes->is_spare(one.name) || nodes->is_removed(one.name)))
        all[one.name] =
            links->at<cluster_settings::peer_actor>(one.name, cluster_settings::desk_role);
    return all;
  };
}

/// The S3 requests that arrive before the node has caught up. Each connection has at most one.
struct held_requests {
  static constexpr auto name = "held requests";

  /// Returns false if the request may be served now.
  bool take(const http::exchange_ptr& exchange) {
    if (state.must_not_serve) return refuse_s3_request(exchange), true;
    if (state.has_caught_up) return false;
    const std::lock_guard lock(guard);
    if (state.has_caught_up) return false;
    waiting.push_back(exchange);
    return true;
  }

  void release() {
    std::unique_lock lock(guard);
    const auto all = std::exchange(waiting, {});
    lock.unlock();
    for (const auto& one : all)
      state.has_caught_up && !state.must_not_serve ? entry(one) : refuse_s3_request(one);
  }

  cluster_settings::standing state;
  http::acceptor entry;
  std::mutex guard;
  std::vector<http::exchange_ptr> waiting;
};

void hold_back_clients(node_options& options, const std::shared_ptr<held_requests>& held) {
  options.is_prepared = [held, others = std::move(options.is_prepared)] {
    return held->state.has_caught_up && (!others || others());
  };
  options.before_s3 = [held,
                       others = std::move(options.before_s3)](const http::exchange_ptr& exchange) {
    if (others && others(exchange)) return true;
    return held->take(exchange);
  };
}

/// Returns the keys that the options then have.
topology::key_values take_record(topology::cluster& of, const node_id& name,
                                 const NodeRecord& record) {
  const auto file =
      topology::shared_keys_in(*of.options.sections.get<topology::file_source>().text);
  const auto in_use = of.options.sections.get<settings_at_start>().keys.value_or(file);
  std::vector choices{file};
  if (record.stored().revision() != 0) {
    auto all = cluster_settings::table_of(record.stored());
    const auto unmerged = cluster_settings::keys_for(all, name, file);
    cluster_settings::merge_file(all, name, {record.file().begin(), record.file().end()}, file);
    choices = {cluster_settings::keys_for(all, name, file), unmerged, file};
  }
  for (const auto& keys : choices)
    try {
      if (keys != in_use) of.options = topology::settings_with(of, keys);
      return keys;
    } catch (const topology::invalid_settings& mistake) {
      log::warn("settings.not_usable", {{"reason", mistake.what()}});
    }
  return in_use;
}

}  // namespace

topology::cluster with_kept_settings(topology::cluster of, const node_id& name, disk& storage) {
  if (!of.options.sections.get<topology::file_source>().text) return of;
  const auto has_run = has_incarnation(storage);
  const auto record = read_settings_record(storage);
  const auto keys = take_record(of, name, record && *record ? **record : NodeRecord());
  of.options.sections.edit<settings_at_start>() = {keys, has_run && *has_run};
  return of;
}

result<void> keep_settings_desk(node_state& node) {
  auto& of = node.of;
  const auto& text = of.cluster.options.sections.get<topology::file_source>().text;
  if (!text) return {};
  const auto& start = of.cluster.options.sections.get<settings_at_start>();
  auto options = node.manager_options<cluster_settings::desk_options>(std::chrono::seconds(4));
  connect_to_files(of, options);
  const auto record = read_settings_record(of.ports.storage);
  if (!record) return record.error();
  options.record = with(url_paths::opened, options.sealer, record->value_or(NodeRecord()));
  if (!*record) {
    // A folder that has run without a record comes from release 22.
    options.record.set_keeps_own(start.has_run || of.options.may_found);
    if (!options.record.keeps_own() && !options.save(options.record)) return ec::io_error;
  }
  if (node.asks_others()) return {};

  const auto held = std::make_shared<held_requests>();
  const std::shared_ptr<cluster_settings::standing> state(held, &held->state);
  hold_back_clients(of.options, held);
  node.offer(held_requests::name, held);
  options.after_attempt = [held] { held->release(); };
  options.state = state;
  options.topology = of.cluster;
  options.started_with = start.keys.value_or(topology::shared_keys_in(*text));
  // The sealing keys were not at hand when the node chose the settings for its start.
  if (auto opened = of.cluster; start.keys) {
    options.started_with = take_record(opened, of.self.name, options.record);
    if (options.started_with != *start.keys) {
      if (of.ports.outlets) of.ports.outlets->set_targets(opened.options.targets);
      of.settings->set(std::move(opened.options));
    }
  }
  options.records = node.offered.find<std::shared_ptr<audit::sink>>(audit::sink_name);
  options.cache_changes = make_live(topology::key_values());
  options.peers = settings_peers(of);
  options.apply = node.apply_settings;
  if (start.keys) options.start_again = of.options.start_again;
  node.offer(cluster_settings::cache_changes_name, options.cache_changes);
  node.offer(cluster_settings::revision_name,
             std::shared_ptr<const std::atomic<std::uint64_t>>(state, &state->revision));
  node.offer(cluster_settings::may_serve_name, std::function<bool()>([state] {
               return state->has_caught_up && !state->must_not_serve;
             }));
  node.offer("shares settings", std::shared_ptr<const std::atomic<bool>>(state, &state->is_shared));
  const auto desk = cluster_settings::spawn_settings_desk(of.system, std::move(options));
  node.keep_and_offer(cluster_settings::desk_role, cluster_settings::desk_actor(desk));
  of.links->serve(cluster_settings::desk_role, 0, cluster_settings::peer_actor(desk));
  return {};
}

result<void> follow_cluster_settings(node_state& node) {
  const auto held = node.offered.find<std::shared_ptr<held_requests>>(held_requests::name);
  if (!held) return {};
  if (node.access.entry) held->entry = acceptor_of(node.access.entry, node.access.gate);
  const auto desk = node.offered.find<cluster_settings::desk_actor>(cluster_settings::desk_role);
  caf::anon_send(caf::actor_cast<caf::actor>(desk), caf::tick_atom_v);
  return {};
}

}  // namespace dunlin::assembly
