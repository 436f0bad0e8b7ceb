// What a start leaves for later, because it grows with the pages. The writer compares the extent
// files with the index, verifies the index, and adds the rows that an earlier release did not keep.
#include "runtime/extents/extent_store.hpp"
#include "runtime/observe/log.hpp"

#include <algorithm>

namespace dunlin::extents {

// Writes wait behind a step.
static constexpr std::size_t checked_extents_max = 4, ordered_rows_max = 1024;

/// Returns whether another step is needed.
bool extent_store::check_some() {
  const auto goes_on = guarded(health_, [&]() -> result<bool> {
    if (index_failure()) return false;
    if (auto done = list_extents(); !done) return done.error();
    verify_index();
    // The pages of a missing or cut extent are found by those rows.
    if (order_some_rows()) return true;
    for (std::size_t step = 0; step < checked_extents_max && !unchecked_.empty(); ++step) {
      const auto number = unchecked_.front();
      unchecked_.pop_front();
      const auto done = check_extent(number);
      if (done) continue;
      log::warn("extents.file_unreadable",
                {{"file", extent_name(number)}, {"reason", to_string(done.error())}});
      unreadable_.push_back(number);
      if (!unreadable_report_ && options_.on_unreadable_extent)
        unreadable_report_ = options_.on_unreadable_extent(extent_name(number));
      const lock counting(counts_mutex_);
      ++damaged_;
    }
    is_checked_ = unchecked_.empty() && unreadable_.empty();
    if (is_checked_) unreadable_report_.reset();
    return !unchecked_.empty() || unverified_from_.has_value();
  });
  return goes_on && *goes_on;
}

void extent_store::verify_index() {
  if (!beside_) unverified_from_.reset();
  if (unverified_from_)
    unverified_from_ = beside_->verify(*unverified_from_, options_.verified_bytes_max);
}

/// Does its work once in a life. It must come before a new extent gets its number.
result<void> extent_store::list_extents() {
  if (has_listed_) return {};
  const auto files = extent_files();
  if (!files) return files.error();
  const lock held(mutex_);
  for (const auto& [number, state] : stored_extents(held))
    extents_.try_emplace(number, state);
  for (const auto number : *files) {
    if (extents_.contains(number)) continue;
    if (auto done = adopt_extent(held, number); !done) return done;
  }
  for (const auto& [number, state] : extents_)
    if (files->contains(number))
      unchecked_.push_back(number);
    else
      unchecked_.push_front(number);
  has_listed_ = true;
  return {};
}

/// The file does not join the open ones, where it would displace one that clients read.
result<void> extent_store::check_extent(std::uint32_t number) {
  extent_row known;
  {
    const lock held(mutex_);
    const auto* state = find_extent(held, number);
    if (state == nullptr) return {};
    known = *state;
  }
  const auto data = disk_.open(path_of(number), disk::mode::read_write);
  if (!data && data.error() != ec::not_found) return data.error();
  if (!data) {
    forget_behind(lock(mutex_), number, 0);
    return {};
  }
  const auto size = (*data)->size();
  if (!size) return size.error();
  const auto start = (*data)->pread(0, step_bytes);
  if (!start) return start.error();
  const auto salt = decode_extent_start(*start);
  if (salt && *salt != known.salt) {  // It is not the file that the index describes.
    const lock held(mutex_);
    forget_behind(held, number, 0);
    return adopt_extent(held, number);
  }
  if (*size < known.end) forget_behind(lock(mutex_), number, std::max(*size, step_bytes));
  if (salt || *size <= step_bytes) return {};
  return restore_start(**data, number, known.salt != 0 ? std::optional(known.salt) : std::nullopt);
}

bool extent_store::are_in_their_files(const std::vector<held_page>& pages) {
  std::map<std::uint32_t, std::uint64_t> ends;
  for (const auto& one : pages) {
    const auto where = find(lock(mutex_), one.page);
    if (!where) return false;  // The checks may have found it lost since it was listed.
    ends[where->extent] = std::max(ends[where->extent], where->last());
  }
  return std::ranges::all_of(ends, [this](const auto& end) {
    const auto data = disk_.open(path_of(end.first), disk::mode::read_write);
    if (!data) return false;
    const auto size = (*data)->size();
    return size && *size >= end.second;
  });
}

/// Forgets the pages that do not end within `size` bytes. With 0 it forgets the extent too.
void extent_store::forget_behind(const lock& held, std::uint32_t number, std::uint64_t size) {
  std::map<std::string, std::string> rows;
  const auto prefix = position_prefix(number);
  index_->scan(table::pages, prefix, [&](std::string_view key, std::string_view page) {
    if (key.starts_with(prefix)) rows.emplace(key, page);
    return key.starts_with(prefix);
  });
  if (!is_ordered_)  // A full disk has no room for the rows by position.
    index_->scan(table::pages, page_key({}), [&](std::string_view key, std::string_view value) {
      const auto page = page_of_key(key);
      if (const auto where = decode_place(value); page && where && where->extent == number)
        rows.emplace(position_key(*where), *page);
      return page.has_value();
    });
  std::uint64_t lost = 0;
  for (const auto& [key, page] : rows) {
    const auto where = find(held, page);
    if (!where || position_key(*where) != key || where->last() <= size) continue;
    erase_row(held, page, *where);
    ++lost;
  }
  auto& state = change_extent(held, number);
  state.end = std::min(state.end, size);
  if (size == 0 && state.pages == 0) erase_extent(held, number);
  commit(held);
  if (lost == 0) return;
  log::warn(size == 0 ? "extents.file_missing" : "extents.file_cut",
            {{"file", extent_name(number)}, {"pages", lost}});
  ++losses_;
}

/// Gives the next pages of an earlier release their rows by position. Returns whether it did so.
bool extent_store::order_some_rows() {
  if (is_ordered_ || is_short_of_room()) return false;
  const lock held(mutex_);
  const auto from = index_->get(table::extents, unordered_from_key).value_or("");
  std::map<std::string, std::string> rows;
  std::optional<std::string> next;
  index_->scan(table::pages, page_key(from), [&](std::string_view key, std::string_view value) {
    auto page = page_of_key(key);
    if (!page) return false;
    if (rows.size() == ordered_rows_max)
      next = std::move(page);
    else if (const auto where = decode_place(value))
      rows.emplace(position_key(*where), std::move(*page));
    return !next;
  });
  for (const auto& [key, page] : rows)
    index_->put(table::pages, key, page);
  if (next)
    index_->put(table::extents, unordered_from_key, *next);
  else
    index_->erase(table::extents, unordered_from_key);
  row_written(held);
  commit(held);
  is_ordered_ = !next;
  return true;
}

}  // namespace dunlin::extents
