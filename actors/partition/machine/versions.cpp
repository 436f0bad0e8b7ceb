#include "actors/partition/machine/versions.hpp"

#include "actors/partition/machine/bodies.hpp"
#include "actors/partition/machine/page_run.hpp"
#include "actors/partition/machine/quotas.hpp"
#include "actors/partition/machine/replication_watch.hpp"
#include "messages/cache_types.hpp"
#include "messages/events/rules.hpp"
#include "messages/replication/rules.hpp"
#include "runtime/observe/reached.hpp"

#include <chrono>
#include <utility>

namespace dunlin::machine {

v1::BucketRules rules_of(const context& at, std::string_view bucket_id) {
  return at.get<v1::BucketRules>(table::settings, keys::bucket(bucket_id))
      .value_or(v1::BucketRules{});
}

void store_rules(context& at, std::string_view bucket_id, v1::BucketRules rules) {
  if (rules.has_standby() || rules.has_replication()) at.state.set_replicates(true);
  // No proof may pass the end of the announcements.
  if (!rules.has_watched_ms() && rules_of(at, bucket_id).has_watched_ms())
    at.announce(at.next_tick(), cached::object, std::string(bucket_id) + cached::all_below);
  rules.set_tick(at.next_tick());
  at.put(table::settings, keys::bucket(bucket_id), rules);
}

v1::CommandReply apply(context& at, const v1::SetBucketRules& command) {
  if (const auto code = at.owns(command.bucket_id()); code != status::OK) return reply(code);
  if (at.sealed(command.bucket_id())) return reply(status::SEALED);
  if (!events::Rules().ParseFromString(command.rules().notifications()) ||
      !replication::Rules().ParseFromString(command.rules().replication()))
    return reply(status::INVALID);
  auto rules = rules_of(at, command.bucket_id());
  const auto& given = command.rules();
  if (given.versioning() != v1::BucketRules::NEVER) rules.set_versioning(given.versioning());
  if (given.has_lock()) *rules.mutable_lock() = given.lock();
  if (given.has_notifications()) rules.set_notifications(given.notifications());
  if (given.has_replication()) rules.set_replication(given.replication());
  if (given.encrypted_files()) rules.set_encrypted_files(true);
  if (given.has_watched_ms()) rules.set_watched_ms(given.watched_ms());
  if (rules.watched_ms() == 0) rules.clear_watched_ms();
  const auto is_versioned = rules.versioning() != v1::BucketRules::NEVER;
  if (given.has_conversion() && rules.conversion() != v1::BucketRules::CONVERTED)
    rules.set_conversion(given.conversion());
  if ((is_versioned ? rules.conversion() != v1::BucketRules::UNCONVERTED
                    : !given.has_conversion() && !given.has_notifications() &&
                          !given.encrypted_files() && !given.has_watched_ms()) ||
      ((rules.has_lock() || !rules.replication().empty()) &&
       rules.versioning() != v1::BucketRules::ENABLED) ||
      (given.conversion() == v1::BucketRules::FROZEN &&
       rules.standby().role() != v1::StandbyRule::NONE))
    return reply(status::BUCKET_STATE);
  const bool in_pieces = !at.next_key(command.bucket_id()).empty();
  if (in_pieces) begin_revision(rules);
  store_rules(at, command.bucket_id(), std::move(rules));
  return reply(in_pieces ? status::IN_PIECES : status::OK, at.state.tick());
}

status::Status answer(const context& at, const v1::GetBucketRules& query, v1::QueryReply& reply) {
  if (const auto code = at.owns(query.bucket_id()); code != status::OK) return code;
  if (at.sealed(query.bucket_id())) return status::SEALED;
  *reply.mutable_rules() = counted_rules(at, query.bucket_id());
  return status::OK;
}

// ---- finding ----

std::uint64_t place_of(const v1::ObjectRecord& record) {
  return record.place() != 0 ? record.place() : record.tick();
}

std::uint64_t null_place_of(const v1::ObjectRecord& newest) {
  return newest.version() == 0 ? place_of(newest) : newest.null_place();
}

std::optional<current_object> find_newest(const context& at, object_name name) {
  std::optional<current_object> found;
  each(at.store, table::objects, keys::object_key(name.bucket_id, name.key),
       [&](std::string_view row, std::string_view value) {
         found = {std::string(row), context::parse<v1::ObjectRecord>(value)};
         return false;
       });
  return found;
}

std::optional<current_object> as_object(std::optional<current_object> newest) {
  if (newest && newest->record.delete_marker()) newest.reset();
  return newest;
}

std::optional<current_object> find_at(const context& at, object_name name, std::uint64_t place) {
  auto row = keys::version(name.bucket_id, name.key, place);
  auto record = at.get<v1::ObjectRecord>(table::objects, row);
  if (!record) return std::nullopt;
  return current_object{std::move(row), std::move(*record)};
}

static std::optional<current_object> find_null(const context& at, object_name name,
                                               const std::optional<current_object>& newest) {
  if (!newest || newest->record.version() == 0) return newest;
  return find_at(at, name, newest->record.null_place());
}

std::optional<current_object> find_version(const context& at, object_name name,
                                           const v1::VersionId& wanted) {
  if (wanted.id() == 0) return find_null(at, name, find_newest(at, name));
  auto found = find_at(at, name, wanted.id());
  if (found && found->record.version() != wanted.id()) found.reset();
  return found;
}

// ---- the pages of noncurrent versions, by key and last page ----
//
// Sweepers and fences ask whether a key names a page. Without these rows they would read all its
// versions.

static std::string pages_row(object_name name, std::uint32_t replica_set, std::string_view page) {
  return keys::pages(keys::item(name.bucket_id, name.key, {}), replica_set, page);
}

static std::string pages_row(object_name name, const v1::PageRun& run) {
  return pages_row(name, run.replica_set(), *page_run::last_page(run));
}

/// Borrowed pages have no rows here. Their lender may be another version of the same key.
static void note_noncurrent(context& at, object_name name, const v1::ObjectRecord& record) {
  if (record.layout().has_loan()) return;
  for (const auto& run : record.layout().runs())
    at.put(table::pages, pages_row(name, run), run);
}

static void forget_noncurrent(context& at, object_name name, const v1::ObjectRecord& record) {
  if (record.layout().has_loan()) return;
  for (const auto& run : record.layout().runs())
    at.store.erase(table::pages, pages_row(name, run));
}

v1::GetObject::Pages page_range_of(const v1::PageRun& run) {
  v1::GetObject::Pages range;
  range.set_replica_set(run.replica_set());
  range.set_first(run.first_page());
  range.set_last(*page_run::last_page(run));
  return range;
}

v1::Layout noncurrent_pages(const context& at, object_name name,
                            const v1::GetObject::Pages& range) {
  v1::Layout found;
  const auto of_set = pages_row(name, range.replica_set(), {});
  at.store.scan(table::pages, pages_row(name, range.replica_set(), range.first()),
                [&](std::string_view row, std::string_view value) {
                  if (!row.starts_with(of_set)) return false;
                  auto run = context::parse<v1::PageRun>(value);
                  if (run.first_page() > range.last()) return false;
                  *found.add_runs() = std::move(run);
                  return found.runs_size() < static_cast<int>(items_max);
                });
  return found;
}

// ---- changing ----

static void bury_version(context& at, object_name name, const current_object& old) {
  if (old.record.upload_id().empty())
    at.bury(item_of(name.bucket_id, name.key), old.record.layout());
  else
    bury_parts(at, item_of(name.bucket_id, name.key, old.record.upload_id()), nullptr);
  erase_body(at, old);
  at.store.erase(table::objects, old.row);
  recount(at, name.bucket_id, table::objects, old.row, usage_of(old.record), {});
}

/// By the calendar; a 29 February that is none becomes 1 March.
static std::int64_t end_of_default(const v1::BucketRules::Lock& lock, std::int64_t now_ms) {
  using namespace std::chrono;
  const sys_time<milliseconds> now{milliseconds(now_ms)};
  const auto today = floor<days>(now);
  const sys_days later{year_month_day(today) + years(lock.years())};
  return (later + days(lock.days()) + (now - today)).time_since_epoch().count();
}

static bool gets_default(const v1::BucketRules::Lock& lock, const v1::ObjectRecord& record) {
  return lock.mode() != v1::Retention::NONE && !record.has_retention() && !record.delete_marker();
}

bool lacks_time_for_lock(const context& at, const v1::BucketRules::Lock& lock,
                         const v1::ObjectRecord& record) {
  return at.state.has_clock_jump() && has_rules_of_23(at.state) && gets_default(lock, record);
}

void retain_by_default(const context& at, const v1::BucketRules::Lock& lock,
                       v1::ObjectRecord& record) {
  if (!gets_default(lock, record)) return;
  record.mutable_retention()->set_mode(lock.mode());
  record.mutable_retention()->set_until_ms(end_of_default(lock, at.state.leader_time_ms()));
}

std::uint64_t next_place(context& at, const std::optional<current_object>& newest,
                         std::int64_t time_ms) {
  // One place stays free for each millisecond between the two versions, within these bounds.
  constexpr std::int64_t room_min = 16, room_max = 60'000;
  auto place = std::max(at.next_tick(), replication::tick_of_time(time_ms));
  if (newest)
    place =
        std::max(place, place_of(newest->record) +
                            std::clamp(time_ms - newest->record.modified_ms(), room_min, room_max));
  at.state.set_tick(place);
  return place;
}

/// Other buckets order replicas by their times, so those must not run backwards within a key.
static std::int64_t time_above(const context& at, const std::optional<current_object>& newest,
                               const v1::BucketRules& rules) {
  const auto is_compared = newest && (!rules.replication().empty() ||
                                      newest->record.replication() == v1::ObjectRecord::REPLICA);
  return std::max(at.stamp_ms(), is_compared ? newest->record.modified_ms() : 0);
}

v1::CommandReply add_version(context& at, object_name name, v1::ObjectRecord record,
                             const std::optional<current_object>& newest,
                             const v1::BucketRules& rules) {
  const bool enabled = rules.versioning() == v1::BucketRules::ENABLED;
  const bool newest_stays = newest && (enabled || newest->record.version() != 0);
  if (newest_stays) note_noncurrent(at, name, newest->record);
  if (const auto replaced = enabled ? std::nullopt : find_null(at, name, newest)) {
    if (newest_stays) forget_noncurrent(at, name, replaced->record);
    bury_version(at, name, *replaced);
  }
  const auto is_ordered = has_rules_of_22(at.state) && rules.versioning() != v1::BucketRules::NEVER;
  record.set_modified_ms(is_ordered ? time_above(at, newest, rules) : at.stamp_ms());
  const auto tick = is_ordered ? next_place(at, newest, record.modified_ms()) : at.next_tick();
  record.set_tick(tick);
  record.set_version(enabled ? tick : 0);
  record.clear_place();
  record.clear_foreign_version();
  record.set_null_place(enabled && newest ? null_place_of(newest->record) : 0);
  retain_by_default(at, rules.lock(), record);
  const auto is_due = at.running->cause().operation() != v1::Cause::LIFECYCLE &&
                      is_replicated(rules, name.key, record);
  record.set_replication(is_due ? v1::ObjectRecord::PENDING : v1::ObjectRecord::UNREPLICATED);
  const auto row = keys::version(name.bucket_id, name.key, tick);
  store_body(at, row, record);
  at.put(table::objects, row, record);
  at.sealing_keys.note(row, record);
  if (rules.has_quota()) recount(at, name.bucket_id, table::objects, row, {}, usage_of(record));
  at.announce(tick, cached::object, object_item(name.bucket_id, name.key));
  return reply_with(std::move(record));
}

v1::CommandReply add_former_version(context& at, object_name name, v1::ObjectRecord record) {
  const auto place = place_of(record);
  const auto is_null = record.version() == 0;
  if (place == 0 || (!is_null && record.version() != place)) return reply(status::INVALID);
  const auto newest = find_newest(at, name);
  const auto is_older = newest && place_of(newest->record) >= place;
  if ((is_older && !has_rules_of_17(at.state)) || find_at(at, name, place) ||
      (is_null && find_null(at, name, newest)))
    return reply(status::ALREADY_EXISTS);
  if (newest) note_noncurrent(at, name, is_older ? record : newest->record);
  record.set_place(place);
  record.set_tick(at.next_tick());
  const auto null_place = !is_null && newest ? null_place_of(newest->record) : 0;
  record.set_null_place(null_place < place ? null_place : 0);
  const auto row = keys::version(name.bucket_id, name.key, place);
  store_body(at, row, record);
  at.put(table::objects, row, record);
  at.sealing_keys.note(row, record);
  recount(at, name.bucket_id, table::objects, row, {}, usage_of(record));
  if (!is_older) {
    at.announce(record.tick(), cached::object, object_item(name.bucket_id, name.key));
  } else if (is_null) {
    auto pointing = *newest;
    pointing.record.set_null_place(place);
    rewrite_version(at, name, std::move(pointing));
  }
  return reply_with(std::move(record));
}

static bool is_newest(const context& at, object_name name, const current_object& one) {
  return find_newest(at, name)->row == one.row;
}

v1::CommandReply rewrite_version(context& at, object_name name, current_object changed,
                                 const partial_change& only) {
  changed.record.set_place(place_of(changed.record));
  changed.record.set_tick(at.next_tick());
  at.put(table::objects, changed.row, changed.record);
  if (is_newest(at, name, changed))
    at.announce(changed.record.tick(), cached::object, object_item(name.bucket_id, name.key), only);
  auto answer = reply(status::OK, changed.record.tick());
  answer.set_version(changed.record.version());
  return answer;
}

void replace_pages(context& at, object_name name, current_object version, const v1::Layout& pages) {
  const auto is_noncurrent = !is_newest(at, name, version);
  if (is_noncurrent) forget_noncurrent(at, name, version.record);
  at.bury(item_of(name.bucket_id, name.key), version.record.layout());
  *version.record.mutable_layout() = pages;
  if (is_noncurrent) note_noncurrent(at, name, version.record);
  rewrite_version(at, name, std::move(version));
}

void drop_only_version(context& at, object_name name, const current_object& old) {
  bury_version(at, name, old);
  at.announce(at.next_tick(), cached::object, object_item(name.bucket_id, name.key));
}

void drop_version(context& at, object_name name, const current_object& old) {
  const bool was_newest = is_newest(at, name, old);
  bury_version(at, name, old);
  if (!was_newest) return forget_noncurrent(at, name, old.record);
  auto before = find_newest(at, name);
  if (!before)
    return at.announce(at.next_tick(), cached::object, object_item(name.bucket_id, name.key));
  DUNLIN_REACHED("machine.older_version_restored");
  forget_noncurrent(at, name, before->record);
  // Only the newest version knows of a null version that was restored below it.
  if (const auto null_place = old.record.null_place();
      has_rules_of_17(at.state) && null_place != 0 && null_place < before->record.version())
    before->record.set_null_place(null_place);
  // A listing continues from the place of the null version, even after that version was deleted.
  if (const auto null_place = null_place_of(old.record);
      has_rules_of_17(at.state) && null_place != 0 && before->record.version() != 0)
    before->record.set_null_place(null_place);
  // Caches take no record with a tick below that of the one which has just gone.
  rewrite_version(at, name, std::move(*before));
}

}  // namespace dunlin::machine
