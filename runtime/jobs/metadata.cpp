#include "runtime/jobs/metadata.hpp"

namespace dunlin::jobs {

task<v1::ClusterMap> read_map(context& in) {
  v1::PartitionQuery query;
  query.mutable_get_cluster_map();
  auto asking = in.ask(to_partition(0), query);
  auto reply = co_await asking;
  if (!reply.has_cluster_map()) throw failure{"the root partition has no cluster map yet"};
  co_return std::move(*reply.mutable_cluster_map());
}

task<std::optional<v1::BucketRecord>> find_bucket(context& in, std::string name) {
  v1::PartitionQuery query;
  query.mutable_get_bucket()->set_name(std::move(name));
  auto asking = in.ask(to_partition(0), query);
  const auto reply = co_await asking;
  if (reply.buckets().empty()) co_return std::nullopt;
  co_return reply.buckets(0);
}

bucket_pages::bucket_pages(context& in, v1::ListBuckets filter) : in_(in) {
  if (filter.items_max() == 0) filter.set_items_max(1000);
  *query_.mutable_list_buckets() = std::move(filter);
}

task<std::vector<v1::BucketRecord>> bucket_pages::next() {
  auto asking = in_.ask(to_partition(0), query_);
  auto page = co_await asking;
  if (page.status() != v1::CommandReply::OK)
    throw failure{.why = "the buckets cannot be listed", .status = page.status()};
  has_more_ = page.truncated();
  query_.mutable_list_buckets()->set_after(has_more_ ? page.next_after() : "");
  auto& all = *page.mutable_buckets();
  co_return std::vector(std::move_iterator(all.begin()), std::move_iterator(all.end()));
}

task<void> for_each_bucket(bucket_pages pages, progress& run, bucket_step step) {
  while (pages.has_more()) {
    const auto page = co_await pages.next();
    auto visiting = for_each_bucket(page, run, step);
    co_await visiting;
  }
}

}  // namespace dunlin::jobs
