#include "actors/class_manager/orders.hpp"

#include "messages/bucket_settings.hpp"
#include "runtime/crypto/hash.hpp"
#include "runtime/s3_client/store_address.hpp"

namespace dunlin::classes {
namespace {

bool names_class(const v1::BucketRecord& bucket, const std::string& name) {
  const auto policy = policy_of(bucket);
  return std::ranges::count(policy.tiers(), name, &v1::ProtectionPolicy::Tier::class_name) > 0;
}

task<void> enroll_store(office& at, const ClassOrder& order, v1::StorageClass& added) {
  auto& store = *added.mutable_store();
  if (store.region().empty()) store.set_region("us-east-1");
  if (auto flaw =
          s3_client::flaw_of_store(order.name(), store, order.secret_key(), order.insecure());
      !flaw.empty())
    throw jobs::refusal(flaw);
  // A restored policy may name a class that the cluster does not have yet.
  const auto buckets = co_await at.list_buckets();
  for (const auto& bucket : buckets)
    if (find_setting(bucket, v1::BucketSetting::PINNED) && names_class(bucket, order.name()))
      throw jobs::refusal("the policy of the pinned bucket " + bucket.name() + " names this class");
  const auto map = co_await jobs::read_map(at.work);
  store.set_folder(map.cluster() + "-" + crypto::hex(at.options.cluster->random->bytes(8)));
  for (const auto& known : map.classes().all())
    if (known.name() == added.name() && known.has_store()) store.set_folder(known.store().folder());
  const store_call call{.what = store_call::verb::enroll,
                        .in = added,
                        .bytes = std::make_shared<std::string>(order.secret_key())};
  const auto sealed = co_await at.call_store(call);
  store.set_sealed_secret(*sealed);
}

task<void> expect_unused(office& at, const std::string& name) {
  const auto buckets = co_await at.list_buckets();
  for (const auto& bucket : buckets)
    if (names_class(bucket, name))
      throw jobs::refusal(fmt::format("the policy of bucket {} names this class: change that first",
                                      bucket.name()));
  // Storage nodes say when their class is empty, but of a store only the rows can.
  const auto map = co_await jobs::read_map(at.work);
  const auto* of = find_class(map, active_id(map, name).value_or(0));
  if (!of || !of->has_store()) co_return;
  const auto is_inside = [&](const v1::PageRun& run) {
    return class_of(run.replica_set()) == of->id();
  };
  for (const auto& bucket : buckets) {
    const auto parts = co_await at.runs_of_uploads(bucket.id());
    if (std::ranges::any_of(parts.runs(), is_inside))
      throw jobs::refusal(fmt::format(
          "bucket {} has open uploads in this store: complete or abort them", bucket.name()));
    for (std::optional<WalkCursor> cursor(std::in_place); cursor;) {
      const auto page = co_await at.walk(bucket.id(), cursor);
      for (const auto& one : page.holdings())
        if (std::ranges::any_of(one.layout().runs(), is_inside))
          throw jobs::refusal(fmt::format(
              "bucket {} still has data in this store: see dunlin policy show", bucket.name()));
    }
  }
}

task<void> change_class(office& at, const ClassOrder& order, ClassReport& report) {
  if (order.name().empty()) throw jobs::refusal("the order names no class");
  v1::LayoutOrder layout;
  layout.set_action(v1::LayoutOrder::CLASSES);
  auto& change = *layout.mutable_classes();
  if (order.action() == ClassOrder::ADD) {
    auto& added = *change.mutable_add() = order.definition();
    added.clear_id();
    added.set_name(order.name());
    if (added.has_store()) co_await enroll_store(at, order, added);
  } else if (order.action() == ClassOrder::REMOVE) {
    co_await expect_unused(at, order.name());
    change.set_remove(order.name());
  } else {
    change.set_make_default(order.name());
  }
  const auto done = co_await at.tell_steward(layout);
  *report.mutable_changes() = done.changes();
}

task<void> admit_quota(office& at, const ClassOrder& order) {
  if (!at.options.oversubscription) co_return;
  const auto bucket = co_await at.served_bucket(order.bucket());
  co_await admit_promise(at, bucket, order.quota_bytes());
}

task<void> dispatch(office& at, const ClassOrder& order, ClassReport& report) {
  switch (order.action()) {
    case ClassOrder::LIST: return list_classes(at, report);
    case ClassOrder::ADD:
    case ClassOrder::REMOVE:
    case ClassOrder::MAKE_DEFAULT: return change_class(at, order, report);
    case ClassOrder::AUDIT: return audit_store(at, order.name(), *report.mutable_audit());
    case ClassOrder::SHOW: return show_policy(at, order, report);
    case ClassOrder::SET: return set_policy(at, order);
    case ClassOrder::PREPARE: return prepare_bucket(at, order);
    case ClassOrder::ADMIT_QUOTA: return admit_quota(at, order);
    default: throw jobs::refusal("this release does not know that order");
  }
}

}  // namespace

task<ClassReport> carry_out(office& at, ClassOrder order) {
  ClassReport report;
  try {
    co_await dispatch(at, order, report);
  } catch (const jobs::failure& no) {
    report.Clear();
    report.set_refusal(no.why);
    report.set_for_now(no.retryable);
  }
  co_return report;
}

}  // namespace dunlin::classes
