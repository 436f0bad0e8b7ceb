#include "actors/partition/files/piece.hpp"
#include "actors/partition/machine/loans.hpp"
#include "actors/partition/replication/operations.hpp"

namespace dunlin::replication {
namespace {

using namespace machine;

/// Clients of the partition wait behind each batch.
constexpr std::size_t batch_rows_max = 250, batch_bytes_max = 1U << 20U;

/// Returns how many parts went with the row.
std::uint64_t erase_with_pages(context& at, const std::string& bucket_id, table where,
                               const std::string& row) {
  const auto tail = keys::read_tail(row).value();
  std::uint64_t parts = 0;
  if (where == table::objects) {
    const current_object version{row, at.get<v1::ObjectRecord>(where, row).value()};
    parts = version.record.parts_size();
    drop_version(at, {bucket_id, tail.key}, version);
  } else if (where == table::uploads) {
    parts = count_parts(at, row, part_number_max);
    bury_parts(at, item_of(bucket_id, tail.key, tail.rest), nullptr);
    at.store.erase(where, row);
  } else if (where == loan_table) {
    end_loan(at, bucket_id, tail.key, std::string(tail.rest), false);
  } else {
    module_writer(at, bucket_id, tail.key).erase(where, tail.rest);
  }
  return parts;
}

bool erase_some(context& at, const std::string& bucket_id, table where) {
  const auto rows = next_rows(at, where, bucket_id);
  for (std::uint64_t parts = 0; const auto& one : rows)
    if (parts < part_rows_per_command) parts += erase_with_pages(at, bucket_id, where, one.first);
  return !rows.empty();
}

bool erase_lane(context& at, const std::string& bucket_id, std::string_view lane) {
  const auto prefix = age_prefix(bucket_id, lane);
  std::vector<std::string> rows;
  each(at.store, pending_index, prefix, [&](std::string_view key, auto) {
    auto row = keys::bucket(bucket_id).append(key.substr(prefix.size() + 8));
    if (lies_in(at.own_range(), row)) rows.push_back(std::move(row));
    return rows.size() < batch_rows_max;
  });
  for (const auto& row : rows)
    at.store.erase(pending_table, row);
  return !rows.empty();
}

}  // namespace

stored_rows next_rows(const context& at, table where, const std::string& bucket_id,
                      const std::string& from) {
  stored_rows rows;
  std::size_t bytes = 0;
  const auto bucket = keys::bucket(bucket_id);
  at.store.scan(where, std::max({bucket, from, first_row(at.own_range(), where)}),
                [&](std::string_view row, std::string_view value) {
                  if (!row.starts_with(bucket) || !lies_in(at.own_range(), row)) return false;
                  rows.emplace_back(row, value);
                  bytes += value.size();
                  return rows.size() < batch_rows_max && bytes < batch_bytes_max;
                });
  return rows;
}

// Each table is walked through all pieces before the next, so a merge cannot hide rows.
void mark_rows(context& at, const std::string& bucket_id, const v1::RowPlace& from,
               PieceReply& reply) {
  auto& next = *reply.mutable_cursor();
  if (const auto* spec = find_table(from.table()); spec && is_shipped(spec->id))
    for (const auto& [row, value] : next_rows(at, spec->id, bucket_id, from.key())) {
      queue_for_standby(at, bucket_id, {spec->id, row, value, value});
      next.set_table(from.table());
      next.set_key(row + '\0');
      reply.set_more(true);
    }
  for (const auto& spec : catalog())
    if (next.table() == 0 && spec.number() > from.table() && is_shipped(spec.id))
      next.set_table(spec.number());
}

bool erase_rows(context& at, const std::string& bucket_id, PieceCommand::Erase what) {
  if (what == PieceCommand::STAGED) return unstage_rows(at, bucket_id, false);
  if (what == PieceCommand::HOLDS)
    return erase_some(at, bucket_id, files::tables::lock_index) ||
           erase_some(at, bucket_id, files::tables::holds);
  at.store.erase(pending_index, cut_row(bucket_id));
  at.store.erase(pending_index, recovery_row(bucket_id));
  if (what == PieceCommand::PENDING)
    return erase_lane(at, bucket_id, object_lane) || erase_lane(at, bucket_id, file_lane) ||
           erase_lane(at, bucket_id, staged_lane);
  return unstage_rows(at, bucket_id, false) ||
         std::ranges::any_of(catalog(), [&](const table_spec& spec) {
           const auto is_erased = (is_shipped(spec.id) && spec.id != table::parts) ||
                                  spec.id == files::tables::holds ||
                                  spec.id == files::tables::lock_index || spec.id == loan_table ||
                                  spec.id == pending_table;
           return is_erased && erase_some(at, bucket_id, spec.id);
         });
}

}  // namespace dunlin::replication
