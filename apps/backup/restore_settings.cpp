// Creates a restored bucket, and gives it its settings before and after its contents.
#include "apps/backup/copy_rights.hpp"
#include "apps/backup/file_buckets.hpp"
#include "apps/backup/restore_run.hpp"
#include "messages/account.hpp"
#include "messages/audit/protocol.hpp"
#include "messages/bucket_settings.hpp"
#include "messages/classes/pins.hpp"
#include "messages/tenants/file_limits.hpp"
#include "runtime/crypto/hash.hpp"
#include "runtime/files/export_limits.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace dunlin::backup {

static constexpr std::size_t bucket_id_bytes = 16;
static constexpr int restorings_max = 1000;  // of one bucket out of one backup

static void drop_setting(v1::BucketRecord& bucket, v1::BucketSetting::Kind kind) {
  const auto found = std::ranges::find(bucket.settings(), kind, &v1::BucketSetting::kind);
  if (found != bucket.settings().end()) bucket.mutable_settings()->erase(found);
}

/// By it a bucket is known as the one that this backup is being restored into.
static std::string id_for(restore_run& run, const v1::SavedBucket& bucket, const std::string& as,
                          int turn) {
  return crypto::sha256::of(fmt::format("{} {} {} {}", crypto::hex(bucket.record().id()),
                                        run.source.saved.taken_ms(), as, turn))
      .substr(0, bucket_id_bytes);
}

static void expect_replaceable(restore_run& run, const v1::SavedBucket& bucket,
                               const v1::BucketRecord& there) {
  const auto& saved = bucket.record();
  if (there.id() != saved.id() && accounts::of(there.owner()) == accounts::of(saved.owner()) &&
      run.declared.is_replaceable(there))
    return;
  throw std::runtime_error{fmt::format(
      "the cluster has a bucket {0}: restore beside it with --bucket {1} --as NAME, or delete it",
      there.name(), saved.name())};
}

void expect_room(restore_run& run, const v1::SavedBucket& bucket, const std::string& as) {
  if (auto* meter = run.in.meter()) meter->expect(bucket.versions(), bucket.bytes());
  expect_content_keys(run.source, bucket.record());
  const auto there = bucket_now(run.in, as);
  if (there && there->state() == v1::BucketRecord::ELSEWHERE)
    throw std::runtime_error{fmt::format(
        "the name {0} belongs to region {1}: restore there, or here with --bucket {2} --as NAME",
        as, there->region(), bucket.record().name())};
  for (auto turn = 0; there && turn < restorings_max; ++turn)
    if (there->id() == id_for(run, bucket, as, turn)) return;
  if (there) expect_replaceable(run, bucket, *there);
  if (run.declared.has_bucket(as)) run.declared_buckets.insert(as);
}

void make_declared_bucket(restore_run& run, const v1::SavedBucket& bucket, const std::string& as) {
  if (!run.declared_buckets.contains(as)) return;
  run.declared.hold();
  if (const auto there = bucket_now(run.in, as)) {
    expect_replaceable(run, bucket, *there);
    run.declared.delete_bucket(*there);
    run.in.tell(as + " is declared and empty, so the backup's bucket takes its place");
  }
  make_bucket(run, bucket, as);
}

/// A pin outranks the saved policy: that of the backup, and that of an original which has one now.
static void keep_pinned(restore_run& run, const v1::SavedBucket& saved, const v1::ClusterMap& map,
                        v1::BucketRecord& record) {
  using setting = v1::BucketSetting;
  v1::ChangeBucket change;
  const auto original =
      record.name() == saved.record().name() || find_setting(record, setting::PINNED)
          ? std::nullopt
          : bucket_now(run.in, saved.record().name());
  if (original && find_setting(*original, setting::PINNED)) {
    run.in.tell(fmt::format("{} is pinned, as {} is now", record.name(), original->name()));
    change.add_set()->set_kind(setting::PINNED);
    replace_settings(record, change);
  }
  if (!find_setting(record, setting::PINNED)) return;
  const auto policy = classes::policy_of(record);
  auto inside = policy;
  inside.clear_tiers();
  for (const auto& tier : policy.tiers())
    if (const auto* of =
            classes::find_class(map, classes::active_id(map, tier.class_name()).value_or(0));
        of != nullptr && of->has_store())
      run.miss_setting(fmt::format("{} is pinned, so its {} objects do not go to the store {}",
                                   record.name(), tier.storage_class(), of->name()));
    else
      *inside.add_tiers() = tier;
  if (inside.tiers_size() == policy.tiers_size()) return;
  auto& changed = *change.add_set();
  changed.set_kind(setting::PROTECTION);
  changed.set_value(inside.SerializeAsString());
  replace_settings(record, change);
}

