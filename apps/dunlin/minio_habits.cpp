#include "apps/dunlin/minio_habits.hpp"

#include "apps/dunlin/own_cluster.hpp"
#include "runtime/text.hpp"
#include "runtime/topology/machine.hpp"
#include "runtime/topology/values.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <boost/algorithm/string.hpp>

#include <array>
#include <filesystem>
#include <regex>

namespace dunlin::commands {

namespace {

constexpr std::string_view minio_prefix = "MINIO_";

struct minio_variable {
  std::string_view name;  ///< after the prefix; in the last two tables, the beginning of names
  std::string_view meaning;
};

constexpr auto root_key_variables =
    std::to_array<std::string_view>({"ROOT_USER", "ROOT_PASSWORD", "ACCESS_KEY", "SECRET_KEY"});
constexpr auto text_variables = std::to_array<minio_variable>({{"REGION", "s3.region"},
                                                               {"REGION_NAME", "s3.region"},
                                                               {"SITE_REGION", "s3.region"},
                                                               {"SERVER_URL", "region.endpoint"}});
constexpr auto list_variables = std::to_array<minio_variable>(
    {{"DOMAIN", "s3.domain"}, {"API_CORS_ALLOW_ORIGIN", "s3.cors_origins"}});

constexpr std::string_view use_vault = "keep the keys in Vault with kms.address",
                           use_policies = "write the rules as IAM policies";
constexpr auto protecting_variables = std::to_array<minio_variable>({
    {"AUDIT_", "send the audit log to a target with the keys of [audit]"},
    {"CERT_PASSWD", "give s3.certificate and s3.key, which must not be encrypted"},
    {"CONFIG_ENV_FILE", "put that file's variables into the environment"},
    {"IAM_OPA_", use_policies},
    {"KMS_API_KEY", use_vault},
    {"KMS_KES_", use_vault},
    {"KMS_SERVER", use_vault},
    {"KMS_VAULT_", use_vault},
    {"POLICY_OPA_", use_policies},
    {"POLICY_PLUGIN_", use_policies},
    {"WORM", "create the buckets with object lock"},
});
constexpr auto replaced_variables = std::to_array<minio_variable>({
    {"IDENTITY_", "see docs/operators.md for sign-in with OpenID or LDAP"},
    {"KMS_SECRET_KEY", "the cluster draws its own keys, and keeps them in FOLDER"},
    {"NOTIFY_", "see docs/events.md for targets"},
    {"PROMETHEUS_", "see docs/reference/metrics.md"},
    {"STORAGE_CLASS_", "the number of disks chooses the erasure code"},
    {"VOLUMES", "name the disks on the command line"},
});

std::vector<std::string> items_in(const std::string& text) {
  std::vector<std::string> all;
  boost::split(all, text, boost::is_any_of(",; \n"));
  std::erase(all, "");
  return all;
}

bool is_off(const std::string& value) {
  return std::ranges::contains(std::array{"off", "false", "0", "f", "disabled"},
                               plain_text::lower(value));
}

bool is_switched_on(std::string_view name, const std::string& value) {
  if (is_off(value)) return false;
  if (std::ranges::contains(std::array{"on", "true", "1", "t", "enabled"},
                            plain_text::lower(value)))
    return true;
  throw wrong_setting(fmt::format("{}{}: write on or off, not {:?}", minio_prefix, name, value));
}

[[noreturn]] void refuse_protection(std::string_view name, std::string_view instead) {
  throw wrong_setting(
      fmt::format("{}{} asks for protection that Dunlin does not give this way: {}, "
                  "and remove the variable",
                  minio_prefix, name, instead));
}

void expect_protection_given(const std::string& name, const std::string& value, std::size_t disks) {
  for (const auto& one : protecting_variables)
    if (name.starts_with(one.name) && !is_off(value)) refuse_protection(name, one.meaning);
  if (name == "API_ROOT_ACCESS" && !is_switched_on(name, value))
    refuse_protection(name, "the root keys always work, so let the first start draw random ones");
  const auto spare_disks = std::clamp<std::size_t>(disks, 1, 3) - 1;
  if (name == "STORAGE_CLASS_STANDARD" &&
      (value.size() != 4 || value > fmt::format("EC:{}", spare_disks)))
    refuse_protection(name,
                      fmt::format("the data survive the loss of {} disks; choose another code "
                                  "with `dunlin class`",
                                  spare_disks));
}

void add_default_buckets(const std::string& value, minio_reading& to) {
  for (const auto& one : items_in(value)) {
    const auto colon = one.find(':');
    to.buckets.push_back(one.substr(0, colon));
    if (colon != std::string::npos && !one.ends_with(":none") && !one.ends_with(":private"))
      to.ignored["the policies in MINIO_DEFAULT_BUCKETS"] =
          "new buckets are private; open them with `mc anonymous set`";
  }
}

/// Returns whether the variable has a meaning here.
bool take_variable(const std::string& name, const std::string& value, minio_reading& to) {
  const auto set = [&](std::string_view key, const std::string& toml) {
    to.keys.push_back({std::string(key), toml, std::string(minio_prefix) + name});
  };
  const auto text = std::ranges::find(text_variables, name, &minio_variable::name);
  const auto list = std::ranges::find(list_variables, name, &minio_variable::name);
  if (text != text_variables.end()) {
    set(text->meaning,
        topology::as_toml_text(boost::trim_right_copy_if(value, boost::is_any_of("/"))));
  } else if (list != list_variables.end()) {
    auto items = items_in(value);
    std::ranges::transform(items, items.begin(), topology::as_toml_text);
    set(list->meaning, fmt::format("[{}]", fmt::join(items, ", ")));
  } else if (name == "KMS_AUTO_ENCRYPTION") {
    if (is_switched_on(name, value)) set("kms.encrypt_new_buckets", "AES256");
  } else if (name == "DEFAULT_BUCKETS") {
    add_default_buckets(value, to);
  } else if (name == "ADDRESS" || name == "CONSOLE_ADDRESS") {
    (name == "ADDRESS" ? to.address : to.console_address) = value;
  } else if (name == "BROWSER") {
    to.has_console = is_switched_on(name, value);
  } else {
    return std::ranges::contains(root_key_variables, name.substr(0, name.rfind("_FILE")));
  }
  return true;
}

void add_expanded(const std::string& path, std::vector<std::string>& to) {
  static const std::regex range(R"(\{(\d{1,6})\.\.\.?(\d{1,6})\})");
  if (to.size() > topology::machine_disks_max) return;
  std::smatch found;
  if (!std::regex_search(path, found, range)) {
    if (path.contains('{') && path.contains("..."))
      throw wrong_setting(path + ": write a range of disks with numbers, such as {1...4}");
    return to.push_back(path);
  }
  const auto first = std::stoi(found[1]), last = std::stoi(found[2]);
  if (first > last) throw wrong_setting(path + ": the range ends before it begins");
  for (auto number = first; number <= last && to.size() <= topology::machine_disks_max; ++number)
    add_expanded(fmt::format("{}{:0{}}{}", found.prefix().str(), number, found.length(1),
                             found.suffix().str()),
                 to);
}

std::vector<std::string> expanded_paths(const std::vector<std::string>& patterns) {
  std::vector<std::string> all;
  for (const auto& one : patterns) {
    if (one.contains("://"))
      throw wrong_setting(fmt::format(
          "{} names hosts, but each machine serves only its own disks: start the first "
          "with `dunlin serve FOLDER --disks DISK...`, run `dunlin grow FOLDER` there, and start "
          "the others with --join and its invitation (docs/disks.md)",
          one));
    add_expanded(one, all);
  }
  for (auto& one : all)
    one = topology::absolute_path(std::filesystem::current_path().string(), one);
  return all;
}

}  // namespace

minio_reading read_minio_variables(const std::vector<std::string>& variables, std::size_t disks) {
  minio_reading made;
  for (const auto& one : variables) {
    const auto equals = one.find('=');
    if (!one.starts_with(minio_prefix) || equals == std::string::npos) continue;
    const auto name = one.substr(minio_prefix.size(), equals - minio_prefix.size());
    const std::string value(plain_text::trimmed(std::string_view(one).substr(equals + 1)));
    if (value.empty() || take_variable(name, value, made)) continue;
    expect_protection_given(name, value, disks);
    auto& reason = made.ignored[one.substr(0, equals)] = "Dunlin has no such setting";
    for (const auto& known : replaced_variables)
      if (name.starts_with(known.name)) reason = known.meaning;
  }
  return made;
}

void resolve_paths(serve_words& given) {
  const auto folders = expanded_paths({given.folder});
  given.disks = expanded_paths(given.disks);
  if (folders.size() == 1) {
    given.folder = folders.front();
    return;
  }
  if (!given.disks.empty())
    throw wrong_setting(given.folder + " is a pattern of disks, so leave --disks out");
  if (std::filesystem::exists(given.folder + "/membership"))
    throw wrong_setting(
        given.folder +
        " is a pattern of disks, but a folder of that very name holds a node's data: "
        "rename the folder, and serve it under its new name");
  given.disks = folders;
  // The image names its volume in this variable.
  const auto named = environment("DUNLIN_CLUSTER");
  const auto folder =
      std::filesystem::is_directory(named)
          ? named
          : own_folder() + "/served" + boost::replace_all_copy(folders.front(), "/", "-");
  given.folder = topology::absolute_path(std::filesystem::current_path().string(), folder);
}

}  // namespace dunlin::commands
