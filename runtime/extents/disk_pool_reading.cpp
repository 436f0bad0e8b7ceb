// What is asked of a pool: the answers of its disks as one.
#include "runtime/extents/disk_pool.hpp"

#include "runtime/extents/disk_search.hpp"

#include <algorithm>

namespace dunlin::extents {

namespace {

using extent_stores = std::vector<std::shared_ptr<extent_store>>;

template <class Answer, class Ask>
result<Answer> first_answer(const disk_pool& pool, const std::string& page, Ask ask) {
  disk_search search{&pool, page};
  while (const auto place = search.disk()) {
    const auto store = pool.store_of(*place);
    auto said = store ? ask(*store) : result<Answer>{ec::not_found};
    if (said) return said;
    search.on_failure(said.error());
  }
  return search.failure();
}

template <class Page, class List>
result<std::vector<Page>> merged(const extent_stores& all, std::size_t items_max, List list) {
  std::vector<Page> pages;
  for (const auto& one : all) {
    if (!one) continue;
    const auto listed = list(*one);
    if (!listed) return listed.error();
    pages.insert(pages.end(), listed->begin(), listed->end());
  }
  std::ranges::sort(pages, {}, &Page::page);
  const auto is_same = [](const Page& a, const Page& b) { return a.page == b.page; };
  pages.erase(std::unique(pages.begin(), pages.end(), is_same), pages.end());
  pages.resize(std::min(pages.size(), items_max));
  return pages;
}

}  // namespace

result<page_range> disk_pool::read(const std::string& page, std::uint64_t offset,
                                   std::uint64_t length) {
  return first_answer<page_range>(
      *this, page, [&](extent_store& one) { return one.read(page, offset, length); });
}

buffer disk_pool::read_at_hand(const std::string& page, std::uint64_t offset,
                               std::uint64_t length) {
  for (const auto& one : stores())
    if (one && one->may_hold(page))
      if (auto bytes = one->read_at_hand(page, offset, length)) return bytes;
  return nullptr;
}

std::optional<page_range> disk_pool::range_at_hand(const std::string& page, std::uint64_t offset,
                                                   std::uint64_t length, verifier by) {
  for (const auto& one : stores())
    if (one && one->may_hold(page))
      if (auto range = one->range_at_hand(page, offset, length, by)) return range;
  return std::nullopt;
}

void disk_pool::note_use(const std::string& page) {
  if (has_classes_) heat_.note(page);
}

bool disk_pool::holds(const std::string& page) {
  const auto look = [&](extent_store& one) {
    return one.holds(page) ? result<void>{} : ec::not_found;
  };
  return first_answer<void>(*this, page, look).has_value();
}

result<page_item> disk_pool::item_of(const std::string& page) {
  return first_answer<page_item>(*this, page, [&](extent_store& one) { return one.item_of(page); });
}

result<std::vector<held_page>> disk_pool::list(std::uint32_t replica_set, const std::string& after,
                                               std::size_t items_max) {
  return steadily([&](const extent_stores& all) {
    return merged<held_page>(
        all, items_max, [&](extent_store& one) { return one.list(replica_set, after, items_max); });
  });
}

result<std::vector<placed_page>> disk_pool::pages_after(const std::string& after,
                                                        std::size_t items_max) {
  return steadily([&](const extent_stores& all) {
    return merged<placed_page>(
        all, items_max, [&](extent_store& one) { return one.pages_after(after, items_max); });
  });
}

// A page that two disks have counts twice: that costs a peer a list, no more.
range_digests disk_pool::digests_of(std::uint32_t replica_set) {
  return steadily([&](const extent_stores& all) {
    range_digests sum;
    for (const auto& one : all) {
      const auto ranges = one ? one->digests_of(replica_set) : range_digests{};
      sum.resize(std::max(sum.size(), ranges.size()));
      for (std::size_t range = 0; range < ranges.size(); ++range) {
        sum[range].pages += ranges[range].pages;
        sum[range].sum += ranges[range].sum;
      }
    }
    return sum;
  });
}

std::map<std::uint32_t, std::uint64_t> disk_pool::bytes_by_set() {
  return steadily([](const extent_stores& all) {
    std::map<std::uint32_t, std::uint64_t> sum;
    for (const auto& one : all)
      if (one)
        for (const auto& [set, bytes] : one->bytes_by_set())
          sum[set] += bytes;
    return sum;
  });
}

std::uint64_t disk_pool::held() {
  std::uint64_t pages = 0;
  for (const auto& one : stores())
    pages += one ? one->held() : 0;
  return pages;
}

store_status disk_pool::status() {
  store_status all;
  all.is_opening = is_opening();
  all.full = !all.is_opening;
  for (const auto& store : stores()) {
    const auto& one = slots_[all.disks.size()];
    const auto now = store ? store->last_status() : store_status{};
    all.pages += now.pages;
    all.bytes += now.bytes;
    all.damaged_total += now.damaged_total;
    if (store && !one.is.drains) {
      all.free_bytes += now.free_bytes;
      all.room += now.room;
      all.capacity += now.capacity;
      all.full = all.full && now.full;
    }
    const std::scoped_lock held{guard_};
    all.disks.push_back({one.is.folder, one.is.slow, one.is.drains, !store, one.trouble, now.pages,
                         now.bytes, now.room, one.moved_bytes, now.capacity});
  }
  return all;
}

}  // namespace dunlin::extents
