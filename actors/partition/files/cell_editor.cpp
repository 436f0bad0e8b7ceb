#include "actors/partition/files/cell_editor.hpp"

#include "actors/partition/machine/versions.hpp"
#include "runtime/files/crowding.hpp"

#include <algorithm>

namespace dunlin::files {

static constexpr int log_writes_min = 16;

static void require_cipher_if_due(const transaction& tx, const NewSegment& data) {
  if (data.has_cipher())
    return require(data.cipher().content_key() != 0 && !tx.command().has_rewrap(), ERR_INVAL);
  const auto rules = machine::rules_of(tx.stored().partition(), tx.stored().bucket_id());
  require(!rules.encrypted_files(), ERR_MUST_ENCRYPT);
}

std::uint64_t length_of(const NewSegment& data) {
  auto length = data.body().bytes().size();
  for (const auto& run : data.pages().runs())
    length += run.length();
  return length;
}

std::uint64_t add_segment(transaction& tx, const Inode& file, const NewSegment& data,
                          std::uint64_t slices) {
  require(data.has_body() != data.has_pages(), ERR_INVAL);
  require_cipher_if_due(tx, data);
  const auto id = data.has_body() ? tx.next_tick() : data.id();
  const auto at = rows::segment.beside(file.number()) / id;
  // A random id that is taken already makes the writer draw another one.
  require(data.has_body() || ((id & paged_bit) != 0 && !tx.get(at)), ERR_FENCED);
  Segment segment;
  segment.set_slices(static_cast<std::uint32_t>(slices));
  if (data.has_body()) *segment.mutable_body() = data.body();
  segment.set_storage_class(data.storage_class());
  if (data.has_cipher()) *segment.mutable_cipher() = data.cipher();
  v1::ModuleRecord record;
  if (!data.pages().runs().empty()) *record.mutable_pages() = data.pages();
  if (data.has_lender()) *record.mutable_lender() = data.lender();
  tx.put(at, segment, record);
  return id;
}

void count_slices(transaction& tx, const Inode& file, std::uint64_t id, int step) {
  const auto at = rows::segment.beside(file.number()) / id;
  v1::ModuleRecord record;
  auto segment = tx.get(at, &record);
  if (segment) segment->set_slices(segment->slices() + step);
  if (segment && segment->slices() > 0) return tx.put(at, *segment, record);
  tx.erase(at);
  if (record.has_lender())
    tx.put(rows::debt / file.number() / id, loan_of(record.lender(), record.pages(), id));
}

void log_write(transaction& tx, const Inode& file, std::uint64_t first, std::uint64_t last) {
  auto log = tx.get(rows::write_log / file.number()).value_or(WriteLog());
  auto& write = *log.add_writes();
  write.set_tick(tx.next_tick());
  write.set_first_cell(first);
  write.set_last_cell(last);
  if (log.writes_size() > log_writes_min << log.doublings()) {
    log.set_floor(log.writes(0).tick());
    log.mutable_writes()->DeleteSubrange(0, 1);
  }
  tx.put(rows::write_log / file.number(), log);
}

cell_editor::cell_editor(transaction& tx, Inode& file, std::uint64_t index)
    : cell(tx.get(rows::cell / file.number() / index).value_or(Cell())),
      tx_(tx),
      file_(file),
      index_(index),
      covered_(covered_bytes(cell)) {}

void cell_editor::drop_if(const std::function<bool(const Cell::Slice&)>& is_dead) {
  auto& all = *cell.mutable_slices();
  for (const auto& one : all)
    if (is_dead(one)) count_slices(tx_, file_, one.segment(), -1);
  all.erase(std::remove_if(all.begin(), all.end(), is_dead), all.end());
}

void cell_editor::store() {
  file_.set_used(file_.used() - covered_ + covered_bytes(cell));
  const auto at = rows::cell / file_.number() / index_;
  if (cell.slices().empty()) return tx_.erase(at);
  tx_.put(at, cell);
}

}  // namespace dunlin::files
