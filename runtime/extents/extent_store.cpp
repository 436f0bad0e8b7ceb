#include "runtime/extents/extent_store.hpp"

#include "messages/page_id.hpp"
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
      index_(std::move(index)),
      health_(options_.on_damaged_index) {}

extent_store::~extent_store() = default;

result<std::unique_ptr<extent_store>> extent_store::open(disk& where,
                                                         std::unique_ptr<kv_store> index,
                                                         const wall_clock& clock,
                                                         random_source& random,
                                                         extent_options options) {
  std::unique_ptr<extent_store> store(
      new extent_store(where, std::move(index), clock, random, std::move(options)));
  if (auto done = store->recover(); !done) return done.error();
  if (store->held() == 0) store->renew_filter();
  static_cast<void>(store->space());
  return store;
}

// ---- index ----

std::optional<page_place> extent_store::find(const lock&, const std::string& page) {
  const auto row = index_->get(table::pages, page_key(page));
  return row ? decode_place(*row) : std::nullopt;
}

void extent_store::put_row(const lock& held, const std::string& page, const place& where,
                           std::string_view listing) {
  add_to_filters(page);
  if (const auto old = find(held, page)) erase_row(held, page, *old);
  index_->put(table::pages, page_key(page), encode(where));
  index_->put(table::pages, set_key(where.replica_set, page), listing);
  index_->put(table::pages, position_key(where), page);
  count(held, page, where);
  row_written(held);
}

void extent_store::count(const lock& held, const std::string& page, const place& where) {
  auto& state = change_extent(held, where.extent);
  ++state.pages;
  state.bytes += where.end() - where.offset;
  state.end = std::max(state.end, where.last());
  const lock counting(counts_mutex_);
  counts_.add(page, where);
}

void extent_store::erase_row(const lock& held, const std::string& page, const place& where) {
  at_hand_.forget(page);
  index_->erase(table::pages, page_key(page));
  index_->erase(table::pages, set_key(where.replica_set, page));
  index_->erase(table::pages, position_key(where));
  auto& state = change_extent(held, where.extent);
  --state.pages;
  state.bytes -= where.end() - where.offset;
  row_written(held);
  const lock counting(counts_mutex_);
  counts_.remove(page, where);
}

/// Null: the index knows no such extent.
extent_row* extent_store::find_extent(const lock&, std::uint32_t number) {
  if (const auto at = extents_.find(number); at != extents_.end()) return &at->second;
  const auto row = index_->get(table::extents, extent_row_key(number));
  const auto stored = row ? decode_extent_row(*row) : std::nullopt;
  return stored ? &(extents_[number] = *stored) : nullptr;
}

/// The next commit stores the row as it is then.
extent_row& extent_store::change_extent(const lock& held, std::uint32_t number) {
  changed_extents_.insert(number);
  auto* known = find_extent(held, number);
  return known != nullptr ? *known : extents_[number];
}

void extent_store::erase_extent(const lock& held, std::uint32_t number) {
  extents_.erase(number);
  changed_extents_.erase(number);
  open_files_.remove_if([&](const auto& entry) { return entry.first == number; });
  index_->erase(table::extents, extent_key(number));
  index_->erase(table::extents, extent_row_key(number));
  row_written(held);
}

