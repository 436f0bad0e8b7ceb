#include "actors/partition/machine/history.hpp"

#include "actors/partition/machine/change_notes.hpp"
#include "actors/partition/machine/former_rows.hpp"
#include "actors/partition/machine/undo_log.hpp"
#include "messages/clock_jump.hpp"
#include "messages/cluster_map.hpp"
#include "runtime/observe/planted.hpp"
#include "runtime/observe/reached.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace dunlin::machine {

namespace {

/// Clients wait behind each step.
constexpr std::size_t undo_rows_at_once = 200, undo_bytes_at_once = 1U << 20U;

struct undo_entry {
  std::string row, value;
};

void drop_entry(context& at, const std::string& row) {
  at.store.erase(table::meta, row);
  at.store.erase(table::bodies, row);
}

/// Of the times from `first_ms` to `last_ms`. True: none is left.
bool drop_entries(context& at, std::int64_t first_ms, std::int64_t last_ms, std::size_t most) {
  std::vector<std::string> rows;
  at.store.scan(table::meta, undo_row(first_ms), [&](std::string_view row, std::string_view) {
    const auto place = read_undo_row(row);
    if (!place || place->time_ms > last_ms) return false;
    rows.emplace_back(row);
    return rows.size() < most;
  });
  for (const auto& row : rows)
    drop_entry(at, row);
  return rows.size() < most;
}

bool is_about_own_row(const context& at, const undo_place& place) {
  return at.root() || lies_in(at.own_range(), place.key);
}

/// Answers the bytes that it has written.
std::size_t undo(context& at, const undo_entry& entry) {
  const auto place = read_undo_row(entry.row);
  if (!place || !is_about_own_row(at, *place)) return 0;
  DUNLIN_REACHED("machine.change_undone");
  at.store.put(table::meta, former_row(place->where, place->key), entry.value);
  if (!has_own_body(entry.value)) return entry.value.size();
  const auto body = at.store.get(table::bodies, entry.row).value_or("");
  at.store.put(table::bodies, place->key, body);
  return entry.value.size() + context::parse<v1::ObjectRecord>(entry.value.substr(1)).size();
}

}  // namespace

status::Status keep_history(context& at, std::int64_t keep_ms) {
  if (keep_ms < 0 || at.state.moment().back_to_ms() != 0) return status::INVALID;
  if (keep_ms == 0 && !at.state.has_history()) return status::OK;
  const auto waits_for_clock = at.state.has_history() && at.state.history().since_ms() == 0;
  auto& history = *at.state.mutable_history();
  if (history.keep_ms() == 0 && !waits_for_clock) history.set_since_ms(unjumped_time_ms(at.state));
  history.set_keep_ms(keep_ms);
  return status::OK;
}

bool history_reaches(const context& at, std::int64_t time_ms) {
  const auto& history = at.state.history();
  return history.keep_ms() > 0 && history.since_ms() > 0 && history.since_ms() <= time_ms;
}

bool history_needs(const context& at, std::int64_t buried_ms) {
  const auto& history = at.state.history();
  return history.keep_ms() > 0 && buried_ms > history.since_ms() &&
         !planted(bug::history_without_pages);
}

void age_history(context& at, std::size_t added) {
  if (!at.state.has_history()) return;
  auto& history = *at.state.mutable_history();
  const auto now_ms = unjumped_time_ms(at.state);
  if (history.indexed_ms() == 0 ? has_rules_of_23(at.state) : history.indexed_ms() > now_ms)
    history.set_indexed_ms(now_ms);
  if (history.since_ms() == 0) {
    // What a wrong clock has stamped would be undone in the wrong order. A giver's may still come.
    if (drop_entries(at, now_ms + 1, INT64_MAX, undo_rows_at_once) &&
        at.state.ranges().part() != v1::RangeState::TAKES)
      history.set_since_ms(now_ms);
    return;
  }
  const auto kept_from_ms =
      history.keep_ms() == 0 ? now_ms : expiry_time_ms(at.state) - history.keep_ms();
  if (at.state.moment().back_to_ms() == 0)
    history.set_since_ms(std::max(history.since_ms(), kept_from_ms));
  if (drop_entries(at, 0, history.since_ms(), undo_rows_at_once + added) && history.keep_ms() == 0)
    at.state.clear_history();
}

// From the newest change to the oldest, so that of each row the first after that time stays.
status::Status rewind(context& at) {
  auto& moment = *at.state.mutable_moment();
  if (moment.undone_to().empty()) return status::OK;
  std::vector<undo_entry> entries;
  at.store.scan_back(table::meta, moment.undone_to(), [&](auto row, auto value) {
    const auto place = read_undo_row(row);
    if (!place || place->time_ms <= moment.back_to_ms()) return false;
    entries.push_back({std::string(row), std::string(value)});
    return entries.size() <= undo_rows_at_once;
  });
  std::size_t done = 0, bytes = 0;
  for (const auto& entry : entries) {
    if (done++ == undo_rows_at_once || bytes > undo_bytes_at_once) {
      moment.set_undone_to(entry.row);
      return status::TOO_MUCH_AT_ONCE;
    }
    bytes += undo(at, entry);
  }
  moment.clear_undone_to();
  return status::OK;
}

// The whole range can be shown only as far back as each part of it.
void take_history(context& at, const v1::RangePage& page) {
  if (!page.has_history() && !at.state.has_history()) return;
  // What changes here must be stamped no earlier than what has changed there.
  at.take_time(std::max(at.state.leader_time_ms(), page.time_ms()));
  const auto& given = page.history();
  const auto is_new = maps::is_empty(at.own_range()) && !at.state.has_history();
  auto& own = *at.state.mutable_history();
  if (is_new) own = given;
  const auto is_sound = own.since_ms() > 0 && given.since_ms() > 0;
  own.set_keep_ms(std::min(own.keep_ms(), given.keep_ms()));
  own.set_since_ms(is_sound ? std::max(own.since_ms(), given.since_ms()) : 0);
  const auto is_indexed = own.indexed_ms() > 0 && given.indexed_ms() > 0;
  own.set_indexed_ms(is_indexed ? std::max(own.indexed_ms(), given.indexed_ms()) : 0);
}

bool tidy_history(context& at, v1::RangeState& ranges) {
  if (!at.state.has_history()) return true;
  std::vector<std::string> foreign;
  std::string next;
  std::size_t seen = 0;
  at.store.scan(table::meta, std::max(undo_row(0), ranges.undo_tidied_to()), [&](auto row, auto) {
    const auto place = read_undo_row(row);
    if (place && seen++ == undo_rows_at_once) next = row;
    if (!place || !next.empty()) return false;
    if (!is_about_own_row(at, *place)) foreign.emplace_back(row);
    return true;
  });
  for (const auto& row : foreign)
    drop_entry(at, row);
  ranges.set_undo_tidied_to(next);
  return next.empty();
}

}  // namespace dunlin::machine
