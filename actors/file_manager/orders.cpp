#include "actors/file_manager/order_steps.hpp"

#include "actors/file_manager/access_orders.hpp"
#include "actors/file_manager/snapshot_steps.hpp"
#include "messages/account.hpp"
#include "messages/classes/policy.hpp"
#include "runtime/crypto/hash.hpp"
#include "runtime/files/content_keys.hpp"
#include "runtime/files/optimizer.hpp"
#include "runtime/kms/data_keys.hpp"

#include <fmt/format.h>

namespace dunlin::files {

namespace {

constexpr int stripe_sizes_max = 16;
constexpr std::uint32_t stripe_mib_max = 1024;

void copy_export(const FileSettings& from, FileSettings& to) {
  *to.mutable_clients() = from.clients();
  to.set_exporter(from.exporter());
  to.clear_withheld();
  *to.mutable_security() = from.security();
  to.set_needs_tls(from.needs_tls());
  to.set_read_only(from.read_only());
  to.set_trust_root(from.trust_root());
  *to.mutable_rules() = from.rules();
  from.users().ByteSizeLong() > 0 ? to.mutable_users()->CopyFrom(from.users()) : to.clear_users();
  if (!from.stripe_mib().empty()) *to.mutable_stripe_mib() = from.stripe_mib();
  keep_chosen(to, from);
}

void add_bucket(const cluster_client& cluster, BucketReport& report,
                const v1::BucketRecord& bucket) {
  auto& shown = *report.add_buckets();
  shown.set_name(bucket.name());
  shown.set_partitions(1 + piece_with(cluster, bucket.id(), shard_count - 1));
  if (is_file_bucket(bucket)) *shown.mutable_files() = without_key(settings_of(bucket));
  if (const auto keys = keys_of(bucket); !keys.empty())
    shown.set_encryption(protection_text(keys.back()));
  shown.set_account(std::string(accounts::of(bucket.owner())));
  shown.set_class_name(classes::placement_of(bucket, {}).class_name());
}

void add_addresses(const order_options& options, BucketReport::Bucket& shown) {
  if (!shown.has_files() || !options.addresses_of) return;
  for (auto& one : options.addresses_of(shown.account()))
    shown.add_addresses(std::move(one));
}

task<v1::CommandReply> change_root(cluster_client& cluster, const v1::Command& command) {
  return answered(cluster.execute(cluster_io::to_root(), command));
}

/// `Bucket` is the record of a bucket, or the command that will create it.
template <class Bucket>
task<v1::ProtectionPolicy> order_class(const order_options& options,
                                       classes::ClassOrder::Action action, const std::string& name,
                                       const Bucket& bucket) {
  demand(options.prepare != nullptr, "this node is still starting", true);
  demand(!name.empty(), "the order names no class");
  classes::ClassOrder order;
  order.set_action(action);
  order.set_bucket(bucket.name());
  order.set_bucket_id(bucket.id());
  auto& tier = *order.mutable_policy()->add_tiers();
  tier.set_storage_class("STANDARD");
  tier.set_class_name(name);
  auto preparing = options.prepare(order);
  const auto report = co_await preparing;
  demand(report.refusal().empty(), report.refusal(), report.for_now());
  co_return order.policy();
}

task<void> choose_class(const order_options& options, const std::string& name,
                        v1::CreateBucket& wish) {
  const auto policy = co_await order_class(options, classes::ClassOrder::PREPARE, name, wish);
  auto& setting = *wish.add_settings();
  setting.set_kind(v1::BucketSetting::PROTECTION);
  setting.set_value(policy.SerializeAsString());
}

task<std::string> owner_for(cluster_client& cluster, const std::string& tenant) {
  if (tenant.empty() || tenant == "default" || tenant == accounts::default_id)
    co_return accounts::root_of(accounts::default_id);
  v1::PartitionQuery query;
  query.mutable_get_access_key()->set_access_key(accounts::row_of(tenant));
  auto asking = answered(cluster.ask(cluster_io::to_root(), query));
  const auto found = co_await asking;
  demand(found.has_user() && found.user().tenant().state() != v1::Tenant::DELETED,
         fmt::format("there is no tenant {:?}: see dunlin tenant list", tenant));
  co_return accounts::root_of(found.user().tenant().account());
}

task<void> create_bucket(cluster_client& cluster, const order_options& options,
                         const BucketOrder& order, BucketReport& report) {
  demand(options.is_bucket_name(order.bucket()),
         fmt::format("{:?} is not a valid bucket name: use 3 to 63 lower-case letters, digits, "
                     "dots and dashes",
                     order.bucket()));
  demand(
      order.region().empty() || order.region() == options.region,
      fmt::format("this is the region {}: give the FILE of {:?}", options.region, order.region()));
  v1::Command command;
  auto& wish = *command.mutable_create_bucket();
  wish.set_name(order.bucket());
  wish.set_id(cluster.random_bytes(16));
  const auto owner = co_await owner_for(cluster, order.tenant());
  wish.set_owner(owner);
  wish.set_region(options.region);
  demand(order.encryption().empty() || order.has_files(), "only a file bucket takes `encryption`");
  if (order.encryption().empty()) {
    kms::add_default_encryption(cluster, wish);
  } else {
    auto& setting = *wish.add_settings();
    setting.set_kind(v1::BucketSetting::ENCRYPTION);
    setting.set_value(wanted_encryption(order).SerializeAsString());
  }
  if (order.has_files()) {
    auto settings = wanted_settings(options, order);
    merge_uploads(order.files().uploads(), settings);
    settings.set_handle_key(cluster.random_bytes(handle_key_bytes));
    v1::BucketRecord planned;
    planned.set_id(wish.id());
    planned.set_owner(owner);
    *planned.mutable_settings() = wish.settings();
    co_await add_content_key(cluster, planned, settings);
    *wish.add_settings() = as_setting(settings);
  }
  if (const auto ownership = options.ownership();
      ownership != v1::BucketAcls::BucketOwnerEnforced) {
    v1::BucketAcls acls;
    acls.set_ownership(ownership);
    auto& setting = *wish.add_settings();
    setting.set_kind(v1::BucketSetting::ACLS);
    setting.set_value(acls.SerializeAsString());
  }
  if (!order.class_name().empty()) co_await choose_class(options, order.class_name(), wish);
  const auto reply = co_await change_root(cluster, command);
  if (!reply.has_bucket()) throw unanswered{ec::unknown_outcome};
  auto is_ours = reply.bucket().id() == wish.id();
  if (is_ours && reply.bucket().state() == v1::BucketRecord::CLAIMING) {
    auto claiming = options.claim(reply.bucket());
    is_ours = co_await claiming;
  }
  if (!is_ours && order.has_files() && reply.bucket().owner() == owner)
    co_await guard_untouched_top_directory(cluster, reply.bucket());
  demand(is_ours, "the bucket " + order.bucket() + " exists already");
  if (!keys_of(reply.bucket()).empty()) co_await finish_encryption(cluster, wish.id(), false);
  co_await guard_top_directory(cluster, reply.bucket());
  add_bucket(cluster, report, reply.bucket());
  add_addresses(options, *report.mutable_buckets(0));
}

task<v1::BucketRecord> ordered_bucket(cluster_client& cluster, const BucketOrder& order) {
  v1::PartitionQuery query;
  query.mutable_get_bucket()->set_name(order.bucket());
  auto asking = answered(cluster.ask(cluster_io::to_root(), query));
  const auto found = co_await asking;
  const auto converts = order.action() == BucketOrder::CONVERT;
  demand(
      !found.buckets().empty() && (converts ? found.buckets(0).state() == v1::BucketRecord::ACTIVE
                                            : is_served(found.buckets(0))),
      fmt::format("this cluster has no {}bucket {:?}", converts ? "" : "file ", order.bucket()));
  expect_customers_bucket(order, found.buckets(0));
  co_return found.buckets(0);
}

/// Carries out EXPORT and SET_UPLOADS.
task<void> change_export(cluster_client& cluster, const order_options& options,
                         const BucketOrder& order, v1::BucketRecord& bucket) {
  const auto exports = order.action() == BucketOrder::EXPORT;
  demand(exports || order.files().has_uploads(), "the order says nothing about uploads");
  const auto wanted = exports ? wanted_settings(options, order) : FileSettings();
  // Until its upgrade, a bucket without the setting `uploads` gets the usual modes.
  if (order.files().uploads().like_directory()) co_await upgrade_bucket(cluster, bucket);
  auto settings = settings_of(bucket);
  if (exports) copy_export(wanted, settings);
  if (order.files().has_uploads()) merge_uploads(order.files().uploads(), settings);
  co_await store_settings(cluster, bucket, &settings);
}

task<void> run_on_bucket(cluster_client& cluster, const order_options& options,
                         const BucketOrder& order, BucketReport& report) {
  auto bucket = co_await ordered_bucket(cluster, order);
  if (order.action() == BucketOrder::EXPORT || order.action() == BucketOrder::SET_UPLOADS) {
    co_await change_export(cluster, options, order, bucket);
  } else if (order.action() == BucketOrder::SIGN_HANDLES) {
    co_await upgrade_bucket(cluster, bucket);
  } else if (order.action() == BucketOrder::ENCRYPT) {
    auto encrypting = encrypt_bucket(cluster, bucket, wanted_encryption(order));
    co_await encrypting;
  } else if (order.action() >= BucketOrder::QUOTAS && order.action() <= BucketOrder::RESET_QUOTA) {
    co_await order_quotas(cluster, bucket, order, report);
  } else if (order.action() >= BucketOrder::CREATE_SNAPSHOT &&
             order.action() <= BucketOrder::SCHEDULE_SNAPSHOTS) {
    co_await order_snapshots(cluster, options, bucket, order, report);
    co_return;
  } else if (order.action() == BucketOrder::TUNE) {
    co_await tune_bucket(cluster, bucket, order, report);
  } else if (order.action() == BucketOrder::CONVERT) {
    co_await convert_bucket(cluster, options, bucket, order, report);
  } else if (order.action() == BucketOrder::SET_CLASS) {
    co_await order_class(options, classes::ClassOrder::SET, order.class_name(), bucket);
    bucket = co_await ordered_bucket(cluster, order);
  } else if (order.action() != BucketOrder::DESCRIBE) {
    co_await report_rows(cluster, bucket.id(), order, report);
    co_return;
  }
  if (!report.next().empty()) co_return;
  add_bucket(cluster, report, bucket);
  add_addresses(options, *report.mutable_buckets(0));
}

task<void> list_buckets(cluster_client& cluster, BucketReport& report) {
  const auto all = co_await list_file_buckets(cluster);
  for (const auto& bucket : all)
    add_bucket(cluster, report, bucket);
}

task<std::string> tenant_name(cluster_client& cluster, std::string account) {
  v1::PartitionQuery query;
  query.mutable_get_access_key()->set_access_key(accounts::row_of(account));
  auto asking = answered(cluster.ask(cluster_io::to_root(), query));
  const auto found = co_await asking;
  co_return found.has_user() ? found.user().tenant().name() : account;
}

task<void> list_all_buckets(cluster_client& cluster, const BucketOrder& order,
                            BucketReport& report) {
  constexpr std::uint32_t page_buckets = 250;
  const auto owner = co_await owner_for(cluster, order.tenant());
  v1::PartitionQuery query;
  query.mutable_list_buckets()->set_items_max(page_buckets);
  query.mutable_list_buckets()->set_after(cursor_of(order));
  if (accounts::is_tenants(owner)) query.mutable_list_buckets()->set_owner(owner);
  auto asking = answered(cluster.ask(cluster_io::to_root(), query));
  const auto page = co_await asking;
  if (page.status() != v1::CommandReply::OK) throw unanswered{ec::unavailable};
  std::map<std::string, std::string> names{{std::string(accounts::default_id), ""}};
  for (const auto& bucket : page.buckets()) {
    const std::string account(accounts::of(bucket.owner()));
    if (bucket.state() == v1::BucketRecord::CLAIMING ||
        (!order.tenant().empty() && account != accounts::of(owner)))
      continue;
    if (!names.contains(account)) {
      auto name = co_await tenant_name(cluster, account);
      names[account] = std::move(name);
    }
    add_bucket(cluster, report, bucket);
    auto& shown = *report.mutable_buckets()->rbegin();
    shown.set_tenant(names[account]);
    if (bucket.state() == v1::BucketRecord::ELSEWHERE) shown.set_region(bucket.region());
  }
  if (page.truncated()) report.set_next(crypto::hex(page.next_after()));
}

task<void> run_order(cluster_client& cluster, const order_options& options,
                     const BucketOrder& order, BucketReport& report) {
  switch (order.action()) {
    case BucketOrder::LIST: return list_buckets(cluster, report);
    case BucketOrder::LIST_ALL: return list_all_buckets(cluster, order, report);
    case BucketOrder::CREATE: return create_bucket(cluster, options, order, report);
    case BucketOrder::SESSIONS: return list_sessions(cluster, order.after(), report);
    case BucketOrder::DESCRIBE:
    case BucketOrder::SET_CLASS:
    case BucketOrder::SET_UPLOADS:
    case BucketOrder::EXPORT:
    case BucketOrder::CREATE_SNAPSHOT:
    case BucketOrder::LIST_SNAPSHOTS:
    case BucketOrder::DELETE_SNAPSHOT:
    case BucketOrder::SCHEDULE_SNAPSHOTS:
    case BucketOrder::LOCKS:
    case BucketOrder::TRANSACTIONS:
    case BucketOrder::GRAPHS:
    case BucketOrder::QUOTAS:
    case BucketOrder::SET_QUOTA:
    case BucketOrder::RESET_QUOTA:
    case BucketOrder::SIGN_HANDLES:
    case BucketOrder::ENCRYPT:
    case BucketOrder::TUNE:
    case BucketOrder::CONVERT: return run_on_bucket(cluster, options, order, report);
    default: throw jobs::refusal("this node does not know that action");
  }
}

}  // namespace

FileSettings wanted_settings(const order_options& options, const BucketOrder& order) {
  FileSettings settings;
  settings.set_leaf_entries(usual_leaf_entries);
  copy_export(order.files(), settings);
  settings.set_exporter(order.has_customer() ? FileSettings::CUSTOMER : FileSettings::OPERATOR);
  if (order.default_clients())
    for (const auto& network : options.default_clients())
      settings.add_clients(network);
  check_export(options, settings);
  for (const auto mib : settings.stripe_mib())
    demand(mib > 0 && mib <= stripe_mib_max && settings.stripe_mib_size() <= stripe_sizes_max,
           "give at most 16 stripe sizes, each from 1 to 1024 MiB");
  return settings;
}

task<void> replace_export(cluster_client& cluster, v1::BucketRecord& bucket,
                          const FileSettings& wanted) {
  auto settings = settings_of(bucket);
  copy_export(wanted, settings);
  if (settings.SerializeAsString() != settings_of(bucket).SerializeAsString())
    co_await store_settings(cluster, bucket, &settings);
}

std::string cursor_of(const BucketOrder& order) {
  const auto cursor = crypto::from_hex(order.after());
  demand(static_cast<bool>(cursor), "`after` is not the `next` of an earlier page");
  return *cursor;
}

task<BucketReport> carry_out(cluster_client& cluster, const order_options& options,
                             const BucketOrder& order) {
  BucketReport report;
  try {
    co_await run_order(cluster, options, order, report);
  } catch (const unanswered& silence) {
    const auto changes =
        order.action() == BucketOrder::CREATE || order.action() == BucketOrder::EXPORT ||
        (order.action() >= BucketOrder::TUNE && order.action() != BucketOrder::DESCRIBE &&
         order.action() != BucketOrder::LIST_ALL && !order.only_plan());
    report.set_reason(BucketReport::UNANSWERED);
    report.set_refusal(fmt::format("the cluster did not answer ({}){}", to_string(silence.code),
                                   changes ? ", and a change may still take effect" : ""));
  } catch (const jobs::failure& refused) {
    report.set_refusal(refused.why);
    report.set_for_now(refused.retryable);
    if (refused.status == v1::CommandReply::AT_LIMIT) report.set_reason(BucketReport::AT_LIMIT);
  }
  co_return report;
}

}  // namespace dunlin::files
