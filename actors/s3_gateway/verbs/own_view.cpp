#include "actors/s3_gateway/verbs/own_view.hpp"

#include "actors/s3_gateway/acl/grants.hpp"
#include "actors/s3_gateway/acl/requests.hpp"
#include "actors/s3_gateway/direct.hpp"
#include "actors/s3_gateway/encryption.hpp"
#include "actors/s3_gateway/files/file_bucket.hpp"
#include "actors/s3_gateway/files/snapshot_keys.hpp"
#include "actors/s3_gateway/reach.hpp"
#include "actors/s3_gateway/regions.hpp"
#include "messages/cache_types.hpp"
#include "messages/classes/policy.hpp"
#include "runtime/client/sizes.hpp"
#include "runtime/crypto/hash.hpp"
#include "runtime/policy/file_actions.hpp"
#include "runtime/tenancy/billing.hpp"
#include "runtime/tenancy/usage_reading.hpp"

namespace dunlin::s3 {

namespace {

/// A page ends at either bound, unless it is still empty.
constexpr std::uint32_t own_buckets_scanned_max = 1000, own_buckets_shown_max = 100;

const names rights_on_buckets{"s3:DeleteBucket",
                              "s3:ListBucketVersions",
                              "s3:GetBucketPolicy",
                              "s3:PutBucketPolicy",
                              "s3:GetBucketVersioning",
                              "s3:PutBucketVersioning",
                              "s3:GetLifecycleConfiguration",
                              "s3:PutLifecycleConfiguration",
                              "s3:GetBucketCORS",
                              "s3:PutBucketCORS",
                              "s3:GetEncryptionConfiguration",
                              "s3:PutEncryptionConfiguration",
                              "s3:GetBucketObjectLockConfiguration",
                              "s3:PutBucketObjectLockConfiguration",
                              "s3:GetBucketNotification",
                              "s3:PutBucketNotification",
                              "s3:GetReplicationConfiguration",
                              "s3:PutReplicationConfiguration"};
const names rights_on_objects{
    "s3:GetObject",        "s3:GetObjectVersion",    "s3:PutObject",
    "s3:DeleteObject",     "s3:DeleteObjectVersion", "s3:GetObjectTagging",
    "s3:PutObjectTagging", "s3:PutObjectLegalHold",  "s3:PutObjectRetention"};
/// By the beginning of their ARN's last part.
const std::map<std::string, names> rights_on_identities{
    {"user/",
     {"iam:ListUsers", "iam:CreateUser", "iam:DeleteUser", "iam:AttachUserPolicy",
      "iam:DetachUserPolicy", "iam:PutUserPolicy", "iam:DeleteUserPolicy"}},
    {"group/",
     {"iam:ListGroups", "iam:CreateGroup", "iam:DeleteGroup", "iam:AttachGroupPolicy",
      "iam:DetachGroupPolicy", "iam:PutGroupPolicy", "iam:DeleteGroupPolicy", "iam:AddUserToGroup",
      "iam:RemoveUserFromGroup"}},
    {"role/",
     {"iam:ListRoles", "iam:CreateRole", "iam:DeleteRole", "iam:AttachRolePolicy",
      "iam:DetachRolePolicy", "iam:PutRolePolicy", "iam:DeleteRolePolicy",
      "iam:UpdateAssumeRolePolicy"}},
    {"policy/",
     {"iam:ListPolicies", "iam:CreatePolicy", "iam:DeletePolicy", "iam:CreatePolicyVersion"}}};
const names rights_on_keys{"iam:CreateAccessKey", "iam:UpdateAccessKey", "iam:DeleteAccessKey"};

/// IAM refuses a key that has a policy or an expiry of its own.
bool has_signed_with_limits(const context& c) {
  return c.signed_in.record->user().key().has_limits();
}

boost::json::array as_json_list(const std::vector<std::string>& all) {
  return boost::json::array(all.begin(), all.end());
}

/// Full rights to a bucket that exists include the right to create it, which is of no use.
task<bool> may_create_a_bucket(context& c, const reach& can) {
  const auto allowed = can.names_for("s3:CreateBucket", policy::bucket_arn(""), "");
  for (const auto& name : allowed) {
    if (name.find('/') != std::string::npos) continue;
    if (!valid_bucket_name(name)) co_return true;  // it stands for a pattern
    const auto known = co_await look_up(c, cached::bucket, name);
    if (!known.record) co_return true;
  }
  co_return false;
}

boost::json::array account_rights(const context& c, const reach& can) {
  boost::json::array all;
  for (const auto* name : {"GetOwnUsage", "GetAuditRecords"})
    if (const auto action = operation_named(name).action;
        can.may({action, policy::bucket_arn("*")}))
      all.emplace_back(action);
  for (const auto action : policy::file_actions)
    if (!can.names_for(action, policy::bucket_arn(""), "").empty()) all.emplace_back(action);
  // IAM refuses the temporary keys of a user.
  if (c.session && policy::kind_of(c.user) == policy::holder::user) return all;
  if (has_signed_with_limits(c)) return all;
  const auto head = "arn:aws:iam::" + std::string(c.account()) + ":";
  for (const auto& [kind, actions] : rights_on_identities)
    for (const auto action : actions)
      if (!can.names_for(action, head, kind).empty()) all.emplace_back(action);
  for (const auto action : rights_on_keys)
    if (!can.names_for(action, head, "user/").empty() || can.may({action, caller_arn(c)}))
      all.emplace_back(action);
  return all;
}

v1::PublicAccessBlock block_of(const v1::BucketRecord& bucket) {
  return setting_of<v1::PublicAccessBlock>(bucket, v1::BucketSetting::PUBLIC_ACCESS)
      .value_or(v1::PublicAccessBlock());
}

bool is_open_to_everybody(context& there) {
  const auto block = block_of(there.bucket);
  const auto acls = acls_of(there.bucket);
  return (acls && !block.ignore_acls() && is_public(acls->acl())) ||
         (there.bucket.policy_for_anybody() && !block.restrict_buckets() &&
          policy::is_public(*bucket_document(there)));
}

std::string class_of_new_objects(const v1::ClusterMap& map, const v1::BucketRecord& bucket) {
  const auto id = classes::active_id(map, classes::placement_of(bucket, {}).class_name());
  const auto* found = id ? classes::find_class(map, *id) : nullptr;
  return found ? found->name() : std::string(classes::base_name);
}

/// The pages of a bucket stay usable while one of its partitions is down, so a size may be missing.
class size_reader {
public:
  explicit size_reader(context& c) : c_(c) {}

