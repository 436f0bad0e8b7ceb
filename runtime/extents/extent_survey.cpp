// What is asked about many pages at once: lists, digests, and how far a reader of all has come.
#include "messages/page_id.hpp"
#include "runtime/extents/extent_store.hpp"
#include "runtime/extents/guarded.hpp"

namespace dunlin::extents {

// Beside the extents' rows, whose keys have four bytes: an older release never looks at it.
static constexpr std::string_view read_through_key = "read through";

result<std::vector<held_page>> extent_store::list(std::uint32_t replica_set,
                                                  const std::string& after, std::size_t items_max) {
  const lock held(mutex_);
  return guarded(index_failed_, [&]() -> result<std::vector<held_page>> {
    std::vector<std::string> names;
    index_->scan(table::pages, set_key(replica_set, after),
                 [&](std::string_view key, std::string_view) {
                   auto page = page_of_set_key(replica_set, key);
                   if (!page) return key == std::string_view(set_key(replica_set, after));
                   if (*page != after) names.push_back(std::move(*page));
                   return names.size() < items_max;
                 });
    std::vector<held_page> pages;
    for (auto& name : names)
      if (const auto where = find(held, name))
        pages.push_back({std::move(name), where->length, where->written_ms});
    return pages;
  });
}

void extent_store::count(const std::string& page, const place& where) {
  const lock held(counts_mutex_);
  auto& ranges = digests_[where.replica_set];
  ranges.resize(digest_ranges);
  ranges[digest_range(page)].add(page);
  ++pages_;
  bytes_ += where.length;
  set_bytes_[where.replica_set] += where.length;
}

void extent_store::uncount(const std::string& page, const place& where) {
  const lock held(counts_mutex_);
  auto& ranges = digests_[where.replica_set];
  ranges.resize(digest_ranges);
  ranges[digest_range(page)].remove(page);
  --pages_;
  bytes_ -= where.length;
  set_bytes_[where.replica_set] -= where.length;
}

range_digests extent_store::digests_of(std::uint32_t replica_set) {
  const lock held(counts_mutex_);
  const auto at = digests_.find(replica_set);
  return at == digests_.end() ? range_digests() : at->second;
}

std::uint64_t extent_store::held() {
  const lock guard(counts_mutex_);
  return pages_;
}

result<std::vector<placed_page>> extent_store::pages_after(const std::string& after,
                                                           std::size_t items_max) {
  const lock held(mutex_);
  return guarded(index_failed_, [&]() -> result<std::vector<placed_page>> {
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

std::string extent_store::read_through() {
  const lock held(mutex_);
  const auto row = guarded(index_failed_, [&]() -> result<std::string> {
    return index_->get(table::extents, read_through_key).value_or("");
  });
  return row && row->size() == page_id_bytes ? *row : std::string();
}

result<void> extent_store::set_read_through(const std::string& page) {
  const lock held(mutex_);
  return guarded(index_failed_, [&]() -> result<void> {
    index_->put(table::extents, read_through_key, page);
    row_written(held);
    commit(held);
    return {};
  });
}

}  // namespace dunlin::extents
