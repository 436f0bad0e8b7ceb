#include "actors/management/actions.hpp"
#include "actors/management/answer.hpp"
#include "actors/management/aws_policies.hpp"
#include "messages/cache_types.hpp"
#include "runtime/policy/facts.hpp"

#include <map>
#include <utility>

namespace dunlin::iam {

namespace {

constexpr std::size_t description_bytes_max = 1000;

bool is_listed(const call& at, const v1::PolicyRecord& policy) {
  const auto* usage = at.find("PolicyUsageFilter");
  if (usage && *usage == "PermissionsBoundary") return false;
  const auto* scope = at.find("Scope");
  const bool of_aws = accounts::local_name(policy.name()).starts_with(policy::of_aws);
  if (scope && *scope != "All" && (*scope == "AWS") != of_aws) return false;
  // AWS's own show among the others only while they are in use.
  const bool unused_too = !flag(at, "OnlyAttached") && (!of_aws || (scope && *scope == "AWS"));
  return (unused_too || policy.attachments() > 0) && has_path(at, policy.particulars());
}

/// All that are listed behind `after`, or more than `most`. The partition gives few or none at a
/// time where many users have policies of their own.
task<std::map<std::string, v1::PolicyRecord>> policies_after(call& at, std::string after,
                                                             std::size_t most) {
  std::map<std::string, v1::PolicyRecord> found;
  const auto first = after = std::max(after, accounts::qualified(at.account, ""));
  for (bool more = true; more;) {
    v1::PartitionQuery query;
    query.mutable_list_policies()->set_after(after);
    query.mutable_list_policies()->set_items_max(listed_at_once);
    const auto reply = co_await ask_root(at, std::move(query));
    s3::expect_ok(reply.status());
    for (const auto& policy : reply.policies())
      if (accounts::of(policy.name()) == at.account && is_listed(at, policy))
        found[policy.name()] = policy;
    more = reply.truncated() && found.size() <= most;
    after = reply.next_after();
    if (accounts::of(after) == at.account) continue;
    // The policies of all tenants lie between the default account's own and its policies of AWS.
    more = more && at.account == accounts::default_id;
    after = policy::of_aws;
  }
  for (const auto& policy : aws_policies())
    if (auto name = accounts::qualified(at.account, policy.name());
        name > first && is_listed(at, policy))
      found.emplace(std::move(name), policy);
  co_return found;
}

}  // namespace

task<void> create_policy(call& at) {
  const auto name = new_policy_name(at);
  v1::Command command;
  auto& put = *command.mutable_put_policy();
  put.set_name(name);
  put.set_document(policy_document(at));
  put.set_must(v1::PutPolicy::CREATE);
  if (at.find("Description")) put.set_description(text(at, "Description", description_bytes_max));
  if (auto given = new_particulars(at)) *put.mutable_particulars() = std::move(*given);
  if (const auto other = co_await policy_in_any_case(at, name))
    throw error("EntityAlreadyExists",
                "Exists already: policy " + std::string(policy::plain_name(*other)) + ".");
  std::vector<cached_item_name> items;
  items.push_back({cached::policy, name});
  auto what = "policy " + std::string(policy::plain_name(name));
  const auto reply = co_await change(at, std::move(command), std::move(items), std::move(what));
  write_policy(at.xml, "Policy", reply.policy());
}

task<void> get_policy(call& at) {
  const auto found = co_await managed_policy(at);
  write_policy(at.xml, "Policy", found);
}

task<void> list_policies(call& at) {
  const auto wanted = read_page(at);
  const auto found = co_await policies_after(at, wanted.after, wanted.items_max);
  std::vector<std::string> names;
  for (const auto& [name, policy] : found)
    names.push_back(name);
  write_names(at, names, "Policies",
              [&](const std::string& name) { write_policy(at.xml, "member", found.at(name)); });
}

task<void> delete_policy(call& at) {
  const auto name = own_policy_of_arn(at);
  v1::Command command;
  command.mutable_delete_policy()->set_name(name);
  std::vector<cached_item_name> items;
  items.push_back({cached::policy, name});
  auto what = "delete policy " + std::string(policy::plain_name(name));
  co_await change(at, std::move(command), std::move(items), std::move(what));
}

task<void> list_entities_for_policy(call& at) {
  using enum policy::holder;
  const auto name = policy_of_arn(at);
  co_await managed_policy(at);
  const auto page = read_page(at);
  const auto *only = at.find("EntityFilter"), *usage = at.find("PolicyUsageFilter");
  const holder_filter has_it = [&](const v1::UserRecord& one) {
    return std::ranges::contains(one.attached(), name) && has_path(at, one.particulars()) &&
           !(usage && *usage == "PermissionsBoundary");
  };
  holder_map found;
  for (const auto kind : {user, group, role})
    if (!only || *only == title_of(kind) || only->ends_with("ManagedPolicy"))
      found.merge(co_await find_holders(at, kind, has_it, page.after, page.items_max));
  const auto truncated = found.size() > page.items_max;
  if (truncated) found.erase(std::next(found.begin(), page.items_max), found.end());
  for (const auto kind : {user, group, role}) {
    const std::string title(title_of(kind));
    at.xml.open("Policy" + title + "s");
    for (const auto& [stored, one] : found) {
      if (policy::kind_of(stored) != kind) continue;
      at.xml.open("member");
      at.xml.text(title + "Name", policy::plain_name(stored));
      at.xml.text(title + "Id", policy::unique_id(one));
      at.xml.close();
    }
    at.xml.close();
  }
  write_page(at, truncated, truncated ? found.rbegin()->first : "");
}

task<void> get_account_summary(call& at) {
  std::map<std::string, std::uint64_t> all{{"AccountAccessKeysPresent", 1},
                                           {"AccountMFAEnabled", 0},
                                           {"GroupsPerUserQuota", groups_of_user_max},
                                           {"MFADevices", 0},
                                           {"MFADevicesInUse", 0},
                                           {"Policies", 0},
                                           {"PolicySizeQuota", policy::user_document_bytes_max},
                                           {"PolicyVersionsInUse", 0}};
  for (const auto kind : {policy::holder::user, policy::holder::group, policy::holder::role}) {
    auto& count = all[std::string(title_of(kind)) + "s"];
    co_await find_holders(at, kind, [&count](const v1::UserRecord&) {
      ++count;
      return false;
    });
  }
  const auto policies = co_await policies_after(at, "", SIZE_MAX);
  for (const auto& [name, one] : policies) {
    all["Policies"] += aws_policy(name) ? 0U : 1U;
    all["PolicyVersionsInUse"] += one.attachments() > 0 ? 1U : 0U;
  }
  at.xml.open("SummaryMap");
  for (const auto& [key, value] : all) {
    at.xml.open("entry");
    at.xml.text("key", key);
    at.xml.number("value", value);
    at.xml.close();
  }
  at.xml.close();
}

}  // namespace dunlin::iam
