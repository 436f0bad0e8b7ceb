#include "runtime/policy/condition_keys.hpp"

#include <algorithm>
#include <array>

namespace dunlin::policy {

static constexpr auto all_condition_keys = [] {
  using enum key_source;
  using enum key_scope;
  return std::to_array<condition_key>({
      {"aws:currenttime", current_time},
      {"aws:epochtime", epoch_time},
      {"aws:multifactorauthpresent", second_factor},
      {"aws:principalaccount", principal_account},
      {"aws:principalarn", principal_arn},
      {"aws:principalisawsservice", is_service},
      {"aws:principaltag/", principal_tag},
      {"aws:principaltype", principal_type},
      {"aws:referer", client_header, "referer"},
      {"aws:requestedregion", region},
      {"aws:resourceaccount", resource_account},
      {"aws:securetransport", transport},
      {"aws:sourceip", address},
      {"aws:sourcevpce", endpoint},
      {"aws:tokenissuetime", issue_time},
      {"aws:useragent", client_header, "user-agent"},
      {"aws:userid", user_id},
      {"aws:username", user_name},
      {"aws:viaawsservice", via_service},

      {"s3:authtype", signature_kind},
      {"s3:delimiter", parameter, "delimiter"},
      {"s3:existingobjecttag/", existing_tag},
      {"s3:if-match", header, "if-match"},
      {"s3:if-none-match", if_none_match, "if-none-match"},
      {"s3:max-keys", parameter, "max-keys"},
      {"s3:objectcreationoperation", creation},
      {"s3:prefix", parameter, "prefix"},
      {"s3:resourceaccount", resource_account},
      {"s3:signatureage", signature_age},
      {"s3:signatureversion", signature_version},
      {"s3:versionid", parameter, "versionId"},
      {"s3:x-amz-content-sha256", payload_hash},
      {"s3:x-amz-copy-source", header, "x-amz-copy-source"},
      {"s3:x-amz-metadata-directive", header, "x-amz-metadata-directive"},
      {"s3:x-amz-object-ownership", header, "x-amz-object-ownership"},

      {"s3:object-lock-legal-hold", new_object, "x-amz-object-lock-legal-hold"},
      {"s3:object-lock-mode", new_object},
      {"s3:object-lock-remaining-retention-days", new_object},
      {"s3:object-lock-retain-until-date", new_object},
      {"s3:requestobjecttag/", new_object},
      {"s3:requestobjecttagkeys", new_object},
      {"s3:x-amz-acl", new_object, "x-amz-acl"},
      {"s3:x-amz-grant-full-control", new_object, "x-amz-grant-full-control"},
      {"s3:x-amz-grant-read", new_object, "x-amz-grant-read"},
      {"s3:x-amz-grant-read-acp", new_object, "x-amz-grant-read-acp"},
      {"s3:x-amz-grant-write", new_object, "x-amz-grant-write"},
      {"s3:x-amz-grant-write-acp", new_object, "x-amz-grant-write-acp"},
      {"s3:x-amz-server-side-encryption", new_object, "x-amz-server-side-encryption"},
      {"s3:x-amz-server-side-encryption-aws-kms-key-id", new_object,
       "x-amz-server-side-encryption-aws-kms-key-id"},
      {"s3:x-amz-server-side-encryption-customer-algorithm", new_object,
       "x-amz-server-side-encryption-customer-algorithm"},
      {"s3:x-amz-storage-class", new_object, "x-amz-storage-class"},
      {"s3:x-amz-website-redirect-location", new_object, "x-amz-website-redirect-location"},

      {"iam:passedtoservice", verb, {}, management},
      {"iam:policyarn", verb, {}, management},
      {"sts:externalid", verb, {}, management},
      {"sts:rolesessionname", verb, {}, management},
      {"sts:transitivetagkeys", verb, {}, management},
      {"aws:requesttag/", verb, {}, tagging},
      {"aws:resourcetag/", verb, {}, tagging},
      {"aws:tagkeys", verb, {}, tagging},
      {"aws:principalservicename", service_name, {}, services},
      {"aws:sourceaccount", verb, {}, services},
      {"aws:sourcearn", verb, {}, services},

      {"aws:calledvia"},
      {"aws:calledviafirst"},
      {"aws:calledvialast"},
      {"aws:federatedprovider"},
      {"aws:multifactorauthage"},
      {"aws:principalorgid"},
      {"aws:principalorgpaths"},
      {"aws:principalservicenameslist"},
      {"aws:resourceorgid"},
      {"aws:resourceorgpaths"},
      {"aws:sourceidentity"},
      {"aws:sourceorgid"},
      {"aws:sourceorgpaths"},
      {"aws:sourceowner"},
      {"aws:sourcevpc"},
      {"aws:vpcsourceip"},
      {"iam:awsservicename"},
      {"s3:accesspointnetworkorigin"},
      {"s3:dataaccesspointaccount"},
      {"s3:dataaccesspointarn"},
  });
}();

std::span<const condition_key> condition_keys() { return all_condition_keys; }

const condition_key* find_condition_key(std::string_view key) {
  const auto* found = std::ranges::find_if(all_condition_keys, [&](const condition_key& one) {
    return one.name.ends_with('/') ? key.starts_with(one.name) : key == one.name;
  });
  return found == all_condition_keys.end() ? nullptr : found;
}

bool describes_new_object(std::string_view key) {
  const auto* found = find_condition_key(key);
  return found && found->source == key_source::new_object;
}

bool names_a_claim(std::string_view key) {
  if (key == "ldap:username" || key == "ldap:user" || key == "ldap:groups") return true;
  const auto colon = key.find(':');
  return colon != key.npos &&
         (key.find_first_of("./[") < colon || key.find_first_of("0123456789", colon) == colon + 1);
}

}  // namespace dunlin::policy
