#include "apps/importing/identities.hpp"
#include "runtime/policy/arn.hpp"

#include <fmt/format.h>

namespace dunlin::importing {

namespace {

constexpr std::size_t attached_max = 10, user_name_max = 64, other_name_max = 120;
constexpr std::string_view root_policy_name = "minio-root";
constexpr std::string_view all_of_s3 =
    R"({"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"s3:*","Resource":"*"}]})";
constexpr std::string_view nothing_at_all =
    R"({"Version":"2012-10-17","Statement":[{"Effect":"Deny","Action":"*","Resource":"*"}]})";

void expect_name(const std::string& name, std::size_t bytes_max) {
  if (!policy::valid_name(name, bytes_max))
    throw obstacle{fmt::format("IAM allows at most {} letters, digits and +=,.@_- in the name {:?}",
                               bytes_max, name)};
}

/// MinIO ignores the name of a policy that does not exist.
std::set<std::string> policies_of(const std::map<std::string, std::set<std::string>>& mappings,
                                  const std::string& name, const identity_plan& plan,
                                  const std::set<std::string>& unusable) {
  std::set<std::string> all;
  const auto found = mappings.find(name);
  for (const auto& one : found == mappings.end() ? std::set<std::string>{} : found->second) {
    if (unusable.contains(one)) throw obstacle{fmt::format("its policy {:?} is left out", one)};
    if (plan.policies.contains(one)) all.insert(one);
  }
  if (all.size() > attached_max) throw obstacle{"it has more than 10 policies"};
  return all;
}

template <class Add>
void or_leave_out(report& to, std::string_view kind, const std::string& name, Add add) {
  try {
    add();
  } catch (const obstacle& met) {
    to.leave_out(fmt::format("{} {:?}: {}", kind, name, met.what()));
  }
}

void plan_user(const minio_identities& given, const std::string& name,
               const std::set<std::string>& unusable, identity_plan& plan, report& to) {
  expect_name(name, user_name_max);
  identity_plan::holder user{policies_of(given.policies_of_users, name, plan, unusable)};
  for (const auto& [group, about] : given.groups) {
    if (!about.members.contains(name)) continue;
    if (!plan.groups.contains(group))
      throw obstacle{fmt::format("its group {:?} is left out", group)};
    user.groups.insert(group);
  }
  if (user.groups.size() > attached_max) throw obstacle{"it is in more than 10 groups"};
  const auto& about = given.users.at(name);
  auto is_active = about.is_enabled;
  for (const auto& group : user.groups) {
    if (given.groups.at(group).is_enabled) continue;
    // MinIO refuses all requests of such a user, whatever its other policies allow.
    is_active = false;
    to.say(fmt::format("user {:?}: its keys are inactive, because its group {:?} is disabled", name,
                       group));
  }
  user.keys[name] = {about.secret, is_active};
  plan.users[name] = std::move(user);
}

void plan_service_account(const minio_identities& given, const std::string& id,
                          const std::string& root_user, policy_review& review,
                          identity_plan& plan) {
  const auto& about = given.service_accounts.at(id);
  const auto parent = given.users.find(about.parent);
  const auto is_of_root = parent == given.users.end() && about.parent == root_user;
  identity_plan::key key{about.secret, about.is_enabled, true, {}, about.expires_ms};
  if (about.policy) key.policy = review.translate("key/" + id, *about.policy, {});
  // Without a policy, the key would have all rights of its user.
  if (about.policy && key.policy.empty()) key.policy = nothing_at_all;
  expect_name(id, other_name_max);
  // IAM has a user "root" already, who can have no limited keys.
  const auto user = is_of_root && about.parent == "root" ? "minio-root" : about.parent;
  if (is_of_root) {
    expect_name(user, user_name_max);
    if (given.users.contains(user) || given.policies.contains(std::string(root_policy_name)))
      throw obstacle{"the name minio-root is in use"};
    plan.policies[std::string(root_policy_name)] = all_of_s3;
    plan.users[user].policies.emplace(root_policy_name);
  } else if (parent == given.users.end()) {
    throw obstacle{fmt::format(
        "its parent {:?} is not among the users; if that is MinIO's root user, give --root-user",
        about.parent)};
  } else if (!plan.users.contains(user)) {
    throw obstacle{fmt::format("its parent {:?} is left out", user)};
  } else if (!plan.users.at(user).keys.at(user).is_active) {
    key.is_active = false;
  }
  plan.users[user].keys[id] = std::move(key);
}

}  // namespace

identity_plan plan_identities(const minio_identities& given, const std::string& root_user,
                              policy_review& review, report& to) {
  identity_plan plan;
  std::set<std::string> unusable;
  for (const auto& one : given.policies)
    or_leave_out(to, "policy", one.first, [&] {
      auto document = review.translate("policy/" + one.first, one.second, {});
      if (document.empty()) return;
      if (!policy::valid_name(one.first, other_name_max)) unusable.insert(one.first);
      expect_name(one.first, other_name_max);
      plan.policies[one.first] = std::move(document);
    });
  for (const auto& one : given.groups)
    or_leave_out(to, "group", one.first, [&] {
      expect_name(one.first, other_name_max);
      // IAM cannot disable a group.
      auto policies = one.second.is_enabled
                          ? policies_of(given.policies_of_groups, one.first, plan, unusable)
                          : std::set<std::string>{};
      plan.groups[one.first].policies = std::move(policies);
    });
  for (const auto& one : given.users)
    or_leave_out(to, "user", one.first, [&] { plan_user(given, one.first, unusable, plan, to); });
  for (const auto& one : given.service_accounts)
    or_leave_out(to, "service account", one.first,
                 [&] { plan_service_account(given, one.first, root_user, review, plan); });
  for (const auto& name : given.external_names)
    to.leave_out(fmt::format("the policies of {:?}, who signs in through LDAP or OpenID", name));
  return plan;
}

}  // namespace dunlin::importing
