#include "actors/management/recording.hpp"

#include "runtime/policy/arn.hpp"

#include <array>

namespace dunlin::iam {

audit::category category_of(const action& chosen) {
  const auto& name = chosen.name;
  const auto reads = (name.starts_with("Get") && !name.ends_with("Token")) ||
                     name.starts_with("List") || name.starts_with("Describe");
  return reads ? audit::category::read : audit::category::change;
}

void note_parameters(call& at, const action& chosen) {
  static constexpr auto subjects = std::to_array<std::string_view>(
      {"UserName", "NewUserName", "GroupName", "RoleName", "RoleArn", "RoleSessionName", "Name",
       "PolicyName", "PolicyArn", "VersionId", "Status", "Path", "NewPath", "DurationSeconds",
       "Url", "OpenIDConnectProviderArn", "ClientID"});
  for (const auto name : subjects)
    if (const auto* value = at.find(name)) at.c.audit_details.emplace_back(name, *value);
  // Such a call has no signature, so it belongs to the account of the role that it asks for. An
  // account must not see a refused LDAP call, whose record says whether the directory has the name.
  if (const auto* arn = at.find("RoleArn"); arn && chosen.name == "AssumeRoleWithWebIdentity")
    if (const auto role = policy::holder_of_arn(policy::holder::role, *arn); !role.empty())
      at.c.audit_account = accounts::of(role);
}

void note_granted_key(call& at, std::string_view answer) {
  constexpr std::string_view element = "<AccessKeyId>";
  // Once the call has succeeded, the parameter is known to be an id and not a misplaced secret.
  if (const auto* named = at.find("AccessKeyId")) {
    at.c.audit_details.emplace_back("AccessKeyId", *named);
  } else if (const auto start = answer.find(element);
             start != std::string_view::npos && answer.find("<SecretAccessKey>") != answer.npos) {
    answer.remove_prefix(start + element.size());
    at.c.audit_details.emplace_back("AccessKeyId", answer.substr(0, answer.find('<')));
  }
}

}  // namespace dunlin::iam
