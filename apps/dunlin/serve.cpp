// dunlin serve: one node or machine in the foreground, without a topology file (docs/serve.md).
#include "apps/dunlin/card.hpp"
#include "apps/dunlin/devices.hpp"
#include "apps/dunlin/disk_protection.hpp"
#include "apps/dunlin/disk_watch.hpp"
#include "apps/dunlin/invitation.hpp"
#include "apps/dunlin/kept_layout.hpp"
#include "apps/dunlin/launch.hpp"
#include "apps/dunlin/load.hpp"
#include "apps/dunlin/member_watch.hpp"
#include "apps/dunlin/minio_habits.hpp"
#include "apps/dunlin/own_cluster.hpp"
#include "apps/dunlin/process.hpp"
#include "apps/dunlin/serve_settings.hpp"
#include "apps/dunlin/spellings.hpp"
#include "apps/process/member_calls.hpp"
#include "apps/process/run_node.hpp"
#include "runtime/crypto/hash.hpp"
#include "runtime/crypto/pem_files.hpp"
#include "runtime/crypto/random.hpp"
#include "runtime/observe/log.hpp"
#include "runtime/topology/values.hpp"

#include <fmt/format.h>
#include <unistd.h>
#include <CLI/CLI.hpp>

#include <csignal>
#include <filesystem>
#include <iostream>
#include <thread>

