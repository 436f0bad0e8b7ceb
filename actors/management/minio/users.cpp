// mc admin user and mc admin group. A user of MinIO is a user with an access key of its own name.
#include "actors/management/minio/admin_call.hpp"
#include "runtime/policy/arn.hpp"
#include "runtime/policy/translation.hpp"

#include <fmt/ranges.h>

namespace dunlin::iam::minio {

namespace {

using policy::denial_of_all;
using policy::disabling_policy;

task<name_list> inline_policies(admin_call& at, const identity& of) {
  return list_names(at, "List" + of.title + "Policies", "", of.with());
}

task<bool> has_inactive_own_key(admin_call& at, identity user) {
  const auto keys = co_await list(at, "ListAccessKeys", user.with());
  co_return std::ranges::any_of(keys, [&](const s3::xml_element& key) {
    return key.text_of("AccessKeyId") == user.name && key.text_of("Status") != "Active";
  });
}

task<void> set_status(admin_call& at, identity of, std::string status) {
  auto named = of.with({{"PolicyName", disabling_policy}});
  if (status == "disabled") {
    named.push_back({"PolicyDocument", denial_of_all});
    co_await run(at, "Put" + of.title + "Policy", named);
    co_return;
  }
  if (status != "enabled") throw error("ValidationError", "The status is enabled or disabled.");
  if (std::ranges::contains(co_await inline_policies(at, of), disabling_policy))
    co_await run(at, "Delete" + of.title + "Policy", named);
  if (of.title != "User") co_return;
  if (co_await has_inactive_own_key(at, of))
    co_await run(at, "UpdateAccessKey", of.with({{"AccessKeyId", of.name}, {"Status", "Active"}}));
}

/// Returns whether it is new. MinIO would tell "ada" from "Ada", who must not get her rights.
task<bool> create_if_missing(admin_call& at, identity wanted) {
  const auto found = co_await run_unless(at, "NoSuchEntity", "Get" + wanted.title, wanted.with());
  if (!found)
    co_return (
        co_await run_unless(at, "EntityAlreadyExists", "Create" + wanted.title, wanted.with()))
        .has_value();
  if (const auto name = found->children.front().text_of(wanted.title + "Name"); name != wanted.name)
    throw error("EntityAlreadyExists", fmt::format("Names ignore case here, and {} exists.", name));
  co_return false;
}

task<void> delete_with_policies(admin_call& at, identity of) {
  for (const auto& name : co_await attached_policies(at, of))
    co_await run(at, "Detach" + of.title + "Policy",
                 of.with({{"PolicyArn", arn_of_policy(at, name)}}));
  for (const auto& name : co_await inline_policies(at, of))
    co_await run(at, "Delete" + of.title + "Policy", of.with({{"PolicyName", name}}));
  co_await run(at, "Delete" + of.title, of.with());
}

task<json::object> describe_user(admin_call& at, identity user) {
  const auto policies = co_await attached_policies(at, user);
  const auto groups = co_await list_names(at, "ListGroupsForUser", "GroupName", user.with());
  const auto own = co_await inline_policies(at, user);
  const auto is_inactive = co_await has_inactive_own_key(at, user);
  co_return json::object{
      {"policyName", fmt::format("{}", fmt::join(policies, ","))},
      {"status",
       is_inactive || std::ranges::contains(own, disabling_policy) ? "disabled" : "enabled"},
      {"memberOf", json::value_from(groups)}};
}

}  // namespace

reply add_user(admin_call& at) {
  const identity user{"User", at.query("accessKey")};
  const auto is_disabled = at.field("status") == "disabled";
  const auto key =
      user.with({{"AccessKeyId", user.name}, {"SecretAccessKey", at.field("secretKey")}});
  const auto is_new = co_await create_if_missing(at, user);
  if (is_disabled) co_await set_status(at, user, "disabled");
  std::optional<failure> refused;
  try {
    co_await run(at, "ImportAccessKey", key);
  } catch (const failure& why) {
    refused = why;
  }
  // After a failure of the cluster, the key may exist.
  if (refused && is_new && refused->status < 500 && !is_disabled)
    co_await run_unless(at, "AccessDenied", "DeleteUser", user.with());
  if (refused) throw std::move(*refused);
  if (!is_new && !is_disabled) co_await set_status(at, user, "enabled");
  co_return nullptr;
}

reply remove_user(admin_call& at) {
  const identity user{"User", at.query("accessKey")};
  const auto found = co_await run(at, "GetUser", user.with());
  if (const auto name = found.children.front().text_of("UserName");
      name == "root" ||
      policy::stored_name(policy::holder::user, name, at.c.account()) == at.c.user)
    throw error("InvalidInput", "Nobody can remove the root user, or itself.");
  if (found.children.front().text_of("UserName") != user.name)
    throw error("NoSuchEntity", "The name of that user has another case.");
  // The keys go first, because a policy may deny them something.
  for (const auto& key : co_await list_names(at, "ListAccessKeys", "AccessKeyId", user.with()))
    co_await run(at, "DeleteAccessKey", user.with({{"AccessKeyId", key}}));
  for (const auto& group : co_await list_names(at, "ListGroupsForUser", "GroupName", user.with()))
    co_await run(at, "RemoveUserFromGroup", user.with({{"GroupName", group}}));
  co_await delete_with_policies(at, user);
  co_return nullptr;
}

reply list_users(admin_call& at) {
  json::object all;
  for (const auto& name : co_await all_users(at)) {
    auto about = co_await describe_user(at, {"User", name});
    all[name] = std::move(about);
  }
  co_return all;
}

reply user_info(admin_call& at) {
  co_return co_await describe_user(at, {"User", at.query("accessKey")});
}

reply set_user_status(admin_call& at) {
  co_await set_status(at, {"User", at.query("accessKey")}, at.query("status"));
  co_return nullptr;
}

reply update_group_members(admin_call& at) {
  const identity group{"Group", at.field("group")};
  const auto members = at.list_field("members");
  const auto removes = at.fields["isRemove"] == true;
  if (removes && members.empty()) {
    if (!(co_await list(at, "GetGroup", group.with())).empty())
      throw error("DeleteConflict", "The group has members. Remove them first.");
    co_await delete_with_policies(at, group);
    co_return nullptr;
  }
  for (const auto& name : members)
    co_await run(at, "GetUser", {{"UserName", name}});
  if (!removes) co_await create_if_missing(at, group);
  const auto present = co_await list_names(at, "GetGroup", "UserName", group.with());
  for (const auto& name : members)
    if (removes == std::ranges::contains(present, s3::lower(name),
                                         [](const auto& one) { return s3::lower(one); }))
      co_await run(at, removes ? "RemoveUserFromGroup" : "AddUserToGroup",
                   group.with({{"UserName", name}}));
  co_return nullptr;
}

reply list_groups(admin_call& at) {
  co_return json::value_from(co_await list_names(at, "ListGroups", "GroupName"));
}

reply group_info(admin_call& at) {
  const identity group{"Group", at.query("group")};
  const auto members = co_await list_names(at, "GetGroup", "UserName", group.with());
  const auto policies = co_await attached_policies(at, group);
  const auto own = co_await inline_policies(at, group);
  co_return json::object{
      {"name", group.name},
      {"status", std::ranges::contains(own, disabling_policy) ? "disabled" : "enabled"},
      {"members", json::value_from(members)},
      {"policy", fmt::format("{}", fmt::join(policies, ","))}};
}

reply set_group_status(admin_call& at) {
  co_await set_status(at, {"Group", at.query("group")}, at.query("status"));
  co_return nullptr;
}

}  // namespace dunlin::iam::minio
