// Clones give a file the segments of another one (docs/decisions/0100).
#include "actors/partition/files/cell_editor.hpp"
#include "actors/partition/files/contents.hpp"
#include "actors/partition/machine/shares.hpp"
#include "actors/partition/machine/versions.hpp"
#include "runtime/files/crowding.hpp"
#include "runtime/observe/reached.hpp"

namespace dunlin::files {

namespace {

constexpr std::size_t cloned_cells_max = 256;
/// The row of a segment with a body costs as much as so many others.
constexpr std::size_t body_weight = 8;

using slices_by_cell = std::map<std::uint64_t, std::vector<Cell::Slice>>;

/// The first cells of a range, as many as one command may change.
struct cell_batch {
  cell_batch(const view& in, std::uint64_t file, std::uint64_t snapshot, std::uint64_t offset,
             std::uint64_t wanted)
      : length(wanted) {
    const auto at = rows::cell / file;
    const auto end_before = [&](std::string_view index) {
      length = std::min(length, (keys::read_number(index) * cell_bytes) - offset);
    };
    Read read;
    read.set_table(static_cast<std::uint32_t>(at.where));
    read.set_prefix(at.suffix);
    read.set_from(keys::number(offset / cell_bytes));
    read.set_rows_max(std::min<std::uint64_t>(cloned_cells_max + 1, (wanted / cell_bytes) + 2));
    if (auto rows_left = batch_rows; snapshot != 0)
      snapshot_reader{in.source().here().rows(at.shard), snapshot}.perform(
          read, keys::number(((offset + wanted) / cell_bytes) + 1), rows_left);
    else
      read = in.source().scan(at, read.from(), read.rows_max());
    if (read.has_resume()) end_before(std::string_view(read.resume()).substr(at.suffix.size()));
    for (std::size_t weight = 0; const auto& row : read.rows()) {
      if (weight >= batch_rows || cells.size() == cloned_cells_max) end_before(row.suffix());
      const auto index = keys::read_number(row.suffix());
      if (index * cell_bytes >= offset + length) break;
      cells[index] = machine::context::parse<Cell>(row.payload());
      for (const auto& one : cells[index].slices())
        weight += (one.segment() & paged_bit) != 0 ? 1 : body_weight;
    }
  }

  std::map<std::uint64_t, Cell> cells;
  std::uint64_t length;  ///< of the bytes that they cover
};

Inode source_of(const transaction& tx, const Command::Clone& order) {
  const auto& here = tx.source().here();
  require(here.has(shard_of(order.source())), ERR_UNSHARED);
  if (order.snapshot() == 0) return tx.inode(order.source());
  const auto& shard = here.rows(shard_of(order.source()));
  require(std::ranges::binary_search(epoch_list_in(shard).ids(), order.snapshot()), ERR_STALE);
  const auto row =
      snapshot_reader{shard, order.snapshot()}.get(tables::inodes, keys::number(order.source()));
  require(row.has_value(), ERR_STALE);
  return machine::context::parse<Inode>(row->payload());
}

/// Cuts the slices to the range, and moves them to their places in the clone.
slices_by_cell moved_slices(const cell_batch& from, const Command::Clone& order,
                            std::uint64_t length) {
  slices_by_cell all;
  for (const auto& [index, cell] : from.cells)
    for (const auto& one : cell.slices()) {
      const auto start = (index * cell_bytes) + one.offset();
      const auto end = std::min(start + one.length(), order.source_offset() + length);
      for (auto next = std::max(start, order.source_offset()); next < end;) {
        const auto place = next - order.source_offset() + order.offset();
        auto& moved = all[place / cell_bytes].emplace_back(one);
        moved.set_offset(place % cell_bytes);
        moved.set_length(std::min(end - next, cell_bytes - moved.offset()));
        moved.set_segment_offset(one.segment_offset() + next - start);
        next += moved.length();
      }
    }
  return all;
}

/// Returns the id under which the file's shard has the segment, with so many more slices.
std::uint64_t share_segment(transaction& tx, const Inode& file, std::uint64_t source,
                            std::uint64_t id, int slices) {
  const auto& at = tx.stored().partition();
  const auto& bucket_id = tx.stored().bucket_id();
  v1::ModuleRecord record;
  auto segment = tx.get(rows::segment.beside(source) / id, &record);
  require(segment.has_value(), ERR_IO);
  require(
      file.draft() || segment->has_cipher() || !machine::rules_of(at, bucket_id).encrypted_files(),
      ERR_UNSHARED);
  if (shard_of(source) == shard_of(file.number())) {
    count_slices(tx, file, id, slices);
    return id;
  }
  if (record.has_pages()) {
    const auto holder =
        record.has_lender()
            ? record.lender()
            : owner_of_row(segment_table, bucket_id, shard_key(shard_of(source)), keys::number(id));
    require(machine::name_lender(at, holder, *record.mutable_pages()), ERR_UNSHARED);
    record.clear_lender();
  }
  do
    id = (id & paged_bit) | tx.next_tick();
  while (tx.get(rows::segment.beside(file.number()) / id));
  segment->set_slices(slices);
  segment->clear_after_snapshot();
  tx.put(rows::segment.beside(file.number()) / id, *segment, record);
  return id;
}

void share_segments(transaction& tx, const Inode& file, std::uint64_t source,
                    slices_by_cell& added) {
  std::map<std::uint64_t, std::vector<Cell::Slice*>> by_segment;
  for (auto& [index, slices] : added)
    for (auto& one : slices)
      by_segment[one.segment()].push_back(&one);
  for (const auto& [id, slices] : by_segment) {
    const auto shared = share_segment(tx, file, source, id, static_cast<int>(slices.size()));
    for (auto* one : slices) {
      one->set_segment(shared);
      one->set_tick(file.content_tick());
    }
  }
}

}  // namespace

std::uint64_t clone_cells(transaction& tx, Inode& file, const Command::Clone& order) {
  tx.source().claim(rows::cell / file.number());
  const auto source = source_of(tx, order);
  const auto offset = order.offset();
  require(source.type() == REGULAR && order.source_offset() <= source.size() &&
              order.length() <= source.size() - order.source_offset(),
          order.use() == Command::Clone::MAY_END_EARLY ? ERR_UNSHARED : ERR_INVAL);
  require(offset <= file_bytes_max, ERR_FBIG);
  if (order.length() == 0) return 0;
  const cell_batch from(tx, source.number(), order.snapshot(), order.source_offset(),
                        order.length());
  const cell_batch replaced(tx, file.number(), 0, offset, from.length);
  const auto end = offset + replaced.length;
  resize(tx, file, std::max(file.size(), end));
  if (source.used() > 0 && (file.used() == 0 || file.content_key() != 0))
    file.set_content_key(source.content_key());
  auto added = moved_slices(from, order, replaced.length);
  // The replaced slices go later, because they may be the last ones of these segments.
  share_segments(tx, file, source.number(), added);
  for (const auto& [index, cell] : replaced.cells)
    punch_cell(tx, file, index, offset, end);
  for (const auto& [index, slices] : added) {
    cell_editor edit(tx, file, index);
    edit.cell.mutable_slices()->Add(slices.begin(), slices.end());
    require(file.draft() || !is_overfull(edit.cell, tx.tuning().patches()), ERR_UNSHARED);
    edit.store();
  }
  log_write(tx, file, offset / cell_bytes, (end - 1) / cell_bytes);
  DUNLIN_REACHED("files.cloned");
  return replaced.length;
}

}  // namespace dunlin::files
