#include "runtime/disk/wal/writer.hpp"

#include "runtime/observe/reached.hpp"

namespace dunlin::wal {

place log::parts::put(record one) {
  one.sequence = tail;
  one.synced = static_cast<std::uint32_t>(batch_start);
  const auto offset = tail_end();
  encode(one, blocks);
  return {tail, static_cast<std::uint32_t>(offset),
          static_cast<std::uint32_t>(tail_end() - offset)};
}

result<place> log::parts::add(record one) {
  if (auto room = make_room(record_bytes(one.payload.size())); !room) return room.error();
  return put(one);
}

result<void> log::parts::add_entry(group_id id, const entry& one) {
  if (bytes_of(one).size() > payload_max()) return add_pieces(id, one);
  const auto at = add({.group = id,
                       .term = one.term,
                       .index = one.index,
                       .kind = record_kind::entry,
                       .detail = one.kind,
                       .payload = bytes_of(one)});
  if (!at) return at.error();
  index.add_entry(id, one.index, {one.term, *at});
  return {};
}

/// The index knows each piece at once: what nobody needs may be overwritten when a segment ends.
result<void> log::parts::add_pieces(group_id id, const entry& one) {
  DUNLIN_REACHED("wal.entry_in_pieces");
  if (tail_file().format != format_with_pieces)
    if (auto rolled = roll(); !rolled) return rolled;
  const auto bytes = bytes_of(one);
  const auto pieces =
      static_cast<std::uint16_t>((bytes.size() + payload_max() - 1) / payload_max());
  for (std::uint16_t number = 0; number < pieces; ++number) {
    const auto at = add({.group = id,
                         .term = one.term,
                         .index = one.index,
                         .kind = record_kind::piece,
                         .detail = one.kind,
                         .payload = bytes.substr(number * payload_max(), payload_max()),
                         .piece = number,
                         .pieces = pieces});
    if (!at) return at.error();
    if (number == 0)
      index.add_entry(id, one.index, {one.term, *at});
    else
      index.add_piece(id, *at);
  }
  return {};
}

result<void> log::parts::make_room(std::uint64_t bytes) {
  // Each turn moves one segment's live records; with at most half of them live, one turn of the
  // ring is more than enough.
  for (std::uint64_t turns = files.count() + 1; turns > 0; --turns) {
    if (tail_end() + bytes + record_head_bytes <= files.segment_bytes())
      return {};  // a seal fits too
    if (auto rolled = roll(); !rolled) return rolled;
  }
  return ec::disk_full;
}

result<void> log::parts::roll() {
  retire_dead();
  put({.index = oldest(), .kind = record_kind::seal});
  sealed_oldest = oldest();
  // The next segment may be written only when this one is complete: a torn record is accepted in
  // the last segment alone. And the seal allows the overwriting of what it does not name.
  if (auto flushed = flush(); !flushed) return flushed;
  return roll_sealed();
}

result<void> log::parts::roll_sealed() {
  if (auto started = start_new(); !started) return started;
  return make_spare();
}

void log::parts::open_tail() {
  tail_writer.emplace(files.storage(), tail_file().path, *tail_file().bytes, files.segment_bytes());
}

/// Takes a spare segment as the tail. Its head is durable before its first record: a record proves
/// that there was a head.
result<void> log::parts::start_new() {
  DUNLIN_ASSERT(!files.spare().empty());
  // Pieces may be copied into it: once there were some, there may always be.
  const auto had_pieces = tail != 0 && tail_file().format == format_with_pieces;
  ++tail;
  files.used().emplace(tail, std::move(files.spare().front()));
  files.spare().pop_front();
  batch_start = blocks_start = 0;
  blocks.clear();
  open_tail();
  const auto takes_pieces = had_pieces || files.entry_bytes_max() > payload_max();
  tail_file().format = takes_pieces ? format_with_pieces : format_version;
  put({.term = tail_file().format, .index = files.segment_bytes(), .kind = record_kind::head});
  return flush();
}

/// After this one segment at least is spare. Called when the tail is new, so that what is copied
/// forward, a segment's worth at most, fits.
result<void> log::parts::make_spare() {
  retire_dead();
  if (!files.spare().empty()) return {};
  const auto grown = !oldest_is_cheap() && files.may_grow() && files.grow();
  if (grown) return {};
  return clean_oldest();
}

void log::parts::retire_dead() {
  while (oldest() != tail && index.live_bytes(oldest()) == 0) {
    DUNLIN_REACHED("wal.segment_recycled");
    files.retire(oldest());
  }
}

/// A bounded piece of what keeps a start short: the cheap oldest segment's records, or a seal that
/// says how much was given up. Answers whether anything was done.
result<bool> log::parts::gather() {
  if (is_sparse() && oldest_is_cheap() && oldest_fits()) {
    DUNLIN_REACHED("wal.gathered");
    if (auto cleaned = clean_oldest(); !cleaned) return cleaned.error();
    retire_dead();
    return true;
  }
  if (oldest() - sealed_oldest <= spread_max || files.spare().empty()) return false;
  if (auto rolled = roll(); !rolled) return rolled.error();
  return true;
}

/// Copies what is live in the oldest segment to the tail. The original stays intact until the next
/// seal, with the copies before it, is durable.
result<void> log::parts::clean_oldest() {
  DUNLIN_REACHED("wal.copied_forward");
  const auto sequence = oldest();
  DUNLIN_ASSERT(sequence != tail);
  const auto& from = files.used().at(sequence);
  for (auto& [id, of] : index.groups())
    if (auto moved = move_group(id, of, from, sequence); !moved) return moved;
  DUNLIN_ASSERT(index.live_bytes(sequence) == 0);
  files.retire(sequence);
  return {};
}

result<void> log::parts::move_group(group_id id, log_index::group& of, const segment& from,
                                    std::uint64_t sequence) {
  const auto fits = [&](const place& at) {
    return at.sequence == sequence &&
           tail_end() + at.bytes + record_head_bytes <= files.segment_bytes();
  };
  if (fits(of.hard))
    index.move(of.hard,
               put({.group = id, .term = of.term, .kind = record_kind::hard, .payload = of.vote}));
  if (fits(of.compact))
    index.move(of.compact, put({.group = id,
                                .term = of.compacted_term,
                                .index = of.compacted_index,
                                .kind = record_kind::compact}));
  for (auto& one : of.entries)
    if (fits(one.at))
      if (auto moved = move_entry(id, one.at, from); !moved) return moved;
  for (auto& [index, places] : of.pieces)
    for (auto& at : places)
      if (fits(at))
        if (auto moved = move_entry(id, at, from); !moved) return moved;
  return {};
}

/// Or a piece of one.
result<void> log::parts::move_entry(group_id id, place& at, const segment& from) {
  const auto bytes = from.bytes->pread(at.offset, at.bytes);
  if (!bytes) return bytes.error();
  auto found = decode(*bytes);
  if (!found || found->sequence != at.sequence || found->group != id)
    return report_damage(from.path, at.offset, "a record has changed since it was written");
  found->kind = found->pieces > 0 ? record_kind::moved_piece : record_kind::moved;
  index.move(at, put(*found));
  return {};
}

}  // namespace dunlin::wal
