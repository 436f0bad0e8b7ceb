#include "apps/importing/identities.hpp"

#include "actors/s3_gateway/target.hpp"
#include "actors/s3_gateway/times.hpp"
#include "runtime/policy/translation.hpp"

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
  std::vector<fields> change(const std::string& action, const fields& parameters,
                             const std::string& element = "none") {
    if (options_.only_compares) throw obstacle{"this cluster lacks it, or has it in another state"};
    return in_.iam(action, parameters, element);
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
      const auto line = fmt::format("{} {:?}: {}", kind, name, met.what());
      if (options_.only_compares)
        to_.differ(line);
      else
        to_.leave_out(line);
    }
  }

  void write_policy(const std::string& name, const std::string& document) {
    const auto held = policies_.find(name);
    if (held == policies_.end()) {
      if (options_.is_dry_run) return;
      const fields wish{
          {"PolicyName", name}, {"Path", options_.path}, {"PolicyDocument", document}};
      policies_[name] = change("CreatePolicy", wish, "Policy").at(0);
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
    const fields disabling{who, {"PolicyName", policy::disabling_policy}};
    const auto is_disabled = !is_new && has_inline_policy(kind, disabling);
    if (wanted.is_disabled && !is_disabled)
      change("Put" + kind + "Policy", {who,
                                       {"PolicyName", policy::disabling_policy},
                                       {"PolicyDocument", policy::denial_of_all}});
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
    if (is_disabled && !wanted.is_disabled) change("Delete" + kind + "Policy", disabling);
  }

  bool has_inline_policy(const std::string& kind, const fields& named) try {
    in_.iam("Get" + kind + "Policy", named, "none");
    return true;
  } catch (const obstacle& met) {
    if (!std::string_view(met.what()).contains("NoSuchEntity")) throw;
    return false;
  }

  /// IAM does not show secrets, so they are not compared.
  static bool shows(const fields& about, const identity_plan::key& key) {
    const auto field = [&](const char* name) { return about.contains(name) ? about.at(name) : ""; };
    return (field("Status") == "Active") == key.is_active &&
           s3::form_decoded(field("PolicyDocument")) == key.policy &&
           field("Expiration") == (key.expires_ms == 0 ? "" : s3::iso_time(key.expires_ms));
  }

  fields_by_name keys_of(const std::string& user) {
    return listed("ListAccessKeys", {{"UserName", user}}, "AccessKeyId");
  }

  void write_keys(const std::string& user, const identity_plan::holder& wanted) {
    const auto held = options_.only_compares ? keys_of(user) : fields_by_name{};
    for (const auto& [id, key] : wanted.keys) {
      if (held.contains(id) && shows(held.at(id), key)) continue;
      fields wish{{"UserName", user}, {"AccessKeyId", id}, {"SecretAccessKey", key.secret}};
      if (key.is_limited) wish["Limited"] = "true";
      if (!key.is_active) wish["Inactive"] = "true";
      if (!key.name.empty()) wish["Name"] = key.name;
      if (!key.description.empty()) wish["Description"] = key.description;
      if (!key.policy.empty()) wish["PolicyDocument"] = key.policy;
      if (key.expires_ms != 0) wish["Expiration"] = s3::exact_iso_time(key.expires_ms);
      attempt("access key", id, [&] { change("ImportAccessKey", wish); });
    }
  }

  /// A key that has failed may still have the wider limits of an earlier pass.
  void deactivate_keys(const std::string& user, const identity_plan::holder& except) {
    for (const auto& [id, about] : keys_of(user)) {
      const auto is_wanted = except.keys.contains(id);
      if (about.at("Status") != "Active" || (is_wanted && !failed_.contains("access key " + id)))
        continue;
      if (!is_wanted && id != user && id.starts_with("AKIA")) {
        to_.say(
            fmt::format("kept the access key {:?} of {:?}: the export lacks it, but it may have "
                        "been created here",
                        id, user));
        continue;
      }
      if (options_.only_compares) {
        if (!is_wanted && !failed_.contains("user " + user))
          to_.differ(fmt::format("access key {:?}: it is active, but the export lacks it", id));
        continue;
      }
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
