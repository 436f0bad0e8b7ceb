#include "runtime/files/lease_pacer.hpp"

#include <algorithm>
#include <functional>

namespace dunlin::files {

bool lease_pacer::may_ask(std::string_view key, time now, time delay) {
  const auto hash = std::hash<std::string_view>()(key);
  const auto held = state_.lock();
  if (held->due.size() >= items_max) held->due.clear();
  auto& due = held->due.try_emplace(hash, now + delay).first->second;
  if (now > due + memory) due = now + delay;
  if (now >= held->interval_ends) {
    held->interval_ends = now + interval;
    held->refusals = 0;
  }
  if (now < due || held->refusals == refusals_max) return false;
  ++held->refusals;
  due = now + interval;
  return true;
}

void lease_pacer::note_lent(std::string_view key, time asked_at) {
  const auto hash = std::hash<std::string_view>()(key);
  const auto held = state_.lock();
  held->refusals = std::max(held->refusals - 1, 0);
  if (const auto found = held->due.find(hash); found != held->due.end()) found->second = asked_at;
}

}  // namespace dunlin::files
