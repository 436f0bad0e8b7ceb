#include "actors/partition/machine/bodies.hpp"
#include "actors/partition/replication/operations.hpp"
#include "runtime/observe/planted.hpp"
#include "runtime/observe/reached.hpp"

namespace dunlin::replication {
namespace {

using namespace machine;

constexpr std::size_t parcel_entries_max = 64, parcel_bytes_max = 64U << 10U, file_rows_max = 500;
/// A receipt follows after about so many bytes of pages, so an outage repeats little.
constexpr std::uint64_t paged_bytes_max = 64U << 20U;
/// During a split or a merge, the index also has rows of another piece.
constexpr std::size_t foreign_rows_max = 10'000;

struct aged_row {
  std::int64_t since_ms;
  std::string row;
  std::uint64_t bytes;
};
struct aged_page {
  std::vector<aged_row> rows;
  std::string next;  ///< empty: the lane ends here
};

aged_page by_age(const context& at, const std::string& bucket_id, std::string_view lane,
                 const std::string& from, std::size_t rows_max) {
  aged_page page;
  const auto prefix = age_prefix(bucket_id, lane), bucket = keys::bucket(bucket_id);
  std::size_t seen = 0;
  at.store.scan(pending_index, prefix + from, [&](std::string_view key, std::string_view bytes) {
    if (!key.starts_with(prefix)) return false;
    key.remove_prefix(prefix.size());
    if (page.rows.size() == rows_max || seen++ == foreign_rows_max)
      page.next = key;
    else if (auto row = bucket + std::string(key.substr(8)); lies_in(at.own_range(), row))
      page.rows.push_back({static_cast<std::int64_t>(keys::read_number(key.substr(0, 8))),
                           std::move(row), keys::read_number(bytes)});
    return page.next.empty();
  });
  return page;
}

/// No pending change of the lane is older. It returns 0 if there is none.
std::int64_t oldest_in(const context& at, const std::string& bucket_id, std::string_view lane) {
  const auto page = by_age(at, bucket_id, lane, {}, 1);
  if (!page.rows.empty()) return std::max<std::int64_t>(at.believed(page.rows[0].since_ms), 1);
  return page.next.empty() ? 0
                           : static_cast<std::int64_t>(keys::read_number(page.next.substr(0, 8)));
}

void take_pages(Entry& entry, v1::Layout* released) {
  if (released) released->clear_loan();
  entry.set_allocated_pages(released);
  for (const auto& run : entry.pages().runs())
    entry.set_length(entry.length() + run.length());
}

Entry bare_entry(const context& at, const pending_name& name, const Pending& pending) {
  Entry entry;
  entry.set_kind(name.kind);
  entry.set_id(name.id);
  entry.set_tick(pending.tick());
  entry.set_valid_ms(at.state.leader_time_ms());
  entry.set_is_new(pending.is_new());
  return entry;
}

/// Returns nothing if the version's body is damaged on this replica.
std::optional<Entry> read_entry(const context& at, const pending_name& name,
                                const Pending& pending) {
  auto entry = bare_entry(at, name, pending);
  const auto row = keys::object_key(name.bucket_id, name.key) + name.id;
  if (auto upload =
          name.kind == UPLOAD ? at.get<v1::UploadRecord>(table::uploads, row) : std::nullopt)
    *entry.mutable_upload() = std::move(*upload);
  if (auto part = name.kind == PART ? at.get<v1::PartRecord>(table::parts, row) : std::nullopt) {
    take_pages(entry, part->release_layout());
    *entry.mutable_part() = std::move(*part);
  }
  const object_name object{name.bucket_id, name.key};
  if (auto found =
          name.kind == VERSION ? find_version(at, object, version_in(name.id)) : std::nullopt) {
    if (!load_body(at, *found)) return std::nullopt;
    entry.set_is_newest(!is_standby_lane(name.lane) && find_newest(at, object)->row == found->row);
    take_pages(entry, found->record.release_layout());
    found->record.set_place(place_of(found->record));
    *entry.mutable_version() = std::move(found->record);
  }
  return entry;
}

// The rows are read in the order of their kinds, so no removal overtakes a write of its key.
std::optional<Parcel> read_parcel(const context& at, const pending_name& of) {
  stored_rows rows;
  each(at.store, pending_table, of.prefix(), [&](std::string_view row, std::string_view value) {
    rows.emplace_back(row, value);
    return rows.size() < parcel_entries_max;
  });
  if (planted(bug::removal_shipped_first) && rows.size() > 1 &&
      pending_name::of_row(rows.back().first).kind == NO_VERSION)
    rows.erase(rows.begin(), rows.end() - 1);
  Parcel parcel;
  parcel.set_key(of.key);
  std::uint64_t bytes = 0, paged = 0;
  for (const auto& [row, value] : rows) {
    auto entry = read_entry(at, pending_name::of_row(row), pending_in(value));
    if (!entry) return std::nullopt;
    bytes += entry->ByteSizeLong();
    paged += entry->length();
    if (!parcel.entries().empty() && (bytes > parcel_bytes_max || paged > paged_bytes_max)) break;
    *parcel.add_entries() = std::move(*entry);
  }
  return parcel;
}

Entry read_file_row(const context& at, const pending_name& name, std::int64_t cut_ms,
                    PieceReply& reply) {
  const auto pending = find_pending(at, name).value_or(Pending());
  const auto& kept = pending.kept();
  auto entry = bare_entry(at, name, pending);
  const auto is_newer = pending.last_ms() > cut_ms && !planted(bug::files_shipped_without_cut);
  if (is_newer && kept.from_ms() <= cut_ms && cut_ms < kept.until_ms()) {
    DUNLIN_REACHED("replication.kept_row_shipped");
    entry.set_tick(kept.tick());
    entry.set_valid_ms(kept.until_ms());
    if (kept.has_row()) *entry.mutable_row() = kept.row();
  } else {
    if (is_newer) reply.set_missed_cut(true);
    if (auto row = module_reader(at, name.bucket_id, name.key)
                       .get(static_cast<table>(name.id[0]), name.id.substr(1)))
      *entry.mutable_row() = std::move(*row);
  }
  if (!entry.has_row()) return entry;
  entry.mutable_row()->clear_lender();
  take_pages(entry, entry.mutable_row()->release_pages());
  return entry;
}

void add_parcel(PieceReply& reply, const std::string& key, Entry entry) {
  auto& parcel = *reply.add_parcels();
  parcel.set_key(key);
  *parcel.add_entries() = std::move(entry);
}

}  // namespace

void survey(const context& at, const std::string& bucket_id, PieceReply& reply) {
  const auto prefix = lag_prefix(bucket_id);
  std::vector<Lag> all;
  each(at.store, pending_index, prefix, [&](std::string_view row, std::string_view value) {
    all.emplace_back(context::parse<Lag>(value)).set_lane(std::string(row.substr(prefix.size())));
    return all.size() < items_max;
  });
  for (auto& one : all) {
    one.set_oldest_ms(oldest_in(at, bucket_id, one.lane()));
    if (one.oldest_ms() != 0) *reply.add_lags() = std::move(one);
  }
  reply.set_recovered(at.store.get(pending_index, recovery_row(bucket_id)).has_value());
}

void list_due(const context& at, const std::string& bucket_id, const PieceQuery& query,
              PieceReply& reply) {
  const auto page = by_age(at, bucket_id, query.lane(), query.list_after(), items_max / 2);
  for (const auto& one : page.rows) {
    auto& due = *reply.add_due();
    due.set_key(pending_name::of_row(one.row).key);
    due.set_bytes(one.bytes);
  }
  reply.mutable_cursor()->set_key(page.next);
}

void fetch_keys(const context& at, const std::string& bucket_id, const PieceQuery& query,
                PieceReply& reply) {
  std::size_t bytes = 0;
  for (const auto& key : query.fetch().all()) {
    if (bytes > reply_bytes_max || at.owns(bucket_id, key) != status::OK) continue;
    auto parcel = read_parcel(at, {bucket_id, key, query.lane()});
    if (!parcel) reply.add_damaged_keys(key);
    if (!parcel || parcel->entries().empty()) continue;
    bytes += parcel->ByteSizeLong();
    *reply.add_parcels() = std::move(*parcel);
  }
}

void fetch_files(const context& at, const std::string& bucket_id, std::int64_t cut_ms,
                 PieceReply& reply) {
  // The rows that a wrong clock has stamped would never become due.
  auto page =
      by_age(at, bucket_id, file_lane, keys::number(at.state.leader_time_ms() + 1), file_rows_max);
  const auto are_misdated = !page.rows.empty();
  if (!are_misdated) page = by_age(at, bucket_id, file_lane, {}, file_rows_max);
  std::uint64_t bytes = 0, paged = 0;
  for (const auto& one : page.rows) {
    if (one.since_ms > cut_ms && !are_misdated) return;
    if (bytes > reply_bytes_max || paged > paged_bytes_max) return reply.set_more(true);
    const auto name = pending_name::of_row(one.row);
    auto entry = read_file_row(at, name, are_misdated ? -1 : cut_ms, reply);
    bytes += entry.ByteSizeLong();
    paged += entry.length();
    add_parcel(reply, name.key, std::move(entry));
  }
  reply.set_more(are_misdated || !page.next.empty());
}

void fetch_versions(const context& at, const std::string& bucket_id, const std::string& from,
                    PieceReply& reply) {
  std::size_t bytes = 0;
  for (const auto& [row, value] : next_rows(at, pending_table, bucket_id, from)) {
    if (bytes > reply_bytes_max) return;
    reply.set_more(true);
    reply.mutable_cursor()->set_key(row + '\0');
    const auto name = pending_name::of_row(row);
    if (name.lane != object_lane || (name.kind != VERSION && name.kind != NO_VERSION)) continue;
    auto entry = read_entry(at, name, pending_in(value));
    if (!entry) {
      reply.add_damaged_keys(name.key);
      continue;
    }
    entry->set_valid_ms(pending_in(value).last_ms());
    bytes += entry->ByteSizeLong() + name.key.size();
    add_parcel(reply, name.key, std::move(*entry));
  }
}

void find_awaited(const context& at, const std::string& bucket_id, const PieceQuery& query,
                  PieceReply& reply) {
  const auto is_awaited = [&](std::int64_t since_ms) {
    return since_ms != 0 && at.believed(since_ms) <= query.through_ms();
  };
  if (query.awaited().all().empty())
    reply.set_more(is_awaited(oldest_in(at, bucket_id, file_lane)) ||
                   is_awaited(oldest_in(at, bucket_id, staged_lane)));
  for (const auto& key : query.awaited().all()) {
    auto is_left = at.owns(bucket_id, key) != status::OK;
    each(at.store, pending_table, pending_name{bucket_id, key, object_lane}.prefix(),
         [&](auto, std::string_view value) {
           is_left = is_left || is_awaited(pending_in(value).since_ms());
           return !is_left;
         });
    if (is_left) reply.add_due()->set_key(key);
  }
}

}  // namespace dunlin::replication
