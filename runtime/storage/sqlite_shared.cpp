#include "runtime/storage/sqlite_shared.hpp"

#include <sqlite3.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>
#include <utility>

namespace dunlin {

static_assert(SQLITE_SHM_NLOCK == 8);
// Held by whoever moves pages (https://www.sqlite.org/walformat.html, 2.3.1).
static constexpr int checkpoint_lock = 1;
// From here on, held all at once: by whoever lets the log start over.
static constexpr int restart_locks = 4;
static constexpr std::size_t index_header_bytes = 136;
// Places in that header (https://www.sqlite.org/walformat.html, 2.1).
static constexpr std::size_t index_frames_at = 16, index_pages_at = 20, index_salt_at = 32,
                             index_moved_at = 96;

bool sqlite_shared::lock_file(holder& who, int level) {
  const std::lock_guard held(mutex_);
  if (who.file_level >= level) return true;
  if (who.file_level == SQLITE_LOCK_NONE) {
    if (file_pending_ != nullptr) return false;
    ++file_readers_;
    who.file_level = SQLITE_LOCK_SHARED;
  }
  if (level == SQLITE_LOCK_SHARED) return true;
  if (file_reserved_ != nullptr && file_reserved_ != &who) return false;
  file_reserved_ = &who;
  if (level == SQLITE_LOCK_RESERVED) {
    who.file_level = SQLITE_LOCK_RESERVED;
    return true;
  }
  file_pending_ = &who;
  who.file_level = file_readers_ == 1 ? SQLITE_LOCK_EXCLUSIVE : SQLITE_LOCK_PENDING;
  return file_readers_ == 1;
}

void sqlite_shared::unlock_file(holder& who, int level) {
  const std::lock_guard held(mutex_);
  if (who.file_level <= level) return;
  if (file_reserved_ == &who) file_reserved_ = nullptr;
  if (file_pending_ == &who) file_pending_ = nullptr;
  if (level == SQLITE_LOCK_NONE) --file_readers_;
  who.file_level = level;
}

bool sqlite_shared::is_reserved() {
  const std::lock_guard held(mutex_);
  return file_reserved_ != nullptr;
}

void* sqlite_shared::region(std::size_t number, std::size_t bytes, bool make) {
  const std::lock_guard held(mutex_);
  if (number < regions_.size()) return regions_[number].get();
  if (!make) return nullptr;
  region_bytes_ = bytes;
  while (regions_.size() <= number)
    regions_.push_back(std::make_unique<char[]>(bytes));
  return regions_[number].get();
}

/// Returns the whole pages of memory that lie behind the header in the first region.
std::span<std::uint32_t> sqlite_shared::pages_after_header() {
  static const auto page = static_cast<std::size_t>(::sysconf(_SC_PAGESIZE));
  void* first = regions_.front().get() + index_header_bytes;
  auto bytes = region_bytes_ - index_header_bytes;
  if (std::align(page, page, first, bytes) == nullptr) return {};
  return {static_cast<std::uint32_t*>(first), bytes / page * page / sizeof(std::uint32_t)};
}

void sqlite_shared::pack_index() {
  const std::lock_guard held(mutex_);
  if (packed_ || regions_.size() != 1 || locks_ != decltype(locks_){}) return;
  const auto words = pages_after_header();
  const auto used = words.size() - static_cast<std::size_t>(std::ranges::count(words, 0U));
  if (2 * used * sizeof(word) >= words.size_bytes()) return;
  packed_.emplace().reserve(used);
  for (std::uint32_t at = 0; at < words.size(); ++at)
    if (words[at] != 0) packed_->push_back({at, words[at]});
  // The pages read as zeros afterwards. If the call fails, they keep their contents.
  ::madvise(words.data(), words.size_bytes(), MADV_DONTNEED);
}

void sqlite_shared::unpack_index() {
  if (!packed_) return;
  const auto words = pages_after_header();
  for (const auto [at, value] : *packed_)
    words[at] = value;
  packed_.reset();
}

// SQLite up to 3.51.2 lets the log start over while a checkpoint begins: that one may have read how
// long the old log was, and then takes as many pages of the new one for moved, which they never are
// (https://www.sqlite.org/wal.html, "The WAL-Reset Bug"). Both may be refused at any time: the log
// grows on, or the pages are moved later.
bool sqlite_shared::meets_the_other(const holder& who, int first, int count) const {
  const auto moves = first <= checkpoint_lock && checkpoint_lock < first + count;
  const auto restarts = first == restart_locks && count == lock_count - restart_locks;
  const auto is_taken = [](int holders) { return holders < 0; };
  if (restarts)
    return is_taken(locks_[checkpoint_lock]) && (who.exclusive & 1u << checkpoint_lock) == 0;
  return moves && std::all_of(locks_.begin() + restart_locks, locks_.end(), is_taken) &&
         who.exclusive >> restart_locks == 0;
}

bool sqlite_shared::lock(holder& who, int first, int count, bool exclusively) {
  DUNLIN_ASSERT(first >= 0 && count > 0 && first + count <= lock_count);
  const std::lock_guard held(mutex_);
  unpack_index();
  if (exclusively && meets_the_other(who, first, count)) return false;
  for (int i = first; i < first + count; ++i) {
    const auto holders = locks_[static_cast<std::size_t>(i)];
    if (exclusively ? holders != 0 : holders < 0) return false;
  }
  for (int i = first; i < first + count; ++i) {
    const auto bit = static_cast<std::uint16_t>(1u << i);
    if (exclusively) {
      locks_[static_cast<std::size_t>(i)] = -1;
      who.exclusive |= bit;
    } else if ((who.shared & bit) == 0) {
      ++locks_[static_cast<std::size_t>(i)];
      who.shared |= bit;
    }
  }
  return true;
}

void sqlite_shared::unlock(holder& who, int first, int count) {
  DUNLIN_ASSERT(first >= 0 && count > 0 && first + count <= lock_count);
  const std::lock_guard held(mutex_);
  // Only the holder of the first lock changes the header.
  if ((who.exclusive & 1U) != 0 && !regions_.empty())
    committed_ = {std::string(regions_.front().get() + index_salt_at, 8),
                  index_word(index_frames_at), index_word(index_pages_at)};
  for (int i = first; i < first + count; ++i) {
    const auto bit = static_cast<std::uint16_t>(1u << i);
    if ((who.exclusive & bit) != 0)
      locks_[static_cast<std::size_t>(i)] = 0;
    else if ((who.shared & bit) != 0)
      --locks_[static_cast<std::size_t>(i)];
    who.exclusive &= static_cast<std::uint16_t>(~bit);
    who.shared &= static_cast<std::uint16_t>(~bit);
  }
  if (locks_[checkpoint_lock] == 0) checkpoint_ended_.notify_all();
}

std::uint32_t sqlite_shared::index_word(std::size_t offset) const {
  std::uint32_t value = 0;
  if (!regions_.empty()) std::memcpy(&value, regions_.front().get() + offset, sizeof value);
  return value;
}

sqlite_shared::log_end sqlite_shared::committed() {
  const std::lock_guard held(mutex_);
  return committed_;
}

bool sqlite_shared::is_news_for_mark(const log_end& end) {
  const std::lock_guard held(mutex_);
  return std::exchange(marked_, end) != end;
}

std::optional<sqlite_shared::log_end> sqlite_shared::freeze() {
  const std::lock_guard held(mutex_);
  if (locks_[checkpoint_lock] != 0 || meets_the_other({}, checkpoint_lock, 1)) return std::nullopt;
  locks_[checkpoint_lock] = -1;
  auto end = committed_;
  end.moved = index_word(index_moved_at);
  return end;
}

void sqlite_shared::thaw() {
  const std::lock_guard held(mutex_);
  locks_[checkpoint_lock] = 0;
  checkpoint_ended_.notify_all();
}

void sqlite_shared::wait_for_checkpoint() {
  std::unique_lock held(mutex_);
  checkpoint_ended_.wait(held, [this] { return locks_[checkpoint_lock] == 0; });
}

void sqlite_shared::barrier() {
  std::atomic_thread_fence(std::memory_order_seq_cst);
  const std::lock_guard held(mutex_);  // SQLite's own file locks do the same, against odd compilers
}

void sqlite_shared::name_made(const std::string& folder) {
  const std::lock_guard held(mutex_);
  ++new_names_[folder];
}

std::uint64_t sqlite_shared::new_names(const std::string& folder) {
  const std::lock_guard held(mutex_);
  const auto found = new_names_.find(folder);
  return found == new_names_.end() ? 0 : found->second;
}

void sqlite_shared::names_synced(const std::string& folder, std::uint64_t names) {
  const std::lock_guard held(mutex_);
  const auto found = new_names_.find(folder);
  // One that was made meanwhile may have come too late for that sync.
  if (found != new_names_.end() && found->second == names) new_names_.erase(found);
}

}  // namespace dunlin
