#include "actors/partition/files/contents.hpp"

#include "runtime/observe/planted.hpp"

#include <algorithm>

namespace dunlin::files {

namespace {

constexpr int patches_max = 32;
constexpr std::uint64_t cell_body_bytes_max = 128U << 10U, cell_stored_bytes_max = 3 * cell_bytes;
constexpr int log_writes_min = 16;
constexpr std::uint32_t log_doublings_max = 4;

using slice = Cell::Slice;

std::uint32_t end_of(const slice& one) { return one.offset() + one.length(); }

std::uint64_t length_of(const NewSegment& data) {
  auto length = data.body().bytes().size();
  for (const auto& run : data.pages().runs())
    length += run.length();
  return length;
}

std::uint64_t covered_bytes(const Cell& cell) {
  std::vector<std::pair<std::uint32_t, std::uint32_t>> spans;
  spans.reserve(cell.slices_size());
  for (const auto& one : cell.slices())
    spans.emplace_back(one.offset(), end_of(one));
  std::ranges::sort(spans);
  std::uint32_t sum = 0, reached = 0;
  for (const auto& [begin, end] : spans) {
    if (end > reached) sum += end - std::max(begin, reached);
    reached = std::max(reached, end);
  }
  return sum;
}

bool is_crowded(const Cell& cell) {
  std::uint64_t stored = 0, bodies = 0;
  for (const auto& one : cell.slices()) {
    stored += one.length();
    if ((one.segment() & paged_bit) == 0) bodies += one.length();
  }
  return cell.slices_size() > 1 + patches_max || bodies > cell_body_bytes_max ||
         stored > cell_stored_bytes_max;
}

std::uint64_t add_segment(transaction& tx, const NewSegment& data, std::uint64_t slices) {
  require(data.has_body() != data.has_pages(), ERR_INVAL);
  const auto id = data.has_body() ? tx.next_tick() : data.id();
  // A random id that is taken already makes the writer draw another one.
  require(data.has_body() || ((id & paged_bit) != 0 && !tx.get(rows::segment / id)), ERR_FENCED);
  Segment segment;
  segment.set_slices(static_cast<std::uint32_t>(slices));
  if (data.has_body()) *segment.mutable_body() = data.body();
  tx.put(rows::segment / id, segment, data.pages());
  return id;
}

void release_segment(transaction& tx, std::uint64_t id) {
  v1::Layout pages;
  auto segment = tx.get(rows::segment / id, &pages);
  if (!segment || segment->slices() <= 1) return tx.erase(rows::segment / id);
  segment->set_slices(segment->slices() - 1);
  tx.put(rows::segment / id, *segment, pages);
}

/// Changes one cell, and keeps the counts of the inode and the segments right.
class cell_editor {
public:
  cell_editor(transaction& tx, Inode& file, std::uint64_t index)
      : cell(tx.get(rows::cell / file.number() / index).value_or(Cell())),
        tx_(tx),
        file_(file),
        index_(index),
        covered_(covered_bytes(cell)) {}

  void drop_if(const std::function<bool(const slice&)>& is_dead) {
    auto& all = *cell.mutable_slices();
    for (const auto& one : all)
      if (is_dead(one)) release_segment(tx_, one.segment());
    all.erase(std::remove_if(all.begin(), all.end(), is_dead), all.end());
  }

  void store() {
    file_.set_used(file_.used() - covered_ + covered_bytes(cell));
    const auto at = rows::cell / file_.number() / index_;
    if (cell.slices().empty()) return tx_.erase(at);
    tx_.put(at, cell);
  }

