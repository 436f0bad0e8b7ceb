#include "actors/coordinator/read_core.hpp"
#include "runtime/observe/reached.hpp"

#include <algorithm>
#include <utility>

namespace dunlin {

read_plan::read_plan(std::vector<resolved_run> runs, std::uint64_t offset, std::uint64_t length)
    : runs_(std::move(runs)), at_(offset), left_(length) {}

std::optional<segment> read_plan::next() {
  while (run_ < runs_.size() && at_ >= runs_[run_].length) {
    at_ -= runs_[run_].length;
    ++run_;
  }
  if (left_ == 0 || run_ == runs_.size()) return {};
  const auto& run = runs_[run_];
  segment part;
  part.run = run_;
  part.page = at_ / run.page_bytes;
  part.offset = at_ % run.page_bytes;
  part.length = std::min({run.page_bytes - part.offset, run.length - at_, left_});
  part.planned = planned_;
  planned_ += part.length;
  at_ += part.length;
  left_ -= part.length;
  return part;
}

void read_core::ask_next(effects& out, fetching& of) {
  if (of.asked == of.candidates.size()) return;
  const auto attempt = of.asked++;
  of.awaited[attempt] = of.insists;
  out.push_back(fetch{of.sequence, of.what, of.candidates[attempt], of.insists, attempt,
                      of.asked < of.candidates.size()});
}

void read_core::read_ahead(effects& out) {
  while (!planned_ && !broken_ && segments_.size() < limits_.ahead_max) {
    const auto part = plan_.next();
    planned_ = !part;
    if (!part) return;
    fetching of;
    of.sequence = ++sequences_;
    of.what = *part;
    of.candidates = order_(plan_.run(part->run), failures_);
    of.unreachable = of.candidates.empty();
    broken_ = of.unreachable;
    ask_next(out, of);
    segments_.push_back(std::move(of));
  }
}

void read_core::answer(effects& out) {
  if (!wanted_) return;
  if (segments_.empty() || !segments_.front().bytes) {
    if (!segments_.empty() && segments_.front().has_failed()) {
      wanted_.reset();
      out.push_back(failed{verdict(segments_.front())});
    } else if (segments_.empty() && planned_) {
      wanted_.reset();
      out.push_back(deliver{});
    }
    return;
  }
  auto& bytes = *segments_.front().bytes;
  out.push_back(deliver{bytes.take(*std::exchange(wanted_, std::nullopt))});
  if (!bytes.empty()) return;
  segments_.pop_front();
  read_ahead(out);
}

read_core::effects read_core::on_want(std::size_t size) {
  DUNLIN_ASSERT(!wanted_);
  effects out;
  wanted_ = std::max<std::size_t>(size, 1);
  read_ahead(out);
  answer(out);
  return out;
}

ec read_core::verdict(const fetching& of) const {
  // Only what every replica has denied is gone; a replica out of reach may have it.
  if (of.unreachable) return ec::unavailable;
  return of.damaged ? ec::damaged : ec::not_found;
}

void read_core::fail_over(effects& out, fetching& of, std::size_t attempt, ec why) {
  DUNLIN_REACHED("coordinator.second_replica_read");
  const auto node = of.candidates[attempt];
  const auto has_insisted = of.awaited.extract(attempt).mapped();
  if (why == ec::not_found || why == ec::damaged) {
    of.lacking.push_back(node);
    of.damaged = of.damaged || why == ec::damaged;
  } else {
    ++failures_[node];  // the rest of the object asks it last
    // A node that has only refused may be the last one that has the page.
    if (why == ec::overloaded && !has_insisted)
      of.candidates.push_back(node);
    else
      of.unreachable = true;
  }
  of.insists = true;
  // Otherwise a later request has already taken this one's place.
  if (of.awaited.upper_bound(attempt) == of.awaited.end()) ask_next(out, of);
  if (!of.has_failed()) return;
  DUNLIN_REACHED("coordinator.no_replica_has_page");
  broken_ = true;
}

read_core::fetching* read_core::awaiting(std::uint64_t sequence, std::size_t attempt) {
  const auto at = std::ranges::find(segments_, sequence, &fetching::sequence);
  return at != segments_.end() && at->awaited.contains(attempt) ? &*at : nullptr;
}

read_core::effects read_core::on_fetched(std::uint64_t sequence, std::size_t attempt,
                                         result<byte_chain> outcome) {
  effects out;
  auto* at = awaiting(sequence, attempt);
  if (at == nullptr) return out;
  if (outcome && outcome->size() == at->what.length) {
    at->bytes = std::move(*outcome);
    for (const auto& one : std::exchange(at->awaited, {}))
      if (one.first < attempt) out.push_back(overtaken{at->candidates[one.first]});
    if (!at->lacking.empty()) DUNLIN_REACHED("coordinator.replica_reported_for_repair");
    for (const auto& node : at->lacking)
      out.push_back(repair{node, at->what, at->candidates[attempt]});
  } else {
    fail_over(out, *at, attempt, outcome ? ec::damaged : outcome.error());
  }
  answer(out);
  return out;
}

read_core::effects read_core::on_slow(std::uint64_t sequence, std::size_t attempt) {
  effects out;
  if (auto* at = awaiting(sequence, attempt); at != nullptr && attempt + 1 == at->asked)
    ask_next(out, *at);
  return out;
}

}  // namespace dunlin
