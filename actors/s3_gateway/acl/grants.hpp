/// GRANTS: an ACL in its three forms (canned, headers, XML), and whom it lets do what
/// (docs/decisions/0040). Pure.
#pragma once

#include "actors/s3_gateway/xml.hpp"
#include "messages/dunlin/v1/settings.pb.h"
#include "runtime/http/exchange.hpp"

#include <optional>
#include <string>

namespace dunlin::s3 {

/// The owner of what was written without a signature. No user can have this name.
inline const std::string anonymous_owner = "~anonymous";

/// Clients keep these ids, so the formula never changes. The anonymous id is that of AWS.
std::string canonical_id(const std::string& owner);

std::optional<v1::BucketAcls::Ownership> ownership_named(std::string_view name);

/// Writes an element with the owner's canonical id and name.
void write_owner(xml_writer& xml, std::string_view element, const std::string& name);
/// Identifies an IAM user by its ARN, and the root user by its canonical id. A caller of another
/// account sees only the canonical id of the user's account.
void write_initiator(xml_writer& xml, const std::string& user, const std::string& caller);

/// The owners that an ACL can name.
struct acl_owners {
  std::string resource, bucket, account;
};

v1::Acl private_acl(const std::string& owner);
/// Whether `owner` owns the resource and has the only grant, FULL_CONTROL.
bool is_private(const v1::Acl& acl, std::string_view owner);
bool is_public(const v1::Acl& acl);
/// Whether a caller has the permission. `grantee` is the anonymous owner, or the root user of
/// another account. It is empty for a user of the bucket's account, which only AuthenticatedUsers
/// stands for: a grant to that account gives its users nothing, because their policies decide.
bool is_granted(const v1::Acl& acl, v1::Acl::Permission wanted, const std::string& grantee);

/// Whether the headers ask for grants beyond those to the owners.
bool asks_for_grants(const http::request& request);
/// Reads x-amz-acl or x-amz-grant-*. Throws InvalidArgument or InvalidRequest.
std::optional<v1::Acl> acl_in_headers(const http::request& request, const acl_owners& owners);
/// Reads an AccessControlPolicy. Throws MalformedACLError, InvalidArgument or AccessDenied.
v1::Acl read_acl(const std::string& document, const acl_owners& owners);
std::string acl_document(const v1::Acl& acl);

}  // namespace dunlin::s3
