// What a pool does by itself, a step at a time between writes: it looks after its disks, and moves
// pages. A page is durable on its new disk before the old one frees it; after a crash in between
// both have it, until the search for such pages has come by.
#include "runtime/extents/disk_pool.hpp"

#include "runtime/observe/planted.hpp"
#include "runtime/observe/reached.hpp"

#include <algorithm>
#include <numeric>

namespace dunlin::extents {

namespace {

using namespace std::chrono_literals;

// Writes wait behind a step.
constexpr std::size_t pages_a_step = 32;
constexpr std::uint64_t bytes_a_step = 1U << 20U;
constexpr std::size_t rows_a_step = 1000;
constexpr std::size_t doubles_a_step = 4;

constexpr auto between_steps = 5ms;
constexpr auto between_looks = 1000ms;
constexpr auto between_vain_passes = 15'000ms;
constexpr auto between_coolings = 600'000ms;

template <class Moves>
bool is_a_step(const Moves& all) {
  const auto bytes = std::accumulate(all.begin(), all.end(), std::uint64_t{0},
                                     [](auto sum, const auto& one) { return sum + one.length; });
  return all.size() >= pages_a_step || bytes >= bytes_a_step;
}

}  // namespace

std::optional<disk_pool::time> disk_pool::tend(time now) {
  now_ = now;
  if (now - cooled_ >= between_coolings) {
    cooled_ = now;
    heat_.cool();
  }
  watch_disks();
  if (doubles_after_) {
    drop_doubles();
    return between_steps;
  }
  auto disks = facts();
  std::vector<carried> copied;
  copy_hot(disks, copied);
  auto busy = false;
  for (std::size_t from = 0; from < slots_.size() && !is_a_step(copied); ++from)
    busy = copy_cold(from, disks, copied) || busy;
  if (copied.empty()) {
    auto wait = busy ? between_steps : between_looks;
    for (const auto& store : stores())
      if (store) wait = std::min(wait, store->tend(now).value_or(wait));
    return wait;
  }
  return std::max(between_steps, time(finish_moves(copied) * 1000 / bytes_per_second_));
}

void disk_pool::watch_disks() {
  for (std::size_t place = 1; place < slots_.size(); ++place) {
    const auto& one = slots_[place];
    if (!store_of(place)) {
      if (now_ >= one.not_before) attach(place);
      continue;
    }
    const auto is_there = one.is_there ? one.is_there() : true;
    if (is_there && !*is_there)
      detach(place, "its folder has been emptied or removed");
    else
      static_cast<void>(judged(place, is_there ? result<void>{} : is_there.error()));
  }
}

// ---- pages that two disks have ----

void disk_pool::drop_doubles() {
  std::map<std::string, std::vector<std::size_t>> places;
  std::optional<std::string> last;  // up to which all disks are listed; none: to their ends
  for (std::size_t place = 0; place < slots_.size(); ++place) {
    const auto store = store_of(place);
    if (!store) continue;
    const auto listed = store->pages_after(*doubles_after_, rows_a_step);
    if (!listed) return;
    for (const auto& one : *listed)
      places[one.page].push_back(place);
    if (listed->size() == rows_a_step && (!last || listed->back().page < *last))
      last = listed->back().page;
  }
  // After a disk's return all its pages may be doubles.
  for (std::size_t doubles = 0; const auto& [page, all] : places) {
    if (last && page > *last) break;
    if (all.size() == 1) continue;
    keep_one(page, all);
    if (++doubles == doubles_a_step) last = page;
  }
  doubles_after_ = std::move(last);
}

// An index may list what its disk has freed, so the one that stays is read first.
void disk_pool::keep_one(const std::string& page, const std::vector<std::size_t>& places) {
  const auto all = stores();
  const auto kept = std::ranges::find_if(
      places, [&](std::size_t place) { return all[place] && all[place]->read(page, 0, 0); });
  if (kept == places.end()) return;
  DUNLIN_REACHED("extents.double_page_dropped");
  ++moves_;
  for (const auto place : places)
    if (place != *kept && all[place]) static_cast<void>(all[place]->free(page, 1));
}

// ---- moves ----

/// False: it stays.
bool disk_pool::copy(const std::string& page, std::size_t from, std::vector<disk_facts>& disks,
                     const chooser& choose, std::vector<carried>& done) {
  const auto source = store_of(from);
  const auto whole = source ? source->read(page, 0, 0) : ec::not_found;
  if (!whole) return whole.error() == ec::not_found;
  const auto length = whole->bytes->size();
  const auto to = choose(disks_for_page(disks, page), length);
  const auto target = to ? store_of(*to) : nullptr;
  if (!target ||
      !judged(*to, target->append({page, whole->replica_set, whole->item, whole->bytes})))
    return false;
  disks[from].room += length;
  disks[*to].room -= std::min<std::uint64_t>(disks[*to].room, length);
  done.push_back({page, from, *to, length});
  return true;
}

void disk_pool::copy_hot(std::vector<disk_facts>& disks, std::vector<carried>& done) {
  for (std::size_t looks = 0; looks < pages_a_step && !is_a_step(done); ++looks) {
    const auto page = heat_.take_hot();
    if (page.empty()) return;
    const auto from = holder(page);
    if (!from || !disk_for_hot(disks, *from, 0)) continue;
    const auto choose = [&](disk_row all, auto length) { return disk_for_hot(all, *from, length); };
    copy(page, *from, disks, choose, done);
  }
}

/// False: nothing is to leave that disk now.
bool disk_pool::copy_cold(std::size_t from, std::vector<disk_facts>& disks,
                          std::vector<carried>& done) {
  auto& one = slots_[from];
  const auto store = store_of(from);
  const auto is_crowded = [&] { return one.is.drains || disk_for_cold(disks, from, 0, 0); };
  if (!store || now_ < one.not_before || !is_crowded()) return false;
  const auto listed = store->pages_after(one.cursor, pages_a_step);
  if (!listed) return false;
  if (listed->empty()) end_pass(from);
  for (const auto& [page, set] : *listed) {
    if (is_a_step(done) || !is_crowded()) break;
    one.cursor = page;
    if (std::ranges::count(done, page, &carried::page) > 0) continue;
    if (!one.is.drains && !one.is.slow && heat_.is_warm(page)) continue;
    if (!one.is.drains && !disk_for_cold(disks_for_page(disks, page), from, 0, 0)) continue;
    const auto choose = [&, lot = page_hash(page)](disk_row all, auto length) {
      return disk_for_cold(all, from, length, lot);
    };
    if (copy(page, from, disks, choose, done)) {
      one.moved_any = true;
    } else if (one.is.drains) {
      ++one.stuck;
    } else {
      // It was read in vain, as the next ones would be.
      one.not_before = now_ + between_vain_passes;
      return false;
    }
  }
  return true;
}

void disk_pool::end_pass(std::size_t from) {
  auto& one = slots_[from];
  one.cursor.clear();
  const auto stuck = std::exchange(one.stuck, 0);
  if (std::exchange(one.moved_any, false)) return;
  one.not_before = now_ + between_vain_passes;
  set_trouble(from, stuck == 0 ? ""
                               : std::to_string(stuck) +
                                     " pages cannot be read, or the other disks have no room");
}

/// Answers the bytes that were written.
std::uint64_t disk_pool::finish_moves(const std::vector<carried>& copied) {
  std::map<std::size_t, bool> durable;
  for (const auto& one : copied)
    if (const auto target = store_of(one.to); !durable.contains(one.to))
      durable[one.to] = target && (planted(bug::page_moved_before_sync) ||
                                   judged(one.to, target->sync()).has_value());
  ++moves_;
  std::uint64_t bytes = 0;
  std::map<std::size_t, std::vector<std::string>> left;
  for (const auto& one : copied) {
    bytes += one.length;
    if (!durable[one.to] || !store_of(one.to)) continue;
    DUNLIN_REACHED("extents.page_moved_to_another_disk");
    left[one.from].push_back(one.page);
    const std::scoped_lock held{guard_};
    slots_[one.from].moved_bytes += one.length;
  }
  for (const auto& [from, pages] : left)
    if (const auto source = store_of(from); source && !judged(from, source->free_each(pages)))
      doubles_after_.emplace();
  static_cast<void>(flush());
  return bytes;
}

}  // namespace dunlin::extents
