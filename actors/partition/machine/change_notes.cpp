#include "actors/partition/machine/change_notes.hpp"

#include "actors/partition/machine/context.hpp"
#include "actors/partition/machine/undo_log.hpp"
#include "messages/cluster_map.hpp"
#include "runtime/observe/planted.hpp"

#include <algorithm>

namespace dunlin::machine {

std::vector<table> bucket_tables() {
  std::vector<table> all;
  for (const auto& step : transfer_steps())
    if (spec_of(step.id).begins_with_bucket()) all.push_back(step.id);
  return all;
}

bool lies_in(const v1::HashRange& range, std::string_view row) {
  constexpr auto hash_bytes = sizeof(std::uint64_t);
  if (row.size() < hash_bytes) return false;
  const auto hash = keys::read_number(row.substr(0, hash_bytes));
  if (hash < range.first() || hash > range.last()) return false;
  if (hash == range.first() && !range.from().empty())
    if (const auto begin = keys::row_at(maps::begin_of(range));
        row < begin && !begin.starts_with(row))
      return false;
  return hash < range.last() || range.until().empty() ||
         row < keys::row_at({range.last(), range.until()});
}

std::string first_row(const v1::HashRange& range, table where) {
  auto begin = maps::begin_of(range);
  if (spec_of(where).place == placed::by_bucket) begin.item = begin.bucket_id();
  return keys::row_at(begin);
}

bool lies_in(const v1::HashRange& range, const v1::GarbageRecord& garbage) {
  return maps::contains(range, spot::of(garbage.item().bucket_id(), garbage.item().key()));
}

bool goes_with(const v1::HashRange& range, table where, std::string_view row,
               std::string_view value) {
  if (where == table::garbage) return lies_in(range, context::parse<v1::GarbageRecord>(value));
  if (where == table::meta) {
    const auto place = read_undo_row(row);
    return place && lies_in(range, place->key) && !planted(bug::history_left_behind);
  }
  return spec_of(where).begins_with_bucket() && lies_in(range, row);
}

std::string note_row(std::uint64_t number) {
  return std::string(note_prefix) + keys::number(number);
}

bool change_notes::is_given(table where, std::string_view key) const {
  return spec_of(where).begins_with_bucket() && lies_in(state_->ranges().range(), key);
}

void change_notes::note(table where, std::string_view key) {
  auto& ranges = *state_->mutable_ranges();
  ranges.set_changes(ranges.changes() + 1);
  v1::RowPlace place;
  place.set_table(static_cast<std::uint32_t>(where));
  place.set_key(std::string(key));
  below().put(table::meta, note_row(ranges.changes()), place.SerializeAsString());
}

void change_notes::put(table where, std::string_view key, std::string_view value) {
  below().put(where, key, value);
  if (gives() && goes_with(state_->ranges().range(), where, key, value)) note(where, key);
}

void change_notes::erase(table where, std::string_view key) {
  below().erase(where, key);
  if (gives() && is_given(where, key) && !planted(bug::changed_row_not_carried)) note(where, key);
}

}  // namespace dunlin::machine
