// Which pages should move to another disk, and which lie on several. The page mover acts on both.
#include "runtime/extents/disk_pool.hpp"

#include <algorithm>
#include <numeric>

namespace dunlin::extents {

namespace {

using namespace std::chrono_literals;

// The disk's writes wait behind a step.
constexpr std::size_t pages_a_step = 32;
constexpr std::uint64_t bytes_a_step = 1U << 20U;
constexpr std::size_t rows_a_step = 1000;

constexpr auto between_vain_passes = 15'000ms;

bool is_a_step(const std::vector<page_move>& all) {
  const auto bytes =
      std::accumulate(all.begin(), all.end(), std::uint64_t{0},
                      [](auto sum, const auto& one) { return sum + one.page.bytes->size(); });
  return all.size() >= pages_a_step || bytes >= bytes_a_step;
}

bool is_crowded(disk_row disks, std::size_t place) {
  return disks[place].drains || disk_for_cold(disks, place, 0, 0);
}

}  // namespace

// ---- pages that two disks have ----

result<found_doubles> disk_pool::doubles_after(const std::string& after) {
  std::map<std::string, int> copies;
  found_doubles found;
  for (const auto& store : stores()) {
    if (!store) continue;
    const auto listed = store->pages_after(after, rows_a_step);
    if (!listed) return listed.error();
    for (const auto& one : *listed)
      ++copies[one.page];
    if (listed->size() == rows_a_step && (!found.next || listed->back().page < *found.next))
      found.next = listed->back().page;
  }
  for (const auto& [page, count] : copies)
    if (count > 1 && (!found.next || page <= *found.next)) found.pages.push_back(page);
  return found;
}

// ---- moves ----

void disk_pool::count_moved(std::size_t from, std::uint64_t bytes) {
  const std::scoped_lock held{guard_};
  slots_[from].moved_bytes += bytes;
}

bool disk_pool::may_move_from(std::size_t from, disk_row disks) const {
  return store_of(from) && (is_crowded(disks, from) || heat_.has_hot());
}

std::optional<std::vector<page_move>> disk_pool::pages_to_move(std::size_t from,
                                                               std::vector<disk_facts> disks,
                                                               time now) {
  if (!store_of(from)) return std::nullopt;
  std::vector<page_move> picked;
  pick_hot(from, disks, picked);
  if (!pick_cold(from, disks, now, picked) && picked.empty()) return std::nullopt;
  return picked;
}

/// False: it stays.
bool disk_pool::pick(const std::string& page, std::size_t from, std::vector<disk_facts>& disks,
                     const chooser& choose, std::vector<page_move>& picked) {
  const auto whole = store_of(from)->read(page, 0, 0);
  if (!whole) return whole.error() == ec::not_found;
  const auto length = whole->bytes->size();
  const auto to = choose(disks_for_page(disks, page), length);
  if (!to) return false;
  disks[from].room += length;
  disks[*to].room -= std::min<std::uint64_t>(disks[*to].room, length);
  picked.push_back({{page, whole->replica_set, whole->item, whole->bytes}, *to});
  return true;
}

void disk_pool::pick_hot(std::size_t from, std::vector<disk_facts>& disks,
                         std::vector<page_move>& picked) {
  const auto store = store_of(from);
  const auto choose = [&](disk_row all, auto length) { return disk_for_hot(all, from, length); };
  while (!is_a_step(picked)) {
    const auto page = heat_.take_hot([&](const std::string& one) { return store->may_hold(one); });
    if (page.empty()) return;
    if (choose(disks_for_page(disks, page), 0)) pick(page, from, disks, choose, picked);
  }
}

/// False: nothing is to leave that disk now.
bool disk_pool::pick_cold(std::size_t from, std::vector<disk_facts>& disks, time now,
                          std::vector<page_move>& picked) {
  auto& one = slots_[from];
  if (now < one.not_before || !is_crowded(disks, from)) return false;
  const auto listed = store_of(from)->pages_after(one.cursor, pages_a_step);
  if (!listed) return false;
  if (listed->empty()) end_pass(from, now);
  for (const auto& row : *listed) {
    if (is_a_step(picked) || !is_crowded(disks, from)) break;
    const auto& page = one.cursor = row.page;
    if (std::ranges::any_of(picked, [&](const auto& move) { return move.page.page == page; }))
      continue;
    if (!one.is.drains && !one.is.slow && heat_.is_warm(page)) continue;
    if (!one.is.drains && !disk_for_cold(disks_for_page(disks, page), from, 0, 0)) continue;
    const auto choose = [&, lot = page_hash(page)](disk_row all, auto length) {
      return disk_for_cold(all, from, length, lot);
    };
    const auto is_picked = pick(page, from, disks, choose, picked);
    if (one.is.drains) {
      ++one.stuck;  // counts only if the whole pass moves nothing
    } else if (!is_picked) {
      // It was read in vain, as the next ones would be.
      one.not_before = now + between_vain_passes;
      return false;
    }
  }
  return true;
}

void disk_pool::end_pass(std::size_t from, time now) {
  auto& one = slots_[from];
  one.cursor.clear();
  const auto stuck = store_of(from)->held() > 0 ? one.stuck : 0;
  one.stuck = 0;
  const std::scoped_lock held{guard_};
  if (std::exchange(one.moved_before, one.moved_bytes) != one.moved_bytes) return;
  one.not_before = now + between_vain_passes;
  one.trouble =
      stuck == 0 ? ""
                 : std::to_string(stuck) + " pages cannot be read, or the other disks have no room";
}

}  // namespace dunlin::extents
