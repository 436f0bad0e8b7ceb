// The key that signs a bucket's file handles (docs/decisions/0062).
#include "actors/file_manager/order_steps.hpp"
#include "runtime/observe/log.hpp"
#include "runtime/rpc/xdr.hpp"

#include <fmt/format.h>

namespace dunlin::files {

static constexpr std::size_t handle_key_bytes = 32;
/// The janitor has other work, and goes on with the rest in its next round.
static constexpr int counted_files_max = 4096;

static task<Reply> count_xattrs(cluster_client& cluster, const std::string& bucket_id,
                                std::uint64_t inode) {
  Command command;
  command.set_inode(inode);
  command.mutable_count_xattrs();
  auto reply = co_await call(cluster, bucket_id, command);
  co_return reply;
}

/// Returns why the bucket cannot have a key yet, or nothing. An older access node would refuse
/// signed handles, and a rollback is possible until a partition has agreed to the release.
static task<std::string> obstacle_to_signing(cluster_client& cluster, const order_options& options,
                                             const std::string& bucket_id) {
  if (!options.node_without_signing) co_return "this node cannot sign handles";
  if (const auto node = options.node_without_signing(); !node.empty())
    co_return fmt::format("{} is not known to run release {}: start, upgrade or remove it", node,
                          release_of_guards);
  try {
    co_await count_xattrs(cluster, bucket_id, first_number(0));
  } catch (const unanswered& silence) {
    if (silence.code != ec::unsupported) throw;
    co_return fmt::format("signed handles need release {} on all database nodes",
                          release_of_guards);
  }
  co_return "";
}

task<void> sign_if_possible(cluster_client& cluster, const order_options& options,
                            const std::string& bucket_id, FileSettings& settings) {
  const auto obstacle = co_await obstacle_to_signing(cluster, options, bucket_id);
  if (obstacle.empty()) settings.set_handle_key(options.random->bytes(handle_key_bytes));
}

task<void> upgrade_bucket(cluster_client& cluster, const order_options& options,
                          v1::BucketRecord& bucket) {
  auto settings = settings_of(bucket);
  if (!settings.handle_key().empty()) co_return;
  demand(!settings.restoring() && settings.conversion() == FileSettings::DONE,
         "the bucket's restore or conversion is not finished", true);
  const auto obstacle = co_await obstacle_to_signing(cluster, options, bucket.id());
  demand(obstacle.empty(), obstacle, true);
  auto counted = 0;
  for (survey_pages pages{cluster, bucket.id(), Survey::XATTRS}; pages.has_more;) {
    demand(counted < counted_files_max, "the bucket's extended attributes are still being counted",
           true);
    const auto page = co_await pages.next();
    counted += page.found_size();
    for (const auto& one : page.found())
      co_await count_xattrs(cluster, bucket.id(), rpc::reader(one.rest()).u64());
  }
  settings.set_handle_key(options.random->bytes(handle_key_bytes));
  settings.set_unsigned_handles(true);
  co_await store_settings(cluster, bucket, &settings);
  log::info("files.signing_begun", {{"bucket", bucket.name()}});
}

task<void> refuse_unsigned_handles(cluster_client& cluster, const order_options& options,
                                   v1::BucketRecord& bucket) {
  co_await upgrade_bucket(cluster, options, bucket);
  auto settings = settings_of(bucket);
  if (!settings.unsigned_handles()) co_return;
  settings.clear_unsigned_handles();
  co_await store_settings(cluster, bucket, &settings);
}

}  // namespace dunlin::files
