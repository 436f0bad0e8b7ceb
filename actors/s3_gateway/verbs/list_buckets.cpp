#include "actors/s3_gateway/acl/grants.hpp"
#include "actors/s3_gateway/reach.hpp"
#include "actors/s3_gateway/regions.hpp"
#include "actors/s3_gateway/times.hpp"
#include "actors/s3_gateway/verbs.hpp"
#include "actors/s3_gateway/xml.hpp"

#include <utility>

namespace dunlin::s3 {

namespace {

constexpr std::uint64_t buckets_max = 10'000;
constexpr std::uint32_t page_items = 1000;

void write_bucket(xml_writer& xml, const v1::BucketRecord& bucket, const std::string& region) {
  xml.open("Bucket");
  xml.text("Name", bucket.name());
  xml.text("CreationDate", iso_time(bucket.created_ms()));
  xml.text("BucketRegion", region);
  xml.close();
}

/// Returns false if the caller is shown only the buckets that it can reach.
task<bool> may_list_all(context& c) {
  const auto wanted = permissions_of(c);
  if (c.world.options().list_reachable_buckets) {
    const auto may = co_await may_each(c, wanted);
    co_return static_cast<bool>(may.front());
  }
  co_await expect_rights(c, wanted);
  co_return true;
}

}  // namespace

task<void> list_buckets(context& c) {
  const auto sees_all = co_await may_list_all(c);
  const auto prefix = c.where.value("prefix");
  const auto region = c.where.value("bucket-region");
  auto limit = buckets_max;
  if (const auto* given = c.where.find("max-buckets")) {
    const auto number = parse_number(*given, buckets_max);
    if (!number || *number == 0) throw error("InvalidArgument", "max-buckets must be 1 to 10000");
    limit = *number;
  }
  std::string after = c.where.value("continuation-token");  // the last name: nothing to hide
  co_await ask_home(c);                                     // else as last known
  xml_writer xml;
  xml.open_root("ListAllMyBucketsResult");
  write_owner(xml, "Owner", accounts::root_of(c.account()));
  xml.open("Buckets");
  bool more = true;
  std::uint64_t listed = 0;
  while (more && listed < limit) {
    v1::PartitionQuery query;
    auto& body = *query.mutable_list_buckets();
    // The buckets of the first release have several owners.
    if (accounts::is_tenants(c.user)) body.set_owner(accounts::root_of(c.account()));
    body.set_after(after);
    body.set_items_max(page_items);
    auto route = to_root();
    auto reply = co_await ask(c, std::move(route), std::move(query));
    expect_ok(reply.status());
    more = reply.truncated() && !reply.buckets().empty();
    for (const auto& bucket : reply.buckets()) {
      if (listed == limit) {
        more = true;
        break;
      }
      after = bucket.name();
      if (!bucket.name().starts_with(prefix) || bucket.state() == v1::BucketRecord::CLAIMING ||
          accounts::of(bucket.owner()) != c.account())
        continue;
      if (!region.empty() && region_of(c, bucket) != region) continue;
      if (!sees_all) {
        const auto is_reachable = co_await can_reach(c, bucket);
        if (!is_reachable) continue;
      }
      write_bucket(xml, bucket, region_of(c, bucket));
      ++listed;
    }
  }
  xml.close();
  if (more) xml.text("ContinuationToken", after);
  if (!prefix.empty()) xml.text("Prefix", prefix);
  xml.close();
  auto document = xml.take();
  co_await answer_xml(c, std::move(document));
}

}  // namespace dunlin::s3
