#include "runtime/disk/wal/wal.hpp"

#include "runtime/disk/renew.hpp"
#include "runtime/disk/wal/writer.hpp"
#include "runtime/observe/planted.hpp"
#include "runtime/observe/reached.hpp"

#include <array>

namespace dunlin::wal {

static std::uint64_t start_of_block(std::uint64_t offset) {
  return offset / appender::block_bytes * appender::block_bytes;
}

result<void> log::parts::flush() {
  const auto from = start_of_block(batch_start), end = tail_end();
  if (end == batch_start) return {};
  auto& bytes = *tail_file().bytes;
  blocks.resize(start_of_block(blocks.size() + appender::block_bytes - 1));
  const std::array pieces{std::string_view(blocks).substr(from - blocks_start)};
  const auto written = tail_writer->write(from, pieces, appender::path::direct);
  blocks.resize(end - blocks_start);
  if (!written) return written;
  // As if a sync now and then were enough.
  const auto later = planted(bug::answer_before_fsync) && flushes % 16 != 0;
  if (auto synced = later ? result<void>() : bytes.sync(); !synced) return synced;
  ++flushes;
  batch_start = end;
  if (blocks.size() > appender::ungathered_bytes_max) {
    blocks.erase(0, start_of_block(blocks.size()));
    blocks_start = start_of_block(end);
  }
  return {};
}

// ---- starting ----

/// A process that died without a power failure leaves bytes that were read here but are not
/// durable: those of its last flush, which may even have failed. A seal is among them.
///
/// Good records may lie beyond a torn end. Nobody was promised anything about them, and they must
/// not come back behind what is written next. That none are read there says nothing: the zeros of a
/// former life may be in memory alone as well.
result<void> log::parts::make_durable(const recovered_log& found) {
  auto& bytes = *tail_file().bytes;
  if (auto renewed = renew_as_read(bytes, found.synced, found.unsynced); !renewed) return renewed;
  if (!found.sealed)
    if (auto zeroed = files.zero(tail_file(), found.tail_end); !zeroed) return zeroed;
  blocks_start = start_of_block(batch_start);
  const auto block = bytes.pread(blocks_start, batch_start - blocks_start);
  if (!block) return block.error();
  blocks.assign(*block);
  blocks.resize(batch_start - blocks_start);
  open_tail();
  return bytes.sync();
}

result<void> log::parts::start() {
  if (auto opened = files.open(); !opened) return opened;
  auto found = recover(files);
  if (!found) return found.error();
  recovered = std::move(found->groups);
  index = std::move(found->index);
  tail = found->tail;
  if (tail != 0) sealed_oldest = oldest();
  batch_start = found->tail_end;
  while (files.count() < 2)
    if (auto grown = files.grow(); !grown) return grown;
  if (tail == 0) return start_new();
  if (auto trusted = make_durable(*found); !trusted) return trusted;
  // If a crash came between taking the last spare segment and making another, the tail holds
  // nothing but copies from the oldest one, so that the other copies still fit.
  return found->sealed ? roll_sealed() : make_spare();
}

log::log(std::unique_ptr<parts> state) : state_(std::move(state)) {}
log::~log() = default;

result<std::unique_ptr<log>> log::open(disk& storage, std::string folder, options config) {
  // Offsets in a segment are 32 bits; below 4 KiB nothing useful fits into a quarter of it.
  if (config.segment_bytes < 4096 || config.segment_bytes > (1u << 30) ||
      config.segment_bytes % 512 != 0)
    return ec::invalid_argument;
  auto state = std::make_unique<parts>(storage, std::move(folder), config);
  if (auto started = state->start(); !started) return started.error();
  return std::unique_ptr<log>(new log(std::move(state)));
}

// ---- the port ----

const std::map<group_id, group_state>& log::recovered() const { return state_->recovered; }

group_state log::take_recovered(group_id group) {
  auto node = state_->recovered.extract(group);
  return node ? std::move(node.mapped()) : group_state{};
}

void log::release_recovered() { state_->recovered.clear(); }

result<void> log::append_hard(group_id group, std::uint64_t term, const std::string& vote) {
  auto& of = *state_;
  if (of.stopped) return *of.stopped;
  if (vote.size() > of.payload_max()) return ec::invalid_argument;
  const auto at =
      of.watch(of.add({.group = group, .term = term, .kind = record_kind::hard, .payload = vote}));
  if (!at) return at.error();
  of.index.set_hard(group, term, vote, *at);
  return {};
}

/// With the heads of all its pieces.
static std::uint64_t logged_bytes(std::uint64_t size, std::uint64_t payload_max) {
  return record_bytes(size) + size / payload_max * 2 * record_head_bytes;
}

result<void> log::append_entries(group_id group, std::span<const entry> entries) {
  auto& of = *state_;
  if (of.stopped) return *of.stopped;
  if (entries.empty()) return {};
  const auto* known = of.index.find(group);
  const auto first = entries.front().index;
  if (first <= (known ? known->compacted_index : 0) ||
      first > (known ? known->last_index() : 0) + 1)
    return ec::invalid_argument;
  std::uint64_t bytes = 0;
  for (std::size_t i = 0; i < entries.size(); ++i) {
    const auto size = parts::bytes_of(entries[i]).size();
    if (entries[i].index != first + i || size > of.files.entry_bytes_max())
      return ec::invalid_argument;
    bytes += logged_bytes(size, of.payload_max());
  }
  while (of.index.live_bytes() + bytes > of.usable()) {
    // Growing fails without harm to what is logged: this append alone is refused.
    if (!of.files.may_grow() || !of.files.grow()) {
      DUNLIN_REACHED("wal.refused_when_full");
      return ec::disk_full;
    }
  }
  for (const auto& one : entries)
    if (auto added = of.watch(of.add_entry(group, one)); !added) return added;
  return {};
}

result<void> log::compact(group_id group, std::uint64_t index, std::uint64_t term) {
  auto& of = *state_;
  if (of.stopped) return *of.stopped;
  const auto* known = of.index.find(group);
  if (index <= (known ? known->compacted_index : 0)) return {};
  const std::uint8_t all = of.index.compact_drops_all(group, index, term) ? 1 : 0;
  const auto at = of.watch(of.add(
      {.group = group, .term = term, .index = index, .kind = record_kind::compact, .detail = all}));
  if (!at) return at.error();
  of.index.compact(group, index, term, *at);
  return {};
}

result<void> log::flush() {
  auto& of = *state_;
  if (of.stopped) return *of.stopped;
  return of.watch(of.flush());
}

result<bool> log::tidy() {
  auto& of = *state_;
  if (of.stopped) return *of.stopped;
  of.retire_dead();
  const auto gathered = of.watch(of.gather());
  if (!gathered || *gathered) return gathered;
  const auto wanted =
      (of.files.spare().size() < 2 && of.oldest() != of.tail && !of.oldest_is_cheap()) ||
      of.index.live_bytes() > of.usable() / 4 * 3;
  if (!of.files.is_growing() && !(wanted && of.files.may_grow())) return false;
  const auto made = of.files.grow_a_little();
  return made && !*made;  // an attempt that failed is repeated by whoever needs it
}

bool log::full() const {
  const auto& of = *state_;
  return of.index.live_bytes() + of.payload_max() > of.usable() && !of.files.may_grow();
}

std::uint64_t log::room() const {
  const auto& of = *state_;
  // The disk is asked only when its answer begins to matter.
  const auto is_all = of.index.live_bytes() > of.usable() / 2 && !of.files.may_grow();
  return is_all ? of.usable() : of.usable_of(std::max(of.files.count(), of.files.count_max()));
}

std::uint64_t log::entry_bytes_max() const { return state_->files.entry_bytes_max(); }
std::uint64_t log::bytes() const { return state_->files.count() * state_->files.segment_bytes(); }
std::uint64_t log::live_bytes() const { return state_->index.live_bytes(); }
std::uint64_t log::flushes() const { return state_->flushes; }

}  // namespace dunlin::wal