/// No row of a bucket whose class has labels may reach another node, so its partition comes first.
static void place_partition(restore_run& run, const v1::ClusterMap& map,
                            const v1::BucketRecord& record) {
  classes::ClassOrder order;
  order.set_action(classes::ClassOrder::PREPARE);
  order.set_bucket(record.name());
  order.set_bucket_id(record.id());
  *order.mutable_policy() = classes::policy_of(record);
  if (!run.source.order_class || classes::wanted_pin(map, record.id(), order.policy()).empty() ||
      bucket_now(run.in, record.name()))
    return;
  if (const auto why = run.source.order_class(order).refusal(); !why.empty())
    throw std::runtime_error{fmt::format("{} cannot be pinned: {}", record.name(), why)};
}

/// A copy under another name must not delete its snapshots, or write to other buckets.
static void hold_settings_of_copy(restore_run& run, v1::BucketRecord& copy) {
  v1::ChangeBucket change;
  if (auto files = files::settings_of(copy); !files.snapshots().schedules().empty()) {
    run.in.tell(copy.name() +
                " gets no snapshot schedules, because they would delete its snapshots");
    files.mutable_snapshots()->clear_schedules();
    *change.add_set() = files::as_setting(files);
  }
  replace_settings(copy, change);
  auto& of_modules = *copy.mutable_module_settings();
  if (const auto logging =
          std::ranges::find(of_modules, audit::logging.id, &v1::ModuleSetting::module);
      logging != of_modules.end()) {
    run.in.tell(copy.name() + " has access logging switched off");
    of_modules.erase(logging);
  }
}

v1::BucketRecord make_bucket(restore_run& run, const v1::SavedBucket& bucket,
                             const std::string& as) {
  const auto doing = "making bucket " + as;
  auto record = bucket.record();
  v1::Command command;
  command.mutable_revival()->set_above_tick(bucket.tick());
  for (auto turn = 0; turn < restorings_max; ++turn) {
    record.set_id(id_for(run, bucket, as, turn));
    command.mutable_revival()->set_prepare(record.id());
    if (order(run.in, routed(to_bucket(record.id()), command), doing, {status::SEALED}) ==
        status::OK)
      break;
  }
  if (bucket.rules().versioning() != v1::BucketRules::NEVER) {
    command.mutable_set_bucket_rules()->set_bucket_id(record.id());
    *command.mutable_set_bucket_rules()->mutable_rules() = bucket.rules();
    command.mutable_set_bucket_rules()->mutable_rules()->clear_notifications();
    if (as != record.name() && !bucket.rules().replication().empty()) {
      run.in.tell(as + " gets no replication rules");
      command.mutable_set_bucket_rules()->mutable_rules()->clear_replication();
    }
    order(run.in, routed(to_bucket(record.id()), command), doing);
  }
  if (!files::keys_of(record).empty()) {
    command.mutable_set_bucket_rules()->set_bucket_id(record.id());
    command.mutable_set_bucket_rules()->mutable_rules()->set_encrypted_files(true);
    order(run.in, routed(to_bucket(record.id()), command), doing);
  }
  if (as != record.name()) {
    rename_as_copy(run, record, as);
    hold_settings_of_copy(run, record);
  }
  if (run.shared) run.done.missing_settings += run.shared->keep_rights(record);
  const auto map = read_map(run.in);
  record.set_region(map.region());
  keep_pinned(run, bucket, map, record);
  place_partition(run, map, record);
  drop_setting(record, v1::BucketSetting::LIFECYCLE);
  if (files::is_file_bucket(record)) {
    v1::ChangeBucket closing;
    *closing.add_set() = closed_for_restore(record, run.in.random_bytes(files::handle_key_bytes));
    replace_settings(record, closing);
  }
  *command.mutable_revival()->mutable_bucket() = record;
  run.revive_at_root(command, doing);
  return record;
}

