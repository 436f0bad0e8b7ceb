#include "apps/assembly/process_ports.hpp"

#include "actors/admission/process_load.hpp"
#include "actors/admission/record_files.hpp"
#include "apps/assembly/leg_port.hpp"
#include "messages/account.hpp"
#include "runtime/crypto/bundle_watch.hpp"
#include "runtime/crypto/random.hpp"
#include "runtime/disk/timed_disk.hpp"
#include "runtime/faults/faulty_ports.hpp"
#include "runtime/observe/log.hpp"
#include "runtime/observe/resource_limits.hpp"
#include "runtime/outlets/outlet.hpp"
#include "runtime/rpc/start_tls.hpp"
#include "runtime/s3_client/transport.hpp"
#include "runtime/scheduling/input_threads.hpp"
#include "runtime/unix_users/port.hpp"

#include <unistd.h>

#include <algorithm>
#include <filesystem>

namespace dunlin::assembly {

namespace {

ec failed(std::string_view event, const std::string& what, ec code) {
  log::error(event, {{"what", what}, {"reason", to_string(code)}});
  return code;
}

std::map<node_id, sockets::endpoint> addresses(const topology::cluster& of,
                                               topology::endpoint topology::node::*which) {
  std::map<node_id, sockets::endpoint> all;
  for (const auto& node : of.nodes)
    all[node.name] = to_socket(node.*which);
  return all;
}

/// Each kind of socket gets a thread for every second processor, because its bytes are copied and
/// encrypted there.
int socket_threads() { return static_cast<int>(std::max(usable_threads() / 2, 1U)); }

/// Control links carry few bytes, and most of their frames leave from the sender's thread.
int control_threads() { return std::max(socket_threads() / 2, 1); }

std::shared_ptr<sockets::io_threads> threads_with_turns(int count, const char* name) {
  return std::make_shared<sockets::io_threads>(count, name, scheduling::start_input_threads);
}

result<void> open_leg_port(process_ports& made, const topology::cluster& of,
                           const topology::node& self) {
  const auto tls =
      of.options.plain_transport ? sockets::tls_context{} : sockets::peer_context(made.bundle);
  if (!tls) return failed("node.bundle_not_read", self.name, tls.error());
  made.legs = std::make_shared<leg_port>(made.line_threads, *tls);
  for (const auto& node : of.nodes)
    made.legs->add_bulk_address(to_socket(node.bulk));
  return {};
}

result<void> open_links(process_ports& made, const topology::cluster& of,
                        const topology::node& self, std::shared_ptr<sockets::io_threads> threads) {
  const auto bundle = crypto::watch_bundle(tls_folder(of), self.name);
  if (const auto expired = expiry_of_bundle(of, self.name); !bundle && !expired.empty()) {
    log::error("node.bundle_not_read", {{"reason", expired}});
    return bundle.error();
  }
  if (!bundle)
    return failed("node.bundle_not_read", tls_folder(of) + "/" + self.name, bundle.error());
  made.bundle = *bundle;
  auto identity = crypto::make_identity(*bundle);
  if (!identity) return failed("node.bundle_not_read", self.name, identity.error());
  made.identity = std::move(*identity);
  // Plain transport still signs the hello of a control link. Its bulk port admits any process.
  const auto tls = of.options.plain_transport ? std::nullopt : std::optional(*bundle);

  links::tls_wire_options wire;
  wire.self = self.name;
  wire.listen = bound_socket(self, self.control);
  wire.wildcard = !self.bind.empty();
  wire.peers = addresses(of, &topology::node::control);
  wire.identity = tls;
  wire.threads = threads ? std::move(threads) : threads_with_turns(control_threads(), "control");
  wire.guests = of.options.joins_by_seed;
  auto wires = links::make_tls_wire(wire, *made.counts);
  if (!wires) return failed("node.control_not_made", self.control.text(), wires.error());
  made.wires = std::move(*wires);

  links::tls_bulk_options bulk;
  bulk.self = self.name;
  bulk.listen = bound_socket(self, self.bulk);
  bulk.wildcard = wire.wildcard;
  bulk.peers = addresses(of, &topology::node::bulk);
  bulk.identity = tls;
  bulk.threads = std::max(socket_threads(), 2);  // a hanging disk may hold one
  auto transfers = links::make_tls_bulk(bulk, *made.counts);
  if (!transfers) return failed("node.bulk_not_made", self.bulk.text(), transfers.error());
  made.bulk = std::move(*transfers);
  return {};
}

/// Who expects legs, what they cost this machine, and where the decisions about them are written.
void open_legs(process_ports& made, const topology::cluster& of, const topology::node& self) {
  made.book = std::make_shared<leg_table>((made.random->next() & 0xFFFFFFFF) << 20);
  process_load_options load;
  load.capacity = self.capacity;
  load.network_per_second = self.network_per_second;
  load.disk_per_second = self.disk_per_second;
  load.sockets_max = of.options.connections_max;
  load.requests_max = of.options.requests_max;
  load.direct = made.direct;
  made.load = std::make_shared<process_load>(std::move(load));
  record_files_options records;
  records.folder = self.folder;
  made.recorder = std::make_shared<record_files>(std::move(records));
}

/// Returns this node's addresses for single tenants.
result<std::vector<sockets::labelled_address>> tenant_addresses(const topology::settings& set,
                                                                const topology::node& self,
                                                                bool of_nfs) {
  std::vector<sockets::labelled_address> all;
  for (const auto& one : set.endpoints) {
    const auto& addresses = of_nfs ? one.nfs : one.s3;
    if (!addresses.contains(self.name)) continue;
    all.push_back({to_socket(addresses.at(self.name)), accounts::qualified(one.account, one.name)});
    if (one.certificate.empty()) continue;
    const auto tls = of_nfs ? rpc::server_tls(one.certificate, one.key)
                            : sockets::server_context(one.certificate, one.key);
    if (!tls) return failed("node.endpoint_certificate_not_read", one.certificate, tls.error());
    all.back().tls = *tls;
  }
  return all;
}

result<void> open_s3(process_ports& made, const topology::cluster& of, const topology::node& self) {
  if (!self.s3 && !self.leg) return {};
  http::server_options options;
  options.direct = self.s3.has_value();
  if (self.s3) options.listen = to_socket(*self.s3);
  const auto further = tenant_addresses(of.options, self, false);
  if (!further) return further.error();
  if (!self.balancer) options.endpoints = *further;
  options.host_id = self.name;
  options.given_threads = made.line_threads = threads_with_turns(socket_threads(), "s3");
  options.traffic = made.direct = std::make_shared<http::client_traffic>();
  open_legs(made, of, self);
  if (auto done = open_leg_port(made, of, self); !done) return done;
  made.bulk->divert(leg_port::mark, [weak = std::weak_ptr(made.legs)](int descriptor) {
    const auto legs = weak.lock();
    legs ? legs->take(descriptor) : void(::close(descriptor));
  });
  auto& legs = options.legs.emplace();
  legs.listen = to_socket(self.leg.value_or(self.bulk));
  legs.book = made.book.get();
  legs.port = made.legs;
  options.wildcard = true;  // the topology's rules have decided
  if (!of.options.s3_certificate.empty())
    options.tls = http::server_options::tls_files{of.options.s3_certificate, of.options.s3_key};
  options.connections_max = of.options.connections_max;
  auto server = http::make_server(options, *made.random, *made.counts);
  if (!server)
    return failed("node.s3_not_made", (self.s3 ? *self.s3 : *self.leg).text(), server.error());
  made.s3 = std::move(*server);
  return {};
}

result<void> open_balancer(process_ports& made, const topology::cluster& of,
                           const topology::node& self) {
  if (!self.balancer) {
    // An access node's balancer gets its clients from the servers, so this port never listens.
    if (made.legs)
      made.clients = std::make_unique<sockets::socket_port>(made.line_threads, nullptr, nullptr);
    return {};
  }
  sockets::tls_context shown;
  if (!of.options.s3_certificate.empty()) {
    auto tls = sockets::server_context(of.options.s3_certificate, of.options.s3_key);
    if (!tls) return failed("node.balancer_not_made", of.options.s3_certificate, tls.error());
    shown = std::move(*tls);
  }
  const auto further = tenant_addresses(of.options, self, false);
  if (!further) return further.error();
  made.line_threads = std::make_shared<sockets::io_threads>(socket_threads(), "balancer");
  made.clients =
      std::make_unique<sockets::socket_port>(made.line_threads, shown, nullptr, nullptr, *further);
  return made.legs ? result<void>{} : open_leg_port(made, of, self);
}

result<void> open_gates(process_ports& made, const topology::cluster& of,
                        const topology::node& self) {
  if (!of.gated()) return {};
  const auto tls = sockets::gate_context(made.bundle);
  if (!tls) return failed("node.bundle_not_read", self.name, tls.error());
  const auto& threads = made.gate_threads =
      std::make_shared<sockets::io_threads>(socket_threads(), "gate");
  const auto authority = [first = made.bundle] {
    return crypto::authority_of(first.watch ? *first.watch->newest() : first);
  };
  made.gates = open_gate_ports(of, self, authority,
                               std::make_shared<sockets::socket_port>(threads, *tls, *tls),
                               threads->executor_for_one(), *made.random, *made.counts);
  return {};
}

result<void> open_pages(process_ports& made, const topology::cluster& of,
                        const topology::node& self) {
  if (!self.pages) return {};
  http::server_options options;
  options.listen = to_socket(*self.pages);
  options.threads = socket_threads();
  options.thread_name = "pages";
  if (!of.options.s3_certificate.empty())
    options.tls = http::server_options::tls_files{of.options.s3_certificate, of.options.s3_key};
  options.connections_max = of.options.connections_max;
  auto server = http::make_server(options, *made.random, *made.counts);
  if (!server) return failed("node.pages_not_made", self.pages->text(), server.error());
  made.pages = std::move(*server);
  return {};
}

result<void> open_nfs(process_ports& made, const topology::settings& all,
                      const topology::node& self) {
  if (!self.nfs) return {};
  const auto further = tenant_addresses(all, self, true);
  if (!further) return further.error();
  const auto& set = all.nfs;
  const auto tls =
      set.certificate.empty() ? sockets::tls_context() : rpc::server_tls(set.certificate, set.key);
  if (!tls) return failed("node.nfs_certificate_not_read", set.certificate, tls.error());
  made.nfs_threads =
      self.balancer ? made.line_threads : threads_with_turns(socket_threads(), "nfs");
  made.nfs = std::make_unique<sockets::socket_port>(made.nfs_threads, *tls, nullptr,
                                                    rpc::answer_tls_probe, *further);
  return {};
}

// Where a disk is not mounted its folder is missing: made here, it would fill another disk.
result<std::shared_ptr<disk>> mount(const std::shared_ptr<metrics>& counts,
                                    const std::shared_ptr<disk_timings>& watch,
                                    const std::string& path) {
  struct mounted {
    std::shared_ptr<metrics> counts;
    std::unique_ptr<disk> folder, timed;
  };
  std::error_code error;
  if (!std::filesystem::is_directory(path, error)) return ec::not_found;
  auto folder = posix_disk::open(path);
  if (!folder) return folder.error();
  if (auto done = (*folder)->claim(); !done) return done.error();
  const auto all = std::make_shared<mounted>(mounted{counts, std::move(*folder)});
  all->timed = make_timed_disk(*all->folder, *counts, watch->add(path));
  return std::shared_ptr<disk>(all, all->timed.get());
}

}  // namespace

void process_ports::stop_gates_and_pages() {
  if (pages) pages->stop();
  if (nfs_threads != line_threads && nfs_threads) nfs_threads->stop();
  gates.stop();
  if (gate_threads) gate_threads->stop();
}

sockets::endpoint to_socket(const topology::endpoint& from) { return {from.host, from.port}; }

sockets::endpoint bound_socket(const topology::node& self, const topology::endpoint& address) {
  return {self.bind.empty() ? address.host : self.bind, address.port};
}

node_ports process_ports::ports() {
  node_ports made{*faulty_storage, *faulty_wires, *faulty_bulk, *identity,
                  s3.get(),        clock,         random,       counts};
  made.faults = faults;
  made.mount = std::bind_front(mount, counts, disk_times);
  made.disk_times = disk_times;
  made.stores = s3_client::make_transport();
  made.outlets = outlets;
  made.users = unix_users::make_system_port();
  made.pages = pages.get();
  made.nfs = nfs.get();
  gates.lend(made);
  made.clients = clients.get();
  made.legs = legs.get();
  made.book = book;
  made.direct = direct;
  made.load = load;
  made.recorder = recorder;
  made.learn = [wires = wires.get(), bulk = bulk.get(),
                legs = legs.get()](const topology::node& joined) {
    if (legs) legs->add_bulk_address(to_socket(joined.bulk));
    wires->add_peer(joined.name, to_socket(joined.control));
    bulk->add_peer(joined.name, to_socket(joined.bulk));
  };
  return made;
}

result<process_ports> open_process_ports(const topology::cluster& of, const topology::node& self,
                                         std::shared_ptr<sockets::io_threads> threads) {
  process_ports made;
  made.counts = std::make_shared<metrics>();
  made.clock = std::make_shared<crypto::system_wall_clock>();
  made.random = std::make_shared<crypto::system_random>();
  made.outlets = outlets::make_port(of);
  auto folder = posix_disk::open(self.folder);
  if (!folder) return failed("node.folder_not_opened", self.folder, folder.error());
  made.folder = std::move(*folder);
  // Before anything is read: recovery cuts logs, and two processes would cut each other's.
  if (auto done = made.folder->claim(); !done)
    return failed("node.folder_taken_by_another_process", self.folder, done.error());
  made.disk_times = std::make_shared<disk_timings>();
  made.storage = make_timed_disk(*made.folder, *made.counts, made.disk_times->add(self.folder));
  if (auto done = open_links(made, of, self, std::move(threads)); !done) return done.error();
  made.faults = std::make_shared<faults::fault_switch>();
  made.faulty_storage = faults::make_faulty_disk(*made.storage, *made.faults);
  made.faulty_wires = faults::make_faulty_wires(*made.wires, *made.faults);
  made.faulty_bulk = faults::make_faulty_bulk(*made.bulk, *made.faults);
  if (auto done = open_s3(made, of, self); !done) return done.error();
  if (auto done = open_balancer(made, of, self); !done) return done.error();
  if (auto done = open_nfs(made, of.options, self); !done) return done.error();
  if (auto done = open_gates(made, of, self); !done) return done.error();
  if (auto done = open_pages(made, of, self); !done) return done.error();
  return made;
}

}  // namespace dunlin::assembly
