#include "actors/s3_gateway/acl/rights.hpp"

#include "actors/s3_gateway/acl/requests.hpp"
#include "actors/s3_gateway/object_read.hpp"
#include "runtime/observe/planted.hpp"

#include <array>

namespace dunlin::s3 {

namespace {

struct granted_action {
  std::string_view action;
  scope by_acl_of;
  v1::Acl::Permission permission;
};

constexpr auto granted_actions = std::to_array<granted_action>({
    {"s3:ListBucket", scope::bucket, v1::Acl::READ},
    {"s3:ListBucketVersions", scope::bucket, v1::Acl::READ},
    {"s3:ListBucketMultipartUploads", scope::bucket, v1::Acl::READ},
    {"s3:PutObject", scope::bucket, v1::Acl::WRITE},
    {"s3:DeleteObject", scope::bucket, v1::Acl::WRITE},
    {"s3:GetBucketAcl", scope::bucket, v1::Acl::READ_ACP},
    {"s3:PutBucketAcl", scope::bucket, v1::Acl::WRITE_ACP},
    {"s3:GetObject", scope::object, v1::Acl::READ},
    {"s3:GetObjectVersion", scope::object, v1::Acl::READ},
    {"s3:GetObjectAttributes", scope::object, v1::Acl::READ},
    {"s3:GetObjectVersionAttributes", scope::object, v1::Acl::READ},
    {"s3:GetObjectAcl", scope::object, v1::Acl::READ_ACP},
    {"s3:GetObjectVersionAcl", scope::object, v1::Acl::READ_ACP},
    {"s3:PutObjectAcl", scope::object, v1::Acl::WRITE_ACP},
    {"s3:PutObjectVersionAcl", scope::object, v1::Acl::WRITE_ACP},
});

bool ignores_public_acls(const v1::BucketRecord& bucket) {
  const auto block = setting_of<v1::PublicAccessBlock>(bucket, v1::BucketSetting::PUBLIC_ACCESS);
  return block && block->ignore_acls() && !planted(bug::public_acl_not_ignored);
}

bool acl_grants(const context& c, const v1::Acl& acl, v1::Acl::Permission wanted) {
  if (!c.is_foreign()) return is_granted(acl, wanted, c.anonymous() ? anonymous_owner : "");
  v1::Acl counted;
  for (const auto& one : acl.grants())
    if (one.group() == v1::Acl::NO_GROUP || !ignores_public_acls(c.bucket))
      *counted.add_grants() = one;
  return is_granted(counted, wanted, accounts::root_of(c.account()));
}

/// An anonymous writer creates objects, and replaces or deletes only anonymous ones. It takes no
/// part in multipart uploads, because it could not be kept out of those of others.
task<bool> may_write_anonymously(context& c) {
  if (c.where.key.empty() || c.where.find("uploads") || c.where.find("uploadId")) co_return false;
  // With versioning suspended, a write also removes an older null version, whoever owns it.
  v1::PartitionQuery query;
  query.mutable_get_bucket_rules()->set_bucket_id(c.bucket.id());
  const auto rules = co_await ask(c, cluster_io::to_bucket(c.bucket.id()), std::move(query));
  if (rules.rules().versioning() == v1::BucketRules::SUSPENDED) co_return false;
  if (!c.judged) co_await pin_object(c);
  c.replaces_only_judged = true;
  co_return !c.judged->record || c.judged->record->object().acl().owner() == anonymous_owner;
}

}  // namespace

task<bool> acls_allow(context& c, const permission& wanted, bool sure) {
  // The right to create an object includes the right to choose its ACL.
  const bool first_acl = wanted.action == "s3:PutObjectAcl" && c.what->describes_object();
  const auto* row = std::ranges::find(granted_actions, first_acl ? "s3:PutObject" : wanted.action,
                                      &granted_action::action);
  const auto acls = acls_of(c.bucket);
  if (row == granted_actions.end() || !acls || (!c.is_foreign() && ignores_public_acls(c.bucket)))
    co_return false;
  if (row->by_acl_of == scope::bucket) {
    bool may = acl_grants(c, acls->acl(), row->permission);
    if (may && c.anonymous() && row->permission == v1::Acl::WRITE)
      may = co_await may_write_anonymously(c);
    co_return may;
  }
  if (c.where.key.empty()) co_return false;  // DeleteObjects names its keys in the body
  const bool confirmed = sure || !c.what->serves_cached_object;
  if (!c.judged) co_await pin_object(c, confirmed);
  // A caller who may list the bucket may also learn that the object is missing.
  if (!c.judged->record) co_return acl_grants(c, acls->acl(), v1::Acl::READ);
  co_return acl_grants(c, c.judged->record->object().acl(), row->permission);
}

void protect_others_objects(const context& c, v1::Precondition& wanted) {
  if (!c.replaces_only_judged || !c.judged) return;
  if (c.judged->record)
    wanted.set_if_tick(c.judged->record->object().tick());
  else
    wanted.add_if_none_match("*");
}

}  // namespace dunlin::s3
