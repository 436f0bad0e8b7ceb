#include "actors/partition/machine/notifier.hpp"
#include "actors/partition/replication/operations.hpp"
#include "runtime/observe/planted.hpp"
#include "runtime/observe/reached.hpp"

namespace dunlin::replication {
namespace {

using namespace machine;

/// A file row counts as arrived only with its cut. Until then one row stands for its whole shard.
void note_staged(context& at, const pending_name& row, const Pending& pending, const Entry& entry) {
  const pending_name name{row.bucket_id, row.key, staged_lane, FILE_ROW};
  auto staged = find_pending(at, name).value_or(Pending());
  const auto value_ms = pending.tick() == entry.tick()          ? pending.last_ms()
                        : pending.kept().tick() == entry.tick() ? pending.kept().from_ms()
                                                                : entry.valid_ms();
  if (staged.since_ms() == 0 || pending.since_ms() < staged.since_ms())
    staged.set_since_ms(pending.since_ms());
  staged.set_last_ms(std::max(staged.last_ms(), value_ms));
  store_pending(at, name, staged);
}

/// A row that has changed since it was read stays pending, with the age of that change.
void settle_row(context& at, const pending_name& name, Pending pending, const Entry& entry) {
  if (pending.tick() == entry.tick() || planted(bug::changed_row_counted_as_shipped))
    return at.store.erase(pending_table, name.row());
  DUNLIN_REACHED("replication.changed_while_shipped");
  pending.set_since_tick(entry.tick() + 1);
  pending.set_since_ms(entry.valid_ms());
  pending.clear_is_new();
  pending.clear_has_failed();
  if (pending.kept().tick() <= entry.tick()) pending.clear_kept();
  store_pending(at, name, pending);
}

void set_replication_status(context& at, const pending_name& name,
                            const std::set<std::string>& lanes, v1::ObjectRecord::Replication to) {
  const auto is_pending = [&](const std::string& lane) {
    return find_pending(at, {name.bucket_id, name.key, lane, VERSION, name.id}).has_value();
  };
  auto found = find_version(at, {name.bucket_id, name.key}, version_in(name.id));
  if (!found || !awaits_replication(found->record) || found->record.replication() == to ||
      (to == v1::ObjectRecord::COMPLETED && std::ranges::any_of(lanes, is_pending)))
    return;
  found->record.set_replication(to);
  rewrite_version(at, {name.bucket_id, name.key}, std::move(*found));
}

/// A version has one event for each destination, however often it is tried again.
void report_failure(context& at, const v1::BucketRules& rules, const pending_name& name,
                    Pending& pending, const std::string& reason, bool is_tried_again) {
  constexpr auto kind = events::REPLICATION_FAILED;
  const notifier notes(at, name.bucket_id, rules);
  const auto* wanted = find_rule(notes.rules(), kind, name.key);
  if (!wanted || pending.has_failed()) return;
  const auto found = find_version(at, {name.bucket_id, name.key}, version_in(name.id));
  // If the backlog is full, a later attempt brings the event.
  if (!found || (is_tried_again && notes.refusal(kind, name.key))) return;
  auto event = notes.describe(*wanted, kind, name.key, found->record);
  event.set_tick(at.next_tick());
  auto& about = *event.mutable_replication();
  const auto all = context::parse<Rules>(rules.replication());
  if (const auto* rule = rule_for(all, name.lane, name.key, found->record))
    about.set_rule(rule->id());
  about.set_destination(name.lane);
  about.set_reason(reason);
  about.set_is_marker(found->record.delete_marker());
  about.set_since_ms(pending.since_ms());
  add_event(at, name.key, std::move(event));
  pending.set_has_failed(true);
  store_pending(at, name, pending);
}

}  // namespace

void note_shipped(context& at, const std::string& bucket_id, const PieceCommand::Shipped& done) {
  const auto rules = rules_of(at, bucket_id);
  const auto lanes = destinations_of(context::parse<Rules>(rules.replication()));
  const auto is_tried_again = done.status() == v1::ObjectRecord::FAILED;
  for (const auto& parcel : done.parcels()) {
    if (at.owns(bucket_id, parcel.key()) != status::OK) continue;
    for (const auto& entry : parcel.entries()) {
      const pending_name name{bucket_id, parcel.key(), done.lane(), entry.kind(), entry.id()};
      auto pending = find_pending(at, name);
      if (!pending || pending->since_tick() > entry.tick()) continue;
      if (name.lane == file_lane) note_staged(at, name, *pending, entry);
      if (!parcel.failure().empty() && !is_standby_lane(name.lane))
        report_failure(at, rules, name, *pending, parcel.failure(), is_tried_again);
      if (!is_tried_again) settle_row(at, name, *pending, entry);
      if (!is_standby_lane(name.lane)) set_replication_status(at, name, lanes, done.status());
    }
  }
}

void confirm_cut(context& at, const std::string& bucket_id, std::int64_t cut_ms) {
  const auto prefix = age_prefix(bucket_id, staged_lane);
  std::vector<std::string> rows;
  each(at.store, pending_index, prefix, [&](std::string_view key, auto) {
    rows.push_back(keys::bucket(bucket_id).append(key.substr(prefix.size() + 8)));
    return true;
  });
  for (const auto& row : rows)
    if (lies_in(at.own_range(), row) &&
        at.believed(pending_in(at.store.get(pending_table, row).value_or("")).last_ms()) <= cut_ms)
      at.store.erase(pending_table, row);
}

}  // namespace dunlin::replication
