#include "runtime/faults/fault_switch.hpp"

#include <algorithm>
#include <utility>

namespace dunlin::faults {

namespace {
/// What a frame costs besides its bytes; so empty ones are bounded too.
constexpr std::size_t held_overhead_bytes = 256;
}  // namespace

void fault_switch::set(port_faults wrong) {
  const std::scoped_lock lock{guard_};
  if (stopped_) return;
  disk_full_ = wrong.disk_full;
  wrong_ = std::move(wrong);
  // What waits for a delay that is over would hold up all behind it.
  const auto now = std::chrono::steady_clock::now();
  for (auto& [peer, of_peer] : lines_) {
    const auto latest = wrong_.delays.contains(peer) ? now + wrong_.delays.at(peer) : now;
    for (auto& one : of_peer.waiting)
      one.due = std::min(one.due, latest);
  }
  if (!wrong_.cut.empty() || !wrong_.delays.empty()) calm_ = false;
  if (!calm_) wake();
}

void fault_switch::stop() {
  std::unique_lock lock{guard_};
  stopped_ = true;
  wrong_ = {};
  // What they hold may call back when it is freed.
  const auto lines = std::exchange(lines_, {});
  const auto timers = std::exchange(timers_, {});
  lock.unlock();
  changed_.notify_one();
  if (thread_.joinable()) thread_.join();
}

bool fault_switch::is_cut(const node_id& peer) const {
  const std::scoped_lock lock{guard_};
  return wrong_.cut.contains(peer);
}

std::chrono::milliseconds fault_switch::delay(const node_id& peer) const {
  const std::scoped_lock lock{guard_};
  const auto found = wrong_.delays.find(peer);
  return found == wrong_.delays.end() ? std::chrono::milliseconds{0} : found->second;
}

bool fault_switch::hold(const node_id& peer, std::size_t bytes, work what) {
  const auto due = std::chrono::steady_clock::now() + delay(peer);
  bytes += held_overhead_bytes;
  const std::scoped_lock lock{guard_};
  if (stopped_) return false;
  auto& of_peer = lines_[peer];
  if (of_peer.bytes + bytes > held_bytes_max) return false;
  of_peer.bytes += bytes;
  of_peer.waiting.push_back({due, bytes, std::move(what)});
  calm_ = false;
  wake();
  return true;
}

void fault_switch::after(std::chrono::milliseconds wait, work what) {
  const std::scoped_lock lock{guard_};
  if (stopped_) return;
  timers_.emplace(std::chrono::steady_clock::now() + wait, std::move(what));
  wake();
}

void fault_switch::wake() {
  if (!thread_.joinable()) thread_ = std::thread{[this] { run(); }};
  changed_.notify_one();
}

fault_switch::work fault_switch::take_due(std::optional<time>& next) {
  const auto now = std::chrono::steady_clock::now();
  const auto is_due = [&](time due) {
    next = std::min(next.value_or(due), due);
    return due <= now;
  };
  if (!timers_.empty() && is_due(timers_.begin()->first))
    return std::move(timers_.extract(timers_.begin()).mapped());
  for (auto& [peer, of_peer] : lines_) {
    if (of_peer.waiting.empty() || wrong_.cut.contains(peer)) continue;
    if (!is_due(of_peer.waiting.front().due)) continue;
    auto first = std::move(of_peer.waiting.front());
    of_peer.waiting.pop_front();
    of_peer.bytes -= first.bytes;
    return std::move(first.what);
  }
  return nullptr;
}

void fault_switch::run() {
  std::unique_lock lock{guard_};
  while (!stopped_) {
    std::optional<time> next;
    if (auto what = take_due(next)) {
      lock.unlock();
      std::exchange(what, nullptr)();
      lock.lock();
      continue;
    }
    // Only here, where nothing runs: what passes beside the switch overtakes nothing.
    std::erase_if(lines_, [](const auto& one) { return one.second.waiting.empty(); });
    calm_ = lines_.empty() && wrong_.cut.empty() && wrong_.delays.empty();
    if (next)
      changed_.wait_until(lock, *next);
    else
      changed_.wait(lock);
  }
}

}  // namespace dunlin::faults
