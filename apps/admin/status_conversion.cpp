// Converts the node manager's status message into the form of GET /status.
#include "apps/admin/admin.hpp"

#include "apps/admin/admin_status.hpp"
#include "apps/cluster_view/room_view.hpp"
#include "apps/cluster_view/trouble_kinds.hpp"
#include "messages/spot.hpp"
#include "runtime/crypto/hash.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace dunlin::assembly {

namespace {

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
  facts.lost_objects = from.lost_objects();
  facts.has_unlisted_losses = from.has_unlisted_losses();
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
void add_troubles(const v1::NodeStatus& from, node_status& to) {
  for (int index = 0; index < from.troubles_size(); ++index)
    add_trouble(to,
                index < from.trouble_names_size()
                    ? commands::kind_of_notice(from.trouble_names(index))
                    : commands::kind_of_old_text(from.troubles(index)),
                from.troubles(index));
  for (const auto& replica : from.replicas()) {
    // What moves as it was told to is no trouble, and a damaged replica posts its own.
    if (!replica.learner() || replica.coming() || replica.first_hash() > replica.last_hash() ||
        replica.role() == "damaged")
      continue;
    add_trouble(to, "replica_behind", why_it_does_not_count(replica));
  }
  const auto& storage = from.storage();
  // The objects of the copies that no node can give are on the list of lost objects.
  if (storage.lacking() > storage.unrepairable())
    add_trouble(to, "missing_copies",
                fmt::format("{} copies of pages are still being fetched",
                            storage.lacking() - storage.unrepairable()));
  if (storage.uncompared_size() > 0)
    add_trouble(to, "missing_copies",
                fmt::format("pages are still to be compared with {}",
                            fmt::join(storage.uncompared(), ", ")));
}

void warn_of_little_room(const v1::NodeStatus& from, node_status& to) {
  const auto warn = [&](const char* what, std::uint64_t left, std::uint64_t size) {
    constexpr std::uint64_t percent_min = 10;
    if (left < size / 100 * percent_min)
      to.warnings.push_back(
          fmt::format("less than {} % of the space for {} is free ({}): add space before it fills",
                      percent_min, what, commands::amount(left)));
  };
  const auto& storage = from.storage();
  if (!storage.full()) warn("pages", storage.room(), storage.capacity());
  // Without further disks, the pages lie in the node's folder too.
  if (!from.replicas().empty() && (!from.has_storage() || !storage.disks().empty()))
    warn("metadata", from.folder_free_bytes(), from.folder_size_bytes());
}

roster_status roster_of(const v1::Roster& from) {
  roster_status roster{from.epoch(),
                       {from.holders().begin(), from.holders().end()},
                       {from.removed().begin(), from.removed().end()},
                       {from.partitions().begin(), from.partitions().end()},
                       {from.spares().begin(), from.spares().end()}};
  for (const auto& one : from.sets())
    roster.sets.push_back({one.storage_class(),
                           {one.nodes().begin(), one.nodes().end()},
                           one.needed(),
                           one.quorum(),
                           one.count(),
                           one.coded()});
  return roster;
}

}  // namespace

void add_trouble(node_status& to, std::string kind, std::string text) {
  to.trouble_kinds.push_back(std::move(kind));
  to.troubles.push_back(std::move(text));
}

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
    if (storage.capacity() > 0)
      status.storage.insert({{"room", storage.room()}, {"capacity", storage.capacity()}});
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
  warn_of_little_room(from, status);
  add_troubles(from, status);
  status.roster = roster_of(from.roster());
  return status;
}

node_status bare_status(const topology::node& of, const v1::NodeStatus& said) {
  node_status fixed;
  fixed.version = said.version();
  for (const auto role : of.roles)
    fixed.roles.emplace_back(to_string(role));
  if (of.s3) fixed.s3 = of.s3->text();
  if (of.balancer) fixed.balancer = of.balancer->text();
  if (!said.version().empty() && of.roles.contains(topology::role::access)) {
    auto& names = fixed.sealing_keys.emplace();
    for (const auto& name : said.sealing_keys())
      names.push_back(crypto::hex(name));
  }
  return to_status(said, fixed);
}

}  // namespace dunlin::assembly
