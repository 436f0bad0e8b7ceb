// What is asked about many pages at once: lists, digests, and how far a reader of all has come.
#include "messages/page_id.hpp"
#include "runtime/extents/extent_store.hpp"

#include <algorithm>

namespace dunlin::extents {

result<std::vector<held_page>> extent_store::list(std::uint32_t replica_set,
                                                  const std::string& after, std::size_t items_max) {
  return guarded(health_, [&]() -> result<std::vector<held_page>> {
    const bool was_checked = is_checked_;
    auto pages = list_rows(replica_set, after, items_max);
    if (!was_checked && !are_in_their_files(pages)) return ec::unavailable;
    return pages;
  });
}

std::vector<held_page> extent_store::list_rows(std::uint32_t replica_set, const std::string& after,
                                               std::size_t items_max) {
  const lock held(mutex_);
  std::vector<held_page> pages;
  const auto from = set_key(replica_set, after);
  index_->scan(table::pages, from, [&](std::string_view key, std::string_view value) {
    if (key == from) return true;
    auto page = page_of_set_key(replica_set, key);
    if (!page) return false;
    if (auto row = decode_listing(value))
      pages.push_back({std::move(*page), row->length, row->written_ms, std::move(row->item)});
    else if (const auto where = find(held, *page))
      pages.push_back({std::move(*page), where->length, where->written_ms});
    return pages.size() < items_max;
  });
  return pages;
}

result<std::uint64_t> extent_store::sums_of(const std::string& page) {
  const lock held(mutex_);
  return guarded(health_, [&]() -> result<std::uint64_t> {
    const auto where = find(held, page);
    if (!where) return ec::not_found;
    const auto row = index_->get(table::pages, set_key(where->replica_set, page));
    const auto listing = row ? decode_listing(*row) : std::nullopt;
    return listing ? listing->sums : 0;
  });
}

range_digests extent_store::digests_of(std::uint32_t replica_set) {
  const lock held(counts_mutex_);
  return counts_.digests_of(replica_set);
}

std::map<std::uint32_t, std::uint64_t> extent_store::bytes_by_set() {
  const lock held(counts_mutex_);
  return counts_.bytes_by_set();
}

std::uint64_t extent_store::held() {
  const lock guard(counts_mutex_);
  return counts_.pages();
}

result<std::vector<placed_page>> extent_store::pages_after(const std::string& after,
                                                           std::size_t items_max) {
  const lock held(mutex_);
  return guarded(health_, [&]() -> result<std::vector<placed_page>> {
    std::vector<placed_page> pages;
    index_->scan(table::pages, page_key(after), [&](std::string_view key, std::string_view value) {
      if (key == page_key(after)) return true;
      auto page = page_of_key(key);
      if (!page) return false;
      if (const auto where = decode_place(value))
        pages.push_back({std::move(*page), where->replica_set});
      return pages.size() < items_max;
    });
    return pages;
  });
}

result<std::vector<walked_page>> extent_store::walk(const std::string& after,
                                                    std::size_t items_max) {
  std::vector<walked_page> pages;
  if (after.empty() ? !is_ordered_ : after.size() == page_id_bytes) {
    const auto listed = pages_after(after, items_max);
    if (!listed) return listed.error();
    for (const auto& one : *listed)
      pages.push_back({one.page, one.page, one.replica_set});
    return pages;
  }
  return guarded(health_, [&]() -> result<std::vector<walked_page>> {
    for (auto from = after.empty() ? position_prefix(0) : after; pages.empty();) {
      const lock held(mutex_);
      std::map<std::string, std::string> rows;
      index_->scan(table::pages, from, [&](std::string_view key, std::string_view page) {
        if (!is_position_key(key)) return false;
        if (key != from) rows.emplace(key, page);
        return rows.size() < std::max<std::size_t>(items_max, 1);
      });
      if (rows.empty()) break;
      for (const auto& [key, page] : rows) {
        if (const auto where = find(held, page); where && position_key(*where) == key) {
          pages.push_back({key, page, where->replica_set});
        } else if (!is_short_of_room()) {  // An earlier release has freed or moved the page.
          index_->erase(table::pages, key);
          row_written(held);
        }
      }
      commit_if_many(held);
      from = rows.rbegin()->first;
    }
    return std::move(pages);
  });
}

std::string extent_store::read_through() {
  const lock held(mutex_);
  const auto row = guarded(health_, [&]() -> result<std::string> {
    return index_->get(table::extents, read_through_key).value_or("");
  });
  return row && (row->size() == page_id_bytes || is_position_key(*row)) ? *row : std::string();
}

std::uint64_t extent_store::left_to_read() {
  const lock held(mutex_);
  const auto left = guarded(health_, [&]() -> result<std::uint64_t> {
    return decode_through(index_->get(table::extents, read_left_key).value_or(""));
  });
  return left ? *left : 0;
}

result<void> extent_store::set_read_through(const std::string& position, std::uint64_t left) {
  const lock held(mutex_);
  return guarded(health_, [&]() -> result<void> {
    index_->put(table::extents, read_through_key, position);
    index_->put(table::extents, read_left_key, encode_through(left));
    row_written(held);
    commit(held);
    return {};
  });
}

}  // namespace dunlin::extents