static void set_notifications(restore_run& run, const v1::SavedBucket& bucket,
                              const std::string& as, const std::string& id) {
  if (bucket.rules().notifications().empty()) return;
  if (as != bucket.record().name())
    return run.in.tell(as + " gets no notification rules, because targets admit buckets by name");
  v1::Command command;
  command.mutable_set_bucket_rules()->set_bucket_id(id);
  command.mutable_set_bucket_rules()->mutable_rules()->set_notifications(
      bucket.rules().notifications());
  order(run.in, routed(to_bucket(id), command), "finishing bucket " + as);
  run.in.tell(as + " has its notification rules again, so the topology needs their targets");
}

static void set_lifecycle(restore_run& run, const v1::SavedBucket& bucket, const std::string& as,
                          const std::string& id) {
  constexpr auto kind = v1::BucketSetting::LIFECYCLE;
  const auto* saved = find_setting(bucket.record(), kind);
  if (saved == nullptr) return;
  // A repeated restore leaves the rules as a client has put them since.
  if (const auto now = bucket_now(run.in, as); now && find_setting(*now, kind)) return;
  v1::Command command;
  command.mutable_change_bucket()->set_name(as);
  command.mutable_change_bucket()->set_id(id);
  auto& setting = *command.mutable_change_bucket()->add_set() = *saved;
  if (as != bucket.record().name()) {
    auto rules =
        setting_of<v1::LifecycleRules>(bucket.record(), kind).value_or(v1::LifecycleRules());
    for (auto& rule : *rules.mutable_rules())
      rule.set_enabled(false);
    setting.set_value(rules.SerializeAsString());
    run.in.tell(as + " has its lifecycle rules disabled, so that they do not empty it");
  } else {
    run.in.tell(as +
                " has its lifecycle rules again, which delete what has expired since the backup");
  }
  order(run.in, routed(to_partition(0), command), "finishing bucket " + as);
}

void set_limits(restore_run& run, const v1::SavedBucket& bucket, const std::string& as,
                const std::string& id) {
  set_notifications(run, bucket, as, id);
  const auto doing = "finishing bucket " + as;
  v1::Command command;
  if (bucket.rules().has_quota()) {
    command.mutable_set_quota()->set_bucket_id(id);
    *command.mutable_set_quota()->mutable_limits() = bucket.rules().quota().limits();
    auto said = status::TOO_MUCH_AT_ONCE;
    while (said == status::TOO_MUCH_AT_ONCE)
      said = order(run.in, routed(to_bucket(id), command), doing,
                   {status::TOO_MUCH_AT_ONCE, status::IN_PIECES});
    if (said == status::IN_PIECES)
      run.miss_setting(as + " gets no quota: it has been split among partitions meanwhile");
  }
  set_lifecycle(run, bucket, as, id);
}

static void limit_export(restore_run& run, v1::BucketRecord& bucket) {
  // The limits of a whole cluster return with it, so such an export is as it was.
  const auto saved = files::settings_of(bucket);
  if (saved.exporter() == files::FileSettings::UNKNOWN &&
      unfinished_restore(run.in, bucket.name()).empty())
    return;
  tenants::LimitsQuery query;
  query.set_account(std::string(accounts::of(bucket.owner())));
  const auto said = ask(run.in, to_partition(0), tenants::limits_protocol.query("", "", query));
  tenants::AccountFiles row;
  if (!row.ParseFromString(said.payload())) row.Clear();
  files::apply_limits_on_arrival(row.limits(), bucket);
  if (const auto text = files::withholding_text(bucket); !text.empty())
    saved.has_withheld() ? run.in.tell(text) : run.miss_setting(text);
}

void open_files(restore_run& run, const std::string& name, bool is_damaged) {
  if (is_damaged)
    run.in.tell(name +
                " lacks some files or bytes, so its export is read-only: copy what can be read");
  auto bucket = bucket_now(run.in, name);
  if (!bucket) throw std::runtime_error{name + " was deleted during its restore"};
  limit_export(run, *bucket);
  order(run.in, routed(to_partition(0), opening_of(*bucket, is_damaged)), "opening bucket " + name);
}

}  // namespace dunlin::backup
