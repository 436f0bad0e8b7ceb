#include "apps/importing/identities.hpp"

#include "actors/s3_gateway/target.hpp"
#include "actors/s3_gateway/times.hpp"

#include <fmt/format.h>

namespace dunlin::importing {

namespace {

using fields = account::fields;
using fields_by_name = std::map<std::string, fields>;

class identity_writer {
public:
  identity_writer(account& in, const identity_options& options, report& to)
      : in_{in}, options_{options}, to_{to} {}

  void write(const identity_plan& plan) {
    policies_ = listed("ListPolicies", {{"Scope", "Local"}}, "PolicyName");
    const auto groups = listed("ListGroups", {}, "GroupName");
    const auto users = listed("ListUsers", {}, "UserName");
    for (const auto& one : plan.policies)
      attempt("policy", one.first, [&] { write_policy(one.first, one.second); });
    for (const auto& one : plan.groups)
      attempt("group", one.first, [&] { write_holder("Group", one.first, one.second, groups); });
    for (const auto& one : plan.users)
      attempt("user", one.first, [&] { write_holder("User", one.first, one.second, users); });
    if (options_.is_dry_run) return;
    for (const auto& one : plan.users)
      if (!failed_.contains("user " + one.first)) write_keys(one.first, one.second);
    for (const auto& [name, about] : users) {
      const auto wanted = plan.users.find(name);
      // A user who is left out now may lack a Deny, so its keys must not stay active.
      if (failed_.contains("user " + name) || wanted == plan.users.end()) {
        if (is_ours(about) && (options_.with_deletions || wanted != plan.users.end()))
          deactivate_keys(name, {});
      } else if (options_.with_deletions) {
        deactivate_keys(name, wanted->second);
      }
    }
  }

private:
  void change(const std::string& action, const fields& parameters) {
    in_.iam(action, parameters, "none");
  }

  fields_by_name listed(const std::string& action, fields parameters, const std::string& name) {
    parameters["MaxItems"] = "1000";
    fields_by_name all;
    for (auto& one : in_.iam(action, parameters, "member"))
      all[one.at(name)] = one;
    return all;
  }

  bool is_ours(const fields& about) const {
    return about.contains("Path") && about.at("Path") == options_.path;
  }

  template <class Write>
  void attempt(const std::string& kind, const std::string& name, Write write_it) {
    try {
      write_it();
    } catch (const obstacle& met) {
      failed_.insert(kind + " " + name);
      to_.leave_out(fmt::format("{} {:?}: {}", kind, name, met.what()));
    }
  }

  void write_policy(const std::string& name, const std::string& document) {
    const auto held = policies_.find(name);
    if (held == policies_.end()) {
      if (options_.is_dry_run) return;
      const fields wish{
          {"PolicyName", name}, {"Path", options_.path}, {"PolicyDocument", document}};
      policies_[name] = in_.iam("CreatePolicy", wish, "Policy").at(0);
      return;
    }
    const auto& arn = held->second.at("Arn");
    const auto& current = held->second.at("DefaultVersionId");
    const auto now =
        in_.iam("GetPolicyVersion", {{"PolicyArn", arn}, {"VersionId", current}}, "PolicyVersion");
    if (s3::form_decoded(now.at(0).at("Document")) == document) return;
    if (!is_ours(held->second)) throw obstacle{"this cluster has another policy of that name"};
    if (options_.is_dry_run) return;
    // A policy can have only five versions.
    for (const auto& [id, about] : listed("ListPolicyVersions", {{"PolicyArn", arn}}, "VersionId"))
      if (id != current) change("DeletePolicyVersion", {{"PolicyArn", arn}, {"VersionId", id}});
    change("CreatePolicyVersion",
           {{"PolicyArn", arn}, {"PolicyDocument", document}, {"SetAsDefault", "true"}});
  }

  void write_holder(const std::string& kind, const std::string& name,
                    const identity_plan::holder& wanted, const fields_by_name& existing) {
    const auto held = existing.find(name);
    if (held != existing.end() && !is_ours(held->second))
      throw obstacle{"this cluster has another one of that name"};
    for (const auto& one : wanted.policies)
      if (failed_.contains("policy " + one))
        throw obstacle{fmt::format("its policy {:?} is left out", one)};
    for (const auto& one : wanted.groups)
      if (failed_.contains("group " + one))
        throw obstacle{fmt::format("its group {:?} is left out", one)};
    if (options_.is_dry_run) return;
    const fields::value_type who{kind + "Name", name};
    const auto is_new = held == existing.end();
    if (is_new) change("Create" + kind, {who, {"Path", options_.path}});
    // All additions come first, so that the holder is never without a Deny that it should have.
    const auto attached =
        is_new ? fields_by_name{} : listed("ListAttached" + kind + "Policies", {who}, "PolicyName");
    const auto groups = is_new || kind == "Group" ? fields_by_name{}
                                                  : listed("ListGroupsForUser", {who}, "GroupName");
    for (const auto& one : wanted.policies)
      if (!attached.contains(one))
        change("Attach" + kind + "Policy", {who, {"PolicyArn", policies_.at(one).at("Arn")}});
    for (const auto& one : wanted.groups)
      if (!groups.contains(one)) change("AddUserToGroup", {who, {"GroupName", one}});
    for (const auto& [one, about] : attached)
      if (!wanted.policies.contains(one) && policies_.contains(one) && is_ours(policies_.at(one)))
        change("Detach" + kind + "Policy", {who, {"PolicyArn", about.at("PolicyArn")}});
    for (const auto& [one, about] : groups)
      if (!wanted.groups.contains(one) && is_ours(about))
        change("RemoveUserFromGroup", {who, {"GroupName", one}});
  }

  void write_keys(const std::string& user, const identity_plan::holder& wanted) {
    for (const auto& [id, key] : wanted.keys) {
      fields wish{{"UserName", user}, {"AccessKeyId", id}, {"SecretAccessKey", key.secret}};
      if (key.is_limited) wish["Limited"] = "true";
      if (!key.is_active) wish["Inactive"] = "true";
      if (!key.policy.empty()) wish["PolicyDocument"] = key.policy;
      if (key.expires_ms != 0) wish["Expiration"] = s3::exact_iso_time(key.expires_ms);
      attempt("access key", id, [&] { change("ImportAccessKey", wish); });
    }
  }

  /// Keys that were created here begin with AKIA, and stay as they are.
  void deactivate_keys(const std::string& user, const identity_plan::holder& except) {
    for (const auto& [id, about] : listed("ListAccessKeys", {{"UserName", user}}, "AccessKeyId")) {
      if (except.keys.contains(id) || about.at("Status") != "Active" || id.starts_with("AKIA"))
        continue;
      change("UpdateAccessKey", {{"UserName", user}, {"AccessKeyId", id}, {"Status", "Inactive"}});
      to_.say(fmt::format("deactivated the access key {:?} of {:?}", id, user));
    }
  }

  account& in_;
  const identity_options& options_;
  report& to_;
  fields_by_name policies_;
  std::set<std::string> failed_;
};

}  // namespace

void apply_identities(const identity_plan& plan, account& in, const identity_options& options,
                      report& to) {
  identity_writer(in, options, to).write(plan);
}

}  // namespace dunlin::importing