  Cell cell;

private:
  transaction& tx_;
  Inode& file_;
  std::uint64_t index_, covered_;
};

void cut_cell(transaction& tx, Inode& file, std::uint64_t index, std::uint32_t length) {
  cell_editor edit(tx, file, index);
  edit.drop_if([&](const slice& one) { return one.offset() >= length; });
  for (auto& one : *edit.cell.mutable_slices())
    if (!planted(bug::truncated_tail_kept))
      one.set_length(std::min(one.length(), length - one.offset()));
  edit.store();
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

void set_size(transaction& tx, Inode& file, std::uint64_t size) {
  require(size <= file_bytes_max, ERR_FBIG);
  require(size <= file.size() || !file.trimming(), ERR_TRIMMING);
  file.set_size(size);
  file.set_content_tick(tx.next_tick());
  *file.mutable_mtime() = tx.now();
}

/// Returns the bytes that it adds to the map.
std::size_t map_cell(const view& in, const Cell& cell, std::uint64_t start, Map& map) {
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
    auto segment = in.get(rows::segment / one->segment(), piece.mutable_pages());
    require(segment.has_value(), ERR_IO);  // a damaged backup was restored without it
    if (segment->has_body()) piece.mutable_body()->Swap(segment->mutable_body());
    bytes += piece.ByteSizeLong();
  }
  return bytes;
}

}  // namespace

void write_segment(transaction& tx, Inode& file, std::uint64_t offset, const NewSegment& data) {
  const auto length = length_of(data);
  require(length > 0 && length <= put_bytes_max, ERR_INVAL);
  require(offset <= file_bytes_max, ERR_FBIG);
  const auto end = offset + length, first = offset / cell_bytes, last = (end - 1) / cell_bytes;
  set_size(tx, file, std::max(file.size(), end));
  slice added;
  added.set_segment(add_segment(tx, data, last - first + 1));
  added.set_tick(file.content_tick());
  for (auto index = first; index <= last; ++index) {
    place_slice(added, index, offset, end);
    cell_editor edit(tx, file, index);
    edit.drop_if([&](const slice& one) {
      return added.offset() <= one.offset() && end_of(one) <= end_of(added);
    });
    *edit.cell.add_slices() = added;
    if (is_crowded(edit.cell)) throw crowded_cell{index};
    edit.store();
  }
  if (length >= cell_bytes) log_write(tx, file, first, last);
}

Error fold(transaction& tx, Inode& file, const Command::Fold& wish, const NewSegment& data) {
  const auto end = wish.offset() + length_of(data);
  const auto first = wish.offset() / cell_bytes, last = (end - 1) / cell_bytes;
  require(end > wish.offset() && last - first < folded_cells_max, ERR_INVAL);
  if (!has_only_patches_since(tx, file, wish.read_tick(), first, last)) return ERR_PRECONDITION;
  slice base;
  base.set_segment(add_segment(tx, data, last - first + 1));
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

bool is_unchanged(const view& in, const Inode& file, std::uint64_t cell, std::uint64_t since) {
  if (since == 0 || file.change() > since) return false;
  // A fold replaces segments without changing the file.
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

void trim(transaction& tx, Inode& file) {
  const auto first = (file.size() + cell_bytes - 1) / cell_bytes;
  const auto cells = tx.scan(rows::cell / file.number(), batch_rows + 1, keys::number(first));
  auto next = cells.begin();
  for (; next != cells.end() && tx.size() < batch_rows; ++next)
    cut_cell(tx, file, next->number(), 0);
  file.set_trimming(next != cells.end());
  if (file.trimming()) tx.put(rows::chore / file.number(), {});
}

Map map_of(const view& in, const Inode& file, const Query::Span& span) {
  Map map;
  map.set_tick(in.last_tick());
  map.set_begin(span.at_end() ? file.size() - std::min(span.length(), file.size())
                              : std::min(span.offset(), file.size()));
  map.set_end(map.begin() +
              std::min({span.length(), file.size() - map.begin(), batch_rows * cell_bytes}));
  if (map.begin() == map.end()) return map;
  const auto first = map.begin() / cell_bytes, last = (map.end() - 1) / cell_bytes;
  std::size_t bytes = 0;
  for (const auto& one :
       in.scan(rows::cell / file.number(), last - first + 1, keys::number(first))) {
    const auto start = one.number() * cell_bytes;
    if (bytes > machine::reply_bytes_max && one.number() > first + 1)
      map.set_end(std::min(map.end(), start));
    if (start >= map.end()) break;
    bytes += map_cell(in, one.value, start, map);
  }
  return map;
}

}  // namespace dunlin::files
