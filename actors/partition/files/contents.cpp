#include "actors/partition/files/contents.hpp"

#include "actors/partition/files/cell_editor.hpp"
#include "actors/partition/machine/bucket_sums.hpp"
#include "runtime/disk/crc32c.hpp"
#include "runtime/files/crowding.hpp"
#include "runtime/observe/planted.hpp"

#include <algorithm>

namespace dunlin::files {

namespace {

constexpr std::uint32_t log_doublings_max = 4;

using slice = Cell::Slice;

auto sorted_spans(const Cell& cell) {
  std::vector<std::pair<std::uint32_t, std::uint32_t>> spans;
  spans.reserve(cell.slices_size());
  for (const auto& one : cell.slices())
    spans.emplace_back(one.offset(), end_of(one));
  std::ranges::sort(spans);
  return spans;
}

void require_room_in(const transaction& tx, const Cell& cell, std::uint64_t index) {
  const auto patches = tx.tuning().patches();
  if (tx.has_rules_of_22() ? is_overfull(cell, patches) : is_overfull_without_packs(cell, patches))
    throw crowded_cell{index};
}

void cut_cell(transaction& tx, Inode& file, std::uint64_t index, std::uint32_t length) {
  cell_editor edit(tx, file, index);
  edit.drop_if([&](const slice& one) { return one.offset() >= length; });
  for (auto& one : *edit.cell.mutable_slices())
    if (!planted(bug::truncated_tail_kept))
      one.set_length(std::min(one.length(), length - one.offset()));
  edit.store();
}

bool has_write_since(const WriteLog& log, std::uint64_t tick, std::uint64_t first,
                     std::uint64_t last) {
  return std::ranges::any_of(log.writes(), [&](const WriteLog::Write& one) {
    return one.tick() > tick && one.first_cell() <= last && first <= one.last_cell();
  });
}

/// A log that was too short to tell grows.
bool has_only_patches_since(transaction& tx, const Inode& file, std::uint64_t tick,
                            std::uint64_t first, std::uint64_t last) {
  auto log = tx.get(rows::write_log / file.number()).value_or(WriteLog());
  if (log.floor() > tick && !planted(bug::write_log_floor_ignored)) {
    log.set_doublings(std::min(log.doublings() + 1, log_doublings_max));
    tx.put(rows::write_log / file.number(), log);
    return false;
  }
  return !has_write_since(log, tick, first, last);
}

/// Makes the slice cover one cell's part of a segment that spans these bytes of the file.
void place_slice(slice& one, std::uint64_t index, std::uint64_t offset, std::uint64_t end) {
  const auto begin = std::max(offset, index * cell_bytes);
  one.set_offset(static_cast<std::uint32_t>(begin % cell_bytes));
  one.set_length(static_cast<std::uint32_t>(std::min(end, (index + 1) * cell_bytes) - begin));
  one.set_segment_offset(begin - offset);
}

/// Holes cost nothing, so a few thousand files could make the sums of a bucket wrap around. Small
/// steps would take too long for that, and are spared the look at the sums.
void require_room_in_sums(transaction& tx, const Inode& file, std::uint64_t size) {
  constexpr std::uint64_t unchecked_growth_max = 64 * cell_bytes;
  if (size <= file.size() + unchecked_growth_max || !tx.has_rules_of_22()) return;
  // The file's partition must decide. The plan of an OPEN still has to visit others afterwards.
  if (!tx.command().has_open()) tx.source().claim(rows::cell / file.number());
  if (tx.source().is_plan()) return;
  require(tx.source().here().has(shard_of(file.number())), ERR_FBIG);
  const auto summed = tx.stored().partition().sums->of(tx.stored().bucket_id()).bytes();
  require(summed <= partition_file_bytes_max - (size - file.size()), ERR_NOSPC);
}

void set_size(transaction& tx, Inode& file, std::uint64_t size) {
  const auto most = tx.has_rules_of_22() ? file_bytes_max : former_file_bytes_max;
  require(size <= most, ERR_FBIG);
  require_room_in_sums(tx, file, size);
  require(size <= file.size() || !file.trimming(), ERR_TRIMMING);
  file.set_size(size);
  file.set_content_tick(tx.next_tick());
  *file.mutable_mtime() = tx.now_after(file.ctime());
}

/// Leaves out the tail that a hole or a truncation has cut off. A damaged body stays damaged.
void shorten_body(v1::SmallBody& body, std::uint64_t length) {
  if (length >= body.bytes().size()) return;
  const auto is_intact = crc32c(body.bytes()) == body.crc32c();
  body.mutable_bytes()->resize(length);
  const auto sum = crc32c(body.bytes());
  body.set_crc32c(is_intact ? sum : ~sum);
}

/// Returns the bytes that it adds to the map.
std::size_t map_cell(const view& in, const Inode& file, const Cell& cell, std::uint64_t start,
                     Map& map) {
  const auto begin = std::max(start, map.begin()), end = std::min(start + cell_bytes, map.end());
  auto lowest = cell.slices().begin();
  for (auto one = lowest; one != cell.slices().end(); ++one)
    if (start + one->offset() <= begin && end <= start + end_of(*one)) lowest = one;
  std::size_t bytes = 0;
  for (auto one = lowest; one != cell.slices().end(); ++one) {
    if (start + end_of(*one) <= begin || end <= start + one->offset()) continue;
    auto& piece = *map.add_pieces();
    piece.set_offset(start + one->offset());
    piece.set_length(one->length());
    piece.set_segment_offset(one->segment_offset());
    if (in.has_rules_of_22()) piece.set_segment(one->segment());
    v1::ModuleRecord record;
    auto segment = in.get(rows::segment.beside(file.number()) / one->segment(), &record);
    piece.mutable_pages()->Swap(record.mutable_pages());
    piece.mutable_pages()->clear_loan();
    require(segment.has_value(), ERR_IO);  // a damaged backup was restored without it
    if (segment->has_body()) {
      piece.mutable_body()->Swap(segment->mutable_body());
      shorten_body(*piece.mutable_body(), one->segment_offset() + one->length());
    }
    if (segment->has_cipher()) piece.mutable_cipher()->Swap(segment->mutable_cipher());
    bytes += piece.ByteSizeLong();
  }
  return bytes;
}

}  // namespace

std::vector<std::uint64_t> write_segment(transaction& tx, Inode& file, std::uint64_t offset,
                                         const NewSegment& data) {
  const auto length = length_of(data);
  require(length > 0 && length <= put_bytes_max, ERR_INVAL);
  require(offset <= file_bytes_max, ERR_FBIG);
  const auto end = offset + length, first = offset / cell_bytes, last = (end - 1) / cell_bytes;
  set_size(tx, file, std::max(file.size(), end));
  if (file.used() == 0 || file.content_key() != 0)
    file.set_content_key(data.cipher().content_key());
  slice added;
  added.set_segment(add_segment(tx, file, data, last - first + 1));
  added.set_tick(file.content_tick());
  std::vector<std::uint64_t> crowded;
  for (auto index = first; index <= last; ++index) {
    place_slice(added, index, offset, end);
    cell_editor edit(tx, file, index);
    edit.drop_if([&](const slice& one) {
      return added.offset() <= one.offset() && end_of(one) <= end_of(added);
    });
    *edit.cell.add_slices() = added;
    require_room_in(tx, edit.cell, index);
    if (tx.has_rules_of_22() && work_for(edit.cell, tx.tuning().patches()) != cell_work::none)
      crowded.push_back(index);
    edit.store();
  }
  if (length >= cell_bytes) log_write(tx, file, first, last);
  return crowded;
}

Error fold(transaction& tx, Inode& file, const Command::Fold& wish, const NewSegment& data) {
  const auto end = wish.offset() + length_of(data);
  const auto first = wish.offset() / cell_bytes, last = (end - 1) / cell_bytes;
  require(end > wish.offset() && last - first < folded_cells_max, ERR_INVAL);
  if (!has_only_patches_since(tx, file, wish.read_tick(), first, last)) return ERR_PRECONDITION;
  if (!data.has_cipher()) file.clear_content_key();
  slice base;
  base.set_segment(add_segment(tx, file, data, last - first + 1));
  base.set_tick(wish.read_tick());
  for (auto index = first; index <= last; ++index) {
    place_slice(base, index, wish.offset(), end);
    cell_editor edit(tx, file, index);
    edit.drop_if([&](const slice& one) {
      return one.tick() <= wish.read_tick() || planted(bug::fold_drops_later_patches);
    });
    auto& all = *edit.cell.mutable_slices();
    *all.Add() = base;
    std::rotate(all.begin(), all.end() - 1, all.end());
    edit.store();
  }
  log_write(tx, file, first, last);
  return OK;
}

void recode_segment(transaction& tx, const Command& command) {
  require(command.data_size() == 1, ERR_INVAL);
  const auto& data = command.data(0);
  const auto at = rows::segment.beside(command.inode()) / data.id();
  v1::ModuleRecord record;
  const auto segment = tx.get(at, &record);
  NewSegment former;
  *former.mutable_pages() = command.recode().from();
  require(segment && record.pages().SerializeAsString() == former.pages().SerializeAsString(),
          ERR_PRECONDITION);
  require(data.has_pages() && length_of(data) == length_of(former), ERR_INVAL);
  if (record.has_lender())
    tx.put(rows::debt / command.inode() / data.id(),
           loan_of(record.lender(), record.pages(), data.id()));
  record.clear_lender();
  *record.mutable_pages() = data.pages();
  tx.put(at, *segment, record);
  // A segment does not know its file, so all cached maps of the shard become outdated.
  WriteLog note;
  note.set_floor(tx.next_tick());
  tx.put(rows::recoded.beside(command.inode()), note);
}

bool is_unchanged(const view& in, const Inode& file, std::uint64_t cell, std::uint64_t since) {
  if (since == 0 || file.change() > since) return false;
  if (in.get(rows::recoded.beside(file.number())).value_or(WriteLog()).floor() > since)
    return false;
  // A fold or a pack replaces segments without changing the file.
  const auto log = in.get(rows::write_log / file.number()).value_or(WriteLog());
  return log.floor() <= since && !has_write_since(log, since, cell, cell);
}

void resize(transaction& tx, Inode& file, std::uint64_t size) {
  const auto shrinks = size < file.size();
  set_size(tx, file, size);
  if (!shrinks) return;
  if (!planted(bug::truncation_not_logged)) log_write(tx, file, size / cell_bytes, UINT64_MAX);
  cut_cell(tx, file, size / cell_bytes, static_cast<std::uint32_t>(size % cell_bytes));
  trim(tx, file);
}

void punch_cell(transaction& tx, Inode& file, std::uint64_t index, std::uint64_t offset,
                std::uint64_t end) {
  slice hole;
  place_slice(hole, index, offset, end);
  cell_editor edit(tx, file, index);
  const auto before = std::exchange(edit.cell, {});
  for (const auto& one : before.slices()) {
    const auto kept = edit.cell.slices_size();
    if (one.offset() < hole.offset())
      (*edit.cell.add_slices() = one)
          .set_length(std::min(one.length(), hole.offset() - one.offset()));
    if (end_of(one) > end_of(hole)) {
      auto& tail = *edit.cell.add_slices() = one;
      tail.set_offset(std::max(one.offset(), end_of(hole)));
      tail.set_length(end_of(one) - tail.offset());
      tail.set_segment_offset(one.segment_offset() + tail.offset() - one.offset());
    }
    if (const auto step = edit.cell.slices_size() - kept - 1; step != 0)
      count_slices(tx, file, one.segment(), step);
  }
  require_room_in(tx, edit.cell, index);
  edit.store();
}

bool punch_hole(transaction& tx, Inode& file, const Range& bytes) {
  if (bytes.first() >= file.size() || bytes.last() < bytes.first()) return true;
  const auto end = std::min(bytes.last(), file.size() - 1) + 1;
  const auto first = bytes.first() / cell_bytes, last = (end - 1) / cell_bytes;
  set_size(tx, file, file.size());
  log_write(tx, file, first, last);
  const auto cells = std::min(last - first + 1, batch_rows + 1);
  for (const auto& one : tx.scan(rows::cell / file.number(), cells, keys::number(first))) {
    if (one.number() > last) break;
    if (tx.size() >= batch_rows) return false;
    punch_cell(tx, file, one.number(), bytes.first(), end);
  }
  return true;
}

void seek(const view& in, const Inode& file, const Query::Seek& wish, Reply& reply) {
  require(wish.offset() < file.size(), ERR_NXIO);
  if (file.used() == file.size() && !file.trimming())
    return reply.set_offset(wish.hole() ? file.size() : wish.offset());
  const auto cells = in.scan(rows::cell / file.number(), wish.hole() ? batch_rows / 8 : 2,
                             keys::number(wish.offset() / cell_bytes));
  reply.set_offset(wish.offset());
  for (const auto& one : cells)
    for (const auto& [begin, end] : sorted_spans(one.value)) {
      const auto start = one.number() * cell_bytes;
      if (start + end <= reply.offset() || start >= file.size()) continue;
      if (!wish.hole()) return reply.set_offset(std::max(start + begin, wish.offset()));
      if (start + begin > reply.offset()) return;
      reply.set_offset(start + end);
    }
  require(wish.hole(), ERR_NXIO);
  reply.set_more(reply.offset() > wish.offset() && reply.offset() < file.size());
}

void trim(transaction& tx, Inode& file) {
  const auto first = (file.size() + cell_bytes - 1) / cell_bytes;
  const auto cells = tx.scan(rows::cell / file.number(), batch_rows + 1, keys::number(first));
  auto next = cells.begin();
  for (; next != cells.end() && tx.size() < batch_rows; ++next)
    cut_cell(tx, file, next->number(), 0);
  file.set_trimming(next != cells.end());
  if (file.trimming()) tx.put(rows::chore_of(file.number()), {});
}

Map map_of(const view& in, const Inode& file, const Query::Span& span) {
  Map map;
  map.set_tick(in.last_tick());
  map.set_stream(file.number() ^ file.content_tick() << 24U);
  map.set_size(file.size());
  map.set_begin(span.at_end() ? file.size() - std::min(span.length(), file.size())
                              : std::min(span.offset(), file.size()));
  map.set_end(map.begin() + std::min(span.length(), file.size() - map.begin()));
  if (map.begin() == map.end()) return map;
  const auto first = map.begin() / cell_bytes, last = (map.end() - 1) / cell_bytes;
  std::size_t bytes = 0, cells = 0;
  for (const auto& one :
       in.scan(rows::cell / file.number(), std::min(last - first + 1, batch_rows + 1),
               keys::number(first), keys::number(last + 1))) {
    const auto start = one.number() * cell_bytes;
    if (++cells > batch_rows || (bytes > machine::reply_bytes_max && one.number() > first + 1))
      map.set_end(std::min(map.end(), start));
    if (start >= map.end()) break;
    bytes += map_cell(in, file, one.value, start, map);
  }
  return map;
}

}  // namespace dunlin::files
