#include "actors/partition/machine/catalog.hpp"
#include "actors/partition/machine/change_notes.hpp"
#include "actors/partition/machine/commands.hpp"
#include "actors/partition/machine/event_rows.hpp"
#include "actors/partition/machine/loans.hpp"
#include "actors/partition/machine/module_rows.hpp"
#include "actors/partition/machine/shares.hpp"
#include "runtime/observe/reached.hpp"

#include <algorithm>
#include <vector>

namespace dunlin::machine {

/// During a handover the table has rows of other pieces, too.
static void each_own(const context& at, table where, std::string_view bucket_id,
                     const std::function<bool(std::string_view row)>& visit) {
  const auto bucket = keys::bucket(bucket_id);
  at.store.scan(where, std::max(bucket, first_row(at.own_range(), where)),
                [&](std::string_view row, std::string_view) {
                  return row.starts_with(bucket) && lies_in(at.own_range(), row) && visit(row);
                });
}

bool has_objects(const context& at, std::string_view bucket_id) {
  bool found = false;
  for (const auto& spec : catalog())
    if (spec.keeps == keeps_bucket::yes)
      each_own(at, spec.id, bucket_id, [&](std::string_view) {
        found = true;
        return false;
      });
  return found;
}

/// Aborts open uploads of a sealed bucket, as many as one command may move; answers whether none is
/// left. S3 lets a bucket go that has open uploads.
static bool abort_uploads(context& at, const std::string& bucket_id) {
  std::vector<std::string> rows;
  bool all = true;
  std::uint64_t moved = 0;
  each_own(at, table::uploads, bucket_id, [&](std::string_view row) {
    // The second scan of the parts reads outside this visit: stores need not nest them.
    all = rows.size() < items_max;
    if (all) rows.emplace_back(row);
    return all;
  });
  if (!rows.empty()) DUNLIN_REACHED("machine.uploads_aborted_by_seal");
  for (const auto& row : rows) {
    if (moved >= part_rows_per_command) return false;
    const auto tail = keys::read_tail(row);
    if (!tail) throw store_error(ec::damaged, "an upload's key cannot be read");
    moved += count_parts(at, row, part_number_max);
    bury_parts(at, item_of(bucket_id, tail->key, tail->rest), nullptr);
    at.store.erase(table::uploads, row);
  }
  return all;
}

/// Erases a batch of the rows that modules have left in a sealed bucket. Returns whether that was
/// all.
static bool erase_module_rows(context& at, const std::string& bucket_id) {
  std::vector<std::pair<table, std::string>> rows;
  for (const auto& spec : catalog())
    if (spec.of_module() && spec.place == placed::by_key && spec.id != reservation_table &&
        spec.id != event_table && spec.id != share_table)
      each_own(at, spec.id, bucket_id, [&](std::string_view row) {
        rows.emplace_back(spec.id, row);
        return rows.size() < part_rows_per_command;
      });
  for (const auto& [where, row] : rows) {
    const auto tail = keys::read_tail(row);
    if (!tail) throw store_error(ec::damaged, "the key of a module's row cannot be read");
    if (where == loan_table) end_loan(at, bucket_id, tail->key, std::string(tail->rest), false);
    module_writer(at, bucket_id, tail->key).erase(where, tail->rest);
  }
  return rows.size() < part_rows_per_command;
}

/// Sealing may take several commands: TOO_MUCH_AT_ONCE says that the bucket is sealed and open
/// uploads are left; the caller repeats it until OK.
v1::CommandReply seal(context& at, const std::string& bucket_id) {
  const auto row = keys::bucket(bucket_id);
  if (has_objects(at, bucket_id)) return reply(status::BUCKET_NOT_EMPTY, at.state.tick());
  if (!at.sealed(bucket_id)) at.store.put(table::seals, row, keys::number(at.next_tick()));
  at.store.erase(table::settings, row);
  const bool done = abort_uploads(at, bucket_id) && erase_module_rows(at, bucket_id);
  return reply(done ? status::OK : status::TOO_MUCH_AT_ONCE, at.state.tick());
}

v1::CommandReply apply(context& at, const v1::SealBucket& command) {
  const auto& id = command.bucket_id();
  if (const auto code = at.owns(id); code != status::OK) return reply(code);
  if (!at.next_key(id).empty()) return reply(status::IN_PIECES);
  if (!command.unseal()) return seal(at, id);
  if (!at.sealed(id)) return reply(status::OK, at.state.tick());
  DUNLIN_REACHED("machine.bucket_unsealed");
  at.store.erase(table::seals, keys::bucket(id));
  return reply(status::OK, at.next_tick());
}

}  // namespace dunlin::machine
