/// The writer's half of the log, inside: how records come into segments, and how segments end,
/// begin and are cleaned. Internal to the log.
#pragma once

#include "runtime/disk/appender.hpp"
#include "runtime/disk/wal/log_index.hpp"
#include "runtime/disk/wal/record.hpp"
#include "runtime/disk/wal/recovery.hpp"
#include "runtime/disk/wal/ring.hpp"
#include "runtime/observe/log.hpp"

#include <map>
#include <optional>
#include <string>

namespace dunlin::wal {

// Segments that a start may read for each that is needed.
inline constexpr std::uint64_t spread_max = 4;

/// The writer's state. The tail is the segment that is written. Its bytes from `batch_start` on
/// were not flushed yet.
struct log::parts {
  parts(disk& storage, std::string folder, options config)
      : files(storage, std::move(folder), config) {}

  ring files;
  log_index index;
  std::map<group_id, group_state> recovered;
  std::uint64_t tail = 0;
  std::uint64_t batch_start = 0;
  // The tail's last bytes. They include all of the batch's first block, which is written again.
  aligned_bytes blocks;
  std::uint64_t blocks_start = 0;
  std::optional<appender> tail_writer;
  std::optional<ec> stopped;
  std::uint64_t flushes = 0;
  std::uint64_t sealed_oldest = 1;  // a start reads from here on

  segment& tail_file() { return files.used().at(tail); }
  std::uint64_t tail_end() const { return blocks_start + blocks.size(); }
  std::uint64_t payload_max() const { return files.payload_max(); }

  /// Live bytes that the ring can carry: half of all but the tail, so that copying forward always
  /// gains room and at worst doubles what is written.
  std::uint64_t usable() const { return usable_of(files.count()); }
  std::uint64_t usable_of(std::uint64_t segments) const {
    return (segments - 1) * files.segment_bytes() / 2;
  }

  result<void> start();
  result<void> make_durable(const recovered_log& found);
  result<void> start_new();
  void open_tail();
  result<void> flush();
  result<void> roll();
  result<void> roll_sealed();
  result<void> make_spare();
  result<void> make_room(std::uint64_t bytes);
  void retire_dead();
  std::uint64_t oldest() const { return const_cast<ring&>(files).used().begin()->first; }
  bool oldest_is_cheap() const { return index.live_bytes(oldest()) <= files.segment_bytes() / 8; }
  /// Whether a start would read far more than it needs: a few old records, of a group that is
  /// quiet, hold back many segments.
  bool is_sparse() const {
    const auto used = const_cast<ring&>(files).used().size();
    return used > spread_max &&
           used > spread_max * (1 + index.live_bytes() / files.segment_bytes());
  }
  bool oldest_fits() const {
    return tail_end() + index.live_bytes(oldest()) + record_head_bytes <= files.segment_bytes();
  }
  result<bool> gather();
  result<void> clean_oldest();
  result<void> move_group(group_id id, log_index::group& of, const segment& from,
                          std::uint64_t sequence);
  result<void> move_entry(group_id id, place& at, const segment& from);
  result<place> add(record one);
  result<void> add_entry(group_id id, const entry& one);
  result<void> add_pieces(group_id id, const entry& one);
  place put(record one);

  static std::string_view bytes_of(const entry& one) {
    return one.data ? std::string_view(*one.data) : "";
  }

  /// Remembers the first failure: what the disk holds is unknown from then on. A disk that is full
  /// in the middle of a write is a failure like any other; disk_full stays the word for a clean
  /// refusal.
  template <class Result>
  Result watch(Result outcome) {
    if (outcome) return outcome;
    if (!stopped) {
      stopped = outcome.error() == ec::disk_full ? ec::io_error : outcome.error();
      // A disk that is closed has crashed in a simulation, which is no news.
      if (*stopped != ec::closed)
        dunlin::log::error("wal.stopped", {{"reason", to_string(outcome.error())}});
    }
    return *stopped;
  }
};

}  // namespace dunlin::wal
