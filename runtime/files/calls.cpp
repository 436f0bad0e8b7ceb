#include "runtime/files/calls.hpp"
#include "runtime/files/chain.hpp"
#include "runtime/files/export_rules.hpp"
#include "runtime/rpc/xdr.hpp"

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
  if constexpr (std::is_same_v<Inner, Reply> && std::is_same_v<Outer, v1::CommandReply>) {
    reply.set_standby_ms(outer->standby_ms());
    for (auto& one : *reply.mutable_batch())
      one.set_standby_ms(outer->standby_ms());
  }
  co_return reply;
}

template <class Message>
task<Reply> call_unbatched(cluster_client& cluster, const std::string& bucket_id,
                           const Message& message) {
  bucket_line line(cluster, bucket_id);
  auto reply = co_await coordinate(line, message);
  co_return reply;
}

bool needs_release_23(const Command& command) {
  return command.has_clone() || command.has_restore() ||
         std::ranges::any_of(command.batch().all(), needs_release_23);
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
  std::size_t bytes = 0;
  for (const auto& one : command.data())
    bytes += one.body().bytes().size();
  for (const auto& one : command.batch().all())
    bytes += body_bytes_in(one);
  return bytes;
}

std::uint64_t random_number(cluster_client& cluster) {
  return rpc::reader(cluster.random_bytes(8)).u64();
}

std::uint32_t piece_with(const cluster_client& cluster, const std::string& bucket_id,
                         std::uint32_t shard) {
  return std::ranges::count_if(cluster.cuts_of(bucket_id), [&](const std::string& cut) {
    return shard_key(0) < cut && cut <= shard_key(shard);
  });
}

void tune(cluster_client& cluster, const FileSettings& settings, Command& command) {
  if (settings.leaf_entries() == 0) return;
  auto& tuning = *command.mutable_tuning();
  tuning.set_leaf_entries(settings.leaf_entries());
  tuning.set_patches(settings.patches());
  if (command.has_put_object()) tune_uploads(settings, tuning);
  if (command.has_create() || command.has_put_object() || command.has_reshape() ||
      command.has_restore())
    tuning.set_shard(random_number(cluster) % shard_count);
}

task<Reply> send(cluster_client& cluster, const std::string& bucket_id, std::uint32_t shard,
                 const Command& command) {
  auto outer = protocol.command(bucket_id, shard_key(shard), command);
  outer.mutable_module()->set_body_bytes(body_bytes_in(command));
  if (command.has_recode()) outer.mutable_module()->set_release(recoding_mark);
  if (needs_release_23(command)) outer.mutable_module()->set_release(23);
  return unwrapped<Reply>(cluster.execute(cluster_io::to_bucket(bucket_id), std::move(outer)));
}

task<Reply> send(cluster_client& cluster, const std::string& bucket_id, std::uint32_t shard,
                 const Query& query) {
  return unwrapped<Reply>(cluster.ask(cluster_io::to_bucket(bucket_id),
                                      protocol.query(bucket_id, shard_key(shard), query)));
}

task<Reply> call(cluster_client& cluster, const std::string& bucket_id, const Command& command) {
  return call_unbatched(cluster, bucket_id, command);
}

task<Reply> call(cluster_client& cluster, const std::string& bucket_id, const Query& query) {
  return call_unbatched(cluster, bucket_id, query);
}

task<Reply> call(cluster_client& cluster, const std::string& bucket_id, const std::string& key,
                 const LoanCommand& command) {
  return unwrapped<Reply>(cluster.execute(cluster_io::to_bucket(bucket_id),
                                          loan_protocol.command(bucket_id, key, command)));
}

task<Reply> survey_pages::next() {
  Query query;
  query.mutable_survey()->set_kind(kind);
  if (!cursor.empty()) {
    query.set_inode(first_number(static_cast<unsigned char>(cursor.front())));
    query.mutable_survey()->set_from(cursor.substr(1));
  }
  auto page = co_await call(cluster, bucket_id, query);
  if (page.error() != OK) throw unanswered{ec::not_found};
  cursor = page.cursor();
  has_more = !cursor.empty();
  co_return page;
}

task<std::optional<Decision>> find_outcome(cluster_client& cluster, const std::string& bucket_id,
                                           const std::string& id) {
  Query query;
  query.set_inode(first_number(deciding_shard(id)));
  query.set_decision(id);
  const auto reply = co_await call(cluster, bucket_id, query);
  if (!reply.has_decision()) co_return std::nullopt;
  co_return reply.decision();
}

task<SnapshotList> list_snapshots(cluster_client& cluster, const std::string& bucket_id) {
  Query query;
  query.mutable_snapshots()->set_kind(SnapshotQuery::LIST);
  auto reply = co_await call(cluster, bucket_id, query);
  if (reply.error() != OK && reply.error() != ERR_NO_BUCKET) throw unanswered{ec::unavailable};
  co_return std::move(*reply.mutable_snapshots());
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

task<void> evict_client(cluster_client& cluster, const std::string& bucket_id, std::uint32_t shard,
                        std::uint64_t client, bool with_slots) {
  Command command;
  command.set_inode(first_number(shard));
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

task<void> store_settings(cluster_client& cluster, v1::BucketRecord& bucket,
                          const FileSettings* settings) {
  v1::Command command;
  auto& wish = *command.mutable_change_bucket();
  wish.set_name(bucket.name());
  wish.set_id(bucket.id());
  wish.set_if_tick(bucket.tick());
  if (settings)
    *wish.add_set() = as_setting(*settings);
  else
    wish.add_unset(v1::BucketSetting::FILES);
  auto changing = answered(cluster.execute(cluster_io::to_root(), command));
  const auto reply = co_await changing;
  if (reply.status() != v1::CommandReply::OK)
    throw jobs::failure{"the bucket has changed meanwhile"};
  bucket = reply.bucket();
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
