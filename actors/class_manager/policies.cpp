// How a bucket's policy is changed, and compared with its pages.
#include "actors/class_manager/losses.hpp"
#include "actors/class_manager/orders.hpp"
#include "messages/bucket_settings.hpp"
#include "messages/classes/pins.hpp"
#include "messages/release.hpp"
#include "runtime/crypto/hash.hpp"
#include "runtime/observe/log.hpp"

namespace dunlin::classes {
namespace {

constexpr int walk_pages_per_report = 200;
/// The file manager waits a little longer for a new bucket's class.
constexpr std::chrono::milliseconds pin_timeout{35'000}, pin_look_interval{200};
/// A pin comes before its bucket, so it stays for so long without one.
constexpr std::chrono::milliseconds orphan_pin_life = 3 * pin_timeout;

task<void> submit_policy(office& at, const v1::BucketRecord& bucket,
                         const v1::ProtectionPolicy& policy, bool only_check) {
  v1::LayoutOrder order;
  order.set_action(v1::LayoutOrder::CLASSES);
  order.set_only_plan(only_check);
  order.set_bucket(bucket.name());
  order.mutable_classes()->set_bucket_id(bucket.id());
  *order.mutable_classes()->mutable_policy() = policy;
  co_await at.tell_steward(order);
}

v1::ChangeBucket change_to(const v1::ProtectionPolicy& policy) {
  v1::ChangeBucket change;
  change.add_set()->set_kind(v1::BucketSetting::PROTECTION);
  change.mutable_set(0)->set_value(policy.SerializeAsString());
  return change;
}

/// Sums up a bucket's bytes by the way in which they are stored.
class share_counter {
public:
  share_counter(const v1::ClusterMap& map, const v1::LayoutReport& layout)
      : map_(map), classes_(all_classes(map)) {
    for (const auto& one : layout.members())
      if (one.answers()) answering_.insert(one.name());
  }

  void add(const v1::PageRun& run, bool is_pending) {
    const auto set = run.replica_set();
    if (class_of(set) >= classes_.size()) throw jobs::failure{"a class has just been added"};
    auto& share = shares[set_id(class_of(set), kind_of(set))];
    if (share.class_name().empty()) {
      share.set_class_name(classes_[class_of(set)].name());
      share.set_protection(protection_text(classes_[class_of(set)], kind_of(set)));
    }
    share.set_bytes(share.bytes() + run.length());
    if (is_pending) share.set_pending_bytes(share.pending_bytes() + run.length());
    const auto up = std::ranges::count_if(
        nodes_of(map_, set), [&](const node_id& name) { return answering_.contains(name); });
    if (!is_external(set) && up < shape_of(map_, set).needed)
      share.set_unreadable_bytes(share.unreadable_bytes() + run.length());
  }

  void add_needed(const write_plan& plan, std::uint64_t bytes, ClassReport& report) const {
    const auto& target = classes_.at(plan.class_id);
    if (target.has_store()) return;
    const auto shape = shape_of(target, plan.kind_for(bytes));
    (*report.mutable_needed_bytes())[target.name()] += bytes * shape.width / shape.needed;
  }

  void add_rows(std::uint64_t bytes) {
    if (bytes == 0) return;
    auto& share = shares[UINT32_MAX];
    share.set_protection("with the metadata");
    share.set_bytes(share.bytes() + bytes);
  }

  std::map<std::uint32_t, ClassReport::Share> shares;

private:
  const v1::ClusterMap& map_;
  std::vector<v1::StorageClass> classes_;
  std::set<node_id> answering_;
};

void describe_wishes(const v1::ClusterMap& map, const std::string& bucket_id,
                     const v1::ProtectionPolicy& policy, ClassReport& report) {
  v1::ProtectionPolicy usual;
  usual.add_tiers()->set_storage_class(std::string(tier_names[0]));
  usual.mutable_tiers(0)->set_class_name(all_classes(map)[map.classes().default_id()].name());
  auto& shown = *report.mutable_policy() = changed_policy(usual, policy);
  auto fewest = INT_MAX;
  for (const auto& one : maps::all_partitions(map))
    if (!one.nodes().empty() && (one.id() == 0 || maps::touches(maps::range_of(one), bucket_id)))
      fewest = std::min(fewest, one.nodes_size());
  report.set_metadata_copies(fewest);
  if (shown.metadata_copies() == 0)
    shown.set_metadata_copies(map.has_classes() ? usual_voters(map) : fewest);
}

void describe_pin(const v1::ClusterMap& map, const std::string& bucket_id,
                  const v1::ProtectionPolicy& policy, ClassReport& report) {
  const auto labels = labels_in(map, policy);
  if (labels.empty()) return;
  report.mutable_labels()->Assign(labels.begin(), labels.end());
  if (wanted_pin(map, bucket_id, policy) != labels && default_pin(map) != labels)
    report.set_pinning(ClassReport::TOO_FEW_NODES);
  else
    report.set_pinning(is_in_place(map, bucket_id, labels) ? ClassReport::PINNED
                                                           : ClassReport::MOVING);
}

/// No key of a new bucket may reach another node, so its partition must be in place first.
task<void> await_pin(office& at, const std::string& bucket_id, const v1::ProtectionPolicy& policy) {
  for (const auto until = at.work.now() + pin_timeout; at.work.now() < until;) {
    const auto map = co_await jobs::read_map(at.work);
    const auto labels = wanted_pin(map, bucket_id, policy);
    if (labels.empty()) co_return;
    if (recorded_pin(map, bucket_id) != labels)
      throw jobs::refusal("a bucket can be pinned only when all nodes run release 23");
    if (!map.has_handover() && is_in_place(map, bucket_id, labels)) co_return;
    co_await at.work.sleep(pin_look_interval);
  }
  throw jobs::failure{"the bucket's partition has not reached its nodes yet: see dunlin status"};
}

task<bool> may_record_pins(office& at) {
  const auto layout = co_await at.tell_steward(v1::LayoutOrder::default_instance());
  co_return std::ranges::none_of(layout.members(), [](const v1::MemberReport& one) {
    return one.answers() && one.release() < newest_release;
  });
}

}  // namespace

task<void> show_policy(office& at, const ClassOrder& order, ClassReport& report) {
  std::optional<WalkCursor> cursor(std::in_place);
  if (const auto raw = crypto::from_hex(order.after()); !raw || !cursor->ParseFromString(*raw))
    throw jobs::refusal("`after` is not the `next` of an earlier report");
  auto bucket = co_await at.served_bucket(order.bucket());
  const auto map = co_await jobs::read_map(at.work);
  const auto layout = co_await at.tell_steward(v1::LayoutOrder::default_instance());
  const auto policy = changed_policy(policy_of(bucket), order.policy());
  *report.mutable_classes() = layout.classes();
  describe_wishes(map, bucket.id(), policy, report);
  describe_pin(map, bucket.id(), policy, report);
  replace_settings(bucket, change_to(policy));
  *report.mutable_inherited() = inherited_tiers(map, bucket).tiers();
  const auto followed = policy_in(map, bucket);
  share_counter counter(map, layout);
  for (int pages = 0; cursor && pages < walk_pages_per_report; ++pages) {
    const auto page = co_await at.walk(bucket.id(), cursor);
    counter.add_rows(page.bytes_in_rows());
    for (const auto& one : page.holdings()) {
      const auto plan =
          plan_of(map, placement_in(followed, one.storage_class()), at.options.page_bytes);
      const auto is_met = plan.is_met_by(one.layout());
      if (!is_met) counter.add_needed(plan, bytes_in(one.layout()), report);
      for (const auto& run : one.layout().runs())
        counter.add(run, !is_met);
    }
  }
  for (const auto& [id, share] : counter.shares)
    *report.add_shares() = share;
  if (order.after().empty()) co_await add_lost_bytes(at, bucket.id(), report);
  if (cursor) report.set_next(crypto::hex(cursor->SerializeAsString()));
}

// The reservation comes first, so the marker is removed again if the bucket never appears.
task<void> mark_in_stores(office& at, const v1::BucketRecord& bucket,
                          const v1::ProtectionPolicy& policy) {
  if (policy.tiers().empty()) co_return;
  const auto map = co_await jobs::read_map(at.work);
  v1::Item item;
  item.set_bucket_id(bucket.id());
  for (const auto& tier : policy.tiers()) {
    const auto* of = find_class(map, active_id(map, tier.class_name()).value_or(0));
    if (!of || !of->has_store()) continue;
    const auto marker =
        pages_of_item(item, set_id(of->id(), set_kind::bucket_marker), bucket.id(), 1);
    const auto wish = reserving(marker);
    auto logging = at.work.execute(wish.route(), wish.command());
    const auto reply = co_await logging;
    if (reply.status() != v1::CommandReply::OK)
      throw jobs::failure{"the bucket's partition is not ready"};
    store_call call{.what = store_call::verb::put,
                    .in = *of,
                    .bytes = std::make_shared<std::string>(bucket.name())};
    call.runs.push_back(marker.run());
    co_await at.call_store(call);
  }
}

task<void> set_policy(office& at, const ClassOrder& order) {
  if (std::max(goal_in(order.policy(), false), goal_in(order.policy(), true)) > goal_max)
    throw jobs::refusal("a performance goal may be at most 1 h");
  auto bucket = co_await at.served_bucket(order.bucket());
  if (!order.bucket_id().empty() && order.bucket_id() != bucket.id())
    throw jobs::failure{"the name has passed to another bucket meanwhile"};
  const auto policy = changed_policy(policy_of(bucket), order.policy());
  co_await submit_policy(at, bucket, policy, true);
  if (find_setting(bucket, v1::BucketSetting::PINNED)) {
    const auto map = co_await jobs::read_map(at.work);
    if (const auto store = external_class_in(map, policy); !store.empty())
      throw jobs::refusal("the bucket is pinned to this region, and " + store +
                          " is an external store");
  }
  v1::Command command;
  auto& change = *command.mutable_change_bucket() = change_to(policy);
  change.set_name(bucket.name());
  change.set_id(bucket.id());
  change.set_if_tick(bucket.tick());
  *bucket.mutable_settings() = change.set();
  co_await admit_promise(at, bucket, std::nullopt);
  if (order.only_plan()) co_return;
  co_await mark_in_stores(at, bucket, order.policy());
  auto changing = at.work.execute(to_partition(0), command);
  const auto reply = co_await changing;
  if (reply.status() != v1::CommandReply::OK)
    throw jobs::failure{"the bucket was not changed: " +
                        v1::CommandReply::Status_Name(reply.status())};
  log::info("bucket.protection_changed",
            {{"bucket", bucket.name()}, {"now", policy.ShortDebugString()}});
  co_await submit_policy(at, bucket, policy, false);
}

task<void> prepare_bucket(office& at, const ClassOrder& order) {
  if (order.bucket_id().size() != spot::id_bytes) throw jobs::refusal("the order has no bucket id");
  const auto existing = co_await jobs::find_bucket(at.work, order.bucket());
  if (existing) throw jobs::refusal("the bucket " + order.bucket() + " exists already");
  v1::BucketRecord bucket;
  bucket.set_name(order.bucket());
  bucket.set_id(order.bucket_id());
  co_await submit_policy(at, bucket, order.policy(), false);
  co_await await_pin(at, bucket.id(), order.policy());
  co_await mark_in_stores(at, bucket, order.policy());
}

task<void> reconcile_voters(office& at, const v1::ClusterMap& map,
                            const std::vector<v1::BucketRecord>& buckets, orphan_times& orphans) {
  const auto usual = map.has_classes() ? usual_voters(map) : map.root_nodes_size();
  std::map<std::string, const v1::ClassTable::Voters*> planned;
  for (const auto& one : map.classes().voters())
    planned[one.bucket_id()] = &one;
  std::vector<std::pair<v1::BucketRecord, v1::ProtectionPolicy>> changes;
  std::optional<bool> may_pin;
  for (const auto& bucket : buckets) {
    const auto known = planned.extract(bucket.id());
    const auto policy = policy_of(bucket);
    const auto labels = wanted_pin(map, bucket.id(), policy);
    v1::ProtectionPolicy wanted;
    wanted.set_metadata_copies(std::max(policy.metadata_copies(), usual));
    const auto has_other_pin = labels != (known ? recorded_pin(map, bucket.id()) : label_list());
    if (has_other_pin && !may_pin) may_pin = co_await may_record_pins(at);
    if (!(has_other_pin && *may_pin) &&
        wanted.metadata_copies() == (known ? known.mapped()->count() : usual))
      continue;
    if (!labels.empty()) {
      auto& tier = *wanted.add_tiers();
      tier.set_storage_class(std::string(tier_names[0]));
      tier.set_class_name(placement_in(policy).class_name());
    }
    changes.emplace_back(bucket, wanted);
  }
  std::erase_if(orphans, [&](const auto& one) { return !planned.contains(one.first); });
  const auto now = at.work.now();
  for (const auto& [id, entry] : planned)
    if (entry->labels().empty() ||
        now - orphans.try_emplace(id, now).first->second >= orphan_pin_life)
      changes.emplace_back().first.set_id(id);
  // Removals come first, because they make room for other pins.
  for (; !changes.empty(); changes.pop_back())
    co_await submit_policy(at, changes.back().first, changes.back().second, false);
}

}  // namespace dunlin::classes
