// dunlin serve: one node in the foreground, without a topology file (docs/serve.md).
#include "apps/dunlin/card.hpp"
#include "apps/dunlin/invitation.hpp"
#include "apps/dunlin/launch.hpp"
#include "apps/dunlin/load.hpp"
#include "apps/dunlin/own_cluster.hpp"
#include "apps/dunlin/process.hpp"
#include "apps/dunlin/serve_settings.hpp"
#include "apps/dunlin/steward_line.hpp"
#include "apps/process/run_node.hpp"
#include "runtime/crypto/random.hpp"
#include "runtime/observe/log.hpp"
#include "runtime/topology/values.hpp"

#include <fmt/format.h>
#include <CLI/CLI.hpp>

#include <csignal>
#include <filesystem>
#include <iostream>
#include <thread>

namespace dunlin::commands {

namespace {

constexpr std::chrono::milliseconds serve_look_interval{250};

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

void expect_free_ports(const topology::node& self) {
  for (const auto& one : address_troubles(self, true))
    if (one.may_pass)
      throw std::runtime_error(one.sentence + "; choose other ports with --address");
}

invitation await_invitation(const std::string& path) {
  auto found = read_invitation(path);
  if (!found) log::info("serve.waits_for_invitation", {{"file", path}});
  for (; !found; found = read_invitation(path))
    std::this_thread::sleep_for(serve_look_interval);
  return std::move(*found);
}

membership join_cluster(const serve_words& said, const serve_settings& settings) {
  const auto given = await_invitation(said.invitation);
  if (settings.root_keys && !are_same_keys(*settings.root_keys, assembly::parse_credentials(
                                                                    given.files.at("credentials"))))
    throw wrong_setting(
        "the root keys in the environment are not those of the invitation: give every node the "
        "same keys, or none to a node that joins");
  auto unnamed = given.cluster;
  unnamed.name = "unnamed";
  auto self = settings.topology_of(unnamed).read->nodes.front();
  expect_free_ports(self);
  if (self.name == unnamed.name) self.name.clear();
  auto joined = ask_to_join(given, std::move(self));
  write_membership(said.folder, joined);
  log::info("serve.joined", {{"name", joined.name}});
  keep_secrets(given, said.folder, joined.name);
  return joined;
}

membership begin_membership(const serve_words& said, const serve_settings& settings) {
  expect_unused(said.folder);
  if (!said.invitation.empty() && (!said.may_found || read_invitation(said.invitation)))
    return join_cluster(said, settings);
  const auto self = settings.topology_of({"n1"}).read->nodes.front();
  expect_free_ports(self);
  // Clusters that an earlier release has founded keep accepting plain HTTP at the admin port.
  membership founder{self.name, {{"admin.insecure", "false"}}};
  write_membership(said.folder, founder);
  return founder;
}

/// Finishes a join that was interrupted after the cluster had admitted the node.
void complete_secrets(const serve_words& said, const membership& as) {
  if (as.peers.empty() || std::filesystem::exists(said.folder + "/tls/" + as.name)) return;
  if (said.invitation.empty())
    throw wrong_setting(
        fmt::format("{}/tls/{} is missing: give an invitation with --join", said.folder, as.name));
  keep_secrets(await_invitation(said.invitation), said.folder, as.name);
}

membership find_membership(const serve_words& said, const serve_settings& settings) {
  const auto known = read_membership(said.folder);
  if (!known) return begin_membership(said, settings);
  if (known->peers.empty() && !said.invitation.empty() && !said.may_found)
    throw wrong_setting(said.folder +
                        " has founded a cluster of its own, so it cannot join another: serve an "
                        "empty folder, or leave --join out");
  complete_secrets(said, *known);
  return *known;
}

/// The cluster map knows the peers better than the membership does, as soon as there is one.
topology::composition newest_topology(const serve_settings& settings, membership as) {
  auto made = settings.topology_of(as);
  if (const auto& name = made.read->nodes.front().name; name != as.name)
    throw wrong_setting(
        fmt::format("node.name is {}, but the folder belongs to node {}", name, as.name));
  as.peers = stored_members(made.read->nodes.front());
  return as.peers.empty() ? made : settings.topology_of(as);
}

/// Returns the root keys that the cluster must still be given.
std::optional<assembly::credentials> make_secrets(
    topology::cluster of, const std::optional<assembly::credentials>& keys) {
  of.nodes.resize(1);  // the other nodes have their certificates on their own machines
  const auto is_new = !std::filesystem::exists(of.nodes.front().folder);
  crypto::system_random random;
  if (const auto outcome = assembly::init_cluster(of, random); !outcome.error.empty())
    throw std::runtime_error(outcome.error);
  if (!keys || are_same_keys(*keys, assembly::read_credentials(of))) return {};
  if (!is_new || !std::filesystem::exists(assembly::founding_mark(of, of.nodes.front().name)))
    return keys;
  keep_file(assembly::credentials_file(of), assembly::render(*keys));
  return {};
}

/// Keeps the topology file and the cluster map in step with each other while the node runs.
class member_watch {
public:
  member_watch(serve_settings settings, membership as, topology::cluster of)
      : settings_(std::move(settings)), as_(std::move(as)), of_(std::move(of)) {}

