// mc admin accesskey and mc admin user svcacct. A service account is a limited key.
#include "actors/management/actions.hpp"
#include "actors/management/key_use.hpp"
#include "actors/management/minio/admin_call.hpp"
#include "runtime/policy/arn.hpp"
#include "runtime/policy/iso_time.hpp"
#include "runtime/policy/translation.hpp"

#include <map>

namespace dunlin::iam::minio {

namespace {

constexpr auto no_expiry = "1970-01-01T00:00:00Z";
constexpr auto rights_of_root_keys = "AmazonS3FullAccess";
using key_limits = std::map<std::string, std::string>;  ///< by parameter

struct key_holder {
  identity user;
  bool stands_for_root = false;
};

/// Without a name, it is the caller. MinIO calls the root user by its access key.
key_holder holder_named(const admin_call& at, const std::string& name) {
  const auto& own_key = at.c.signed_in.record->user().key().access_key();
  if (at.c.root_user && (name.empty() || name == own_key || name == "root"))
    return {{"User", policy::holder_of_root_keys(own_key)}, true};
  return {{"User", name.empty() ? std::string(policy::plain_name(at.c.user)) : name}};
}

/// Somebody else may have created a user of that name, who must not get more rights this way.
task<void> provide_holder_of_root_keys(admin_call& at, identity user) {
  if (co_await run_unless(at, "EntityAlreadyExists", "CreateUser", user.with()))
    co_await run(at, "AttachUserPolicy",
                 user.with({{"PolicyArn", arn_of_policy(at, rights_of_root_keys)}}));
  const auto has = co_await attached_policies(at, user);
  if (!std::ranges::contains(has, rights_of_root_keys) && !std::ranges::contains(has, "minio-root"))
    throw error("EntityAlreadyExists", "The root user's service accounts belong to a user " +
                                           user.name + ", which lacks the policy " +
                                           rights_of_root_keys + ".");
}

/// Replaces the limits for which the request has a field of that name.
void read_limits(const admin_call& at, const std::array<std::string_view, 4>& fields,
                 key_limits& to) {
  const auto& [of_policy, of_expiry, of_name, of_description] = fields;
  if (const auto* given = at.fields.if_contains(of_policy); given && !given->is_null()) {
    const auto* members = given->if_object();
    const auto lacks = [&](std::string_view name) {
      const auto* value = members->if_contains(name);
      return !value || value->is_null() || *value == "";
    };
    // For MinIO, a policy without a version and without statements is no policy.
    const auto is_none = members && lacks("Version") && lacks("Statement");
    to["PolicyDocument"] = is_none ? "" : translated(json::serialize(*given));
  }
  if (const auto time = at.field(of_expiry); !time.empty())
    to["Expiration"] = policy::parse_iso_time(time).value_or(1) <= 0 ? "" : time;
  if (!at.field(of_name).empty()) to["Name"] = at.field(of_name);
  if (!at.field(of_description).empty()) to["Description"] = at.field(of_description);
}

parameters with_limits(parameters all, const key_limits& limits) {
  for (const auto& [name, value] : limits)
    if (!value.empty()) all.push_back({name, value});
  return all;
}

key_limits limits_of(const s3::xml_element& key) {
  key_limits all;
  for (const auto* name : {"Expiration", "Name", "Description"})
    all[name] = key.text_of(name);
  all["PolicyDocument"] = plain_text::percent_decoded(key.text_of("PolicyDocument")).value();
  return all;
}

json::object describe_key(const s3::xml_element& key) {
  auto limits = limits_of(key);
  return {{"parentUser", key.text_of("UserName")},
          {"accessKey", key.text_of("AccessKeyId")},
          {"accountStatus", key.text_of("Status") == "Active" ? "on" : "off"},
          {"impliedPolicy", limits["PolicyDocument"].empty()},
          {"policy", limits["PolicyDocument"]},
          {"name", limits["Name"]},
          {"description", limits["Description"]},
          {"expiration", limits["Expiration"].empty() ? no_expiry : limits["Expiration"]}};
}

/// All keys count, except for the one that is the user itself to MinIO.
task<std::vector<s3::xml_element>> service_accounts_of(admin_call& at, identity user) {
  auto keys = co_await list(at, "ListAccessKeys", user.with());
  std::erase_if(keys,
                [](auto& one) { return one.text_of("AccessKeyId") == one.text_of("UserName"); });
  co_return keys;
}

task<json::array> described_keys(admin_call& at, key_holder of) {
  json::array all;
  if (of.stands_for_root)
    if (!co_await run_unless(at, "NoSuchEntity", "GetUser", of.user.with())) co_return all;
  for (const auto& key : co_await service_accounts_of(at, of.user))
    all.emplace_back(describe_key(key));
  co_return all;
}

task<s3::xml_element> find_service_account(admin_call& at) {
  const auto id = at.query("accessKey");
  call lookup{
      .c = at.c, .parameters = {{"AccessKeyId", id}}, .account = std::string(at.c.account())};
  const auto owner = co_await owner_of_key(lookup);
  if (const std::string name(policy::plain_name(owner)); name != "*" && name != "root")
    for (const auto& key : co_await service_accounts_of(at, {"User", name}))
      if (key.text_of("AccessKeyId") == id) co_return key;
  throw error("NoSuchEntity", "The service account cannot be found.");
}

parameters naming_key(const s3::xml_element& key, parameters others = {}) {
  for (const auto* name : {"UserName", "AccessKeyId"})
    others.push_back({name, std::string(key.text_of(name))});
  return others;
}

}  // namespace

reply add_service_account(admin_call& at) {
  const auto holder = holder_named(at, at.field("targetUser"));
  key_limits limits;
  read_limits(at, {"policy", "expiration", "name", "description"}, limits);
  auto given = with_limits(holder.user.with(), limits);
  if (holder.stands_for_root) co_await provide_holder_of_root_keys(at, holder.user);
  auto id = at.field("accessKey"), secret = at.field("secretKey");
  if (id.empty() && secret.empty()) {
    const auto made = co_await run(at, "CreateLimitedAccessKey", given);
    id = made.children.front().text_of("AccessKeyId");
    secret = made.children.front().text_of("SecretAccessKey");
  } else {
    if (id.empty()) id = new_access_key(at.c.world, "AKIA");
    if (secret.empty()) secret = new_secret(at.c.world);
    given.append_range(parameters{
        {"AccessKeyId", id}, {"SecretAccessKey", secret}, {"Limited", "true"}, {"Keep", "true"}});
    co_await run(at, "ImportAccessKey", given);
  }
  const auto& end = limits["Expiration"];
  co_return json::object{
      {"credentials", json::object{{"accessKey", id},
                                   {"secretKey", secret},
                                   {"expiration", end.empty() ? no_expiry : end}}}};
}

reply update_service_account(admin_call& at) {
  const auto key = co_await find_service_account(at);
  auto status = at.field("newStatus");
  if (status.empty()) status = key.text_of("Status") == "Active" ? "on" : "off";
  const auto is_active = status == "on" || status == "enabled";
  auto limits = limits_of(key);
  read_limits(at, {"newPolicy", "newExpiration", "newName", "newDescription"}, limits);
  if (limits == limits_of(key) && at.field("newSecretKey").empty()) {
    co_await run(at, "UpdateAccessKey",
                 naming_key(key, {{"Status", is_active ? "Active" : "Inactive"}}));
    co_return nullptr;
  }
  limits["SecretAccessKey"] = at.field("newSecretKey");
  limits["Limited"] = key.text_of("Limited");
  limits["Inactive"] = is_active ? "" : "true";
  co_await run(at, "ImportAccessKey", with_limits(naming_key(key), limits));
  co_return nullptr;
}

reply delete_service_account(admin_call& at) {
  const auto key = co_await find_service_account(at);
  co_await run(at, "DeleteAccessKey", naming_key(key));
  co_return nullptr;
}

reply service_account_info(admin_call& at) {
  auto about = describe_key(co_await find_service_account(at));
  if (about["expiration"] == no_expiry) about.erase("expiration");
  about["userType"] = "Service Account";
  about["userProvider"] = "builtin";
  co_return about;
}

reply list_service_accounts(admin_call& at) {
  const auto keys = co_await described_keys(at, holder_named(at, at.c.where.value("user")));
  co_return json::object{{"accounts", keys}};
}

reply list_keys_of_users(admin_call& at) {
  auto names = at.all_in_query("users");
  try {
    if (at.c.where.value("all") == "true") names = co_await all_users(at);
  } catch (failure& why) {
    if (why.code == "AccessDenied") why.message = plain_denial;
    throw;
  }
  if (names.empty()) names.emplace_back();
  // Sessions are stored nowhere, so nobody can list them.
  if (at.c.where.value("listType") == "sts-only")
    throw error("NotImplemented", "A list of temporary keys is not supported.");
  json::object all;
  for (const auto& name : names) {
    const auto holder = holder_named(at, name);
    json::array keys;
    if (at.c.where.value("listType") != "users-only") keys = co_await described_keys(at, holder);
    all[holder.user.name] = json::object{{"serviceAccounts", std::move(keys)}};
  }
  co_return all;
}

}  // namespace dunlin::iam::minio
