#include "runtime/topology/identity_keys.hpp"

#include "runtime/policy/arn.hpp"

namespace dunlin::topology {

namespace {

constexpr std::size_t providers_max = 100, principal_ids_max = 258;

bool read_path(table_reader& from, const std::string& key, const std::string& folder,
               std::string& into) {
  if (!from.text(key, into)) return false;
  into = absolute_path(folder, into);
  return true;
}

bool is_issuer(const std::string& text) {
  const auto origin = parse_url(text.substr(0, text.find('/', sizeof("http://"))));
  const auto is_plain = [](unsigned char c) {
    return std::isalnum(c) != 0 || std::string_view("-._~%:/[]").find(c) != std::string_view::npos;
  };
  return origin && (origin->secure || origin->at.loopback()) && std::ranges::all_of(text, is_plain);
}

oidc_provider read_provider(table_reader& from, const std::string& folder) {
  oidc_provider to;
  from.text("issuer", to.issuer);
  if (!is_issuer(to.issuer))
    from.refuse("issuer", "must be an https URL without a query",
                "copy the claim iss of the provider's tokens; http is allowed only on loopback");
  from.texts("audiences", to.audiences);
  read_path(from, "ca_file", folder, to.ca_file);
  read_path(from, "jwks_file", folder, to.jwks_file);
  from.text("console_client", to.console_client);
  if (from.text("console_role", to.console_role) && !policy::valid_name(to.console_role, 64))
    from.refuse("console_role", "is not the name of a role", "give the name, not the ARN");
  if (!to.console_client.empty()) to.audiences.push_back(to.console_client);
  if (to.audiences.empty())
    from.refuse("audiences", "is missing", R"(write for example ["sts.amazonaws.com"])");
  return to;
}

}  // namespace

std::vector<oidc_provider> read_providers(table_reader& root, const std::string& folder) {
  std::vector<oidc_provider> all;
  root.each_table("oidc", providers_max, [&](table_reader& from) {
    const auto& one = all.emplace_back(read_provider(from, folder));
    if (std::ranges::count(all, one.issuer, &oidc_provider::issuer) > 1)
      from.refuse("issuer", "is named twice", "list all its audiences in one [[oidc]]");
  });
  return all;
}

void read_nfs_security(table_reader& nfs, const std::string& folder, nfs_settings& into) {
  const auto certified = read_path(nfs, "certificate", folder, into.certificate);
  if (certified != read_path(nfs, "key", folder, into.key))
    nfs.refuse(certified ? "certificate" : "key", "is not enough for TLS",
               "give certificate and key under [nfs], or neither");
  read_path(nfs, "keytab", folder, into.keytab);
  const auto* principals = nfs.take("principals", toml::node_type::table, "[nfs.principals]");
  if (!principals) return;
  for (const auto& [name, value] : *principals->as_table()) {
    auto& ids = into.principals[std::string(name.str())];
    const auto* list = value.as_array();
    for (std::size_t i = 0; list && i < std::min(list->size(), principal_ids_max); ++i)
      if (const auto id = (*list)[i].value<std::uint32_t>(); id && (*list)[i].is_integer())
        ids.push_back(*id);
    if (!list || ids.size() < 2 || ids.size() != list->size() ||
        name.str().find('@') == std::string_view::npos)
      nfs.refuse("principals", fmt::format("has a wrong entry {:?}", name.str()),
                 R"(write "name@REALM" = [uid, gid], with at most 256 further groups)");
  }
}

}  // namespace dunlin::topology