std::map<std::uint32_t, extent_row> extent_store::stored_extents(const lock&) {
  std::map<std::uint32_t, extent_row> all;
  index_->scan(table::extents, extent_row_key(0), [&](std::string_view key, std::string_view row) {
    const auto number = extent_of_row_key(key);
    if (const auto state = decode_extent_row(row); number && state) all.emplace(*number, *state);
    return number.has_value();
  });
  return all;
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

void extent_store::put_counts(const lock&) {
  for (const auto number : std::exchange(changed_extents_, {}))
    index_->put(table::extents, extent_row_key(number), encode(extents_.at(number)));
  lock counting(counts_mutex_);
  const auto changes = counts_.take_changes();
  counting.unlock();
  for (const auto& [group, counts] : changes)
    if (counts == group_counts{})
      index_->erase(table::extents, counts_key(group));
    else
      index_->put(table::extents, counts_key(group), encode(counts));
}

/// This is the only place that commits, so the stored counts always agree with the pages' rows.
void extent_store::commit(const lock& held) {
  if (rows_waiting_ == 0 && changed_extents_.empty()) return;
  if (const auto why = index_failure()) throw store_error(*why, "a change is incomplete");
  put_counts(held);
  index_->commit();
  rows_waiting_ = 0;
  ++commits_waiting_;
}

/// Readers need the mutex, and a checkpoint takes as long as the disk does.
result<void> extent_store::checkpoint_after(std::size_t commits) {
  return guarded(health_, [&]() -> result<void> {
    {
      const lock held(mutex_);
      if (commits_waiting_ < commits) return {};
      commits_waiting_ = 0;
      if (!beside_) index_->checkpoint();
    }
    if (beside_) beside_->checkpoint();
    return {};
  });
}

result<void> extent_store::flush() {
  {
    const lock held(mutex_);
    auto done = guarded(health_, [&]() -> result<void> {
      if (const auto why = index_failure()) return *why;
      commit(held);
      return {};
    });
    if (!done) return done;
  }
  return checkpoint_if_due();
}

std::string extent_store::path_of(std::uint32_t number) const {
  return options_.folder + "/" + extent_name(number);
}

result<std::shared_ptr<file>> extent_store::open_extent(const lock&, std::uint32_t number) {
  const auto at = std::find_if(open_files_.begin(), open_files_.end(),
                               [&](const auto& entry) { return entry.first == number; });
  if (at != open_files_.end()) {
    open_files_.splice(open_files_.begin(), open_files_, at);
    return open_files_.front().second;
  }
  auto opened = disk_.open(path_of(number), disk::mode::read_write);
  if (!opened) return opened.error();
  open_files_.emplace_front(number, std::move(*opened));
  if (open_files_.size() > options_.open_files_max) open_files_.pop_back();
  return open_files_.front().second;
}

result<extent_store::located> extent_store::locate(const std::string& page) {
  const lock held(mutex_);
  return guarded(health_, [&]() -> result<located> {
    const auto where = find(held, page);
    if (!where) return ec::not_found;
    auto handle = open_extent(held, where->extent);
    if (!handle) return handle.error();
    const auto* state = find_extent(held, where->extent);
    const auto salt = state != nullptr ? state->salt : 0;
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
      guarded(health_, [&]() -> result<bool> { return find(held, page).has_value(); });
  return found && *found;
}

result<page_header> extent_store::header_of(const std::string& page) {
  auto found = locate(page);
  if (!found) return found.error();
  auto header = read_header(*found->handle, found->where, found->salt, page);
  if (!header && header.error() != ec::not_found) return header;
  const auto done = guarded(health_, [&]() -> result<void> {
    const lock held(mutex_);
    if (find(held, page) != std::optional(found->where)) return {};
    if (header) {
      const auto key = set_key(found->where.replica_set, page);
      const auto listing = encode_listing(*header);
      if (index_->get(table::pages, key) == listing || is_short_of_room()) return {};
      index_->put(table::pages, key, listing);
      row_written(held);
    } else {
      // Freed. Its row is erased lazily, so a crash may bring the row back: for ever, if not here.
      DUNLIN_REACHED("extents.row_of_freed_page_forgotten");
      erase_row(held, page, found->where);
    }
    commit_if_many(held);
    return {};
  });
  if (!done) return done.error();
  return header;
}

result<page_item> extent_store::item_of(const std::string& page) {
  auto header = header_of(page);
  if (!header) return header.error();
  return std::move(header->item);
}

result<verified_page> extent_store::verify(const std::string& page) {
  auto whole = read(page, 0, 0);
  if (!whole) return whole.error();
  const auto header = header_of(page);
  if (!header) return header.error();
  return verified_page{std::move(whole->bytes), sums_digest(*header)};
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

/// Work that can wait must not write to the index then, because a failed write would end it.
bool extent_store::is_short_of_room() {
  const auto now = space();
  return !now || now->free_bytes < reserve(*now);
}

std::uint64_t extent_store::room_in(const disk_space& space) {
  const auto room = space.free_bytes - std::min(space.free_bytes, reserve(space));
  if (options_.bytes_max == 0) return room;
  const lock held(counts_mutex_);
  return std::min(room, options_.bytes_max - std::min(options_.bytes_max, counts_.bytes()));
}

store_status extent_store::status() {
  static_cast<void>(space());
  return last_status();
}

store_status extent_store::last_status() {
  store_status answer;
  lock held(counts_mutex_);
  answer.pages = counts_.pages();
  answer.bytes = counts_.bytes();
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
