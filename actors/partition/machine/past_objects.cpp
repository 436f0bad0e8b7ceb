#include "actors/partition/machine/past_objects.hpp"

#include "actors/partition/machine/history.hpp"
#include "actors/partition/machine/undo_log.hpp"

#include <map>
#include <ranges>

namespace dunlin::machine {

namespace {

/// A body is looked for behind so many changes of its object's tags or ACL.
constexpr int rewrites_max = 10'000;

struct row_change {
  std::int64_t time_ms = 0;
  std::string row;
  bool existed = false;

  std::string entry_row(table where) const {
    return undo_row(time_ms) + static_cast<char>(where) + row;
  }
  template <class Record>
  Record former(const context& at, table where) const {
    const auto entry = at.store.get(table::meta, entry_row(where)).value_or("");
    if (entry.empty()) throw store_error(ec::damaged, "an entry of the history is missing");
    return context::parse<Record>(entry.substr(1));
  }
};

/// Visits the later changes to the rows of a key or an upload, the oldest first.
void each_change(const context& at, table where, const std::string& rows, std::int64_t after_ms,
                 const std::function<bool(row_change)>& visit) {
  constexpr auto time_bytes = sizeof(std::uint64_t);
  const auto prefix = undo_index(where, rows);
  at.store.scan_prefix(
      table::meta, prefix, prefix + keys::number(after_ms + 1),
      [&](std::string_view row, std::string_view value) {
        row.remove_prefix(prefix.size());
        return visit({static_cast<std::int64_t>(keys::read_number(row.substr(0, time_bytes))),
                      rows + std::string(row.substr(time_bytes)), !value.empty()});
      });
}

/// The key must have changed.
std::int64_t last_change_ms(const context& at, const std::string& rows) {
  const auto prefix = undo_index(table::objects, rows);
  std::uint64_t time_ms = 0;
  at.store.scan_back(table::meta, keys::after_prefix(prefix), [&](std::string_view row, auto) {
    time_ms = keys::read_number(row.substr(prefix.size(), sizeof(time_ms)));
    return false;
  });
  return static_cast<std::int64_t>(time_ms);
}

/// Returns the first key from that row on that the history has changes of.
std::optional<std::string> next_changed(const context& at, const std::string& within,
                                        const std::string& from) {
  const auto lead = undo_index(table::objects, "");
  std::optional<keys::tail> found;
  at.store.scan(table::meta, lead + std::max(within, from), [&](std::string_view row, auto) {
    if (row.starts_with(lead + within)) found = keys::read_tail(row.substr(lead.size()));
    return false;
  });
  return found.transform([](const keys::tail& one) { return one.key; });
}

v1::ListedObject listed_state(const std::string& key, const std::optional<current_object>& held) {
  auto item = listed(key, held ? held->record : v1::ObjectRecord());
  item.set_delete_marker(!held);
  if (held) item.set_fingerprint(fingerprint_of(held->record));
  return item;
}

/// Returns whether the key's first object after that time is older than its row. It has then come
/// from a backup, maybe with its whole bucket, and the key may well have existed before.
bool has_arrived_later(const context& at, object_name name, std::int64_t time_ms) {
  each_change(at, table::objects, keys::object_key(name.bucket_id, name.key), time_ms,
              [&](const row_change& one) {
                time_ms = one.time_ms;
                return false;
              });
  const auto first = find_past(at, name, time_ms);
  return first && first->record.modified_ms() < time_ms;
}

}  // namespace

bool shows_past(const context& at, std::string_view bucket_id, std::int64_t time_ms) {
  const auto indexed_ms = at.state.history().indexed_ms();
  return history_reaches(at, time_ms) && indexed_ms != 0 && indexed_ms <= time_ms &&
         time_ms < INT64_MAX && rules_of(at, bucket_id).versioning() == v1::BucketRules::NEVER;
}

// A key has one row at a time, so the first change after that time has met the row of that time.
std::optional<current_object> find_past(const context& at, object_name name, std::int64_t time_ms) {
  std::optional<row_change> first, last;  // to that row
  std::int64_t reached_ms = 0;
  int seen = 0;
  each_change(
      at, table::objects, keys::object_key(name.bucket_id, name.key), time_ms, [&](row_change one) {
        const auto is_its = first ? one.row == first->row : one.existed;
        // All rows of the last millisecond were others, so the row has gone.
        if (reached_ms != 0 && one.time_ms != reached_ms && (!last || last->time_ms != reached_ms))
          return false;
        reached_ms = one.time_ms;
        if (is_its && !first) first = one;
        if (is_its) last = std::move(one);
        return !first || ++seen < rewrites_max;
      });
  if (reached_ms == 0) return find_newest(at, name);
  if (!first) return std::nullopt;
  const auto is_stored = at.store.get(table::objects, first->row).has_value();
  return current_object{is_stored ? first->row : last->entry_row(table::objects),
                        first->former<v1::ObjectRecord>(at, table::objects)};
}

std::vector<v1::PartRecord> past_parts(const context& at, const std::string& upload,
                                       std::int64_t time_ms) {
  std::map<std::string, v1::PartRecord> parts;
  each(at.store, table::parts, upload, [&](std::string_view row, std::string_view value) {
    parts.emplace(row, context::parse<v1::PartRecord>(value));
    return true;
  });
  std::map<std::string, row_change> firsts;
  each_change(at, table::parts, upload, time_ms, [&](const row_change& one) {
    firsts.emplace(one.row, one);
    return true;
  });
  for (const auto& [row, change] : firsts)
    if (change.existed)
      parts[row] = change.former<v1::PartRecord>(at, table::parts);
    else
      parts.erase(row);
  return {std::from_range, parts | std::views::values};
}

status::Status list_past_parts(const context& at, const v1::ListParts& query,
                               v1::QueryReply& reply) {
  if (!shows_past(at, query.bucket_id(), query.as_of_ms())) return status::NO_SUCH_UPLOAD;
  const auto upload = keys::upload(query.bucket_id(), query.key(), query.upload_id());
  for (std::size_t bytes = 0; auto& one : past_parts(at, upload, query.as_of_ms())) {
    if (one.number() <= query.after()) continue;
    reply.set_truncated(std::cmp_equal(reply.parts_size(), query.items_max()) ||
                        bytes > reply_bytes_max);
    if (reply.truncated()) break;
    bytes += one.ByteSizeLong();
    *reply.add_parts() = std::move(one);
  }
  return status::OK;
}

status::Status list_changes(const context& at, const v1::ListObjects& query,
                            const std::string& from, v1::QueryReply& reply) {
  const auto& bucket_id = query.bucket_id();
  const auto then_ms = query.changed_after_ms();
  if (!shows_past(at, bucket_id, then_ms)) return status::NO_SUCH_VERSION;
  const auto within = keys::key_prefix(bucket_id, query.prefix());
  const auto next_key = at.next_key(bucket_id);
  auto keys_left = std::min(query.items_max(), items_max) / 2;
  std::size_t bytes = 0;
  for (auto key = next_changed(at, within, from); key && (next_key.empty() || *key < next_key);) {
    reply.set_truncated(keys_left-- == 0 || bytes > reply_bytes_max);
    if (reply.truncated()) return status::OK;
    const auto rows = keys::object_key(bucket_id, *key);
    if (const auto changed_ms = last_change_ms(at, rows); changed_ms > then_ms) {
      (*reply.add_objects() = listed_state(*key, find_newest(at, {bucket_id, *key})))
          .set_modified_ms(changed_ms);
      auto& then = *reply.add_objects() =
          listed_state(*key, find_past(at, {bucket_id, *key}, then_ms));
      // It then has no fingerprint, which says that its past is unknown.
      if (then.delete_marker())
        then.set_delete_marker(!has_arrived_later(at, {bucket_id, *key}, then_ms));
      reply.set_next_after(*key);
      bytes += 2 * reply.objects().rbegin()->ByteSizeLong();
    }
    reply.set_resume_after(*key);
    key = next_changed(at, within, keys::after_prefix(rows));
  }
  if (next_key.starts_with(query.prefix())) reply.set_next_key(next_key);
  return status::OK;
}

}  // namespace dunlin::machine
