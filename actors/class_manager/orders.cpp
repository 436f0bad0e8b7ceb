#include "actors/class_manager/orders.hpp"

#include "runtime/crypto/hash.hpp"
#include "runtime/s3_client/rules.hpp"
#include "runtime/topology/class_rules.hpp"
#include "runtime/topology/values.hpp"

namespace dunlin::classes {
namespace {

void check_store(const ClassOrder& order, const v1::ExternalStore& store) {
  if (auto flaw = topology::flaw_of_class_name(order.name()); !flaw.empty()) throw declined{flaw};
  const auto url = s3_client::bucket_url::parse(store.url());
  const auto origin = url ? topology::parse_url(url->origin) : std::nullopt;
  if (!origin || (store.url() + "/").find("./") != std::string::npos)
    throw declined{fmt::format("the URL of a store is {}", s3_client::bucket_url::form)};
  if (!origin->secure && !origin->at.loopback() && !order.insecure())
    throw declined{"plain HTTP would show the data on the network: use https, or give --insecure"};
  const auto is_key = [](const std::string& text) {
    return !text.empty() && text.size() <= 256 &&
           std::ranges::all_of(text, [](char c) { return c > ' ' && c <= '~'; });
  };
  if (!is_key(store.access_key()) || !is_key(order.secret_key()))
    throw declined{"the access key and the secret key each have 1 to 256 printable characters"};
  if (!topology::good_name(store.region()))
    throw declined{"a region has lower-case letters, digits and dashes"};
  if (store.ca_pem().size() > 16U << 10U) throw declined{"the CA certificates have at most 16 KiB"};
}

task<void> enroll_store(office& at, const ClassOrder& order, v1::StorageClass& added) {
  auto& store = *added.mutable_store();
  if (store.region().empty()) store.set_region("us-east-1");
  check_store(order, store);
  const auto map = co_await at.read_map();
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
    if (const auto policy = policy_of(bucket);
        std::ranges::count(policy.tiers(), name, &v1::ProtectionPolicy::Tier::class_name) > 0)
      throw declined{fmt::format("the policy of bucket {} names this class: change that first",
                                 bucket.name())};
  // Storage nodes say when their class is empty, but of a store only the rows can.
  const auto map = co_await at.read_map();
  const auto* of = find_class(map, active_id(map, name).value_or(0));
  if (!of || !of->has_store()) co_return;
  const auto is_inside = [&](const v1::PageRun& run) {
    return class_of(run.replica_set()) == of->id();
  };
  for (const auto& bucket : buckets) {
    const auto parts = co_await at.runs_of_uploads(bucket.id());
    if (std::ranges::any_of(parts.runs(), is_inside))
      throw declined{fmt::format("bucket {} has open uploads in this store: complete or abort them",
                                 bucket.name())};
    for (std::optional<WalkCursor> cursor(std::in_place); cursor;) {
      const auto page = co_await at.walk(bucket.id(), cursor);
      for (const auto& one : page.holdings())
        if (std::ranges::any_of(one.layout().runs(), is_inside))
          throw declined{fmt::format(
              "bucket {} still has data in this store: see dunlin policy show", bucket.name())};
    }
  }
}

task<void> change_class(office& at, const ClassOrder& order, ClassReport& report) {
  if (order.name().empty()) throw declined{"the order names no class"};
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
    default: throw declined{"this release does not know that order"};
  }
}

}  // namespace

task<ClassReport> carry_out(office& at, const ClassOrder& order) {
  ClassReport report;
  try {
    co_await dispatch(at, order, report);
  } catch (const declined& no) {
    report.Clear();
    report.set_refusal(no.why);
    report.set_for_now(no.for_now);
  }
  co_return report;
}

}  // namespace dunlin::classes
