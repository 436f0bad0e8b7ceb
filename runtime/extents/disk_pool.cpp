// Which disks a pool has, and how it writes to them.
#include "runtime/extents/disk_pool.hpp"

#include "messages/page_id.hpp"
#include "runtime/observe/log.hpp"
#include "runtime/observe/reached.hpp"

#include <algorithm>
#include <set>

namespace dunlin::extents {

namespace {

constexpr int faults_max = 3;
/// A disk that has failed is left alone for a while: each return and each loss is work for peers.
constexpr std::chrono::milliseconds rest_after_loss{20'000}, rest_after_absence{3000};

}  // namespace

disk_pool::disk_pool(std::vector<pool_disk> disks, std::uint64_t bytes_per_second)
    : bytes_per_second_{bytes_per_second} {
  for (auto& one : disks)
    slots_.push_back({std::move(one)});
  for (std::size_t place = 0; place < slots_.size(); ++place) {
    has_classes_ = has_classes_ || slots_[place].is.slow != slots_.front().is.slow;
    attach(place);
  }
  DUNLIN_ASSERT(home());
}

// ---- disks ----

std::vector<disk_pool::shared_extents> disk_pool::stores() const {
  std::vector<shared_extents> all;
  all.reserve(slots_.size());
  const std::scoped_lock held{guard_};
  for (const auto& one : slots_)
    all.push_back(one.store);
  return all;
}

disk_pool::shared_extents disk_pool::store_of(std::size_t place) const {
  const std::scoped_lock held{guard_};
  return slots_[place].store;
}

std::vector<disk_facts> disk_pool::facts() const {
  std::vector<disk_facts> all;
  for (const auto& store : stores()) {
    const auto& is = slots_[all.size()].is;
    const auto now = store ? store->status() : store_status{};
    all.push_back({is.slow, is.drains, now.room, now.capacity});
  }
  return all;
}

std::optional<std::size_t> disk_pool::holder(const std::string& page) const {
  const auto all = stores();
  const auto found = std::ranges::find_if(all, [&](auto& one) { return one && one->holds(page); });
  if (found == all.end()) return std::nullopt;
  return found - all.begin();
}

void disk_pool::attach(std::size_t place) {
  auto& one = slots_[place];
  auto opened = one.is.open();
  one.not_before = now_ + (opened.store ? time{} : rest_after_absence);
  one.is_there = std::move(opened.is_there);
  one.faults = 0;
  if (opened.store) doubles_after_.emplace();
  const std::scoped_lock held{guard_};
  if (opened.store && !one.trouble.empty())
    log::info("storage.disk_back", {{"folder", one.is.folder}});
  if (!opened.store && opened.trouble != one.trouble)
    log::warn("storage.disk_away", {{"folder", one.is.folder}, {"reason", opened.trouble}});
  one.store = std::move(opened.store);
  one.trouble = std::move(opened.trouble);
}

void disk_pool::detach(std::size_t place, std::string why) {
  DUNLIN_REACHED("extents.disk_detached");
  auto& one = slots_[place];
  log::warn("storage.disk_away", {{"folder", one.is.folder}, {"reason", why}});
  one.not_before = now_ + rest_after_loss;
  one.is_there = nullptr;
  const auto last = store_of(place);  // closes its files outside the lock
  const std::scoped_lock held{guard_};
  one.store = nullptr;
  one.trouble = std::move(why);
  ++losses_;
}

void disk_pool::set_trouble(std::size_t place, std::string text) {
  const std::scoped_lock held{guard_};
  slots_[place].trouble = std::move(text);
}

result<void> disk_pool::judged(std::size_t place, result<void> outcome) {
  const auto store = store_of(place);
  if (place == 0 || !store) return outcome;
  if (!outcome && outcome.error() == ec::io_error) ++slots_[place].faults;
  if (store->index_failure() || slots_[place].faults >= faults_max) detach(place, "it fails");
  return outcome;
}

// ---- writing ----

result<void> disk_pool::append(const new_page& page) {
  if (page.page.size() != page_id_bytes || !page.bytes) return ec::invalid_argument;
  const auto waiting = unsynced_.find(page.page);
  auto place = waiting != unsynced_.end() ? waiting->second : holder(page.page);
  if (!place)
    place =
        disk_for_new(disks_for_page(facts(), page.page), page.bytes->size(), page_hash(page.page));
  if (!place) return ec::disk_full;
  const auto store = store_of(*place);
  if (!store) return ec::io_error;
  const auto done = judged(*place, store->append(page));
  if (done) unsynced_[page.page] = *place;
  return done;
}

result<void> disk_pool::sync() {
  std::set<std::size_t> written;
  for (const auto& [page, place] : std::exchange(unsynced_, {}))
    written.insert(place);
  const auto all = stores();
  for (const auto place : written)
    if (all[place] && written.size() > 1) all[place]->start_writing();
  result<void> outcome;
  for (const auto place : written) {
    const auto done = all[place] ? judged(place, all[place]->sync()) : ec::io_error;
    if (done)
      slots_[place].faults = 0;
    else
      outcome = done;
  }
  return outcome;
}

// What a disk that is away has of them stays, for a sweeper to find.
result<std::uint64_t> disk_pool::free(const std::string& first, std::uint64_t count) {
  std::uint64_t freed = 0;
  for (std::size_t place = 0; place < slots_.size(); ++place) {
    const auto store = store_of(place);
    const auto done = store ? store->free(first, count) : std::uint64_t{0};
    if (!done) return judged(place, done.error()).error();
    freed += *done;
  }
  return freed;
}

result<std::size_t> disk_pool::free_some(const std::vector<page_span>& spans,
                                         std::size_t pages_max) {
  auto through = spans.size();
  for (std::size_t place = 0; place < slots_.size(); ++place) {
    const auto store = store_of(place);
    const auto done = store ? store->free_some(spans, pages_max) : spans.size();
    if (!done) return judged(place, done.error()).error();
    through = std::min(through, *done);
  }
  return through;
}

result<void> disk_pool::flush() {
  for (std::size_t place = 1; place < slots_.size(); ++place)
    if (const auto store = store_of(place)) static_cast<void>(judged(place, store->flush()));
  return home()->flush();
}

}  // namespace dunlin::extents
