#include "actors/s3_gateway/acl/grants.hpp"

#include "actors/s3_gateway/conditions.hpp"
#include "actors/s3_gateway/error.hpp"
#include "actors/s3_gateway/target.hpp"
#include "runtime/crypto/hash.hpp"
#include "runtime/policy/arn.hpp"

#include <algorithm>
#include <array>

namespace dunlin::s3 {

std::string canonical_id(const std::string& owner) {
  if (owner == anonymous_owner) return "65a011a29cdf8ec533ec3d1ccaae921c";
  auto id = crypto::hex(crypto::sha256::of("dunlin owner " + owner));
  // A tenant's id begins with its account, so that a grant to it needs no lookup.
  if (accounts::is_tenants(owner)) id.replace(0, accounts::default_id.size(), accounts::of(owner));
  return id;
}

namespace {

constexpr int grants_max = 100;

/// The index is the value of Acl::Group.
constexpr auto group_uris =
    std::to_array<std::string_view>({"", "http://acs.amazonaws.com/groups/global/AllUsers",
                                     "http://acs.amazonaws.com/groups/global/AuthenticatedUsers",
                                     "http://acs.amazonaws.com/groups/s3/LogDelivery"});
/// The index is the value of Acl::Permission.
constexpr auto grant_headers = std::to_array<std::string_view>(
    {"x-amz-grant-read", "x-amz-grant-write", "x-amz-grant-read-acp", "x-amz-grant-write-acp",
     "x-amz-grant-full-control"});

/// Earlier releases showed the name as the id.
std::string owner_with_id(std::string_view id, const acl_owners& owners) {
  for (const auto& one : {owners.resource, owners.bucket, owners.account, anonymous_owner})
    if (id == one || id == canonical_id(one)) return one;
  for (const auto account : {accounts::default_id, id.substr(0, accounts::default_id.size())})
    if (auto root = accounts::root_of(account);
        accounts::is_id(account) && id == canonical_id(root))
      return root;
  throw invalid_argument("CanonicalUser/ID", id,
                         "No account has this id. Give rights to a user by a policy.");
}

v1::Acl::Group group_with_uri(std::string_view uri) {
  const auto* found = std::find(group_uris.begin() + 1, group_uris.end(), uri);
  if (found == group_uris.end()) throw invalid_argument("Group/URI", uri, "No group has this URI.");
  return static_cast<v1::Acl::Group>(found - group_uris.begin());
}

v1::Acl::Grant& add_grant(v1::Acl& to, v1::Acl::Permission permission) {
  if (to.grants_size() == grants_max)
    throw error("MalformedACLError", "An ACL has at most 100 grants.");
  auto& grant = *to.add_grants();
  grant.set_permission(permission);
  return grant;
}

/// Returns false if `type` does not name a grantee. Headers and XML use the same words.
bool set_grantee(v1::Acl::Grant& grant, std::string_view type, std::string_view value,
                 const acl_owners& owners) {
  const auto word = lower(type);
  if (word == "emailaddress")
    throw error("MethodNotAllowed", "Name a grantee by its id, not by an email address.");
  if (word == "id") grant.set_grantee(owner_with_id(value, owners));
  if (word == "uri") grant.set_group(group_with_uri(value));
  return word == "id" || word == "uri";
}

v1::Acl canned_acl(std::string_view name, const acl_owners& owners) {
  auto acl = private_acl(owners.resource);
  if (name == "public-read" || name == "public-read-write") {
    add_grant(acl, v1::Acl::READ).set_group(v1::Acl::ALL_USERS);
    if (name == "public-read-write") add_grant(acl, v1::Acl::WRITE).set_group(v1::Acl::ALL_USERS);
  } else if (name == "authenticated-read") {
    add_grant(acl, v1::Acl::READ).set_group(v1::Acl::AUTHENTICATED_USERS);
  } else if (name == "log-delivery-write") {
    add_grant(acl, v1::Acl::WRITE).set_group(v1::Acl::LOG_DELIVERY);
    add_grant(acl, v1::Acl::READ_ACP).set_group(v1::Acl::LOG_DELIVERY);
  } else if (name == "bucket-owner-read" || name == "bucket-owner-full-control") {
    if (owners.bucket != owners.resource)
      add_grant(acl, name.ends_with("read") ? v1::Acl::READ : v1::Acl::FULL_CONTROL)
          .set_grantee(owners.bucket);
  } else if (name != "private" && name != "aws-exec-read") {
    throw invalid_argument("x-amz-acl", name, "There is no canned ACL of this name.");
  }
  return acl;
}

bool has_grant_headers(const http::request& request) {
  return std::ranges::any_of(grant_headers,
                             [&](auto name) { return !header_text(request, name).empty(); });
}

void read_grant(v1::Acl& to, const xml_element& in, const acl_owners& owners) {
  auto permission = v1::Acl::READ;
  const auto* grantee = in.child("Grantee");
  if (in.name != "Grant" || !grantee ||
      !v1::Acl::Permission_Parse(std::string(trimmed(in.text_of("Permission"))), &permission))
    throw error("MalformedACLError", "A Grant needs a Grantee and a known Permission.");
  auto& grant = add_grant(to, permission);
  int identities = 0;
  for (const auto& field : grantee->children)
    if (!field.text.empty() && set_grantee(grant, field.name, trimmed(field.text), owners))
      ++identities;
  if (identities != 1) throw error("MalformedACLError", "A Grantee has either an ID or a URI.");
}

void write_identity(xml_writer& xml, const std::string& owner) {
  xml.text("ID", canonical_id(owner));
  if (owner != anonymous_owner)
    xml.text("DisplayName", accounts::is_tenants(owner) ? accounts::of(owner) : owner);
}

}  // namespace

std::optional<v1::BucketAcls::Ownership> ownership_named(std::string_view name) {
  auto mode = v1::BucketAcls::BucketOwnerEnforced;
  if (!v1::BucketAcls::Ownership_Parse(std::string(name), &mode)) return {};
  return mode;
}

void write_owner(xml_writer& xml, std::string_view element, const std::string& name) {
  xml.open(element);
  write_identity(xml, name.empty() ? anonymous_owner : name);
  xml.close();
}

void write_initiator(xml_writer& xml, const std::string& user, const std::string& caller) {
  if (user.empty()) return write_owner(xml, "Initiator", user);
  if (const auto root = accounts::root_of(accounts::of(user));
      user == root || accounts::of(user) != accounts::of(caller))
    return write_owner(xml, "Initiator", root);
  xml.open("Initiator");
  xml.text("ID", policy::user_arn(user));
  xml.text("DisplayName", accounts::local_name(user));
  xml.close();
}

v1::Acl private_acl(const std::string& owner) {
  v1::Acl acl;
  acl.set_owner(owner);
  add_grant(acl, v1::Acl::FULL_CONTROL).set_grantee(owner);
  return acl;
}

bool is_private(const v1::Acl& acl, std::string_view owner) {
  return acl.owner() == owner && acl.grants_size() == 1 && acl.grants(0).grantee() == owner &&
         acl.grants(0).permission() == v1::Acl::FULL_CONTROL;
}

bool is_public(const v1::Acl& acl) {
  return std::ranges::any_of(acl.grants(), [&](const v1::Acl::Grant& one) {
    return one.group() == v1::Acl::ALL_USERS || one.group() == v1::Acl::AUTHENTICATED_USERS ||
           (one.grantee() == anonymous_owner && acl.owner() != anonymous_owner);
  });
}

bool is_granted(const v1::Acl& acl, v1::Acl::Permission wanted, const std::string& grantee) {
  return std::ranges::any_of(acl.grants(), [&](const v1::Acl::Grant& one) {
    const bool named =
        one.group() == v1::Acl::ALL_USERS ||
        (grantee.empty() ? one.group() == v1::Acl::AUTHENTICATED_USERS : one.grantee() == grantee);
    return named && (one.permission() == wanted || one.permission() == v1::Acl::FULL_CONTROL);
  });
}

bool asks_for_grants(const http::request& request) {
  const auto canned = header_text(request, "x-amz-acl");
  return has_grant_headers(request) ||
         (!canned.empty() && canned != "private" && !canned.starts_with("bucket-owner-"));
}

std::optional<v1::Acl> acl_in_headers(const http::request& request, const acl_owners& owners) {
  const auto canned = header_text(request, "x-amz-acl");
  if (!has_grant_headers(request))
    return canned.empty() ? std::nullopt : std::optional(canned_acl(canned, owners));
  if (!canned.empty())
    throw error("InvalidRequest", "Send either x-amz-acl or x-amz-grant- headers.");
  v1::Acl acl;
  acl.set_owner(owners.resource);
  for (std::size_t permission = 0; permission < grant_headers.size(); ++permission)
    for (const auto& item : items_of(header_text(request, grant_headers[permission]))) {
      const auto equals = item.find('=');
      auto& grant = add_grant(acl, static_cast<v1::Acl::Permission>(permission));
      if (equals == std::string::npos || !set_grantee(grant, trimmed(item.substr(0, equals)),
                                                      unquoted(item.substr(equals + 1)), owners))
        throw invalid_argument(grant_headers[permission], item,
                               "Write a grantee as id=ID or uri=URI.");
    }
  return acl;
}

v1::Acl read_acl(const std::string& document, const acl_owners& owners) {
  const auto root = read_xml(document, "AccessControlPolicy");
  const auto* grants = root ? root->child("AccessControlList") : nullptr;
  if (!grants) throw error("MalformedACLError");
  const auto id = root->child("Owner") ? trimmed(root->child("Owner")->text_of("ID")) : "";
  if (!id.empty() && owner_with_id(id, owners) != owners.resource)
    throw error("AccessDenied", "An ACL cannot change the owner.");
  v1::Acl acl;
  acl.set_owner(owners.resource);
  for (const auto& grant : grants->children)
    read_grant(acl, grant, owners);
  return acl;
}

std::string acl_document(const v1::Acl& acl) {
  xml_writer xml;
  xml.open_root("AccessControlPolicy");
  write_owner(xml, "Owner", acl.owner());
  xml.open("AccessControlList");
  for (const auto& grant : acl.grants()) {
    const bool to_group = grant.group() != v1::Acl::NO_GROUP;
    xml.open("Grant");
    xml.open_typed("Grantee", to_group ? "Group" : "CanonicalUser");
    if (to_group)
      xml.text("URI", group_uris.at(grant.group()));
    else
      write_identity(xml, grant.grantee());
    xml.close();
    xml.text("Permission", v1::Acl::Permission_Name(grant.permission()));
    xml.close();
  }
  xml.close();
  xml.close();
  return xml.take();
}

}  // namespace dunlin::s3
