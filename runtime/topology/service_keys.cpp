#include "runtime/topology/service_keys.hpp"

#include "runtime/policy/network.hpp"
#include "runtime/text.hpp"
#include "runtime/topology/balance_keys.hpp"
#include "runtime/topology/file_reader.hpp"
#include "runtime/topology/identity_keys.hpp"
#include "runtime/topology/nfs_state_keys.hpp"
#include "runtime/topology/user_keys.hpp"

namespace dunlin::topology {

static void read_domains(table_reader& from, const std::string& key, std::vector<std::string>& to) {
  if (!from.texts(key, to)) return;
  for (auto& name : to) {
    if (!good_domain(name))
      from.refuse(key, fmt::format("'{}' is not a domain", name),
                  "give a name such as \"s3.example.org\"");
    name = plain_text::lower(name);
  }
  from.record(key, to);
}

static void read_networks(table_reader& from, const std::string& key,
                          std::vector<std::string>& into) {
  from.texts(key, into);
  for (const auto& one : into)
    if (!policy::network_of(one))
      from.refuse(key, fmt::format("'{}' is not an address or network", one),
                  "write for example \"10.0.0.7\" or \"10.0.0.0/24\"");
}

static void read_origins(table_reader& from, const std::string& key,
                         std::vector<std::string>& into) {
  from.texts(key, into);
  for (const auto& one : into)
    if (const auto stars = std::ranges::count(one, '*');
        stars > 1 || (stars == 0 && !one.contains("://")) || one.contains(' ') ||
        std::ranges::count(one, '/') != (one.contains("://") ? 2 : 0))
      from.refuse(key, fmt::format("'{}' is not an origin", one),
                  R"(write for example "https://app.example.org", without a final slash, or "*")");
}

void read_s3_section(file_reader& file) {
  auto from = file.section("s3");
  auto& to = file.options();
  if (from.text("region", to.region) && !good_name(to.region))
    from.refuse("region", fmt::format("'{}' is not a region name", to.region),
                "use lower-case letters, digits and inner dashes, for example \"us-east-1\"");
  from.flag("insecure", to.s3_insecure);
  const auto certified = from.text("certificate", to.s3_certificate);
  const auto keyed = from.text("key", to.s3_key);
  if (certified != keyed)
    from.refuse(certified ? "certificate" : "key", "TLS needs both a certificate and its key",
                "give certificate and key under [s3], or neither");
  if (certified) to.s3_certificate = absolute_path(file.folder, to.s3_certificate);
  if (keyed) to.s3_key = absolute_path(file.folder, to.s3_key);
  read_domains(from, "domain", to.s3_domains);
  read_domains(from, "website_domain", to.website_domains);
  for (const auto& name : to.website_domains)
    if (std::ranges::count(to.s3_domains, name) > 0)
      from.refuse("website_domain", fmt::format("'{}' is also in s3.domain", name),
                  "give websites a name of their own");
  from.flag("any_host", to.s3_any_host);
  read_networks(from, "trusted_proxies", to.trusted_proxies);
  if (auto& mode = to.object_ownership; from.text("object_ownership", mode) &&
                                        mode != "BucketOwnerEnforced" &&
                                        mode != "BucketOwnerPreferred" && mode != "ObjectWriter")
    from.refuse("object_ownership", fmt::format("'{}' is unknown", mode),
                "give BucketOwnerEnforced, BucketOwnerPreferred or ObjectWriter");
  from.flag("list_reachable_buckets", to.list_reachable_buckets);
  read_origins(from, "cors_origins", to.cors_origins);
  from.flag("signature_v2", to.signature_v2);
  from.duration("lifecycle_day", to.lifecycle_day, std::chrono::seconds(1), std::chrono::days(1));
  from.number("requests_max", to.requests_max, 1, 65536);
  from.number("connections_max", to.connections_max, 1, 65536);
  from.size("object_bytes_max", to.object_bytes_max, 1u << 20, std::uint64_t(5) << 30);
  from.finish();
}

void read_nfs_section(file_reader& file) {
  auto from = file.section("nfs");
  auto& to = file.options().nfs;
  from.duration("lease", to.lease, std::chrono::seconds(5), std::chrono::minutes(10));
  auto& state = file.options().sections.edit<nfs_state_settings>();
  from.duration("courtesy", state.courtesy, std::chrono::seconds(0), std::chrono::hours(7 * 24));
  from.flag("delegations", state.delegations);
  from.number("connections_max", to.connections_max, 1, 65'536);
  read_networks(from, "clients", to.clients);
  read_networks(from, "high_ports", to.high_ports);
  from.flag("insecure", to.insecure);
  read_nfs_security(from, file.folder, to);
  read_user_sources(from, file);
  from.finish();
}

void read_console_section(file_reader& file) {
  auto from = file.section("console");
  auto& to = file.options().console;
  from.texts("hosts", to.hosts);
  for (const auto& host : to.hosts)
    if (host != "*" && (host.empty() || host.find_first_not_of(
                                            "abcdefghijklmnopqrstuvwxyz0123456789.-") != host.npos))
      from.refuse("hosts", fmt::format("'{}' is not a host name", host),
                  "write it in lower case, without a scheme or a port");
  from.flag("operators", to.operators);
  from.flag("insecure", to.insecure);
  from.finish();
}

void read_balance_section(file_reader& file) {
  auto from = file.section("balance");
  read_balance_keys(from, file.options().balance, file.mistakes);
}

}  // namespace dunlin::topology
