// Converts the node manager's status message into the form of GET /status.
#include "apps/admin/admin.hpp"

#include "apps/admin/handlers.hpp"
#include "apps/cluster_view/room_view.hpp"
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

void add_facts(const v1::ReplicaStatus& root, admin_api::Replica& to) {
  const auto& from = root.facts();
  if (from.founding() != 0) to.set_founding(fmt::format("{:016x}", from.founding()));
  if (from.last_backup_ms() != 0)
    to.set_backup_age_s((root.clock_ms() - from.last_backup_ms()) / 1000);
  to.set_restoring(
      std::ranges::any_of(from.restores(), [](const auto& one) { return one.bucket().empty(); }));
  to.set_lost_objects(from.lost_objects());
  to.set_has_unlisted_losses(from.has_unlisted_losses());
}

/// Release 22 sends no kinds over the links. This finds those that say whether a node may stop.
notices::kind kind_in_release_22(std::string_view name) {
  using enum notices::kind;
  for (const auto& [start, kind] :
       {std::pair<std::string_view, notices::kind>{"pages", missing_copies},
        {"metadata of partition ", damaged_metadata},
        {"rows of partition ", replicas_differ},
        {"disk of partition ", hanging_disk},
        {"hanging disk", hanging_disk},
        {"layout", foreign_node},
        {"founding of ", foreign_node},
        {"voters of partition ", foreign_node}})
    if (name.starts_with(start)) return kind;
  return other;
}

std::string why_it_does_not_count(const v1::ReplicaStatus& replica) {
  if (!replica.learner())
    return fmt::format("partition {} is catching up, {} of {} entries", replica.partition(),
                       replica.applied(), replica.known_commit());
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
void add_troubles(const v1::NodeStatus& from, admin_api::NodeStatus& to) {
  *to.mutable_troubles() = from.troubles();
  *to.mutable_trouble_kinds() = from.trouble_kinds();
  if (from.trouble_kinds().empty())
    for (const auto& name : from.trouble_names())
      to.add_trouble_kinds(to_string(kind_in_release_22(name)));
  for (const auto& replica : from.replicas()) {
    const auto counts = !replica.learner() && replica.role() != "catching up";
    // What moves as it was told to is no trouble, and a damaged replica posts its own.
    if (counts || replica.coming() || replica.first_hash() > replica.last_hash() ||
        replica.role() == "damaged")
      continue;
    add_trouble(to, notices::kind::replica_behind, why_it_does_not_count(replica));
  }
  const auto& storage = from.storage();
  // The objects of the copies that no node can give are on the list of lost objects.
  if (storage.lacking() > storage.unrepairable())
    add_trouble(to, notices::kind::missing_copies,
                fmt::format("{} copies of pages are still being fetched",
                            storage.lacking() - storage.unrepairable()));
  if (storage.uncompared_size() > 0)
    add_trouble(to, notices::kind::missing_copies,
                fmt::format("pages are still to be compared with {}",
                            fmt::join(storage.uncompared(), ", ")));
}

void warn_of_little_room(const v1::NodeStatus& from, admin_api::NodeStatus& to) {
  const auto warn = [&](const char* what, std::uint64_t left, std::uint64_t size) {
    constexpr std::uint64_t percent_min = 10;
    if (left < size / 100 * percent_min)
      to.add_warnings(
          fmt::format("less than {} % of the space for {} is free ({}): add space before it fills",
                      percent_min, what, commands::amount(left)));
  };
  const auto& storage = from.storage();
  if (!storage.full()) warn("pages", storage.room(), storage.capacity());
  // Without further disks, the pages lie in the node's folder too.
  if (!from.replicas().empty() && (!from.has_storage() || !storage.disks().empty()))
    warn("metadata", from.folder_free_bytes(), from.folder_size_bytes());
}

void describe_replica(const v1::ReplicaStatus& from, admin_api::Replica& to) {
  to.set_id(from.partition());
  to.set_role(from.role());
  to.set_leader(from.leader());
  to.set_term(from.term());
  to.set_commit(from.commit());
  to.set_applied(from.applied());
  to.set_known_commit(from.known_commit());
  to.set_learner(from.learner());
  to.set_resting(from.resting());
  to.set_release(from.agreed_release());
  *to.mutable_members() = from.members();
  for (const auto& key : from.sealing_keys())
    to.add_sealing_keys(crypto::hex(key));
  if (from.has_facts()) add_facts(from, to);
  if (from.partition() == 0) return;  // root owns no range
  to.set_first_hash(fmt::format("{:#018x}", from.first_hash()));
  to.set_last_hash(fmt::format("{:#018x}", from.last_hash()));
  to.set_from_key(quoted_key(from.from()));
  to.set_until_key(quoted_key(from.until()));
}

void describe_storage(const v1::StorageStatus& storage, admin_api::NodeStatus& to) {
  to.mutable_storage()->insert({{"pages", storage.pages()},
                                {"bytes", storage.bytes()},
                                {"free_bytes", storage.free_bytes()},
                                {"full", storage.full() ? 1U : 0U},
                                {"repairs_total", storage.repairs_total()},
                                {"damaged_total", storage.damaged_total()},
                                {"lacking", storage.lacking()}});
  if (storage.capacity() > 0)
    to.mutable_storage()->insert({{"room", storage.room()}, {"capacity", storage.capacity()}});
  for (const auto& one : storage.disks()) {
    auto& disk = *to.add_disks();
    disk.set_folder(one.folder());
    disk.set_kind(one.slow() ? "hdd" : "ssd");
    disk.set_state(one.state());
    disk.set_pages(one.pages());
    disk.set_bytes(one.bytes());
    disk.set_room(one.room());
    disk.set_capacity(one.capacity());
    // No trouble once its copies are made anew: the restart that takes it out waits for none.
    if (!one.trouble().empty())
      to.add_warnings(fmt::format("disk {} is {}: {}", one.folder(), one.state(), one.trouble()));
  }
  if (storage.full())
    to.add_warnings(
        "the data folder is full: no new pages are stored here; add a disk or delete objects");
}

}  // namespace

