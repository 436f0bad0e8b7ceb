// mc admin info and mc quota.
#include "actors/management/minio/admin_call.hpp"
#include "actors/s3_gateway/regions.hpp"
#include "messages/bucket_settings.hpp"
#include "runtime/client/sizes.hpp"

namespace dunlin::iam::minio {

namespace {

struct size_client {
  s3::context& c;

  task<v1::QueryReply> ask(v1::Route to, v1::PartitionQuery query) {
    return s3::ask(c, std::move(to), std::move(query));
  }
};

/// Adds up the buckets of the caller's account in this region.
task<void> add_usage(s3::context& c, json::object& to) {
  v1::PartitionQuery query;
  auto& listing = *query.mutable_list_buckets();
  if (accounts::is_tenants(c.user)) listing.set_owner(accounts::root_of(c.account()));
  listing.set_items_max(listed_at_once);
  size_client client{c};
  std::uint64_t buckets = 0, objects = 0, bytes = 0;
  for (auto has_more = true; has_more;) {
    const auto page = co_await s3::ask(c, s3::to_root(), query);
    s3::expect_ok(page.status());
    for (const auto& one : page.buckets()) {
      if (one.state() == v1::BucketRecord::ELSEWHERE || accounts::of(one.owner()) != c.account())
        continue;
      const auto size = co_await sizes::read_size(client, one.id());
      ++buckets;
      objects += size.objects();
      bytes += size.bytes();
    }
    has_more = page.truncated();
    listing.set_after(page.next_after());
  }
  to["buckets"] = json::object{{"count", buckets}};
  to["objects"] = json::object{{"count", objects}};
  to["usage"] = json::object{{"size", bytes}};
}

task<v1::BucketRecord> bucket_with_quota(admin_call& at) {
  auto& c = at.c;
  if (!c.root_user || c.session) throw error("AccessDenied", "Only the root user may use quotas.");
  v1::PartitionQuery query;
  query.mutable_get_bucket()->set_name(c.where.bucket = at.query("bucket"));
  co_await s3::ask_home(c);
  const auto found = co_await s3::ask(c, s3::to_root(), query);
  if (found.buckets().empty() || accounts::of(found.buckets(0).owner()) != c.account())
    throw s3::error("NoSuchBucket");
  const auto& bucket = found.buckets(0);
  if (bucket.state() == v1::BucketRecord::ELSEWHERE) throw s3::elsewhere(bucket.region());
  co_return bucket;
}

task<v1::Quota::Limits> limits_of_bucket(s3::context& c, std::string id) {
  v1::PartitionQuery query;
  query.mutable_get_bucket_rules()->set_bucket_id(id);
  const auto found = co_await s3::ask(c, s3::to_bucket(id), query);
  s3::expect_ok(found.status());
  co_return found.rules().quota().limits();
}

/// Later releases of MinIO call it the size. Zero means no quota.
std::uint64_t bytes_given(const admin_call& at) {
  std::uint64_t most = 0;
  for (const auto* name : {"quota", "size"})
    if (const auto* given = at.fields.if_contains(name)) {
      const auto bytes = json::try_value_to<std::uint64_t>(*given);
      if (!bytes) throw error("ValidationError", "A quota is a number of bytes.");
      most = std::max(most, *bytes);
    }
  return most;
}

}  // namespace

reply server_info(admin_call& at) {
  co_await run(at, "GetAccountSummary");
  const auto& options = at.c.world.options();
  // A tenant learns nothing about the nodes.
  std::vector<s3::node_summary> nodes(1, {options.region, true});
  if (options.nodes && at.c.account() == accounts::default_id) nodes = options.nodes();
  json::array servers;
  for (const auto& one : nodes)
    servers.emplace_back(json::object{{"endpoint", one.name},
                                      {"state", one.is_up ? "online" : "offline"},
                                      {"version", "Dunlin " + one.version}});
  json::object about{{"mode", "online"}, {"region", options.region}, {"servers", servers}};
  if (at.c.root_user) co_await add_usage(at.c, about);
  co_return about;
}

reply get_quota(admin_call& at) {
  const auto bucket = co_await bucket_with_quota(at);
  const auto limits = co_await limits_of_bucket(at.c, bucket.id());
  co_return json::object{{"quota", limits.bytes()},
                         {"size", limits.bytes()},
                         {"quotatype", limits.has_bytes() ? "hard" : ""}};
}

reply set_quota(admin_call& at) {
  auto& c = at.c;
  const auto bucket = co_await bucket_with_quota(at);
  if (c.account() != accounts::default_id)
    throw error("AccessDenied", "Only the operator may change the quota of a tenant's bucket.");
  const auto bytes = bytes_given(at);
  c.audit_details.emplace_back("bytes_max", bytes > 0 ? std::to_string(bytes) : "none");
  if (bytes > 0 && c.world.options().limits_quotas)
    throw error(
        "NotImplemented",
        "This call is not supported with objects.oversubscription. Use dunlin admin quota.");
  v1::Command command;
  auto& wanted = *command.mutable_set_quota();
  wanted.set_bucket_id(bucket.id());
  *wanted.mutable_limits() = co_await limits_of_bucket(c, bucket.id());
  wanted.mutable_limits()->clear_bytes();
  if (bytes > 0) wanted.mutable_limits()->set_bytes(bytes);
  wanted.set_remove(bytes == 0 && !wanted.limits().has_objects());
  // Each command counts a part of the bucket.
  auto status = v1::CommandReply::TOO_MUCH_AT_ONCE;
  while (status == v1::CommandReply::TOO_MUCH_AT_ONCE)
    status = (co_await s3::execute(c, s3::to_bucket(bucket.id()), command)).status();
  s3::expect_ok(status);
  if (wanted.remove() == (find_setting(bucket, v1::BucketSetting::QUOTA) == nullptr))
    co_return nullptr;
  // Access nodes that see this mark ask the partition before they take a body.
  v1::Command mark;
  auto& change = *mark.mutable_change_bucket();
  change.set_name(bucket.name());
  change.set_id(bucket.id());
  if (wanted.remove())
    change.add_unset(v1::BucketSetting::QUOTA);
  else
    change.add_set()->set_kind(v1::BucketSetting::QUOTA);
  s3::expect_ok((co_await s3::execute(c, s3::to_root(), mark)).status());
  co_return nullptr;
}

}  // namespace dunlin::iam::minio
