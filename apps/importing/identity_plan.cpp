#include "apps/importing/identities.hpp"
#include "runtime/policy/arn.hpp"
#include "runtime/text.hpp"

#include <fmt/format.h>

#include <ranges>

namespace dunlin::importing {

namespace {

constexpr std::size_t attached_max = 10, user_name_max = 64, other_name_max = 120;
constexpr std::string_view root_policy_name = "minio-root";
constexpr std::string_view all_of_s3 =
    R"({"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"s3:*","Resource":"*"}]})";

/// By the name in MinIO. Empty: it is left out.
using iam_names = std::map<std::string, std::string>;

void expect_name(const std::string& name, std::size_t bytes_max) {
  if (!policy::valid_name(name, bytes_max))
    throw obstacle{fmt::format("IAM allows at most {} letters, digits and +=,.@_- in the name {:?}",
                               bytes_max, name)};
}

std::string fitted_name(std::string text) {
  std::ranges::replace_if(
      text, [](char letter) { return !policy::valid_name(std::string(1, letter), 1); }, '_');
  return text;
}

/// IAM allows fewer characters than MinIO, and ignores their case.
class name_fitter {
public:
  template <class Map>
  explicit name_fitter(const Map& all) {
    for (const auto& name : all | std::views::keys)
      ++counts_[plain_text::lower(fitted_name(name))];
  }

  std::string name_in_iam(const std::string& name) const {
    auto made = fitted_name(name);
    expect_name(made, other_name_max);
    if (counts_.at(plain_text::lower(made)) > 1)
      throw obstacle{fmt::format("IAM ignores case, and would call another one {:?} too", made)};
    return made;
  }

private:
  std::map<std::string, std::size_t> counts_;
};

/// MinIO ignores the name of a policy that does not exist.
std::set<std::string> policies_of(const std::map<std::string, std::set<std::string>>& mappings,
                                  const std::string& name, const iam_names& policies) {
  std::set<std::string> all;
  const auto found = mappings.find(name);
  for (const auto& one : found == mappings.end() ? std::set<std::string>{} : found->second) {
    const auto known = policies.find(one);
    if (known == policies.end()) continue;
    if (known->second.empty()) throw obstacle{fmt::format("its policy {:?} is left out", one)};
    all.insert(known->second);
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

void plan_user(const minio_identities& given, const std::string& name, const iam_names& policies,
               const iam_names& groups, identity_plan& plan) {
  expect_name(name, user_name_max);
  identity_plan::holder user{policies_of(given.policies_of_users, name, policies)};
  const auto& about = given.users.at(name);
  user.is_disabled = !about.is_enabled;
  for (const auto& [group, members] : given.groups) {
    if (!members.members.contains(name)) continue;
    if (!groups.contains(group)) throw obstacle{fmt::format("its group {:?} is left out", group)};
    user.groups.insert(groups.at(group));
  }
  if (user.groups.size() > attached_max) throw obstacle{"it is in more than 10 groups"};
  user.keys[name] = {about.secret};
  plan.users[name] = std::move(user);
}

void plan_service_account(const minio_identities& given, const std::string& id,
                          const std::string& root_user, policy_review& review,
                          identity_plan& plan) {
  const auto& about = given.service_accounts.at(id);
  const auto parent = given.users.find(about.parent);
  const auto is_of_root = parent == given.users.end() && about.parent == root_user;
  identity_plan::key key{about.secret, about.is_enabled, true, {}, about.expires_ms.value_or(0)};
  if (about.policy) key.policy = review.translate("key/" + id, *about.policy, {});
  // Without a policy, the key would have all rights of its user.
  if (about.policy && key.policy.empty()) key.policy = policy::denial_of_all;
  expect_name(id, other_name_max);
  const auto user = is_of_root ? policy::holder_of_root_keys(about.parent) : about.parent;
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
  }
  key.name = about.name;
  key.description = about.description;
  plan.users[user].keys[id] = std::move(key);
}

}  // namespace

identity_plan plan_identities(const minio_identities& given, const std::string& root_user,
                              policy_review& review, report& to) {
  identity_plan plan;
  iam_names policies, groups;
  const name_fitter of_policies(given.policies), of_groups(given.groups), of_users(given.users);
  const auto named = [&](std::string_view kind, const name_fitter& all, const std::string& name) {
    auto made = all.name_in_iam(name);
    if (made != name) to.say(fmt::format("{} {:?}: its name here is {}", kind, name, made));
    return made;
  };
  for (const auto& one : given.policies)
    or_leave_out(to, "policy", one.first, [&] {
      auto document = review.translate("policy/" + one.first, one.second, {});
      if (document.empty()) return;
      auto& name = policies[one.first];
      name = named("policy", of_policies, one.first);
      plan.policies[name] = std::move(document);
    });
  for (const auto& one : given.groups)
    or_leave_out(to, "group", one.first, [&] {
      const auto name = named("group", of_groups, one.first);
      const identity_plan::holder group{
          .policies = policies_of(given.policies_of_groups, one.first, policies),
          .is_disabled = !one.second.is_enabled};
      plan.groups[groups[one.first] = name] = group;
    });
  for (const auto& one : given.users)
    or_leave_out(to, "user", one.first, [&] {
      of_users.name_in_iam(one.first);
      plan_user(given, one.first, policies, groups, plan);
    });
  for (const auto& one : given.service_accounts) {
    if (!one.second.expires_ms)
      to.stop(fmt::format(
          "service account {0:?}: its expiry is unknown, because this MinIO does not export it; "
          "see `mc admin user svcacct info`, and give --key-expiry {0}=TIME or --key-expiry "
          "{0}=never",
          one.first));
    or_leave_out(to, "service account", one.first,
                 [&] { plan_service_account(given, one.first, root_user, review, plan); });
  }
  for (const auto& name : given.external_names)
    to.leave_out(fmt::format("the policies of {:?}, who signs in through LDAP or OpenID", name));
  return plan;
}

}  // namespace dunlin::importing
