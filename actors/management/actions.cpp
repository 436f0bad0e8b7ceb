#include "actors/management/actions.hpp"

#include "actors/management/key_use.hpp"

#include "actors/management/limited_keys.hpp"

#include <fmt/format.h>

#include <utility>

namespace dunlin::iam {

namespace {

using policy::holder;
using parameter_names = std::vector<std::string_view>;

parameter_names paged(parameter_names all) {
  all.insert(all.end(), {"Marker", "MaxItems"});
  return all;
}

/// Tools ask for these before they delete a user or role.
task<void> answer_none(call& at, std::string_view list) {
  auto name = user_name(at, true);
  co_await get_user(at, std::move(name));
  at.xml.text(list, "");
  write_page(at, false, {});
}

task<void> update_and_get_role(call& at) {
  co_await update_role(at);
  co_await get_holder(at);
}

task<void> no_login_profile(call&) { throw error("NoSuchEntity", "Nobody has a password here."); }

/// What users, groups and roles have alike.
void add_of_holders(std::vector<action>& all, holder kind) {
  const auto name = name_parameter(kind);
  const auto own = kind == holder::user ? about::own_user : about::holder;
  const auto add = [&](std::string_view pattern, about what, task<void> (*run)(call&),
                       parameter_names parameters, bool has_result) {
    all.push_back({fmt::format(fmt::runtime(pattern), title_of(kind)), what, run,
                   std::move(parameters), has_result, kind});
  };
  add("List{}s", about::holders, list_holders, paged({"PathPrefix"}), true);
  add("Delete{}", about::holder, delete_holder, {name}, false);
  add("Attach{}Policy", about::holder, attach_holder_policy, {name, "PolicyArn"}, false);
  add("Detach{}Policy", about::holder, detach_holder_policy, {name, "PolicyArn"}, false);
  add("ListAttached{}Policies", own, list_attached_holder_policies, paged({name, "PathPrefix"}),
      true);
  add("Put{}Policy", about::holder, put_holder_policy, {name, "PolicyName", "PolicyDocument"},
      false);
  add("Get{}Policy", own, get_holder_policy, {name, "PolicyName"}, true);
  add("Delete{}Policy", about::holder, delete_holder_policy, {name, "PolicyName"}, false);
  add("List{}Policies", own, list_holder_policies, paged({name}), true);
  if (kind == holder::group) return;
  add("Get{}", own, get_holder, {name}, true);
  add("Tag{}", about::holder, change_tags, {name, "Tags"}, false);
  add("Untag{}", about::holder, change_tags, {name, "TagKeys"}, false);
  add("List{}Tags", own, list_tags, paged({name}), true);
}

std::vector<action> all_actions() {
  std::vector<action> all = {
      {"CreateUser", about::new_holder, create_holder, {"UserName", "Path", "Tags"}},
      {"UpdateUser", about::holder, update_user, {"UserName", "NewUserName", "NewPath"}, false},
      {"ListGroupsForUser", about::own_user, list_groups_for_user, paged({"UserName"})},
      {"CreateAccessKey", about::self, create_access_key, {"UserName"}},
      {"ListAccessKeys", about::own_user, list_access_keys, paged({"UserName"})},
      {"UpdateAccessKey",
       about::self,
       update_access_key,
       {"UserName", "AccessKeyId", "Status"},
       false},
      {"GetAccessKeyLastUsed", about::access_key, get_access_key_last_used, {"AccessKeyId"}},
      {"DeleteAccessKey", about::self, delete_access_key, {"UserName", "AccessKeyId"}, false},

      {"CreateGroup", about::new_holder, create_holder, {"GroupName", "Path"}, true, holder::group},
      {"GetGroup", about::holder, get_group, paged({"GroupName"}), true, holder::group},
      {"UpdateGroup",
       about::holder,
       update_group,
       {"GroupName", "NewGroupName", "NewPath"},
       false,
       holder::group},
      {"AddUserToGroup",
       about::holder,
       add_user_to_group,
       {"GroupName", "UserName"},
       false,
       holder::group},
      {"RemoveUserFromGroup",
       about::holder,
       remove_user_from_group,
       {"GroupName", "UserName"},
       false,
       holder::group},

      {"CreateRole",
       about::new_holder,
       create_holder,
       {"RoleName", "Path", "Tags", "AssumeRolePolicyDocument", "Description",
        "MaxSessionDuration"},
       true,
       holder::role},
      {"UpdateRole",
       about::holder,
       update_role,
       {"RoleName", "Description", "MaxSessionDuration"},
       true,
       holder::role},
      {"UpdateRoleDescription",
       about::holder,
       update_and_get_role,
       {"RoleName", "Description"},
       true,
       holder::role},
      {"UpdateAssumeRolePolicy",
       about::holder,
       update_role,
       {"RoleName", "PolicyDocument"},
       false,
       holder::role},

      {"CreatePolicy",
       about::new_policy,
       create_policy,
       {"PolicyName", "PolicyDocument", "Description", "Path", "Tags"}},
      {"GetPolicy", about::policy, get_policy, {"PolicyArn"}},
      {"ListPolicies", about::policies, list_policies,
       paged({"Scope", "OnlyAttached", "PathPrefix", "PolicyUsageFilter"})},
      {"DeletePolicy", about::policy, delete_policy, {"PolicyArn"}, false},
      {"ListEntitiesForPolicy", about::policy, list_entities_for_policy,
       paged({"PolicyArn", "EntityFilter", "PathPrefix", "PolicyUsageFilter"})},
      {"GetAccountSummary", about::holders, get_account_summary, {}},
      {"CreatePolicyVersion",
       about::policy,
       create_policy_version,
       {"PolicyArn", "PolicyDocument", "SetAsDefault"}},
      {"GetPolicyVersion", about::policy, get_policy_version, {"PolicyArn", "VersionId"}},
      {"ListPolicyVersions", about::policy, list_policy_versions, paged({"PolicyArn"})},
      {"SetDefaultPolicyVersion",
       about::policy,
       set_default_policy_version,
       {"PolicyArn", "VersionId"},
       false},
      {"DeletePolicyVersion",
       about::policy,
       delete_policy_version,
       {"PolicyArn", "VersionId"},
       false},
      {"TagPolicy", about::policy, change_tags, {"PolicyArn", "Tags"}, false},
      {"UntagPolicy", about::policy, change_tags, {"PolicyArn", "TagKeys"}, false},
      {"ListPolicyTags", about::policy, list_tags, paged({"PolicyArn"})},

      {"GetCallerIdentity", about::session, get_caller_identity, {}},
      {"GetSessionToken", about::session, get_session_token, {"DurationSeconds"}},
      {"AssumeRole",
       about::session,
       assume_role,
       {"RoleArn", "RoleSessionName", "DurationSeconds", "ExternalId", "Policy", "PolicyArns",
        "Tags", "TransitiveTagKeys"}},
      {"AssumeRoleWithWebIdentity",
       about::session,
       assume_role_with_web_identity,
       {"RoleArn", "RoleSessionName", "WebIdentityToken", "DurationSeconds", "Policy",
        "PolicyArns"}},
      {"AssumeRoleWithLDAPIdentity",
       about::session,
       assume_role_with_ldap_identity,
       {"LDAPUsername", "LDAPPassword", "RoleArn", "DurationSeconds", "Policy", "PolicyArns"}},
      {"GetFederationToken",
       about::session,
       get_federation_token,
       {"Name", "DurationSeconds", "Policy", "PolicyArns"}},

      // ---- what nobody can have ----
      {"ListSSHPublicKeys", about::own_user,
       [](call& at) { return answer_none(at, "SSHPublicKeys"); }, paged({"UserName"})},
      {"ListMFADevices", about::own_user, [](call& at) { return answer_none(at, "MFADevices"); },
       paged({"UserName"})},
      {"ListVirtualMFADevices", about::holders,
       [](call& at) { return answer_none(at, "VirtualMFADevices"); }, paged({"AssignmentStatus"})},
      {"ListSigningCertificates", about::own_user,
       [](call& at) { return answer_none(at, "Certificates"); }, paged({"UserName"})},
      {"ListServiceSpecificCredentials", about::own_user,
       [](call& at) { return answer_none(at, "ServiceSpecificCredentials"); },
       paged({"UserName", "ServiceName"})},
      {"ListInstanceProfilesForRole", about::holder,
       [](call& at) { return answer_none(at, "InstanceProfiles"); }, paged({"RoleName"}), true,
       holder::role},
      {"GetLoginProfile", about::own_user, no_login_profile, {"UserName"}},
      {"DeleteLoginProfile", about::holder, no_login_profile, {"UserName"}, false},
  };
  add_provider_actions(all);
  for (const auto kind : {holder::user, holder::group, holder::role})
    add_of_holders(all, kind);
  add_limited_key_actions(all);
  return all;
}

}  // namespace

std::span<const action> actions() {
  static const auto all = all_actions();
  return all;
}

const action* action_named(std::string_view name) {
  const auto found = std::ranges::find(actions(), name, &action::name);
  return found == actions().end() ? nullptr : &*found;
}

}  // namespace dunlin::iam
