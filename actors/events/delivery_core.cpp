#include "actors/events/delivery_core.hpp"

#include "runtime/observe/planted.hpp"

#include <algorithm>
#include <utility>

namespace dunlin::events {

std::size_t delivery_core::room() const {
  return ready_.size() < read_ahead ? std::min(read_ahead, held_max - held_.size()) : 0;
}

void delivery_core::add(const position& at, std::uint64_t key) {
  if (planted(bug::events_of_key_concurrent)) key = std::hash<position>()(at);
  const auto [place, is_new] = held_.try_emplace(at, event{key});
  place->second.is_doubted = false;
  if (!is_new) return;
  auto& line = by_key_[key];
  if (line.empty()) ready_.push_back(at);
  line.push_back(at);
}

void delivery_core::rewind() {
  std::erase_if(held_, [](const auto& one) { return !one.second.in_flight; });
  by_key_.clear();
  ready_.clear();
  paused_.clear();
  for (auto& [at, one] : held_) {
    one.is_doubted = true;
    by_key_[one.key] = {at};
  }
}

std::optional<delivery_core::position> delivery_core::next(time now) {
  while (!paused_.empty() && paused_.begin()->first <= now)
    ready_.push_back(paused_.extract(paused_.begin()).mapped());
  const auto window = outage_pause_ > time{} ? 1 : in_flight_max;
  if (ready_.empty() || in_flight_ >= window || now < resume_at_) return std::nullopt;
  auto at = std::move(ready_.front());
  ready_.pop_front();
  held_.at(at).in_flight = true;
  ++in_flight_;
  return at;
}

void delivery_core::remove(const position& at) {
  const auto line = by_key_.find(held_.extract(at).mapped().key);
  line->second.pop_front();
  if (line->second.empty())
    by_key_.erase(line);
  else
    ready_.push_back(line->second.front());
}

void delivery_core::on_taken(const position& at) {
  --in_flight_;
  remove(at);
  resume_at_ = {};
  if (std::exchange(outage_pause_, {}) <= pause_min) return;
  // The target is back, so nothing needs to wait any longer.
  for (auto& [due, one] : std::exchange(paused_, {}))
    ready_.push_back(std::move(one));
}

void delivery_core::on_failed(time now, const position& at, bool is_refused) {
  --in_flight_;
  auto& one = held_.at(at);
  if (one.is_doubted) return remove(at);
  // An event that fails again may be the cause itself, so only a first failure blames the target.
  if (!is_refused && one.pause == time{} && now >= resume_at_) {
    outage_pause_ = std::clamp(2 * outage_pause_, pause_min, pause_max);
    resume_at_ = now + outage_pause_;
  }
  one.in_flight = false;
  one.pause = is_refused ? refused_pause : std::clamp(2 * one.pause, pause_min, pause_max);
  paused_.emplace(now + one.pause, at);
}

std::optional<delivery_core::time> delivery_core::next_wake(time now) const {
  if (now < resume_at_) return resume_at_;
  if (paused_.empty()) return std::nullopt;
  return paused_.begin()->first;
}

}  // namespace dunlin::events
