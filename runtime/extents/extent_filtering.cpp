// The filter of the pages that a store holds. It cannot grow or forget, so the writer fills a new
// one from the index, a step at a time, while the old one serves.
#include "runtime/extents/extent_store.hpp"

#include <algorithm>

namespace dunlin::extents {

static constexpr std::uint64_t filtered_pages_min = 32U << 10U, filtered_pages_max = 16U << 20U;
static constexpr std::size_t filtered_rows_max = 4096;

bool extent_store::may_hold(const std::string& page) const {
  const auto filter = filter_.load();
  return !filter || filter->may_contain(page);
}

void extent_store::add_to_filters(const std::string& page) {
  if (const auto filter = filter_.load()) filter->add(page);
  if (next_filter_) next_filter_->add(page);
}

/// Returns whether another step is needed.
bool extent_store::renew_filter() {
  if (!options_.has_filter) return false;
  if (!next_filter_) {
    const auto filter = filter_.load();
    const auto wanted = held() + held() / 2;
    // A filter of the largest size gains only from forgetting the freed pages.
    if (filter && (!filter->is_full() || (wanted > filtered_pages_max && filter->added() < wanted)))
      return false;
    next_filter_ =
        std::make_shared<page_filter>(std::clamp(wanted, filtered_pages_min, filtered_pages_max));
    filtered_through_.clear();
  }
  const auto listed = pages_after(filtered_through_, filtered_rows_max);
  if (!listed) return false;
  for (const auto& one : *listed)
    next_filter_->add(one.page);
  if (listed->size() == filtered_rows_max) {
    filtered_through_ = listed->back().page;
    return true;
  }
  filter_ = std::exchange(next_filter_, nullptr);
  return false;
}

}  // namespace dunlin::extents