namespace dunlin::commands {

namespace {

constexpr std::chrono::milliseconds serve_look_interval{250};
/// A call proves nothing, so it stops only a cluster that is this young.
constexpr std::chrono::minutes founding_probation{10};

/// It outlasts the call, so that no later start founds a cluster while the callers are down.
std::string call_mark(const std::string& folder) { return folder + "/called"; }

void note_call(const std::string& folder, const std::string& caller) {
  keep_file(call_mark(folder), "A node at " + caller + " expects a member of its cluster here.\n");
}

void expect_not_called(const std::string& folder) {
  if (!std::filesystem::exists(call_mark(folder))) return;
  throw wrong_setting(fmt::format(
      "another cluster expects one of its nodes at this address, but {0} is not that node's "
      "folder. Check for a missing mount. If that folder is lost, {1}start with --join and an "
      "invitation from `dunlin grow`. To serve a new cluster instead, stop the other nodes and "
      "remove {2}",
      folder, read_membership(folder) ? "move this one aside, and " : "", call_mark(folder)));
}

/// The other nodes may have been down when this one founded its cluster.
void stop_second_cluster(const std::string& folder, const std::string& caller) try {
  std::error_code missing;
  const auto founded = std::filesystem::last_write_time(folder + "/membership", missing);
  if (missing || std::filesystem::file_time_type::clock::now() - founded > founding_probation)
    return;
  note_call(folder, caller);
  expect_not_called(folder);
} catch (const std::exception& error) {
  complain(error.what());
  std::_Exit(called_wrongly);
}

/// Process 1 ignores a signal for which it has no handler. Until the node runs, nothing needs to be
/// drained.
void end_at_once_on_signal() {
  sigset_t both{};
  sigemptyset(&both);
  for (const int one : {SIGTERM, SIGINT}) {
    std::signal(one, [](int) { std::_Exit(done); });
    sigaddset(&both, one);
  }
  pthread_sigmask(SIG_UNBLOCK, &both, nullptr);
}

bool are_same_keys(const assembly::credentials& given, const result<assembly::credentials>& kept) {
  return kept && assembly::render(*kept) == assembly::render(given);
}

/// The own node comes first in the topology, and those of its disks follow.
void expect_free_ports(const topology::cluster& of, const serve_words& said) {
  for (std::size_t place = 0; place <= said.disks.size(); ++place)
    for (const auto& one : address_troubles(of.nodes[place], true))
      if (one.may_pass)
        throw std::runtime_error(one.sentence + "; choose other ports with --address");
}

void write_first_membership(const serve_words& said, membership& as) {
  as.awaits_labels = !said.disks.empty();
  if (as.awaits_labels) as.machine = crypto::hex(crypto::system_random().bytes(16));
  write_membership(said.folder, as);
}

invitation await_invitation(const std::string& path) {
  auto found = read_invitation(path);
  if (!found) log::info("serve.waits_for_invitation", {{"file", path}});
  for (; !found; found = read_invitation(path))
    std::this_thread::sleep_for(serve_look_interval);
  return std::move(*found);
}

membership join_cluster(const serve_words& said, const serve_settings& settings) {
  auto given = await_invitation(said.invitation);
  auto unnamed = given.cluster;
  unnamed.name = "unnamed";
  const auto draft = settings.topology_of(unnamed);
  expect_free_ports(*draft.read, said);
  auto self = draft.read->nodes.front();
  given = redeemed(std::move(given), self);
  if (settings.root_keys && !are_same_keys(*settings.root_keys, assembly::parse_credentials(
                                                                    given.files.at("credentials"))))
    throw wrong_setting(
        "the root keys in the environment are not those of the cluster: give every node the same "
        "keys, or none to a node that joins");
  // The rack of a machine is its name, which is announced when the node has one.
  if (!said.disks.empty() && self.rack == unnamed.name) self.rack = topology::node().rack;
  if (self.name == unnamed.name) self.name.clear();
  auto joined = ask_to_join(given, std::move(self));
  std::filesystem::remove(call_mark(said.folder));
  write_first_membership(said, joined);
  log::info("serve.joined", {{"name", joined.name}});
  keep_secrets(given, said.folder, joined.name);
  return joined;
}

membership begin_membership(const serve_words& said, const serve_settings& settings) {
  for (const auto& disk : said.disks)
    expect_new_disk(disk, said.disks, said.folder, said.may_share_disks);
  if (!said.invitation.empty() && (!said.may_found || read_invitation(said.invitation)))
    return join_cluster(said, settings);
  const auto draft = settings.topology_of({"n1"});
  expect_free_ports(*draft.read, said);
  if (const auto caller = assembly::listen_for_cluster(draft.read->nodes.front()))
    note_call(said.folder, *caller);
  expect_not_called(said.folder);
  membership founder{draft.read->nodes.front().name};
  if (const auto disks = said.disks.size(); disks > 0) {
    founder.settings["metadata.replicas"] = std::to_string(voters_for_disks(disks));
    founder.settings["objects.replicas"] = std::to_string(copies_for_disks(disks));
  }
  write_first_membership(said, founder);
  return founder;
}

/// Finishes a join that was interrupted after the cluster had admitted the node.
void complete_secrets(const serve_words& said, const membership& as) {
  if (as.peers.empty() || std::filesystem::exists(said.folder + "/tls/" + as.name)) return;
  if (said.invitation.empty())
    throw wrong_setting(
        fmt::format("{}/tls/{} is missing: give an invitation with --join", said.folder, as.name));
  keep_secrets(redeemed(await_invitation(said.invitation), {}), said.folder, as.name);
}

membership find_membership(const serve_words& said, const serve_settings& settings) {
  auto known = read_membership(said.folder);
  if (!known && !has_lost_everything(said.folder)) expect_unused(said.folder);
  if (!known && restore_folder(said.folder, said.disks)) known = read_membership(said.folder);
  if (!known) expect_unused(said.folder);
  if (!known) return begin_membership(said, settings);
  expect_not_called(said.folder);
  if (known->machine.empty() != said.disks.empty())
    throw wrong_setting(said.folder + (said.disks.empty()
                                           ? " keeps its data on disks: name them with --disks"
                                           : " holds the data of a node that was started without "
                                             "--disks: leave that out, or serve a new folder"));
  if (known->peers.empty() && !said.invitation.empty() && !said.may_found)
    throw wrong_setting(said.folder +
                        " has founded a cluster of its own, so it cannot join another: serve a "
                        "new folder, or leave --join out");
  complete_secrets(said, *known);
  return *known;
}

/// The cluster map knows the peers better than the membership does, as soon as there is one.
topology::composition newest_topology(const serve_settings& settings, membership as,
                                      const node_id& running) {
  auto made = settings.topology_of(as);
  if (const auto& name = made.read->nodes.front().name; name != as.name)
    throw wrong_setting(
        fmt::format("node.name is {}, but the folder belongs to node {}", name, as.name));
  const auto &first = made.read->nodes.front(), &own = *made.read->find(running);
  const auto epoch_of = [](const topology::node& one) {
    return kept_layout(one).value_or(assembly::layout()).epoch();
  };
  as.peers = stored_members(epoch_of(own) > epoch_of(first) ? own : first);
  return as.peers.empty() ? made : settings.topology_of(as);
}

/// A cluster that is still to be founded begins with the given root keys.
void make_secrets(topology::cluster of, const serve_words& said,
                  const std::optional<assembly::credentials>& keys) {
  // The other nodes have their certificates on their own machines.
  of.nodes.resize(1 + said.disks.size());
  const auto is_new = !std::filesystem::exists(of.nodes.front().folder);
  crypto::system_random random;
  if (const auto outcome = assembly::init_cluster(of, random); !outcome.error.empty())
    throw std::runtime_error(outcome.error);
  if (keys && is_new && std::filesystem::exists(assembly::founding_mark(of, of.nodes.back().name)))
    keep_file(assembly::credentials_file(of), assembly::render(*keys));
}

/// The node takes its signals with sigwait, so no other thread may accept them.
template <class Watch>
void start_without_signals(Watch watch) {
  sigset_t all{}, before{};
  sigfillset(&all);
  pthread_sigmask(SIG_BLOCK, &all, &before);
  std::thread(&Watch::run, std::move(watch)).detach();
  pthread_sigmask(SIG_SETMASK, &before, nullptr);
}

/// Checks the topology against what the named node has stored, and reads no other node's disk.
bool fits_own_data(topology::cluster of, const node_id& name) {
  for (auto& one : of.nodes)
    if (one.name != name) one.folder = of.options.folder + "/" + one.name;
  return fits_data(of, name);
}

int run_served_node(const serve_settings& settings, const membership& as,
                    const topology::cluster& cluster) {
  assembly::preparation steps{{}, settings.buckets, [&] {
                                if (!as.machine.empty() && as.peers.empty())
                                  protect_first_machine(cluster);
                                std::cout << serve_card(cluster) << std::flush;
                              }};
  if (settings.root_keys &&
      !are_same_keys(*settings.root_keys, assembly::read_credentials(cluster)))
    steps.root_keys = settings.root_keys;
  if (as.peers.empty())
    steps.on_foreign_call = std::bind_front(stop_second_cluster, cluster.options.folder);
  steps.warnings = shared_device_warnings(settings.separate_disks);
  start_without_signals(member_watch{settings, as, cluster});
  return assembly::run_prepared_node(cluster, as.name, std::move(steps));
}

int run_child_node(const serve_words& said, const serve_settings& settings) {
  log::set_node(said.only);
  const auto as = read_membership(said.folder);
  if (!as) throw std::runtime_error(said.folder + " is lost: restart `dunlin serve` to restore it");
  expect_not_called(said.folder);
  if (said.only == as->name)
    return run_served_node(settings, *as, *newest_topology(settings, *as, as->name).read);
  const auto disks = served_disks_of(*settings.topology_of(*as).read, *as);
  const auto own = std::ranges::find(disks, said.only, &served_disk::node);
  if (own == disks.end()) throw wrong_setting(said.only + " is not a node of this machine");
  disk_watch watch(said.folder, *own, {*settings.topology_of(*as).read, said.only});
  const auto made = newest_topology(settings, *as, said.only);
  if (!fits_own_data(*made.read, said.only)) return called_wrongly;
  start_without_signals(std::move(watch));
  return assembly::run_node(*made.read, said.only);
}

/// No node runs before this is done, so a disk without a label cannot have held data.
void label_first_disks(const serve_words& said, const topology::cluster& cluster, membership as) {
  for (const auto& disk : served_disks_of(cluster, as)) {
    if (read_label(disk)) continue;
    expect_new_disk(disk.path, said.disks, said.folder, said.may_share_disks);
    write_label(disk);
  }
  as.awaits_labels = false;
  write_membership(said.folder, as);
}

/// Each child gets this process's own words, and the name of its node.
int supervise_machine(const serve_words& said, const topology::cluster& cluster,
                      const membership& as) {
  if (as.awaits_labels) label_first_disks(said, cluster, as);
  key_gatherer keys(said.folder, served_disks_of(cluster, as));
  keys.gather(cluster.nodes.front());
  std::vector<node_id> names{as.name};
  for (const auto& disk : served_disks_of(cluster, as))
    names.push_back(disk.node);
  auto options = supervision_of_machine(names, [](const node_id& name) {
    auto words = command_line(::getpid());
    words.front() = own_binary();
    words.insert(std::ranges::find(words, "--"), "--only=" + name);
    return words;
  });
  options.log_interval = std::chrono::seconds(1);
  options.tend = [&, shown = std::string()]() mutable {
    try {
      keys.gather(cluster.nodes.front());
      shown.clear();
    } catch (const std::exception& error) {
      if (std::exchange(shown, error.what()) != error.what())
        log::error("serve.keys_not_copied", {{"reason", shown}});
    }
  };
  return supervise(options);
}

/// A forgotten flag would unset all keys of the file, such as those of encryption and backups.
void expect_settings_as_before(const serve_words& said) {
  const auto mark = said.folder + "/settings-file";
  if (!said.settings_file.empty()) return keep_file(mark, said.settings_file);
  if (std::filesystem::exists(mark))
    throw wrong_setting(fmt::format(
        "the last start had --settings {}: give it again, or remove {} to unset its keys",
        crypto::text_or_none(mark), mark));
}

int serve_folder(serve_words said) try {
  end_at_once_on_signal();
  resolve_paths(said);
  if (!said.only.empty() && said.disks.empty()) throw wrong_setting("--only requires --disks");
  const serve_settings settings(said);
  if (!said.only.empty()) return run_child_node(said, settings);
  for (const auto& [name, reason] : settings.ignored)
    log::warn("serve.variable_ignored", {{"variable", name}, {"reason", reason}});
  take_folder(said.folder);
  repair_keys(said.folder, said.disks);
  const auto as = find_membership(said, settings);
  const auto made = newest_topology(settings, as, as.name);
  const auto& cluster = *made.read;
  if (!(as.machine.empty() ? fits_data(cluster, as.name) : fits_own_data(cluster, as.name)))
    return called_wrongly;
  expect_free_ports(cluster, said);
  make_secrets(cluster, said, settings.root_keys);
  expect_settings_as_before(said);
  keep_file(cluster.file, made.text);
  announce_served(cluster.file);
  raise_open_files();
  log::set_node(as.name);
  return as.machine.empty() ? run_served_node(settings, as, cluster)
                            : supervise_machine(said, cluster, as);
} catch (const wrong_setting& error) {
  complain(error.what());
  return called_wrongly;
}

}  // namespace

void add_serve(CLI::App& app, action& chosen) {
  auto* command = app.add_subcommand(
      "serve",
      "Run one node, or one machine with several disks, in the foreground and without a topology "
      "file. The environment gives root keys, first buckets and any other setting "
      "(docs/serve.md).");
  const auto said = std::make_shared<serve_words>();
  path_option(*command, "FOLDER", said->folder,
              "holds the data and the keys; created if it is missing. A pattern such as "
              "/mnt/disk{1...4} names disks")
      ->required();
  command
      ->add_option("--listen", said->listen,
                   "host on which all ports listen; 0.0.0.0 means all addresses")
      ->envname("DUNLIN_LISTEN")
      ->capture_default_str();
  command
      ->add_option(
          "--address", said->address,
          "HOST:PORT or :PORT of S3 (default: port 9000); the node uses the next four ports too")
      ->envname("DUNLIN_ADDRESS");
  command
      ->add_option("--console-address", said->console_address,
                   "HOST:PORT or :PORT of the console (default: the port after that of S3)")
      ->envname("DUNLIN_CONSOLE_ADDRESS");
  command
      ->add_option(
          "--advertise", said->advertise,
          "host by which other nodes reach this one (default: the machine's first address)")
      ->envname("DUNLIN_ADVERTISE");
  path_option(*command, "--settings", said->settings_file, "file with further topology keys")
      ->envname("DUNLIN_SETTINGS");
  auto* join =
      command
          ->add_option("--join", said->invitation,
                       "invitation from `dunlin grow`; an empty FOLDER waits for this file")
          ->envname("DUNLIN_JOIN");
  command
      ->add_flag("--or-found", said->may_found,
                 "found a new cluster if the invitation does not exist")
      ->needs(join);
  auto* disks =
      command
          ->add_option(
              "--disks", said->disks,
              "mounted disks that hold the data, protected against the loss of some of them")
          ->envname("DUNLIN_DISKS")
          ->delimiter(',');
  command
      ->add_flag("--shared-disks", said->may_share_disks,
                 "accept new folders that are not disks of their own, for a trial")
      ->envname("DUNLIN_SHARED_DISKS");
  command->add_option("--only", said->only, "run only this node; the command itself uses this");
  command->add_option("--roles", said->roles, "roles of a node that joins, separated by commas")
      ->envname("DUNLIN_ROLES")
      ->delimiter(',')
      ->allow_extra_args(false)
      ->excludes(disks)
      ->check(CLI::IsMember({"database", "storage", "access", "queue", "balancer"}));
  on_command(*command, chosen, [said] { return serve_folder(*said); });
}

}  // namespace dunlin::commands
