#include "actors/management/actions.hpp"
#include "actors/management/answer.hpp"
#include "actors/management/aws_policies.hpp"
#include "messages/cache_types.hpp"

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

}  // namespace dunlin::iam