void add_trouble(admin_api::NodeStatus& to, notices::kind kind, std::string text) {
  to.add_trouble_kinds(to_string(kind));
  to.add_troubles(std::move(text));
}

admin_api::NodeStatus to_status(const v1::NodeStatus& from, admin_api::NodeStatus fixed) {
  static constexpr const char* states[] = {"starting", "ready", "draining"};
  auto status = std::move(fixed);
  status.set_name(from.name());
  status.set_state(states[from.state()]);
  status.set_incarnation(from.incarnation());
  status.set_uptime_s(from.uptime_s());
  *status.mutable_peers() = from.peers();
  *status.mutable_roster() = from.roster();
  for (const auto& replica : from.replicas())
    describe_replica(replica, *status.add_partitions());
  if (from.has_storage()) describe_storage(from.storage(), status);
  status.mutable_warnings()->MergeFrom(from.warnings());
  warn_of_little_room(from, status);
  add_troubles(from, status);
  return status;
}

admin_api::NodeStatus bare_status(const topology::node& of, const v1::NodeStatus& said) {
  admin_api::NodeStatus fixed;
  fixed.set_version(said.version());
  for (const auto role : of.roles)
    fixed.add_roles(std::string(to_string(role)));
  if (of.s3) fixed.set_s3(of.s3->text());
  if (of.balancer) fixed.set_balancer(of.balancer->text());
  if (of.roles.contains(topology::role::access)) {
    auto& names = *fixed.mutable_sealing_keys();
    for (const auto& name : said.sealing_keys())
      names.add_all(crypto::hex(name));
  }
  return to_status(said, fixed);
}

}  // namespace dunlin::assembly
