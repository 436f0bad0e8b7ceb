/// ACTIONS of the management service, one coroutine each. Those on "holders" are of users, groups
/// or roles, as call::kind says. Whether the user may is decided before they run.
#pragma once

#include "actors/management/call.hpp"
#include "actors/s3_gateway/access.hpp"

#include <span>

namespace dunlin::iam {

/// What an action is about, for policies.
enum class about : std::uint8_t {
  holders,
  new_holder,
  holder,
  self,        ///< a user; without a name, the one who asks
  own_user,    ///< the same, and a user may do it to itself
  access_key,  ///< the user who has the key AccessKeyId; a user may do it to its own keys
  policies,
  new_policy,
  policy,
  new_provider,
  provider,  ///< an identity provider, or all of them
  session,   ///< of STS: it decides itself
};

struct action {
  std::string name;
  about what;
  task<void> (*run)(call&);
  std::vector<std::string_view> parameters;  ///< a list goes by the name before ".member."
  bool has_result = true;
  policy::holder kind = policy::holder::user;
};
std::span<const action> actions();
const action* action_named(std::string_view name);

/// Checks the parameters and the caller's rights, runs the action, and returns its XML reply.
task<std::string> perform(call& at, const action& chosen);

// users.cpp
task<void> create_holder(call& at);
task<void> get_holder(call& at);
task<void> list_holders(call& at);
task<void> delete_holder(call& at);

// update_user.cpp
task<void> update_user(call& at);
/// Returns a call whose name and Path are the new ones, so that they follow the rules of creation.
call with_new_name_and_path(const call& at, const v1::UserRecord& holder);
/// As with AWS, the caller needs the right for the new ARN too.
task<void> expect_right_to_rename(call& at, const v1::UserRecord& holder, const call& wanted);

// groups.cpp
task<void> get_group(call& at);
task<void> add_user_to_group(call& at);
task<void> remove_user_from_group(call& at);
task<void> list_groups_for_user(call& at);
task<void> update_group(call& at);

// roles.cpp
/// What the parameters say of a role that is made or changed.
task<void> describe_role(call& at, v1::Particulars& role);
task<void> update_role(call& at);

// keys.cpp
task<void> create_access_key(call& at);
task<void> list_access_keys(call& at);
task<void> update_access_key(call& at);
task<void> delete_access_key(call& at);
std::string new_access_key(s3::services& world, std::string_view prefix);
std::string new_secret(s3::services& world);

// policies.cpp
task<void> create_policy(call& at);
task<void> get_policy(call& at);
task<void> list_policies(call& at);
task<void> delete_policy(call& at);
task<void> list_entities_for_policy(call& at);
task<void> get_account_summary(call& at);

// policy_versions.cpp
task<void> create_policy_version(call& at);
task<void> get_policy_version(call& at);
task<void> list_policy_versions(call& at);
task<void> set_default_policy_version(call& at);
task<void> delete_policy_version(call& at);
/// The command that leaves the policy as it is.
v1::ChangePolicy unchanged(const v1::PolicyRecord& policy);
task<v1::PolicyRecord> change_policy(call& at, v1::ChangePolicy wanted);

// user_policies.cpp
task<void> attach_holder_policy(call& at);
task<void> detach_holder_policy(call& at);
task<void> list_attached_holder_policies(call& at);
task<void> put_holder_policy(call& at);
task<void> get_holder_policy(call& at);
task<void> delete_holder_policy(call& at);
task<void> list_holder_policies(call& at);

// particulars.cpp. Tags are of the policy if PolicyArn is given, else of a holder.
/// Path and Tags. None: neither says anything.
std::optional<v1::Particulars> new_particulars(const call& at);
task<void> change_particulars(call& at, v1::QueryReply holder, v1::Particulars wanted,
                              bool new_trust);
task<void> change_tags(call& at);
task<void> list_tags(call& at);
/// Applies Tags and TagKeys. Keys that differ only in case are the same.
void retag(const call& at, v1::Particulars& of);
void write_tag_page(call& at, const v1::Particulars& of);

// providers.cpp
void add_provider_actions(std::vector<action>& all);
/// The ARN that a call is about, and its tags. `is_new`: the parameter Url names the provider.
task<s3::permission> provider_subject(call& at, bool is_new);

// sessions.cpp
task<void> get_caller_identity(call& at);
task<void> get_session_token(call& at);
task<void> assume_role(call& at);
task<void> get_federation_token(call& at);
task<void> assume_role_with_web_identity(call& at);
task<void> assume_role_with_ldap_identity(call& at);

/// A token or a password takes the place of the signature.
inline bool is_unsigned(const action& one) { return one.name.starts_with("AssumeRoleWith"); }

}  // namespace dunlin::iam
