#include "apps/scenario/lock_history.hpp"

#include <algorithm>

namespace dunlin::scenario {

namespace {

using lock_call = lock_history::call;

bool share_bytes(const lock_call& a, const lock_call& b) {
  return a.asked.first <= b.asked.last && b.asked.first <= a.asked.last;
}

/// Returns whether `later` has surely replaced or released all of `earlier`.
bool supersedes(const lock_call& later, const lock_call& earlier) {
  return &later != &earlier && earlier.is_granted && earlier.asked.client == later.asked.client &&
         earlier.answered <= later.called && later.asked.first <= earlier.asked.first &&
         earlier.asked.last <= later.asked.last;
}

std::string line_of(const lock_call& one, const std::string& heard) {
  return call_line(one.called, one.answered, one.asked.words, heard);
}

}  // namespace

lock_history::ticket lock_history::called(request what, time at) {
  auto made = std::make_shared<call>(std::move(what), at);
  auto& all = open_[made->asked.handle];
  for (const auto& other : all) {
    if (!share_bytes(*made, *other)) continue;
    if (other->asked.client == made->asked.client) {
      other->may_have_ended |= !made->asked.locks;
      made->may_have_ended |= !other->asked.locks;
    } else if (made->asked.locks && other->asked.locks) {
      made->may_be_denied = other->may_be_denied = true;
    }
  }
  return all.emplace_back(std::move(made));
}

std::vector<std::string> lock_history::answered(const ticket& of, const std::string& status,
                                                time at) {
  static const std::set<std::string> refusals{"ERR_DENIED", "ERR_OPENMODE", "ERR_INVAL",
                                              "ERR_BAD_STATEID", "ERR_LOCKS_HELD"};
  of->answered = at;
  auto& all = open_.at(of->asked.handle);
  if (status == "OK") all.remove_if([&](const ticket& one) { return supersedes(*of, *one); });
  if (status == "OK" && of->asked.locks) return judge_grant(of, at);
  if (status == "OK" || refusals.contains(status)) all.remove(of);
  if (status != "ERR_DENIED" || of->may_be_denied) return {};
  return {line_of(*of, "DENIED, although no other client has any of these bytes")};
}

std::vector<std::string> lock_history::judge_grant(const ticket& granted, time at) {
  granted->is_granted = true;
  if (!is_sure(*granted, at)) return {};
  for (const auto& other : open_.at(granted->asked.handle))
    if (other->asked.client != granted->asked.client && share_bytes(*other, *granted) &&
        is_sure(*other, at))
      return {line_of(*other, "OK"), line_of(*granted, "OK")};
  return {};
}

bool lock_history::is_sure(const call& one, time at) const {
  const auto lease = lease_ends_.find(one.asked.client);
  return one.is_granted && !one.may_have_ended && lease != lease_ends_.end() && at < lease->second;
}

void lock_history::renewed(std::int64_t client, time until, time at) {
  const auto [lease, is_new] = lease_ends_.try_emplace(client, until);
  if (at >= lease->second) may_have_left(client);
  lease->second = std::max(lease->second, until);
}

void lock_history::may_have_left(std::int64_t client) {
  for (const auto& [handle, all] : open_)
    for (const auto& one : all)
      one->may_have_ended |= one->asked.client == client;
}

}  // namespace dunlin::scenario
