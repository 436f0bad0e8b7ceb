#include "actors/file_manager/orders.hpp"

#include "runtime/crypto/hash.hpp"
#include "runtime/policy/network.hpp"

#include <fmt/format.h>

#include <charconv>

namespace dunlin::files {

namespace {

constexpr int networks_max = 256, stripe_sizes_max = 16;
constexpr std::uint32_t stripe_mib_max = 1024;

struct refused_order {
  std::string why;
  bool for_now = false;
};

void demand(bool condition, std::string why, bool for_now = false) {
  if (!condition) throw refused_order{std::move(why), for_now};
}

FileSettings wanted_settings(const order_options& options, const BucketOrder& order) {
  auto settings = order.files();
  settings.clear_restoring();
  if (order.default_clients())
    settings.mutable_clients()->Add(options.default_clients.begin(), options.default_clients.end());
  demand(settings.clients_size() <= networks_max, "an export names at most 256 networks");
  for (const auto& one : settings.clients())
    demand(policy::network_of(one).has_value(),
           fmt::format("{:?} is not an address or a network such as 10.0.0.0/24", one));
  for (const auto mib : settings.stripe_mib())
    demand(mib > 0 && mib <= stripe_mib_max && settings.stripe_mib_size() <= stripe_sizes_max,
           "give at most 16 stripe sizes, each from 1 to 1024 MiB");
  return settings;
}

void add_bucket(BucketReport& report, const v1::BucketRecord& bucket) {
  auto& shown = *report.add_buckets();
  shown.set_name(bucket.name());
  if (is_file_bucket(bucket)) *shown.mutable_files() = settings_of(bucket);
}

task<v1::CommandReply> change_root(cluster_client& cluster, const v1::Command& command) {
  return answered(cluster.execute(cluster_io::to_root(), command));
}

task<void> create_bucket(cluster_client& cluster, const order_options& options,
                         const BucketOrder& order, BucketReport& report) {
  demand(options.is_bucket_name(order.bucket()),
         fmt::format("{:?} is not a valid bucket name: use 3 to 63 lower-case letters, digits, "
                     "dots and dashes",
                     order.bucket()));
  v1::Command command;
  auto& wish = *command.mutable_create_bucket();
  wish.set_name(order.bucket());
  wish.set_id(options.random->bytes(16));
  wish.set_owner("root");
  wish.set_region(options.region);
  if (order.has_files()) {
    *wish.add_settings() = as_setting(wanted_settings(options, order));
    // An older node would take the bucket for an empty object bucket.
    const auto outdated = options.outdated_node();
    demand(outdated.empty(),
           fmt::format("{} is not known to run release {}: start, upgrade or remove it", outdated,
                       release_of_files),
           true);
  }
  const auto reply = co_await change_root(cluster, command);
  if (!reply.has_bucket()) throw unanswered{ec::unknown_outcome};
  auto is_ours = reply.bucket().id() == wish.id();
  if (is_ours && reply.bucket().state() == v1::BucketRecord::CLAIMING) {
    auto claiming = options.claim(reply.bucket());
    is_ours = co_await claiming;
  }
  demand(is_ours, "the bucket " + order.bucket() + " exists already");
  add_bucket(report, reply.bucket());
}

task<v1::BucketRecord> ordered_bucket(cluster_client& cluster, const BucketOrder& order) {
  v1::PartitionQuery query;
  query.mutable_get_bucket()->set_name(order.bucket());
  auto asking = answered(cluster.ask(cluster_io::to_root(), query));
  const auto found = co_await asking;
  demand(!found.buckets().empty() && is_served(found.buckets(0)),
         fmt::format("this cluster has no file bucket {:?}", order.bucket()));
  co_return found.buckets(0);
}

task<void> change_export(cluster_client& cluster, const order_options& options,
                         const BucketOrder& order, BucketReport& report) {
  auto settings = wanted_settings(options, order);
  const auto bucket = co_await ordered_bucket(cluster, order);
  const auto before = settings_of(bucket);
  settings.set_restoring(before.restoring());
  if (settings.stripe_mib().empty()) *settings.mutable_stripe_mib() = before.stripe_mib();
  v1::Command command;
  auto& wish = *command.mutable_change_bucket();
  wish.set_name(bucket.name());
  wish.set_id(bucket.id());
  wish.set_if_tick(bucket.tick());
  *wish.add_set() = as_setting(settings);
  const auto reply = co_await change_root(cluster, command);
  demand(reply.status() == v1::CommandReply::OK, "the bucket has changed meanwhile", true);
  add_bucket(report, reply.bucket());
}

task<void> list_sessions(cluster_client& cluster, std::string_view after, BucketReport& report) {
  std::uint64_t last = 0;
  demand(std::from_chars(after.begin(), after.end(), last, 16).ptr == after.end(),
         "`after` is not a client id");
  SessionQuery query;
  query.set_list_after(last);
  const auto page = co_await call(cluster, query);
  for (const auto& client : page.clients()) {
    auto& shown = *report.add_clients();
    shown.set_id(fmt::format("{:016x}", client.id()));
    shown.set_owner(fmt::format("{:?}", client.owner()));
    shown.set_address(client.address());
    for (const auto& session : client.sessions()) {
      shown.add_nodes(session.node());
      shown.set_adoptions(shown.adoptions() + session.adoptions());
    }
    if (page.more()) report.set_next(shown.id());
  }
}

task<void> report_locks(cluster_client& cluster, const BucketOrder& order, BucketReport& report) {
  const auto from = crypto::from_hex(order.after());
  demand(static_cast<bool>(from), "`after` is not the `next` of an earlier page");
  const auto bucket = co_await ordered_bucket(cluster, order);
  Query query;
  query.set_locks_from(*from);
  const auto page = co_await call(cluster, bucket.id(), query);
  demand(!page.error(),
         "the bucket's partition did not list its locks: " + Error_Name(page.error()));
  report.set_next(crypto::hex(page.next_locks()));
  for (const auto& locks : page.locks()) {
    for (const auto& range : locks.ranges()) {
      auto& shown = *report.add_locks();
      shown.set_inode(std::to_string(locks.inode()));
      shown.set_client(fmt::format("{:016x}", locks.client()));
      shown.set_first(std::to_string(range.first()));
      shown.set_last(range.last() == UINT64_MAX ? "end" : std::to_string(range.last()));
      shown.set_exclusive(range.exclusive());
    }
  }
}

task<void> list_buckets(cluster_client& cluster, BucketReport& report) {
  const auto all = co_await list_file_buckets(cluster);
  for (const auto& bucket : all)
    add_bucket(report, bucket);
}

task<void> run_order(cluster_client& cluster, const order_options& options,
                     const BucketOrder& order, BucketReport& report) {
  switch (order.action()) {
    case BucketOrder::LIST: return list_buckets(cluster, report);
    case BucketOrder::CREATE: return create_bucket(cluster, options, order, report);
    case BucketOrder::EXPORT: return change_export(cluster, options, order, report);
    case BucketOrder::SESSIONS: return list_sessions(cluster, order.after(), report);
    case BucketOrder::LOCKS: return report_locks(cluster, order, report);
    default: throw refused_order{"this node does not know that action"};
  }
}

}  // namespace

task<BucketReport> carry_out(cluster_client& cluster, const order_options& options,
                             const BucketOrder& order) {
  BucketReport report;
  try {
    co_await run_order(cluster, options, order, report);
  } catch (const refused_order& refused) {
    report.set_refusal(refused.why);
    report.set_for_now(refused.for_now);
  } catch (const unanswered& silence) {
    const auto changes =
        order.action() == BucketOrder::CREATE || order.action() == BucketOrder::EXPORT;
    report.set_for_now(silence.why == ec::unsupported);
    report.set_refusal(
        report.for_now()
            ? fmt::format("file buckets need release {} on all database nodes", release_of_files)
            : fmt::format("the cluster did not answer ({}){}", to_string(silence.why),
                          changes ? ", and a change may still take effect" : ""));
  }
  co_return report;
}

}  // namespace dunlin::files
