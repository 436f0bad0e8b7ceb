// Gathering: the few pages that are left in an extent move to the growing one. A page is durable
// there before its old place is given back, and after a crash the later extent counts.
#include "runtime/extents/extent_store.hpp"
#include "runtime/extents/index_rows.hpp"
#include "runtime/observe/reached.hpp"

namespace dunlin::extents {

// Writes wait behind a step. A pass reads the whole index, so the next one is far away.
static constexpr std::size_t gathered_rows_max = 1000, gathered_bytes_max = 1U << 20U;
static constexpr std::chrono::milliseconds gathering_pause{100}, gathering_look{30'000},
    gathering_rest{3'600'000}, checking_pause{5};

std::set<std::uint32_t> extent_store::sparse_extents() {
  std::set<std::uint32_t> found;
  const lock held(mutex_);
  for (const auto& [number, one] : extents_)
    if (number != active_ && one.pages > 0 && one.bytes < one.end / 4) found.insert(number);
  return found;
}

result<std::map<std::string, page_place>> extent_store::next_scattered() {
  return guarded(health_, [&]() -> result<std::map<std::string, place>> {
    const lock held(mutex_);
    std::map<std::string, place> found;
    std::size_t rows = 0, bytes = 0;
    index_->scan(table::pages, page_key(std::exchange(gather_from_, {})),
                 [&](std::string_view key, std::string_view value) {
                   const auto page = page_of_key(key);
                   if (!page) return false;
                   if (++rows > gathered_rows_max || bytes >= gathered_bytes_max) {
                     gather_from_ = *page;
                   } else if (const auto where = decode_place(value);
                              where && sparse_.contains(where->extent)) {
                     found.emplace(*page, *where);
                     bytes += where->end() - where->offset;
                   }
                   return gather_from_.empty();
                 });
    return found;
  });
}

result<void> extent_store::gather_some() {
  const auto found = next_scattered();
  if (!found) return found.error();
  result<void> written;
  for (const auto& [page, where] : *found) {
    // A damaged page stays until repair replaces it.
    const auto whole = read(page, 0, 0);
    if (whole)
      written = write_page({page, whole->replica_set, whole->item, whole->bytes},
                           block_sums(*whole->bytes), where.written_ms);
    if (!written) break;
    DUNLIN_REACHED("extents.page_gathered");
  }
  if (const auto synced = sync(); !synced) return synced;
  return written ? flush() : written;
}

std::chrono::milliseconds extent_store::tend(std::chrono::milliseconds now) {
  const auto is_filtering = renew_filter();
  const auto is_checking = check_some();
  if (is_checking) static_cast<void>(checkpoint_if_due());
  if (is_filtering || is_checking) return checking_pause;
  if (gather_at_.count() == 0) gather_at_ = now + gathering_look;
  if (now < gather_at_) return gather_at_ - now;
  if (gather_from_.empty()) {
    unchecked_.assign(unreadable_.begin(), unreadable_.end());
    unreadable_.clear();
    sparse_ = sparse_extents();
  }
  auto wait = gathering_look;
  if (!sparse_.empty())
    wait = gather_some() && !gather_from_.empty() ? gathering_pause : gathering_rest;
  gather_at_ = now + wait;
  return wait;
}

}  // namespace dunlin::extents
