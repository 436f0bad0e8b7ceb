#include "runtime/extents/extent_store.hpp"

#include "messages/page_id.hpp"
#include "runtime/extents/guarded.hpp"
#include "runtime/extents/page_reading.hpp"
#include "runtime/observe/reached.hpp"

#include <algorithm>

namespace dunlin::extents {

extent_store::extent_store(disk& where, std::unique_ptr<kv_store> index, const wall_clock& clock,
                           random_source& random, extent_options options)
    : disk_(where),
      clock_(clock),
      random_(random),
      options_(std::move(options)),
      at_hand_(options_.places_at_hand_max),
      index_(std::move(index)) {}

extent_store::~extent_store() = default;

result<std::unique_ptr<extent_store>> extent_store::open(disk& where,
                                                         std::unique_ptr<kv_store> index,
                                                         const wall_clock& clock,
                                                         random_source& random,
                                                         extent_options options) {
  std::unique_ptr<extent_store> store(
      new extent_store(where, std::move(index), clock, random, std::move(options)));
  if (auto done = store->recover(); !done) return done.error();
  store->renew_filter();
  static_cast<void>(store->space());
  return store;
}

// ---- index ----

std::optional<page_place> extent_store::find(const lock&, const std::string& page) {
  const auto row = index_->get(table::pages, page_key(page));
  return row ? decode_place(*row) : std::nullopt;
}

void extent_store::put_row(const lock& held, const std::string& page, const place& where) {
  add_to_filters(page);
  if (const auto old = find(held, page)) erase_row(held, page, *old);
  index_->put(table::pages, page_key(page), encode(where));
  index_->put(table::pages, set_key(where.replica_set, page), {});
  extents_[where.extent].add(where);
  count(page, where);
  row_written(held);
}

void extent_store::erase_row(const lock& held, const std::string& page, const place& where) {
  at_hand_.forget(page);
  index_->erase(table::pages, page_key(page));
  index_->erase(table::pages, set_key(where.replica_set, page));
  if (auto at = extents_.find(where.extent); at != extents_.end() && at->second.pages > 0) {
    --at->second.pages;
    at->second.bytes -= where.end() - where.offset;
  }
  uncount(page, where);
  row_written(held);
}

std::map<std::uint32_t, std::uint64_t> extent_store::bytes_by_set() {
  const lock held{counts_mutex_};
  std::erase_if(set_bytes_, [](const auto& one) { return one.second == 0; });
  return set_bytes_;
}

void extent_store::put_indexed_through(const lock& held, std::uint32_t number,
                                       std::uint64_t through) {
  index_->put(table::extents, extent_key(number), encode_through(through));
  row_written(held);
}

void extent_store::row_written(const lock&) { ++rows_waiting_; }

void extent_store::commit_if_many(const lock& held) {
  if (rows_waiting_ >= options_.rows_per_commit) commit(held);
}

void extent_store::commit(const lock&) {
  if (rows_waiting_ == 0) return;
  index_->commit();
  rows_waiting_ = 0;
  ++commits_waiting_;
}

/// Readers need the mutex, and a checkpoint takes as long as the disk does.
result<void> extent_store::checkpoint_if_due() {
  return guarded(index_failed_, [&]() -> result<void> {
    {
      const lock held(mutex_);
      if (commits_waiting_ < options_.commits_per_checkpoint) return {};
      commits_waiting_ = 0;
      if (!beside_) index_->checkpoint();
    }
    if (beside_) beside_->checkpoint();
    return {};
  });
}

std::optional<ec> extent_store::index_failure() const {
  const auto code = index_failed_.load();
  if (code == 0) return std::nullopt;
  return static_cast<ec>(code);
}

result<void> extent_store::flush() {
  {
    const lock held(mutex_);
    auto done = guarded(index_failed_, [&]() -> result<void> {
      if (const auto why = index_failure()) return *why;
      commit(held);
      return {};
    });
    if (!done) return done;
  }
  return checkpoint_if_due();
}

result<std::shared_ptr<file>> extent_store::open_extent(const lock&, std::uint32_t number) {
  const auto at = std::find_if(open_files_.begin(), open_files_.end(),
                               [&](const auto& entry) { return entry.first == number; });
  if (at != open_files_.end()) {
    open_files_.splice(open_files_.begin(), open_files_, at);
    return open_files_.front().second;
  }
  auto opened = disk_.open(options_.folder + "/" + extent_name(number), disk::mode::read_write);
  if (!opened) return opened.error();
  open_files_.emplace_front(number, std::move(*opened));
  if (open_files_.size() > options_.open_files_max) open_files_.pop_back();
  return open_files_.front().second;
}

result<extent_store::located> extent_store::locate(const std::string& page) {
  const lock held(mutex_);
  return guarded(index_failed_, [&]() -> result<located> {
    const auto where = find(held, page);
    if (!where) return ec::not_found;
    auto handle = open_extent(held, where->extent);
    if (!handle) return handle.error();
    const auto salt = extents_[where->extent].salt;
    at_hand_.note(page, {*where, *handle, salt});
    return located{*where, std::move(*handle), salt};
  });
}

// ---- reading ----

result<page_range> extent_store::read_at(const located& found, const std::string& page,
                                         std::uint64_t offset, std::uint64_t length) {
  return read_range(*found.handle, found.where, found.salt, page, offset, length);
}

result<page_range> extent_store::read(const std::string& page, std::uint64_t offset,
                                      std::uint64_t length) {
  auto found = locate(page);
  if (!found) return found.error();
  auto answer = read_at(*found, page, offset, length);
  if (answer) return answer;
  // The page may have been freed or replaced between the look-up and the read.
  auto again = locate(page);
  if (!again) return again.error();
  if (again->where != found->where) return read_at(*again, page, offset, length);
  if (answer.error() == ec::damaged) {
    const lock held(counts_mutex_);
    DUNLIN_REACHED("extents.damaged_page_read");
    ++damaged_;
  }
  if (answer.error() == ec::not_found) static_cast<void>(item_of(page));
  return answer;
}

bool extent_store::holds(const std::string& page) {
  const lock held(mutex_);
  const auto found =
      guarded(index_failed_, [&]() -> result<bool> { return find(held, page).has_value(); });
  return found && *found;
}

result<page_item> extent_store::item_of(const std::string& page) {
  auto found = locate(page);
  if (!found) return found.error();
  auto header = read_header(*found->handle, found->where, found->salt, page);
  if (header) return std::move(header->item);
  if (header.error() != ec::not_found) return header.error();
  // Freed. Its row is erased lazily, so a crash may bring the row back: for ever, if not here.
  auto done = guarded(index_failed_, [&]() -> result<void> {
    const lock held(mutex_);
    if (find(held, page) != std::optional(found->where)) return {};
    DUNLIN_REACHED("extents.row_of_freed_page_forgotten");
    erase_row(held, page, found->where);
    commit_if_many(held);
    return {};
  });
  return done ? ec::not_found : done.error();
}

result<disk_space> extent_store::space() {
  auto now = disk_.space();
  const lock held(counts_mutex_);
  last_space_ = now ? std::optional(*now) : std::nullopt;
  return now;
}

std::uint64_t extent_store::reserve(const disk_space& space) const {
  return std::min(options_.reserve_bytes_max, space.total_bytes / 20);
}

std::uint64_t extent_store::room_in(const disk_space& space) {
  const auto room = space.free_bytes - std::min(space.free_bytes, reserve(space));
  if (options_.bytes_max == 0) return room;
  const lock held(counts_mutex_);
  return std::min(room, options_.bytes_max - std::min(options_.bytes_max, bytes_));
}

store_status extent_store::status() {
  static_cast<void>(space());
  return last_status();
}

store_status extent_store::last_status() {
  store_status answer;
  lock held(counts_mutex_);
  answer.pages = pages_;
  answer.bytes = bytes_;
  answer.damaged_total = damaged_;
  const auto now = last_space_;
  held.unlock();
  if (now) {
    const auto bound = options_.bytes_max;
    answer.room = room_in(*now);
    answer.free_bytes = bound > 0 ? answer.room : now->free_bytes;
    answer.full = now->free_bytes < reserve(*now) || (bound > 0 && answer.room == 0);
    answer.capacity = bound > 0 ? std::min(bound, now->total_bytes) : now->total_bytes;
  }
  return answer;
}

}  // namespace dunlin::extents