  [[noreturn]] void run() {
    const auto path = of_.nodes.front().folder + "/" + assembly::layout_file();
    std::optional<std::filesystem::file_time_type> seen;
    // A node that has joined gets no map unless the cluster knows its present addresses.
    auto must_announce = !as_.peers.empty();
    for (std::string shown;; std::this_thread::sleep_for(serve_look_interval))
      try {
        std::error_code missing;
        const auto written = std::filesystem::last_write_time(path, missing);
        if (missing && must_announce) announce(of_.nodes.front());
        must_announce = false;
        if (missing || written == seen) continue;
        follow();
        // Two writes within one tick of the clock have the same time.
        if (std::filesystem::file_time_type::clock::now() - written > serve_look_interval)
          seen = written;
      } catch (const std::exception& error) {
        if (std::exchange(shown, error.what()) != error.what())
          log::warn("serve.members_not_followed", {{"reason", shown}});
      }
  }

private:
  void follow() {
    const auto self = of_.nodes.front();
    as_.peers = stored_members(self);
    if (as_.peers.empty()) return;
    auto made = settings_.topology_of(as_);
    keep_file(of_.file, made.text);
    of_ = std::move(*made.read);
    const auto stored = std::ranges::find(as_.peers, self.name, &topology::node::name);
    if (stored != as_.peers.end() && assembly::to_json(*stored) != assembly::to_json(self))
      announce(self);
  }

  /// The others cannot reach a node whose address has changed, so they are asked first.
  void announce(const topology::node& self) const {
    const auto token = assembly::read_token(of_);
    steward_line line{{of_, token ? *token : ""}};
    std::rotate(line.of.nodes.begin(), std::next(line.of.nodes.begin()), line.of.nodes.end());
    v1::LayoutOrder order;
    order.set_action(v1::LayoutOrder::ADMIT);
    order.set_force(true);
    *order.add_members() = assembly::to_member(self);
    if (const auto report = line.ask(order); !report.refusal().empty())
      throw std::runtime_error("the cluster has not taken this node's new addresses: " +
                               report.refusal());
  }

  serve_settings settings_;
  membership as_;
  topology::cluster of_;
};

/// The node takes its signals with sigwait, so no other thread may accept them.
void start_without_signals(member_watch watch) {
  sigset_t all{}, before{};
  sigfillset(&all);
  pthread_sigmask(SIG_BLOCK, &all, &before);
  std::thread(&member_watch::run, std::move(watch)).detach();
  pthread_sigmask(SIG_SETMASK, &before, nullptr);
}

int serve_folder(serve_words said) try {
  end_at_once_on_signal();
  said.folder = topology::absolute_path(std::filesystem::current_path().string(), said.folder);
  const serve_settings settings(said);
  take_folder(said.folder);
  const auto as = find_membership(said, settings);
  const auto made = newest_topology(settings, as);
  const auto& cluster = *made.read;
  if (!fits_data(cluster, as.name)) return called_wrongly;
  expect_free_ports(cluster.nodes.front());
  assembly::preparation steps{make_secrets(cluster, settings.root_keys), settings.buckets,
                              [&cluster] { std::cout << serve_card(cluster) << std::flush; }};
  keep_file(cluster.file, made.text);
  announce_served(cluster.file);
  raise_open_files();
  log::set_node(as.name);
  start_without_signals({settings, as, cluster});
  return assembly::run_prepared_node(cluster, as.name, std::move(steps));
} catch (const wrong_setting& error) {
  complain(error.what());
  return called_wrongly;
}

}  // namespace

void add_serve(CLI::App& app, action& chosen) {
  auto* command = app.add_subcommand(
      "serve",
      "Run one node in the foreground, without a topology file. The environment gives root keys, "
      "first buckets and any other setting (docs/serve.md).");
  const auto said = std::make_shared<serve_words>();
  command
      ->add_option("FOLDER", said->folder, "holds the data and the keys; created if it is missing")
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
  command->add_option("--settings", said->settings_file, "file with further topology keys")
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
  command->add_option("--roles", said->roles, "roles of a node that joins, separated by commas")
      ->envname("DUNLIN_ROLES")
      ->delimiter(',')
      ->allow_extra_args(false)
      ->check(CLI::IsMember({"database", "storage", "access", "queue"}));
  command->callback([&chosen, said] { chosen = [said] { return serve_folder(*said); }; });
}

}  // namespace dunlin::commands