  task<v1::QueryReply> ask(v1::Route to, v1::PartitionQuery query) {
    return s3::ask(c_, std::move(to), std::move(query));
  }

  /// After a failure, it asks no more: each further bucket might take as long.
  task<void> add_size(const v1::BucketRecord& bucket, boost::json::object& to) {
    if (has_failed_) co_return;
    try {
      auto reading = sizes::read_size(*this, bucket.id());
      const auto size = co_await reading;
      auto& shown = to["size"].emplace_object();
      shown = {{"bytes", size.bytes()}, {"objects", size.objects()}, {"exact", size.exact()}};
      if (size.quota().limits().has_bytes()) shown["bytes_max"] = size.quota().limits().bytes();
    } catch (const failure&) {
      has_failed_ = true;
    }
  }

private:
  context& c_;
  bool has_failed_ = false;
};

/// The size is shown to those who could add it up from a listing.
task<boost::json::object> summary_of(context& there, const reach& can, const v1::ClusterMap& map,
                                     size_reader& sums) {
  const auto& bucket = there.bucket;
  const auto arn = policy::bucket_arn(bucket.name());
  boost::json::object out{{"name", bucket.name()},
                          {"created_ms", bucket.created_ms()},
                          {"region", region_of(there, bucket)},
                          {"may_delete", can.may({"s3:DeleteBucket", arn})}};
  out["may_configure"] = std::ranges::any_of(rights_on_buckets, [&](std::string_view action) {
    return action.starts_with("s3:Get") && can.may({action, arn});
  });
  if (bucket.state() == v1::BucketRecord::ELSEWHERE) co_return out;
  out["kind"] = holds_files(there) ? "files" : "objects";
  out["class"] = class_of_new_objects(map, bucket);
  out["has_versions"] = find_setting(bucket, v1::BucketSetting::VERSIONS) != nullptr;
  out["public"] = is_open_to_everybody(there);
  out["allows_public_acls"] = acls_of(bucket) && !block_of(bucket).ignore_acls();
  const permission any_listing{"s3:ListBucket", arn, {{"s3:prefix", "x"}}};
  if (can.may(any_listing) && can.may_list("")) co_await sums.add_size(bucket, out);
  co_return out;
}

boost::json::array bucket_rights(const context& c, const reach& can, const std::string& folder) {
  boost::json::array all;
  const auto is_live = !snapshot_key_of(c, folder);
  if (can.may_list(folder) || (is_live && acls_of(c.bucket))) all.emplace_back("s3:ListBucket");
  for (const auto action : rights_on_buckets)
    if (const permission on{action, policy::bucket_arn(c.bucket.name()), {{"s3:prefix", folder}}};
        can.may(on) || (action.ends_with("BucketPolicy") && c.root_user && !c.is_foreign()))
      all.emplace_back(action);
  for (const auto action : rights_on_objects)
    if (can.may_in(action, folder) ||
        (can.depends_on_objects() && (is_live || action.starts_with("s3:Get"))))
      all.emplace_back(action);
  return all;
}

std::uint32_t day_parameter(const context& c, std::string_view name, std::uint32_t otherwise) {
  const auto text = c.where.value(name);
  const auto day = text.empty() ? otherwise : tenants::parse_day(text);
  if (!day)
    throw error("InvalidArgument", "Write the day " + std::string(name) + " as YYYY-MM-DD.");
  return *day;
}

task<tenants::UsageReply> ask_usage(context& c, tenants::UsageQuery query) {
  auto reply = co_await tenants::read_usage(c.world, query);
  if (!reply) throw error_of(reply.error());
  co_return std::move(*reply);
}

}  // namespace

task<void> get_own_account(context& c) {
  auto known = co_await gather(c, false);
  const reach can(c, std::move(known.grounds));
  auto rights = account_rights(c, can);
  const auto may_create = co_await may_create_a_bucket(c, can);
  if (may_create) rights.emplace_back("s3:CreateBucket");
  boost::json::object out{{"arn", caller_arn(c)},
                          {"account", c.account()},
                          {"has_keys", !c.session && !has_signed_with_limits(c)},
                          {"rights", std::move(rights)}};
  if (accounts::is_tenants(c.user)) out["tenant"] = c.tenant->name();
  co_await answer_json(c, out);
}

task<void> list_reachable_buckets(context& c) {
  co_await ask_home(c);
  auto asking_right = may_as_known(c, permission_for("s3:ListAllMyBuckets", c.where));
  const bool sees_all = co_await asking_right;
  v1::PartitionQuery query;
  auto& wish = *query.mutable_list_buckets();
  if (accounts::is_tenants(c.user)) wish.set_owner(accounts::root_of(c.account()));
  wish.set_after(c.where.value("after"));
  wish.set_items_max(own_buckets_scanned_max);
  const auto map = co_await cluster_map(c);
  size_reader sums(c);
  boost::json::array shown;
  std::string next;
  auto has_more = true;
  // The cursor is the last name that is shown, because the caller must not learn the others.
  while (has_more && shown.empty()) {
    auto asking = ask(c, to_root(), query);
    const auto page = co_await asking;
    expect_ok(page.status());
    has_more = page.truncated();
    wish.set_after(page.next_after());
    for (const auto& bucket : page.buckets()) {
      if (shown.size() == own_buckets_shown_max) {
        has_more = true;
        break;
      }
      if (bucket.state() == v1::BucketRecord::CLAIMING ||
          accounts::of(bucket.owner()) != c.account())
        continue;
      auto there = about_bucket(c, bucket);
      auto known = co_await gather(there, false);
      const reach can(there, std::move(known.grounds));
      if (!sees_all && !can.has_access()) continue;
      auto summary = co_await summary_of(there, can, map, sums);
      shown.emplace_back(std::move(summary));
      next = bucket.name();
    }
  }
  const boost::json::object out{{"buckets", std::move(shown)}, {"next", has_more ? next : ""}};
  co_await answer_json(c, out);
}

task<void> get_bucket_rights(context& c) {
  if (c.anonymous()) throw error("AccessDenied");
  auto known = co_await gather(c, false);
  const reach can(c, std::move(known.grounds));
  const auto has_access = can.has_access();
  // Another account learns nothing about a bucket that is closed to it.
  if (c.is_foreign() && !has_access) throw error("AccessDenied");
  const auto folder = c.where.value("folder");
  boost::json::object out{{"rights", bucket_rights(c, can, folder)},
                          {"folders", as_json_list(can.folders(snapshot_top_of(c, folder)))}};
  if (has_access && !c.is_foreign()) {
    const auto map = co_await cluster_map(c);
    size_reader sums(c);
    auto summary = co_await summary_of(c, can, map, sums);
    out["bucket"] = std::move(summary);
  }
  if (!c.is_foreign() && c.where.find("kms-keys") &&
      can.may(permission_for("s3:PutEncryptionConfiguration", c.where))) {
    const auto keys = co_await usable_kms_keys(c);
    out["kms_keys"] = as_json_list(keys);
  }
  auto targets = c.world.options().event_targets;
  const auto may_notify = can.may(permission_for("s3:PutBucketNotification", c.where));
  std::erase_if(targets, [&](const std::string& name) {
    return !may_notify || !c.world.options().may_notify(name, c.bucket);
  });
  out["targets"] = as_json_list(targets);
  co_await answer_json(c, out);
}

task<void> get_own_usage(context& c) {
  if (!accounts::is_tenants(c.user))
    throw error("InvalidRequest", "Only the users of a tenant can read its usage.");
  tenants::UsageQuery query;
  auto& days = *query.mutable_days();
  days.set_account(std::string(c.account()));
  days.set_last(day_parameter(c, "to", tenants::day_of(c.world.now_ms())));
  const auto month = tenants::parse_day(tenants::show_day(days.last()).substr(0, 8) + "01");
  days.set_first(day_parameter(c, "from", month.value_or(0)));
  if (days.first() > days.last())
    throw error("InvalidArgument", "The first day must not lie after the last.");
  const auto after = crypto::from_hex(c.where.value("after"));
  if (!after) throw error("InvalidArgument", "The parameter after must be a page's next.");
  days.set_from(*after);
  const auto page = co_await ask_usage(c, query);
  boost::json::array lines, missing;
  std::string csv = after->empty() ? tenants::csv_heading : "";
  for (const auto& row : page.rows())
    for (const auto& line : tenants::lines_of(row, *c.tenant)) {
      csv += tenants::csv_row(line);
      lines.emplace_back(boost::json::object{{"day", line.day()},
                                             {"account", line.account()},
                                             {"tenant", line.tenant()},
                                             {"bucket", line.bucket()},
                                             {"plan", line.plan()},
                                             {"item", line.item()},
                                             {"requests", line.requests()},
                                             {"bytes_in", line.bytes_in()},
                                             {"bytes_out", line.bytes_out()},
                                             {"byte_hours", line.byte_hours()},
                                             {"cost_micros", line.cost_micros()}});
    }
  if (days.first() < page.erased_before())
    missing.emplace_back("the days before " + tenants::show_day(page.erased_before()) +
                         " are erased");
  query.set_space_of(std::string(c.account()));
  const auto space = co_await ask_usage(c, query);
  const boost::json::object out{{"lines", std::move(lines)},
                                {"csv", csv},
                                {"missing", std::move(missing)},
                                {"next", crypto::hex(page.next())},
                                {"used_bytes", space.bytes()},
                                {"space_bytes", c.tenant->space_bytes()},
                                {"requests_per_second", c.tenant->requests_per_second()},
                                {"bytes_per_second", c.tenant->bytes_per_second()}};
  co_await answer_json(c, out);
}

}  // namespace dunlin::s3
