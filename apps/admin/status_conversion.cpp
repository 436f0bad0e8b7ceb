// Converts the node manager's status message into the form of GET /status.
#include "apps/admin/admin.hpp"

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

}  // namespace dunlin::assembly
