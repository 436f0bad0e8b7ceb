// mc admin policy. Its policies are managed policies.
#include "actors/management/aws_policies.hpp"
#include "actors/management/minio/admin_call.hpp"
#include "actors/s3_gateway/times.hpp"
#include "runtime/policy/arn.hpp"
#include "runtime/policy/translation.hpp"

#include <fmt/ranges.h>
#include <boost/algorithm/string.hpp>

#include <map>

namespace dunlin::iam::minio {

namespace {

/// Every MinIO has these. Each is created when it is first attached.
const std::map<std::string, std::string>& canned_policies() {
  static const auto all = [] {
    const auto allowing = [](std::string_view actions) {
      return fmt::format(R"({{"Version":"2012-10-17","Statement":[{{"Effect":"Allow",)"
                         R"("Action":[{}],"Resource":["*"]}}]}})",
                         actions);
    };
    return std::map<std::string, std::string>{
        {"consoleAdmin", allowing(R"("iam:*","s3:*")")},
        {"readonly", allowing(R"("s3:GetBucketLocation","s3:GetObject","s3:GetObjectVersion")")},
        {"readwrite", allowing(R"("s3:*")")},
        {"writeonly", allowing(R"("s3:PutObject")")}};
  }();
  return all;
}

parameters naming_policy(const admin_call& at, const std::string& name, parameters others = {}) {
  others.push_back({"PolicyArn", arn_of_policy(at, name)});
  return others;
}

task<std::optional<s3::xml_element>> find_policy(admin_call& at, std::string name) {
  auto found = co_await run_unless(at, "NoSuchEntity", "GetPolicy", naming_policy(at, name));
  co_return found.transform([](auto& result) { return std::move(result.children.front()); });
}

task<std::string> document_of(admin_call& at, s3::xml_element policy) {
  const auto version =
      co_await run(at, "GetPolicyVersion",
                   {{"PolicyArn", std::string(policy.text_of("Arn"))},
                    {"VersionId", std::string(policy.text_of("DefaultVersionId"))}});
  co_return plain_text::percent_decoded(version.children.front().text_of("Document")).value();
}

/// Throws unless the policy exists or can be created.
task<void> provide_policy(admin_call& at, std::string name) {
  if (co_await find_policy(at, name)) co_return;
  if (!canned_policies().contains(name))
    throw error("NoSuchEntity", "The policy with name " + name + " cannot be found.");
  co_await run_unless(at, "EntityAlreadyExists", "CreatePolicy",
                      {{"PolicyName", name}, {"PolicyDocument", canned_policies().at(name)}});
}

/// New policies come before old ones go, so that no Deny is missing for a moment.
task<void> change_attachments(admin_call& at, identity of, name_list added, name_list removed) {
  for (const auto& name : added)
    co_await provide_policy(at, name);
  for (const auto& name : added)
    co_await run(at, "Attach" + of.title + "Policy", of.with(naming_policy(at, name)));
  for (const auto& name : removed)
    co_await run(at, "Detach" + of.title + "Policy", of.with(naming_policy(at, name)));
}

identity named_in_body(const admin_call& at) {
  return at.field("user").empty() ? identity{"Group", at.field("group")}
                                  : identity{"User", at.field("user")};
}

bool has_name(const name_list& all, const std::string& name) {
  return std::ranges::any_of(all,
                             [&](const auto& one) { return s3::lower(one) == s3::lower(name); });
}

task<json::object> group_mapping(admin_call& at, std::string group) {
  const auto policies = co_await attached_policies(at, {"Group", group});
  co_return json::object{{"group", group}, {"policies", json::value_from(policies)}};
}

}  // namespace

std::string arn_of_policy(const admin_call& at, const std::string& name) {
  if (!policy::valid_name(name, policy_name_bytes_max))
    throw error("ValidationError", "The name of a policy has letters, digits and _+=,.@- only.");
  const auto of_aws = std::string(policy::of_aws) + name;
  return policy::policy_arn(
      accounts::qualified(at.c.account(), aws_policy(of_aws) ? of_aws : name));
}

std::string translated(const std::string& document) {
  const auto made = policy::translate_policy(document, {});
  auto why = made.losses.empty() ? made.refusal : made.losses.front();
  if (why.empty() && !made.dropped_rights.empty())
    why = fmt::format(
        "only actions of S3 are supported, not {}; attach consoleAdmin, or create "
        "the policy through IAM",
        fmt::join(made.dropped_rights, ", "));
  if (why.empty() && made.document.empty()) why = "none of its statements applies to S3";
  if (!why.empty()) throw error("MalformedPolicyDocument", "The policy is refused: " + why + ".");
  return made.document;
}

reply add_policy(admin_call& at) {
  const auto name = at.query("name");
  const auto document = translated(at.body);
  const auto found = co_await find_policy(at, name);
  if (!found) {
    co_await run(at, "CreatePolicy", {{"PolicyName", name}, {"PolicyDocument", document}});
    co_return nullptr;
  }
  if (found->text_of("PolicyName") != name)
    throw error("EntityAlreadyExists", fmt::format("Names ignore case here, and {} exists.",
                                                   found->text_of("PolicyName")));
  if (co_await document_of(at, *found) != document)
    co_await run(at, "CreatePolicyVersion",
                 naming_policy(at, name, {{"PolicyDocument", document}, {"SetAsDefault", "true"}}));
  co_return nullptr;
}

reply remove_policy(admin_call& at) {
  const auto name = at.query("name");
  try {
    co_await run_unless(at, "NoSuchEntity", "DeletePolicy", naming_policy(at, name));
  } catch (failure& why) {
    if (why.code == "DeleteConflict")
      why.message = "The policy is in use. `mc admin policy entities` shows who has it.";
    throw;
  }
  co_return nullptr;
}

reply list_policies(admin_call& at) {
  json::object all;
  for (const auto& [name, document] : canned_policies())
    all[name] = json::parse(document);
  for (const auto& one : co_await list(at, "ListPolicies")) {
    const auto document = co_await document_of(at, one);
    all[one.text_of("PolicyName")] = json::parse(document);
  }
  co_return all;
}

reply policy_info(admin_call& at) {
  const auto name = at.query("name");
  json::object about{{"PolicyName", name}};
  if (const auto found = co_await find_policy(at, name)) {
    const auto document = co_await document_of(at, *found);
    about["Policy"] = json::parse(document);
    for (const auto* date : {"CreateDate", "UpdateDate"})
      about[date] = found->text_of(date);
  } else if (canned_policies().contains(name)) {
    about["Policy"] = json::parse(canned_policies().at(name));
  } else {
    throw error("NoSuchEntity", "The policy with name " + name + " cannot be found.");
  }
  co_return at.c.where.find("v") ? json::value(about) : about["Policy"];
}

reply attach_policies(admin_call& at) {
  const auto names = at.list_field("policies");
  co_await change_attachments(at, named_in_body(at), names, {});
  co_return json::object{{"policiesAttached", json::value_from(names)}};
}

reply detach_policies(admin_call& at) {
  const auto present = co_await attached_policies(at, named_in_body(at));
  auto names = at.list_field("policies");
  // A mistyped name must not look as if a right had been taken away.
  for (const auto& name : names)
    if (!has_name(present, name) && !canned_policies().contains(name))
      co_await run(at, "GetPolicy", naming_policy(at, name));
  std::erase_if(names, [&](const auto& name) { return !has_name(present, name); });
  co_await change_attachments(at, named_in_body(at), {}, names);
  co_return json::object{{"policiesDetached", json::value_from(names)}};
}

reply set_policies(admin_call& at) {
  const identity of{at.c.where.value("isGroup") == "true" ? "Group" : "User",
                    at.query("userOrGroup")};
  name_list wanted;
  boost::split(wanted, at.c.where.value("policyName"), boost::is_any_of(", "));
  std::erase(wanted, "");
  auto others = co_await attached_policies(at, of);
  std::erase_if(others, [&](const auto& name) { return has_name(wanted, name); });
  co_await change_attachments(at, of, wanted, others);
  co_return nullptr;
}

reply policy_entities(admin_call& at) {
  json::array users, groups, policies;
  for (const auto& user : at.all_in_query("user")) {
    const auto own = co_await attached_policies(at, {"User", user});
    json::array memberships;
    for (const auto& group :
         co_await list_names(at, "ListGroupsForUser", "GroupName", {{"UserName", user}}))
      memberships.emplace_back(co_await group_mapping(at, group));
    users.emplace_back(json::object{
        {"user", user}, {"policies", json::value_from(own)}, {"memberOfMappings", memberships}});
  }
  for (const auto& group : at.all_in_query("group"))
    groups.emplace_back(co_await group_mapping(at, group));
  auto names = at.all_in_query("policy");
  if (names.empty() && users.empty() && groups.empty())
    names = co_await list_names(at, "ListPolicies", "PolicyName", {{"OnlyAttached", "true"}});
  for (const auto& name : names) {
    json::array of_users, of_groups;
    for (const auto& one : co_await list(at, "ListEntitiesForPolicy", naming_policy(at, name))) {
      if (one.child("UserName")) of_users.emplace_back(one.text_of("UserName"));
      if (one.child("GroupName")) of_groups.emplace_back(one.text_of("GroupName"));
    }
    policies.emplace_back(
        json::object{{"policy", name}, {"users", of_users}, {"groups", of_groups}});
  }
  co_return json::object{{"timestamp", s3::iso_time(at.c.world.now_ms())},
                         {"userMappings", users},
                         {"groupMappings", groups},
                         {"policyMappings", policies}};
}

}  // namespace dunlin::iam::minio
