#include "runtime/storage/sqlite_page_scan.hpp"

#include "runtime/storage/kv_store.hpp"
#include "runtime/storage/sqlite_stamp.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <cstring>
#include <utility>

namespace dunlin {
namespace {

/// A position below this is a page of the database. The frames of the log begin here.
constexpr std::uint64_t first_frame_position = std::uint64_t{1} << 32U;
/// SQLite never writes the page that holds this offset, which it keeps for file locks.
constexpr std::uint64_t lock_byte_offset = std::uint64_t{1} << 30U;
constexpr std::uint64_t pages_a_read = 256;

template <class Value>
Value or_throw(result<Value> done) {
  if (!done) throw store_error(done.error(), "sqlite: a file cannot be scanned");
  if constexpr (!std::is_void_v<Value>) return std::move(*done);
}

std::string read_exactly(file& from, std::uint64_t offset, std::size_t size) {
  auto bytes = or_throw(from.pread(offset, size));
  if (bytes.size() < size) throw store_error(ec::damaged, "sqlite: a file is too short");
  return bytes;
}

/// SQLite's running checksum of its log (https://www.sqlite.org/fileformat2.html, 4.2).
struct log_checksum {
  std::uint32_t first = 0, second = 0;

  static log_checksum stored_in(std::string_view bytes, std::size_t offset) {
    return {sqlite_number(bytes, offset), sqlite_number(bytes, offset + 4)};
  }
  void add(std::string_view bytes) {
    std::array<std::uint32_t, 2> words{};
    for (; !bytes.empty(); bytes.remove_prefix(sizeof words)) {
      std::memcpy(words.data(), bytes.data(), sizeof words);
      first += words[0] + second;
      second += words[1] + first;
    }
  }
  static log_checksum of_head(std::string_view head) {
    log_checksum sum;
    sum.add(head.substr(0, 24));
    return sum;
  }
  /// Returns whether the frame states the resulting checksum.
  bool add_frame(std::string_view frame) {
    add(frame.substr(0, 8));
    add(frame.substr(sqlite_frame_head_bytes));
    return *this == stored_in(frame, 16);
  }
  friend bool operator==(const log_checksum&, const log_checksum&) = default;
};

bool is_page_size(std::size_t bytes) {
  return bytes >= 512 && bytes <= 65536 && std::has_single_bit(bytes);
}

/// Writes the stamp of the page that lies at `offset`, unless it is right. Returns whether it did.
bool renew_stamp(file& in, std::uint64_t offset, std::span<char> page, std::uint32_t number) {
  if (is_stamped({page.data(), page.size()}, number)) return false;
  stamp_page(page, number);
  or_throw(
      in.pwrite(offset + page.size() - stamp_bytes, {page.last(stamp_bytes).data(), stamp_bytes}));
  return true;
}

}  // namespace

sqlite_page_scan::sqlite_page_scan(disk& storage, const std::string& path,
                                   sqlite_shared::log_end frozen)
    : end_(std::move(frozen)),
      database_(or_throw(storage.open(path, disk::mode::read_write))),
      page_bytes_(sqlite_number(read_exactly(*database_, 16, 2), 0, 2)) {
  if (!is_page_size(page_bytes_))
    throw store_error(ec::damaged, "sqlite: the size of a page is impossible");
  pages_ = or_throw(database_->size()) / page_bytes_;
  if (end_.frames > 0) log_ = or_throw(storage.open(path + "-wal", disk::mode::read));
}

std::uint64_t sqlite_page_scan::frame_offset(std::uint64_t frame) const {
  return sqlite_log_head_bytes + frame * (sqlite_frame_head_bytes + page_bytes_);
}

bool sqlite_page_scan::is_in_use(std::uint64_t page) const {
  return page != lock_byte_offset / page_bytes_ + 1 && (end_.frames == 0 || page <= end_.pages);
}

// A checkpoint that was interrupted leaves torn pages and holes, which the next one overwrites.
bool sqlite_page_scan::is_superseded(std::uint32_t page) {
  if (!superseded_) {
    superseded_.emplace();
    for (auto frame = end_.moved; frame < end_.frames; ++frame)
      superseded_->insert(sqlite_number(read_exactly(*log_, frame_offset(frame), 4), 0));
  }
  return superseded_->contains(page);
}

void sqlite_page_scan::verify_pages(std::uint64_t first, std::uint64_t count) {
  const auto bytes = read_exactly(*database_, first * page_bytes_, count * page_bytes_);
  for (std::uint64_t i = 0; i < count; ++i) {
    const auto number = static_cast<std::uint32_t>(first + i + 1);
    const auto page = std::string_view(bytes).substr(i * page_bytes_, page_bytes_);
    if (!is_stamped(page, number) && is_in_use(number) && !is_superseded(number))
      throw store_error(ec::damaged, "page " + std::to_string(number) + " has a wrong checksum");
  }
}

// The next opening would drop the log from its first damaged frame on, even if that is outdated.
void sqlite_page_scan::verify_frames(std::uint64_t first, std::uint64_t count) {
  const auto head = read_exactly(*log_, 0, sqlite_log_head_bytes);
  auto sum = log_checksum::of_head(head);
  if (sum != log_checksum::stored_in(head, 24))
    throw store_error(ec::damaged, "the head of SQLite's log has a wrong checksum");
  if (first > 0)
    sum = log_checksum::stored_in(read_exactly(*log_, frame_offset(first - 1) + 16, 8), 0);
  const auto frame_bytes = sqlite_frame_head_bytes + page_bytes_;
  const auto bytes = read_exactly(*log_, frame_offset(first), count * frame_bytes);
  for (std::uint64_t i = 0; i < count; ++i) {
    const auto frame = std::string_view(bytes).substr(i * frame_bytes, frame_bytes);
    const auto page = frame.substr(sqlite_frame_head_bytes);
    if (!sum.add_frame(frame) || frame.substr(8, 8) != end_.salt ||
        !is_stamped(page, sqlite_number(frame, 0)))
      throw store_error(ec::damaged, "frame " + std::to_string(first + i + 1) +
                                         " of SQLite's log has a wrong checksum");
  }
}

std::optional<std::uint64_t> sqlite_page_scan::verify(std::uint64_t from, std::uint64_t bytes_max) {
  auto budget = std::max<std::uint64_t>(bytes_max / page_bytes_, 1);
  if (from < pages_) {
    const auto count = std::min(budget, pages_ - from);
    verify_pages(from, count);
    budget -= count;
    if (budget == 0) return from + count;
  }
  const auto frame = std::max(from, first_frame_position) - first_frame_position;
  if (frame >= end_.frames) return std::nullopt;
  const auto count = std::min(budget, end_.frames - frame);
  verify_frames(frame, count);
  if (frame + count == end_.frames) return std::nullopt;
  return first_frame_position + frame + count;
}

bool sqlite_page_scan::has_unstamped_frame() {
  for (std::uint64_t at = 0; at < end_.frames; ++at) {
    const auto frame = read_exactly(*log_, frame_offset(at), sqlite_frame_head_bytes + page_bytes_);
    if (!is_stamped(std::string_view(frame).substr(sqlite_frame_head_bytes),
                    sqlite_number(frame, 0)))
      return true;
  }
  return false;
}

// Only the stamps are written. Each lies in one sector, so a power failure tears no page.
void sqlite_page_scan::stamp_database() {
  for (std::uint64_t first = 0; first < pages_; first += pages_a_read) {
    const auto count = std::min(pages_a_read, pages_ - first);
    auto bytes = read_exactly(*database_, first * page_bytes_, count * page_bytes_);
    for (std::uint64_t i = 0; i < count; ++i) {
      const auto number = static_cast<std::uint32_t>(first + i + 1);
      const auto page = std::span(bytes).subspan(i * page_bytes_, page_bytes_);
      if (is_in_use(number)) renew_stamp(*database_, (first + i) * page_bytes_, page, number);
    }
  }
  or_throw(database_->sync());
}

void stamp_torn_frames(disk& storage, const std::string& path) {
  if (!or_throw(storage.exists(path + "-wal"))) return;
  const auto log = or_throw(storage.open(path + "-wal", disk::mode::read_write));
  const auto head = or_throw(log->pread(0, sqlite_log_head_bytes));
  if (head.size() < sqlite_log_head_bytes) return;
  auto sum = log_checksum::of_head(head);
  const auto page_bytes = sqlite_number(head, 8);
  if (sum != log_checksum::stored_in(head, 24) || !is_page_size(page_bytes)) return;
  const auto frame_bytes = sqlite_frame_head_bytes + page_bytes;
  auto has_written = false;
  for (std::uint64_t at = sqlite_log_head_bytes;; at += frame_bytes) {
    auto frame = or_throw(log->pread(at, frame_bytes));
    if (frame.size() < frame_bytes || !sum.add_frame(frame)) break;
    const auto page = std::span(frame).last(page_bytes);
    has_written |= renew_stamp(*log, at + sqlite_frame_head_bytes, page, sqlite_number(frame, 0));
  }
  if (has_written) or_throw(log->sync());
}

}  // namespace dunlin
