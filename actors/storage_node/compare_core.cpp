#include "actors/storage_node/compare_core.hpp"

#include "messages/page_id.hpp"
#include "messages/set_id.hpp"
#include "runtime/observe/planted.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

namespace dunlin {

bool same(const page_digest& a, const page_digest& b) {
  if (planted(bug::range_taken_for_equal) && a.pages > 0 && b.pages > 0) return true;
  return a == b;
}

bool compare_core::runs(const node_id& peer) const {
  return std::any_of(rounds_.begin(), rounds_.end(),
                     [&](const round& one) { return one.peer == peer; });
}

void compare_core::drop(const node_id& peer) {
  std::erase_if(rounds_, [&](const round& one) {
    if (one.peer == peer && one.number == asked_) asked_ = 0;
    return one.peer == peer;
  });
}

void compare_core::begin(const node_id& peer, cause why, time now) {
  drop(peer);
  if (why != cause::routine) open_.insert(peer);
  question first;
  first.peer = peer;
  first.round = ++rounds_begun_;
  first.routine = why == cause::routine;
  first.is_early = why == cause::first_contact;
  first.sets = shared_.at(peer);
  const auto not_before = first.is_early ? now : now + limits_.settle;
  rounds_.push_back({first.round, peer, {std::move(first)}, not_before, 0});
}

bool compare_core::on_peers(const std::map<node_id, std::uint64_t>& connected, shared_sets shared,
                            time now) {
  bool any_came = false;
  const auto before = std::exchange(shared_, std::move(shared));
  std::erase_if(open_, [&](const node_id& peer) { return !shared_.contains(peer); });
  for (const auto& [peer, sets] : before)
    if (!shared_.contains(peer)) drop(peer);
  for (const auto& [peer, sets] : shared_) {
    const auto known = before.find(peer);
    const auto others = known == before.end() || known->second != sets;
    if (others) open_.insert(peer);
    const auto at = connected.find(peer);
    if (at == connected.end()) {
      drop(peer);
      continue;
    }
    const auto was = connected_.find(peer);
    const auto came = was == connected_.end() || was->second != at->second;
    any_came = any_came || came;
    if (came || others)
      begin(peer, came && !compared_at_.contains(peer) ? cause::first_contact : cause::change, now);
    else if (!runs(peer) && now >= compared_at_[peer] + limits_.again)
      begin(peer, cause::routine, now);
  }
  connected_ = connected;
  return any_came;
}

void compare_core::doubt(std::uint32_t replica_set, time now) {
  for (const auto& [peer, sets] : shared_) {
    if (std::find(sets.begin(), sets.end(), replica_set) == sets.end()) continue;
    open_.insert(peer);
    const auto is_new = [&](const round& one) {
      return one.peer == peer && one.not_before > now &&
             one.questions.front().what == question::kind::sets && !one.questions.front().routine;
    };
    if (connected_.contains(peer) && std::none_of(rounds_.begin(), rounds_.end(), is_new))
      begin(peer, cause::change, now);
  }
}

static std::size_t lane_of(std::uint32_t set) {
  return (classes::is_coded(set) ? set / classes::columns_max : set) % compare_core::lanes;
}

/// Each set has its own order of the peers, so that the first peer does not give all copies.
static std::uint64_t place_of_peer(const compare_core::question& one) {
  if (one.what == compare_core::question::kind::sets) return 0;
  return page_hash(one.peer + std::to_string(one.replica_set));
}

std::optional<compare_core::question> compare_core::next(time now) {
  if (asked_ != 0) return {};
  const auto place = [&](const question& one) {
    return std::tuple{one.what != question::kind::sets, rank_of(ranks_, one.replica_set),
                      last_turns_[lane_of(one.replica_set)], one.replica_set};
  };
  const auto place_of_round = [&](const round& one) {
    return std::pair{place(one.questions.front()), place_of_peer(one.questions.front())};
  };
  auto ready = rounds_.end();
  for (auto one = rounds_.begin(); one != rounds_.end(); ++one) {
    if (one->not_before > now) continue;
    const auto first = std::ranges::min_element(one->questions, {}, place);
    std::rotate(one->questions.begin(), first, std::next(first));
    if (ready == rounds_.end() || place_of_round(*one) < place_of_round(*ready)) ready = one;
  }
  if (ready == rounds_.end()) return {};
  std::rotate(rounds_.begin(), ready, std::next(ready));
  asked_ = rounds_.front().number;
  const auto& chosen = rounds_.front().questions.front();
  if (chosen.what != question::kind::sets) last_turns_[lane_of(chosen.replica_set)] = ++turns_;
  return chosen;
}

/// Null: the peer came anew meanwhile, and the answer is of no use.
compare_core::round* compare_core::asked(const question& what) {
  if (asked_ == 0 || asked_ != what.round) return nullptr;
  asked_ = 0;
  return &rounds_.front();
}

void compare_core::on_answered(const question& what, std::vector<question> then, time now) {
  auto* const of = asked(what);
  if (of == nullptr) return;
  of->failures = 0;
  if (std::exchange(of->questions.front().is_early, false)) {
    if (then.empty()) open_.erase(of->peer);
    of->not_before = now + limits_.settle;
    return;
  }
  if (!what.routine && !then.empty()) open_.insert(of->peer);
  of->questions.pop_front();
  of->questions.insert(of->questions.begin(), then.begin(), then.end());
  if (!of->questions.empty()) {
    if (!of->questions.front().suspects.empty()) of->not_before = now + limits_.settle;
    return;
  }
  open_.erase(of->peer);
  compared_at_[of->peer] = now;
  rounds_.pop_front();
}

void compare_core::on_failed(const question& what, time now) {
  auto* const of = asked(what);
  if (of == nullptr) return;
  const auto wait = limits_.back_off_first * (1u << std::min(of->failures, 10u));
  of->not_before = now + std::min<time>(wait, limits_.back_off_max);
  ++of->failures;
  // Others get their turn.
  std::rotate(rounds_.begin(), std::next(rounds_.begin()), rounds_.end());
}

std::optional<compare_core::time> compare_core::wake_at() const {
  if (asked_ != 0 || rounds_.empty()) return {};
  const auto first =
      std::min_element(rounds_.begin(), rounds_.end(),
                       [](const round& a, const round& b) { return a.not_before < b.not_before; });
  return first->not_before;
}

std::uint64_t compare_core::behind() const {
  std::uint64_t most = 0;
  for (const auto& one : rounds_) {
    std::uint64_t sum = 0;
    for (const auto& what : one.questions)
      if (!what.routine) sum += what.behind;
    // Peers lack a node's pages together: what one shows another shows again.
    most = std::max(most, sum);
  }
  return most;
}

namespace {

/// The id before the first of a range; none before the very first.
std::string before_range(std::size_t range) {
  if (range == 0) return {};
  return static_cast<char>(range - 1) + std::string(page_id_bytes - 1, '\xff');
}

std::string last_of_range(std::size_t range) {
  return static_cast<char>(range) + std::string(page_id_bytes - 1, '\xff');
}

}  // namespace

std::vector<compare_core::question> lists_of(const compare_core::question& of,
                                             const range_digests& here, const range_digests& there,
                                             std::uint64_t list_max) {
  std::vector<compare_core::question> lists;
  std::uint64_t listed = 0;  // by the last one, with the equal ranges since
  for (std::size_t range = 0; range < digest_ranges; ++range) {
    const auto mine = range < here.size() ? here[range] : page_digest();
    listed += there[range].pages;
    if (there[range].pages == 0 || same(mine, there[range])) continue;
    if (lists.empty() || listed > list_max) {
      auto& list = lists.emplace_back(of);
      list.what = compare_core::question::kind::pages;
      list.after = before_range(range);
      list.behind = 0;
      listed = there[range].pages;
    }
    lists.back().last = last_of_range(range);
    if (there[range].pages > mine.pages) lists.back().behind += there[range].pages - mine.pages;
  }
  return lists;
}

}  // namespace dunlin
