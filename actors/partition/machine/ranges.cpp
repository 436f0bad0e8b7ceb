// How a range of buckets leaves one partition and becomes another's (docs/decisions/0032). The
// giver serves it until the cut; the taker from the page that says that it was the last.
#include "actors/partition/machine/bucket_sums.hpp"
#include "actors/partition/machine/change_notes.hpp"
#include "actors/partition/machine/event_rows.hpp"
#include "actors/partition/machine/history.hpp"
#include "actors/partition/machine/pending_rows.hpp"
#include "actors/partition/machine/quotas.hpp"
#include "actors/partition/machine/versions.hpp"
#include "messages/cache_types.hpp"
#include "messages/cluster_map.hpp"
#include "runtime/observe/planted.hpp"
#include "runtime/observe/reached.hpp"

#include <algorithm>
#include <vector>

namespace dunlin::machine {

namespace {

/// Clients wait behind them.
constexpr std::size_t rows_tidied_at_once = 200;

bool may_give(const v1::HashRange& own, const v1::HashRange& range) {
  return maps::is_well_formed(range) && maps::contains(own, maps::begin_of(range)) &&
         maps::end_of(range) == maps::end_of(own);
}

bool may_take(const v1::HashRange& own, const v1::HashRange& range) {
  return maps::is_well_formed(range) &&
         (maps::is_empty(own) || maps::end_of(own) == maps::begin_of(range));
}

/// Until the partition has its sums, a quota is counted and judged in one partition.
bool cuts_a_quota(const context& at, const v1::HashRange& given) {
  return !at.sums->is_complete() && given.from().size() > keys::id_bytes &&
         rules_of(at, maps::begin_of(given).bucket_id()).has_quota();
}

/// Both partitions begin their estimates from this usage.
void fix_quota_usage(context& at, std::string_view bucket_id) {
  if (const auto rules = counted_rules(at, bucket_id); rules.has_quota())
    at.put(table::settings, keys::bucket(bucket_id), rules);
}

void begin_part(context& at, std::uint64_t order, v1::RangeState::Part part,
                const v1::HashRange& range) {
  v1::RangeState next;
  *next.mutable_own() = at.own_range();
  next.set_order(order);
  next.set_part(part);
  *next.mutable_range() = range;
  *at.state.mutable_ranges() = std::move(next);
}

status::Status begin_handover(context& at, const v1::RangeCommand& command) {
  const auto& ranges = at.state.ranges();
  if (ranges.part() != v1::RangeState::NONE || ranges.untidy()) return status::PRECONDITION_FAILED;
  if (command.has_give() && at.state.has_moment()) return status::IN_USE;
  if (cuts_a_quota(at, command.give())) return status::BUCKET_STATE;
  if (command.give().from().size() > keys::id_bytes && may_give(at.own_range(), command.give()))
    fix_quota_usage(at, maps::begin_of(command.give()).bucket_id());
  if (command.has_give() && may_give(at.own_range(), command.give()))
    begin_part(at, command.order(), v1::RangeState::GIVES, command.give());
  else if (command.has_take() && may_take(at.own_range(), command.take()))
    begin_part(at, command.order(), v1::RangeState::TAKES, command.take());
  else if (command.has_tidy())  // called off before it began here: it never will
    begin_part(at, command.order(), v1::RangeState::NONE, maps::no_hashes());
  else
    return status::INVALID;
  return status::OK;
}

void cut_range(context& at, v1::RangeState& ranges) {
  DUNLIN_REACHED("machine.range_cut");
  *ranges.mutable_own() = maps::without(ranges.own(), ranges.range());
  ranges.set_part(v1::RangeState::GAVE);
  // This partition's news would go on proving what caches have of the range.
  if (!planted(bug::cut_not_announced)) at.announce_all(cached::object);
}

bool belongs(const context& at, const v1::RangePage::Row& row, const v1::HashRange& range) {
  const auto where = static_cast<table>(row.table());
  const auto* spec = find_table(row.table());
  if (!spec || !spec->is_used_at(at.state.release())) return false;
  if (where == table::garbage) return v1::GarbageRecord{}.ParseFromString(row.value());
  if (where == table::fences && !v1::FenceRecord{}.ParseFromString(row.value())) return false;
  return goes_with(range, where, row.key(), row.value());
}

void erase_row(context& at, table where, const std::string& key) {
  if (where == event_table)
    erase_event_row(at, key);
  else
    at.store.erase(where, key);
  if (where == table::objects || where == table::meta) at.store.erase(table::bodies, key);
}

void take_row(context& at, const v1::RangePage::Row& row) {
  const auto where = static_cast<table>(row.table());
  if (where == table::garbage) {
    if (row.has_value()) take_garbage(at, context::parse<v1::GarbageRecord>(row.value()));
    return;
  }
  // Of a bucket that both have a piece of: rules and seals spread from lower pieces to higher ones.
  if (goes_with(at.own_range(), where, row.key(), row.value())) return;
  if (where == table::meta) DUNLIN_REACHED("machine.history_handed_over");
  erase_row(at, where, row.key());
  if (!row.has_value() || (where == event_table && planted(bug::events_left_behind))) return;
  if (where == pending_table && planted(bug::pending_left_behind)) return;
  if (where == pending_table) DUNLIN_REACHED("replication.handed_over");
  if (where == event_table) return put_event_row(at, row.key(), row.value());
  if (where == table::fences)
    return take_fence(at, row.key(), context::parse<v1::FenceRecord>(row.value()));
  at.store.put(where, row.key(), row.value());
  if (row.has_body()) at.store.put(table::bodies, row.key(), row.body());
}

status::Status take_page(context& at, v1::RangeState& ranges, const v1::RangePage& page) {
  if (page.from().SerializeAsString() != ranges.cursor().SerializeAsString()) return status::OK;
  if (!std::ranges::all_of(page.rows(),
                           [&](auto& row) { return belongs(at, row, ranges.range()); }))
    return status::INVALID;
  // What it changes from now on must be newer than all that the giver has made.
  at.state.set_tick(std::max(at.state.tick(), page.tick()));
  take_clock_jump(at, page);
  take_history(at, page);
  if (page.replicates()) {
    at.state.set_replicates(true);
    at.take_time(std::max(at.state.leader_time_ms(), page.time_ms()));
  }
  for (const auto& row : page.rows())
    take_row(at, row);
  *ranges.mutable_cursor() = page.to();
  if (!page.last()) return status::OK;
  DUNLIN_REACHED("machine.range_taken");
  *ranges.mutable_own() = maps::with(ranges.own(), ranges.range());
  ranges.set_part(v1::RangeState::TOOK);
  return status::OK;
}

/// Of the rows from `from` on while they are `within`, all but those of the own range. Counts
/// `left` down.
template <class Within>
void erase_some(context& at, table where, const std::string& from, std::size_t& left,
                Within within) {
  std::vector<std::string> rows;
  at.store.scan(where, from, [&](std::string_view row, std::string_view) {
    if (rows.size() == left || !within(row)) return false;
    if (where == table::meta || !lies_in(at.own_range(), row)) rows.emplace_back(row);
    return true;
  });
  left -= rows.size();
  for (const auto& row : rows)
    erase_row(at, where, row);
}

// Garbage stays with both, until the collector forgets the rows of the other one.
void tidy_range(context& at, v1::RangeState& ranges) {
  if (ranges.part() != v1::RangeState::NONE) ranges.set_untidy(true);
  ranges.set_part(v1::RangeState::NONE);
  if (!ranges.untidy()) return;
  auto left = rows_tidied_at_once;
  erase_some(at, table::meta, std::string(note_prefix), left,
             [](std::string_view row) { return row.starts_with(note_prefix); });
  if (!maps::contains(ranges.own(), maps::begin_of(ranges.range())))
    for (const auto where : bucket_tables())
      erase_some(at, where, first_row(ranges.range(), where), left,
                 [&](std::string_view row) { return lies_in(ranges.range(), row); });
  ranges.set_untidy(left == 0 || !tidy_history(at, ranges));
}

}  // namespace

v1::CommandReply apply(context& at, const v1::RangeCommand& command) {
  if (at.root() || command.order() == 0) return reply(status::INVALID);
  if (command.order() < at.state.ranges().order()) return reply(status::PRECONDITION_FAILED);
  if (command.order() > at.state.ranges().order()) return reply(begin_handover(at, command));
  auto& ranges = *at.state.mutable_ranges();
  if (command.has_page() && ranges.part() == v1::RangeState::TAKES)
    return reply(take_page(at, ranges, command.page()));
  if (command.has_cut() && ranges.part() == v1::RangeState::GIVES) cut_range(at, ranges);
  if (command.has_tidy()) tidy_range(at, ranges);
  return reply(status::OK);
}

}  // namespace dunlin::machine
