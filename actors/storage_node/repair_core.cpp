#include "actors/storage_node/repair_core.hpp"

#include "messages/page_id.hpp"
#include "messages/set_id.hpp"

#include <algorithm>

namespace dunlin {

void repair_core::put(const std::string& first_page, range what) {
  if (what.pages == 0) return;
  if (const auto same = ranges_.find(first_page); same != ranges_.end()) {
    if (same->second.pages >= what.pages) return;
    take(same);
  }
  pages_ += what.pages;
  if (what.attempt > 0) tried_ += what.pages;
  due_.emplace(what.not_before, first_page);
  ranges_.emplace(first_page, std::move(what));
}

repair_core::range repair_core::take(ranges::iterator at) {
  auto what = std::move(at->second);
  pages_ -= what.pages;
  if (what.attempt > 0) tried_ -= what.pages;
  due_.erase({what.not_before, at->first});
  ranges_.erase(at);
  return what;
}

bool repair_core::is_known(const std::string& first_page, std::uint64_t pages) const {
  if (pages == 1 && in_flight_.contains(first_page)) return true;
  auto at = ranges_.upper_bound(first_page);
  if (at == ranges_.begin()) return false;
  --at;
  const auto distance = page_distance(at->first, first_page);
  return distance && *distance < at->second.pages && at->second.pages - *distance >= pages;
}

bool repair_core::add(std::uint32_t replica_set, const std::string& first_page, std::uint64_t pages,
                      const node_id& source) {
  if (is_known(first_page, pages) || (pages == 1 && freed_.contains(first_page))) return true;
  if (!has_room()) return false;
  put(first_page, {replica_set, pages, source, 0, {}});
  return true;
}

static bool is_among(const std::string& page, const std::string& first_page, std::uint64_t pages) {
  const auto distance = page_distance(first_page, page);
  return distance && *distance < pages;
}

bool repair_core::offer(std::uint32_t replica_set, const std::string& first_page,
                        std::uint64_t pages, const node_id& source) {
  // What waits for this very source may have taken all the room.
  if (ranges_.size() >= 2 * limits_.ranges_max) return false;
  stop_waiting(first_page, pages);
  if (!is_known(first_page, pages)) put(first_page, {replica_set, pages, source, 0, {}});
  return true;
}

void repair_core::forget(const std::string& first_page, std::uint64_t pages) {
  freed_.add(first_page, pages);
  for (auto at = in_flight_.lower_bound(first_page);
       at != in_flight_.end() && is_among(*at, first_page, pages);)
    at = in_flight_.erase(at);
  stop_waiting(first_page, pages);
}

void repair_core::stop_waiting(const std::string& first_page, std::uint64_t pages) {
  auto at = ranges_.lower_bound(first_page);
  if (at != ranges_.begin()) {
    const auto before = std::prev(at);
    const auto kept = page_distance(before->first, first_page);
    if (kept && *kept < before->second.pages) {
      const auto name = before->first;
      auto what = take(before);
      const auto rest = what.pages - *kept;
      what.pages = *kept;
      put(name, what);
      what.pages = rest;
      put(first_page, std::move(what));
    }
  }
  for (at = ranges_.lower_bound(first_page);
       at != ranges_.end() && is_among(at->first, first_page, pages);
       at = ranges_.lower_bound(first_page)) {
    const auto gone = pages - *page_distance(first_page, at->first);
    const auto behind = page_at(at->first, gone);
    auto what = take(at);
    what.pages -= std::min(what.pages, gone);
    put(behind, std::move(what));
  }
}

repair_core::time repair_core::cost_of(std::uint64_t bytes) const {
  return time(static_cast<std::int64_t>(1e9 * static_cast<double>(bytes) /
                                        static_cast<double>(limits_.bytes_per_second)));
}

/// A rebuild loads many nodes. It pays in advance, so that rebuilds start evenly and not in bursts.
repair_core::time repair_core::prepay(std::uint32_t replica_set, time now) {
  if (!classes::is_coded(replica_set)) return {};
  free_at_ = std::max(free_at_, now - stripe_cost_ / 2) + stripe_cost_;
  return stripe_cost_;
}

std::vector<repair_core::fetch> repair_core::next(time now) {
  std::vector<fetch> effects;
  while (in_flight_.size() < window_ && free_at_ <= now && !due_.empty() &&
         due_.begin()->first <= now) {
    const auto page = due_.begin()->second;
    auto what = take(ranges_.find(page));
    if (in_flight_.insert(page).second)
      effects.push_back(
          {page, what.replica_set, what.source, what.attempt, now, prepay(what.replica_set, now)});
    --what.pages;
    put(page_at(page, 1), std::move(what));
  }
  return effects;
}

repair_core::time repair_core::back_off(std::uint32_t attempt) const {
  auto wait = limits_.back_off_first;
  for (std::uint32_t i = 0; i < attempt && wait < limits_.back_off_max; ++i)
    wait *= 2;
  return std::min(wait, limits_.back_off_max);
}

/// Pages of one object mostly fail together: they are one range again while they wait.
void repair_core::join_neighbours(std::string& first_page, range& what, time now) {
  const auto joins = [&](const range& other) {
    return other.not_before > now && other.replica_set == what.replica_set;
  };
  if (const auto after = ranges_.find(page_at(first_page, 1));
      after != ranges_.end() && joins(after->second))
    what.pages += take(after).pages;
  const auto at = ranges_.lower_bound(first_page);
  if (at == ranges_.begin()) return;
  const auto before = std::prev(at);
  if (!joins(before->second) ||
      page_distance(before->first, first_page) != std::optional(before->second.pages))
    return;
  first_page = before->first;
  what.pages += take(before).pages;
}

void repair_core::pace(const fetch& what, std::uint64_t bytes, time now, bool spare) {
  constexpr std::uint64_t windows_a_second = 64, pages_remembered = 64;
  constexpr int rest_to_work = 3;
  constexpr time rest_max = std::chrono::milliseconds(250);
  if (what.prepaid == time{}) free_at_ = std::max(free_at_, now);
  free_at_ += cost_of(bytes);
  if (classes::is_coded(what.replica_set)) stripe_cost_ = cost_of(bytes);
  window_ = limits_.in_flight_max;
  // Sizes are known only afterwards: one small page among large ones must not open the window.
  large_page_ = std::max(bytes, large_page_ - (large_page_ / pages_remembered));
  if (!spare) return;
  window_ = std::clamp<std::size_t>(limits_.bytes_per_second / windows_a_second / large_page_, 1,
                                    window_);
  free_at_ = std::max(free_at_, now + std::min(rest_to_work * (now - what.began), rest_max));
}

bool repair_core::on_done(const fetch& what, outcome how, std::uint64_t bytes, time now,
                          bool spare) {
  free_at_ -= what.prepaid;
  if (bytes > 0) pace(what, bytes, now, spare);
  if (in_flight_.erase(what.page) == 0 || how != outcome::failed) return true;
  auto page = what.page;
  range again{what.replica_set, 1, what.source, what.attempt + 1, now + back_off(what.attempt)};
  join_neighbours(page, again, now);
  if (!has_room()) return false;
  put(page, std::move(again));
  return true;
}

void repair_core::hurry() {
  due_.clear();
  for (auto& [page, what] : ranges_) {
    what.not_before = {};
    due_.emplace(what.not_before, page);
  }
}

std::optional<repair_core::time> repair_core::wake_at() const {
  if (in_flight_.size() >= window_ || due_.empty()) return {};
  return std::max(due_.begin()->first, free_at_);
}

}  // namespace dunlin
