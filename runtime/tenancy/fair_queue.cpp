#include "runtime/tenancy/fair_queue.hpp"

#include <algorithm>
#include <utility>

namespace dunlin::tenants {

/// A longer request mostly waits for its client, so it goes on without keeping others waiting.
static constexpr milliseconds turn_max{100};
static constexpr milliseconds hold_max{5};
static constexpr milliseconds share_idle_after{1000};
static constexpr std::uint64_t share_min = 2;

admission fair_queue::arrive(milliseconds now, ticket number, const arrival& request) {
  forget_idle(now);
  auto& own = shares_[request.key];
  weights_ -= std::exchange(own.weight, std::max(request.weight, 1U));
  weights_ += own.weight;
  own.seen = now;
  end_held_turns(own, own.held.empty() ? 0 : 1);
  if (request.holds_place) {
    if (places_taken_ >= places_ && own.places * weights_ >= places_ * own.weight)
      return admission::refused;
    ++own.places;
    ++places_taken_;
  }
  ++own.open;
  auto& made = open_
                   .emplace_hint(open_.end(), number,
                                 open_request{&own, request.holds_place, request.not_before})
                   ->second;
  if (own.waiting.empty() && request.not_before <= now && has_room(own)) {
    begin_turn(now, made);
    return admission::runs;
  }
  if (own.waiting.empty()) backlogged_.push_back(&own);
  own.waiting.insert(number);
  return admission::waits;
}

void fair_queue::leave(milliseconds now, ticket number) {
  auto request = open_.extract(number).mapped();
  if (request.is_running && !request.of->waiting.empty())
    request.of->held.push_back(now);
  else
    end_turn(request);
  stop_waiting(*request.of, number);
  --request.of->open;
  if (request.holds_place) {
    --request.of->places;
    --places_taken_;
  }
}

void fair_queue::on_time(milliseconds now) {
  forget_idle(now);
  for (auto& [number, request] : open_)
    if (now - request.since >= turn_max) end_turn(request);
  for (auto* one : backlogged_)
    end_held_turns(*one, std::ranges::upper_bound(one->held, now - hold_max) - one->held.begin());
}

void fair_queue::forget_idle(milliseconds now) {
  if (now - swept_ < share_idle_after) return;
  swept_ = now;
  std::erase_if(shares_, [&](const auto& one) {
    const auto is_idle = one.second.open == 0 && now - one.second.seen >= share_idle_after;
    if (is_idle) weights_ -= one.second.weight;
    return is_idle;
  });
}

bool fair_queue::has_room(const share& one) const {
  return shares_.size() == 1 || running_ < concurrency_ ||
         one.running < std::max(share_min, concurrency_ * one.weight / weights_);
}

void fair_queue::begin_turn(milliseconds now, open_request& request) {
  request.is_running = true;
  request.since = now;
  ++request.of->running;
  ++running_;
}

void fair_queue::end_turn(open_request& request) {
  if (!std::exchange(request.is_running, false)) return;
  --request.of->running;
  --running_;
}

void fair_queue::end_held_turns(share& one, std::ptrdiff_t count) {
  one.held.erase(one.held.begin(), one.held.begin() + count);
  one.running -= count;
  running_ -= count;
}

void fair_queue::stop_waiting(share& one, ticket number) {
  if (one.waiting.erase(number) == 0 || !one.waiting.empty()) return;
  std::erase(backlogged_, &one);
  end_held_turns(one, std::ssize(one.held));
}

std::vector<fair_queue::ticket> fair_queue::release(milliseconds now) {
  const auto rank = [](const share& one, const share& other) {
    return std::pair(one.running * other.weight, *one.waiting.begin());
  };
  for (std::vector<ticket> all;;) {
    share* next = nullptr;
    for (auto* one : backlogged_)
      if (has_room(*one) && open_.at(*one->waiting.begin()).since <= now &&
          (!next || rank(*one, *next) < rank(*next, *one)))
        next = one;
    if (!next) return all;
    all.push_back(*next->waiting.begin());
    stop_waiting(*next, all.back());
    begin_turn(now, open_.at(all.back()));
  }
}

}  // namespace dunlin::tenants
