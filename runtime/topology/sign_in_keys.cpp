#include "runtime/topology/sign_in_keys.hpp"

#include "runtime/policy/arn.hpp"
#include "runtime/policy/network.hpp"
#include "runtime/topology/file_reader.hpp"
#include "runtime/topology/identity_keys.hpp"

namespace dunlin::topology {

namespace {

constexpr std::size_t providers_max = 100, grants_max = 1000, directory_urls_max = 4;

/// Reads `role` and `operator`.
void read_granted(table_reader& from, sign_in_grant& to) {
  if (from.text("role", to.role)) {
    if (policy::valid_name(to.role, 64))
      to.role = policy::user_arn(policy::stored_name(policy::holder::role, to.role));
    else if (policy::plain_name(policy::holder_of_arn(policy::holder::role, to.role)).empty())
      from.refuse("role", "is not the name or ARN of a role", R"(write for example "staff")");
  }
  std::string right;
  if (from.text("operator", right) && right != "read" && right != "change")
    from.refuse("operator", "is unknown", R"(give "read" or "change")");
  if (!right.empty())
    to.as_operator = right == "change" ? sign_in_grant::right::change : sign_in_grant::right::read;
  if (!from.has("role") && !from.has("operator"))
    from.refuse("role", "is missing", "give role, operator or both");
}

template <class ReadMatch>
std::vector<sign_in_grant> read_grants(table_reader& parent, ReadMatch read_match) {
  std::vector<sign_in_grant> all;
  parent.each_table("grant", grants_max, [&](table_reader& from) {
    read_match(from, all.emplace_back());
    read_granted(from, all.back());
  });
  return all;
}

void read_claim_match(table_reader& from, sign_in_grant& to) {
  to.claim = "groups";
  if (from.text("claim", to.claim) && to.claim.empty())
    from.refuse("claim", "is empty", "name a claim of the provider's tokens");
  from.text("value", to.value);
  if (to.value.empty())
    from.refuse("value", "is missing", "give the value that the claim must have");
}

void read_directory_match(table_reader& from, sign_in_grant& to) {
  const auto of_group = from.text("group", to.value), of_user = from.text("user", to.value);
  to.claim = of_user ? "user" : "groups";
  if (of_group == of_user || to.value.find('=') == std::string::npos)
    from.refuse(of_user ? "user" : "group", "must be a distinguished name",
                R"(give either group or user, as in "cn=staff,ou=groups,dc=example,dc=com")");
}

void read_console_client(table_reader& from, const std::string& folder, oidc_provider& to) {
  from.text("console_client", to.console_client);
  if (from.text("console_role", to.console_role) && !policy::valid_name(to.console_role, 64))
    from.refuse("console_role", "is not the name of a role", "give the name, not the ARN");
  read_path(from, "console_secret_file", folder, to.console_secret_file);
  from.texts("console_scopes", to.console_scopes);
  if (std::ranges::count(to.console_scopes, "openid") == 0)
    from.refuse("console_scopes", "lacks openid", R"(write for example ["openid", "groups"])");
  from.text("name_claim", to.name_claim);
  const auto makes_operators = std::ranges::any_of(
      to.grants, [](const auto& one) { return one.as_operator != sign_in_grant::right::none; });
  if (to.console_client.empty() && (makes_operators || !to.console_secret_file.empty()))
    from.refuse("console_client", "is missing", "give the console's client id at the provider");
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
  to.grants = read_grants(from, read_claim_match);
  read_console_client(from, folder, to);
  if (!to.console_client.empty()) to.audiences.push_back(to.console_client);
  if (to.audiences.empty())
    from.refuse("audiences", "is missing", R"(write for example ["sts.amazonaws.com"])");
  return to;
}

void check_directory_urls(table_reader& from, const directory_settings& of) {
  if (of.urls.empty() || of.urls.size() > directory_urls_max)
    from.refuse("urls", "must name 1 to 4 servers", R"(write ["ldaps://ldap.example.com"])");
  for (const auto& one : of.urls) {
    const auto at = one.starts_with("ldap") ? parse_url("http" + one.substr(4)) : std::nullopt;
    if (!at)
      from.refuse("urls", fmt::format("has a wrong entry {:?}", one),
                  "write ldaps://HOST or ldap://HOST, with an optional port and no path");
    else if (!at->secure && !of.start_tls && !at->at.loopback())
      from.refuse("start_tls", "may be false only for a server on loopback",
                  "remove the key, or use ldaps://; passwords must not travel in plain text");
  }
}

void read_filter(table_reader& from, const std::string& key, std::string& into, bool takes_dn) {
  const auto has = [&](const char* part) { return into.find(part) != std::string::npos; };
  if (from.text(key, into) &&
      (!into.starts_with('(') || !into.ends_with(')') || !(has("%s") || (takes_dn && has("%d")))))
    from.refuse(key, "must be a filter in parentheses that names the user",
                takes_dn ? "write %d for the user's DN, or %s for the name"
                         : "write %s for the name, as in \"(uid=%s)\"");
}

}  // namespace

bool is_issuer(const std::string& text) {
  const auto origin = parse_url(text.substr(0, text.find('/', sizeof("http://"))));
  const auto is_plain = [](unsigned char c) {
    return std::isalnum(c) != 0 || std::string_view("-._~%:/[]").find(c) != std::string_view::npos;
  };
  return origin && (origin->secure || origin->at.loopback()) && std::ranges::all_of(text, is_plain);
}

void read_providers(file_reader& file) {
  auto& all = file.options().oidc;
  file.root.each_table("oidc", providers_max, [&](table_reader& from) {
    const auto& one = all.emplace_back(read_provider(from, file.folder));
    if (std::ranges::count(all, one.issuer, &oidc_provider::issuer) > 1)
      from.refuse("issuer", "is named twice", "list all its audiences in one [[oidc]]");
  });
}

void read_directory(file_reader& file) {
  const auto is_given = file.root.has("ldap");
  auto from = file.section("ldap");
  auto& to = file.options().sections.edit<directory_settings>();
  from.texts("urls", to.urls);
  from.flag("start_tls", to.start_tls);
  read_path(from, "ca_file", file.folder, to.ca_file);
  from.text("bind_dn", to.bind_dn);
  read_path(from, "bind_password_file", file.folder, to.bind_password_file);
  if (to.bind_dn.empty() != to.bind_password_file.empty())
    from.refuse(to.bind_dn.empty() ? "bind_dn" : "bind_password_file", "is missing",
                "give bind_dn and bind_password_file, or neither for anonymous searches");
  from.text("user_base", to.user_base);
  read_filter(from, "user_filter", to.user_filter, false);
  from.text("name_attribute", to.name_attribute);
  from.text("group_base", to.group_base);
  read_filter(from, "group_filter", to.group_filter, true);
  if (from.has("group_filter") && to.group_base.empty())
    from.refuse("group_base", "is missing", "give the entry below which group_filter searches");
  from.duration("timeout", to.timeout, std::chrono::milliseconds(100), std::chrono::seconds(10));
  to.grants = read_grants(from, read_directory_match);
  if (is_given) check_directory_urls(from, to);
  if (is_given && to.user_base.empty())
    from.refuse("user_base", "is missing", R"(write for example "ou=people,dc=example,dc=com")");
  if (is_given && !from.has("grant"))
    from.refuse("grant", "is missing", "add an [[ldap.grant]], or nobody can sign in");
  from.finish();
}

void read_sign_in(file_reader& file) {
  auto from = file.section("sign_in");
  auto& to = file.options().sections.edit<sign_in_settings>();
  from.duration("probe_interval", to.probe_interval, std::chrono::milliseconds(100),
                std::chrono::hours(1));
  from.texts("provider_networks", to.provider_networks);
  for (const auto& one : to.provider_networks)
    if (one != "public" && !policy::network_of(one))
      from.refuse("provider_networks", fmt::format("has a wrong entry {:?}", one),
                  R"(give "public", or networks such as "10.1.2.0/24")");
  read_path(from, "provider_ca_file", file.folder, to.provider_ca_file);
  from.finish();
}

}  // namespace dunlin::topology
