#include "runtime/files/calls.hpp"

namespace dunlin::files {

namespace {

/// The caller decides whether longer work goes on at once.
constexpr int repeats_max = 512;

template <class Inner, class Outer>
task<Inner> unwrapped(cluster_io::answer<Outer> call) {
  const auto outer = co_await call;
  if (!outer) throw unanswered{outer.error()};
  Inner reply;
  if (outer->status() == v1::CommandReply::SEALED)
    reply.set_error(ERR_NO_BUCKET);
  else if (outer->status() != v1::CommandReply::OK || !reply.ParseFromString(outer->payload()))
    throw unanswered{ec::unavailable};
  co_return reply;
}

task<void> repeat_until_done(cluster_client& cluster, std::string bucket_id, Command command) {
  for (int sent = 0; sent < repeats_max; ++sent) {
    const auto reply = co_await call(cluster, bucket_id, command);
    if (!reply.more()) co_return;
  }
  throw unanswered{ec::overloaded};
}

}  // namespace

std::size_t body_bytes_in(const Command& command) {
  auto bytes = command.data().empty() ? 0 : command.data(0).body().bytes().size();
  for (const auto& one : command.batch().all())
    bytes += body_bytes_in(one);
  return bytes;
}

task<Reply> call(cluster_client& cluster, const std::string& bucket_id, const Command& command) {
  auto outer = protocol.command(bucket_id, tree_key, command);
  outer.mutable_module()->set_body_bytes(body_bytes_in(command));
  return unwrapped<Reply>(cluster.execute(cluster_io::to_bucket(bucket_id), std::move(outer)));
}

task<Reply> call(cluster_client& cluster, const std::string& bucket_id, const Query& query) {
  return unwrapped<Reply>(
      cluster.ask(cluster_io::to_bucket(bucket_id), protocol.query(bucket_id, tree_key, query)));
}

task<SessionReply> call(cluster_client& cluster, const SessionCommand& command) {
  return unwrapped<SessionReply>(
      cluster.execute(cluster_io::to_root(), session_protocol.command("", "", command)));
}

task<SessionReply> call(cluster_client& cluster, const SessionQuery& query) {
  return unwrapped<SessionReply>(
      cluster.ask(cluster_io::to_root(), session_protocol.query("", "", query)));
}

task<bool> is_gone(cluster_client& cluster, std::uint64_t client) {
  SessionQuery query;
  query.set_find(client);
  const auto found = co_await call(cluster, query);
  co_return found.clients().empty();
}

task<void> evict_client(cluster_client& cluster, const std::string& bucket_id, std::uint64_t client,
                        bool with_slots) {
  Command command;
  command.mutable_evict()->set_client(client);
  command.mutable_evict()->set_with_slots(with_slots);
  return repeat_until_done(cluster, bucket_id, command);
}

task<void> finish_chore(cluster_client& cluster, const std::string& bucket_id,
                        std::uint64_t inode) {
  Command command;
  command.set_inode(inode);
  command.mutable_tidy();
  return repeat_until_done(cluster, bucket_id, command);
}

bool is_served(const v1::BucketRecord& bucket) {
  // A DeleteBucket that is going to fail must not disturb the clients.
  return is_file_bucket(bucket) && (bucket.state() == v1::BucketRecord::ACTIVE ||
                                    bucket.state() == v1::BucketRecord::DELETING);
}

task<std::vector<v1::BucketRecord>> list_file_buckets(cluster_client& cluster) {
  v1::PartitionQuery query;
  query.mutable_list_buckets()->set_items_max(1000);
  query.mutable_list_buckets()->set_having(v1::BucketSetting::FILES);
  for (std::vector<v1::BucketRecord> all;;) {
    auto asking = answered(cluster.ask(cluster_io::to_root(), query));
    const auto page = co_await asking;
    if (page.status() != v1::CommandReply::OK) throw unanswered{ec::unavailable};
    std::ranges::copy_if(page.buckets(), std::back_inserter(all), is_served);
    if (!page.truncated()) co_return all;
    query.mutable_list_buckets()->set_after(page.next_after());
  }
}

}  // namespace dunlin::files
