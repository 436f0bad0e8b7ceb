#include "actors/management/actions.hpp"
#include "actors/s3_gateway/target.hpp"
#include "messages/cache_types.hpp"
#include "runtime/policy/arn.hpp"

#include <map>
#include <utility>

namespace dunlin::iam {

namespace {

task<void> attach(call& at, bool detach) {
  const auto name = user_name(at);
  const auto policy = policy_of_arn(at);
  const auto user = co_await user_with_policies(at, name);
  if (!detach) co_await store_if_of_aws(at, policy);
  v1::Command command;
  auto& attach = *command.mutable_attach_policy();
  attach.set_user(name);
  attach.set_policy(policy);
  attach.set_detach(detach);
  auto items = keys_of(user);
  // How many have it is in the policy, too.
  items.push_back({cached::policy, policy});
  auto what = std::string(detach ? "detach" : "attach") + " policy " +
              std::string(policy::plain_name(policy)) + (detach ? " from " : " to ") + spoken(name);
  co_await change(at, std::move(command), std::move(items), std::move(what));
}

std::vector<cached_item_name> items_of(const v1::QueryReply& user, const std::string& policy) {
  auto items = keys_of(user);
  items.push_back({cached::policy, user.user().name() + "/" + policy});
  return items;
}

}  // namespace

task<void> attach_holder_policy(call& at) { co_await attach(at, false); }
task<void> detach_holder_policy(call& at) { co_await attach(at, true); }

task<void> list_attached_holder_policies(call& at) {
  auto name = user_name(at);
  const auto found = co_await get_user(at, std::move(name));
  std::vector<std::string> names;
  std::map<std::string, std::string> paths;
  for (const auto& attached : found.user().attached()) {
    const auto record = co_await get_policy(at, std::string(), attached);
    paths[attached] = record.particulars().path();
    if (has_path(at, record.particulars())) names.push_back(attached);
  }
  write_names(at, names, "AttachedPolicies", [&](const std::string& policy) {
    at.xml.open("member");
    at.xml.text("PolicyName", policy::plain_name(policy));
    at.xml.text("PolicyArn", policy::policy_arn(policy, paths[policy]));
    at.xml.close();
  });
}

task<void> put_holder_policy(call& at) {
  const auto name = user_name(at);
  const auto policy = policy_name(at);
  v1::Command command;
  auto& put = *command.mutable_put_policy();
  put.set_user(name);
  put.set_name(policy);
  put.set_document(policy_document(at));
  const auto user = co_await user_with_policies(at, name);
  auto items = items_of(user, policy);
  auto what = "policy " + policy + " of " + spoken(name);
  co_await change(at, std::move(command), std::move(items), std::move(what));
}

task<void> get_holder_policy(call& at) {
  auto name = user_name(at);
  auto policy = policy_name(at);
  co_await get_user(at, name);
  const auto found = co_await get_policy(at, name, policy);
  at.xml.text(name_parameter(at.kind), policy::plain_name(name));
  at.xml.text("PolicyName", policy);
  at.xml.text("PolicyDocument", s3::percent_encode(found.document(), false));
}

task<void> delete_holder_policy(call& at) {
  const auto name = user_name(at);
  const auto policy = policy_name(at);
  const auto user = co_await user_with_policies(at, name);
  v1::Command command;
  command.mutable_delete_policy()->set_user(name);
  command.mutable_delete_policy()->set_name(policy);
  auto items = items_of(user, policy);
  auto what = "delete policy " + policy + " of " + spoken(name);
  co_await change(at, std::move(command), std::move(items), std::move(what));
}

task<void> list_holder_policies(call& at) {
  auto name = user_name(at);
  const auto found = co_await get_user(at, std::move(name));
  write_names(at, found.user().inline_policies(), "PolicyNames",
              [&](const std::string& policy) { at.xml.text("member", policy); });
}

}  // namespace dunlin::iam
