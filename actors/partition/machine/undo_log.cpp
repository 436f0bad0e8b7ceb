#include "actors/partition/machine/undo_log.hpp"

#include "actors/partition/machine/former_rows.hpp"
#include "actors/partition/machine/key_codec.hpp"
#include "messages/clock_jump.hpp"

namespace dunlin::machine {

namespace {

constexpr char own_body_mark = '+';
constexpr std::size_t undo_time_bytes = sizeof(std::uint64_t);

std::optional<std::string> index_row(std::string_view row) {
  const auto place = read_undo_row(row);
  if (!place || (place->where != table::objects && place->where != table::parts)) return {};
  const auto cut = place->key.size() -
                   (place->where == table::objects ? sizeof(std::uint64_t) : sizeof(std::uint32_t));
  return (undo_index(place->where, place->key.substr(0, cut)) +
          keys::number(static_cast<std::uint64_t>(place->time_ms)))
      .append(place->key.substr(cut));
}

}  // namespace

std::string undo_index(table where, std::string_view rows) {
  return (std::string("by-key/") + static_cast<char>(where)).append(rows);
}

std::string undo_row(std::int64_t time_ms) {
  return std::string(undo_prefix) + keys::number(static_cast<std::uint64_t>(time_ms));
}

std::optional<undo_place> read_undo_row(std::string_view row) {
  if (!row.starts_with(undo_prefix) || row.size() <= undo_prefix.size() + undo_time_bytes)
    return std::nullopt;
  row.remove_prefix(undo_prefix.size());
  return undo_place{static_cast<std::int64_t>(keys::read_number(row.substr(0, undo_time_bytes))),
                    static_cast<table>(row[undo_time_bytes]), row.substr(undo_time_bytes + 1)};
}

bool has_own_body(std::string_view entry) { return entry.starts_with(own_body_mark); }

bool undo_log::logs(table where) const {
  return !paused_ && state_->history().keep_ms() > 0 && state_->history().since_ms() > 0 &&
         is_saved(where, state_->partition() == 0);
}

// Of changes in one millisecond the first counts: no time lies between them.
std::string undo_log::log(table where, std::string_view key) {
  auto row = (undo_row(unjumped_time_ms(*state_)) + static_cast<char>(where)).append(key);
  if (below().get(table::meta, row)) return row;
  const auto value = below().get(where, key);
  below().put(table::meta, row, value ? '=' + *value : std::string{});
  index(row, value ? "=" : "");
  ++count_;
  return row;
}

void undo_log::index(std::string_view row, std::string_view entry) {
  if (const auto by_key = index_row(row); by_key && state_->history().indexed_ms() != 0)
    below().put(table::meta, *by_key, entry.empty() ? "" : "=");
}

// Beside the entry, not in it: a body may be damaged on one replica, and entries are compared.
void undo_log::log_body(std::string_view key) {
  const auto row = log(table::objects, key);
  auto entry = below().get(table::meta, row).value_or("");
  if (entry.empty()) return;
  entry.front() = own_body_mark;
  below().put(table::bodies, row, below().get(table::bodies, key).value_or(""));
  below().put(table::meta, row, entry);
}

void undo_log::put(table where, std::string_view key, std::string_view value) {
  if (logs(where)) log(where, key);
  if (where == table::meta) index(key, value);
  below().put(where, key, value);
}

void undo_log::erase(table where, std::string_view key) {
  if (logs(where)) log(where, key);
  if (where == table::bodies && logs(table::objects)) log_body(key);
  if (const auto by_key = where == table::meta ? index_row(key) : std::nullopt)
    below().erase(where, *by_key);
  below().erase(where, key);
}

}  // namespace dunlin::machine
