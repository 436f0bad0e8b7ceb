#include "actors/nfs_gateway/packing_queue.hpp"

#include <utility>

namespace dunlin::nfs {

void packing_queue::note(const job& crowded) {
  if (const auto known = cells_.find(place_of(crowded)); known != cells_.end()) {
    known->second.in = crowded.in;  // it may have newer keys
    known->second.is_noted_again = known->second.is_running;
    return;
  }
  if (cells_.size() >= cells_max) return;
  auto& waiting = accounts_[crowded.in->account].waiting;
  if (waiting.size() >= waiting_per_account_max) return;
  waiting.push_back(place_of(crowded));
  cells_[waiting.back()].in = crowded.in;
}

void packing_queue::begin(cell_state& cell) {
  cell.is_running = true;
  auto& account = accounts_[cell.in->account];
  ++account.running;
  account.last_turn = ++turns_;
  ++running_;
}

auto packing_queue::take() -> std::optional<job> {
  if (running_ >= running_max) return std::nullopt;
  account_state* next = nullptr;
  for (auto& [name, one] : accounts_)
    if (!one.waiting.empty() && one.running < running_per_account_max &&
        (!next || one.last_turn < next->last_turn))
      next = &one;
  if (!next) return std::nullopt;
  const auto at = std::move(next->waiting.front());
  next->waiting.pop_front();
  auto& cell = cells_.at(at);
  begin(cell);
  return job{cell.in, std::get<1>(at), std::get<2>(at)};
}

bool packing_queue::take_or_wait(const job& full, waiter resume) {
  const auto at = place_of(full);
  auto& cell = cells_[at];
  if (cell.is_running) {
    cell.waiters.push_back(std::move(resume));
    return false;
  }
  cell.in = full.in;
  std::erase(accounts_[full.in->account].waiting, at);
  begin(cell);
  return true;
}

auto packing_queue::finish(const job& done) -> std::vector<waiter> {
  auto cell = std::move(cells_.extract(place_of(done)).mapped());
  --running_;
  auto& account = accounts_.at(done.in->account);
  --account.running;
  if (cell.is_noted_again) note({cell.in, done.inode, done.cell});
  if (account.running == 0 && account.waiting.empty()) accounts_.erase(done.in->account);
  return std::move(cell.waiters);
}

}  // namespace dunlin::nfs
