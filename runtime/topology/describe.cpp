#include "runtime/topology/describe.hpp"

#include "runtime/topology/balance_change.hpp"
#include "runtime/topology/draft.hpp"
#include "runtime/topology/kms_keys.hpp"
#include "runtime/topology/sections.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <sstream>

namespace dunlin::topology {

namespace {

using setting_words = std::map<std::string, std::string>;

struct described_keys {
  setting_words values;
};

// Descriptions are compared between nodes, also during an upgrade. So a new key belongs in the
// second list. A name that ends with a dot stands for all keys of its table.
constexpr auto always_described = std::to_array<std::string_view>({"cache.",
                                                                   "cluster.plain_transport",
                                                                   "faults.cache_update_loss",
                                                                   "metadata.election",
                                                                   "metadata.heartbeat",
                                                                   "metadata.read_lease",
                                                                   "objects.page_bytes",
                                                                   "objects.repair_per_second",
                                                                   "objects.scrub_interval",
                                                                   "objects.small_bytes",
                                                                   "queue.attempts",
                                                                   "queue.news_interval",
                                                                   "queue.time_to_live",
                                                                   "queue.window",
                                                                   "s3.connections_max",
                                                                   "s3.domain",
                                                                   "s3.insecure",
                                                                   "s3.object_bytes_max",
                                                                   "s3.region",
                                                                   "s3.requests_max",
                                                                   "wal."});
/// Nodes may reach Vault by different addresses and credentials, but must use the same keys.
constexpr auto described_unless_default =
    std::to_array<std::string_view>({"admin.hops_kept",
                                     "admin.require_tls",
                                     "audit.",
                                     "console.",
                                     "discovery.",
                                     "kms.encrypt_new_buckets",
                                     "kms.key_prefix",
                                     "kms.mount",
                                     "kms.namespace",
                                     "metadata.page_cache",
                                     "metadata.row_memory",
                                     "nfs.clients",
                                     "nfs.connections_max",
                                     "nfs.courtesy",
                                     "nfs.delegations",
                                     "nfs.high_ports",
                                     "nfs.lease",
                                     "objects.recode_per_second",
                                     "objects.write_memory",
                                     "queue.carrier",
                                     "queue.selection",
                                     "region.endpoint",
                                     "region.offline_max",
                                     "region.replication_per_second",
                                     "s3.any_host",
                                     "s3.cors_origins",
                                     "s3.lifecycle_day",
                                     "s3.list_reachable_buckets",
                                     "s3.object_ownership",
                                     "s3.signature_v2",
                                     "s3.trusted_proxies",
                                     "s3.website_domain",
                                     "tenants."});
constexpr auto described_if_given = std::to_array<std::string_view>(
    {"cluster.lost_after", "metadata.split_bytes", "metadata.split_rate", "objects.free_min",
     "objects.oversubscription", "objects.rebuild_per_second"});

bool lists_key(std::span<const std::string_view> names, std::string_view key) {
  return std::ranges::any_of(names, [key](std::string_view name) {
    return name.ends_with('.') ? key.starts_with(name) : key == name;
  });
}

/// Each line of it is a key and a value.
void describe_balance(const settings& what, setting_words& into) {
  std::istringstream lines{show_balance(what.balance)};
  for (std::string line; std::getline(lines, line);)
    if (const auto equals = line.find(" = "); equals != line.npos)
      into["balance." + line.substr(0, equals)] = line.substr(equals + 3);
  if (!what.balance.accept.adaptive) into.erase("balance.accept.adaptive");
  if (what.balance.choose.relay) into.erase("balance.choose.relay");
}

}  // namespace

void keep_description(const recorded_values& all, settings& into) {
  auto& kept = into.sections.edit<described_keys>().values;
  for (const auto& [key, value] : all)
    if (const auto text = value.given.value_or(value.usual);
        lists_key(always_described, key) || (value.given && lists_key(described_if_given, key)) ||
        (text != value.usual && lists_key(described_unless_default, key)))
      kept[key] = text;
}

setting_words described(const settings& what) {
  auto into = what.sections.get<described_keys>().values;
  into.insert({{"cluster.name", what.name},
               {"metadata.partitions", fmt::to_string(what.partitions)},
               {"metadata.replicas", fmt::to_string(what.partition_replicas)},
               {"objects.replica_sets", fmt::to_string(what.replica_sets)},
               {"objects.replicas", fmt::to_string(what.object_replicas)},
               {"objects.write_quorum", fmt::to_string(what.write_quorum)},
               {"s3.tls", fmt::to_string(!what.s3_certificate.empty())}});
  if (!what.sections.get<kms_settings>().address.empty()) into["kms.address"] = "set";
  if (what.among_regions.forwards_at_once) into["region.redirect"] = "proxy";
  for (const auto& section : file_sections())
    if (section.describe) section.describe(what, into);
  for (const auto& one : what.classes)
    into["class." + one.name] = one.copies > 0 ? fmt::format("{} copies", one.copies)
                                               : fmt::format("{}+{}", one.data, one.parity);
  describe_balance(what, into);
  return into;
}

setting_words described(const node& what) {
  std::vector<std::string_view> roles;
  for (const auto role : what.roles)
    roles.push_back(to_string(role));
  setting_words into{{"roles", fmt::format("{}", fmt::join(roles, ", "))},
                     {"control", what.control.text()},
                     {"bulk", what.bulk.text()},
                     {"admin", what.admin.text()},
                     {"rack", what.rack}};
  if (!what.pool.empty()) into["pool"] = what.pool;
  if (!what.zone.empty()) into["zone"] = what.zone;
  if (!what.labels.empty()) into["labels"] = fmt::format("{}", fmt::join(what.labels, " "));
  if (what.s3) into["s3"] = what.s3->text();
  if (what.balancer) into["balancer"] = what.balancer->text();
  if (what.leg) into["leg"] = what.leg->text();
  if (what.gate) into["gate"] = what.gate->text();
  if (what.pages) into["pages"] = what.pages->text();
  if (what.console) into["console"] = what.console->text();
  if (what.nfs) into["nfs"] = what.nfs->text();
  if (what.weight != 1) into["weight"] = fmt::format("{}", what.weight);
  if (what.roles.contains(role::access)) {
    into["capacity"] = fmt::format("{}", what.capacity);
    into["peer_group"] = what.peer_group;
  }
  return into;
}

}  // namespace dunlin::topology
