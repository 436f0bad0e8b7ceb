#include "actors/coordinator/write_core.hpp"
#include "runtime/observe/reached.hpp"

#include <algorithm>
#include <utility>

namespace dunlin {

bool write_core::current(std::uint32_t attempt, std::size_t replica) const {
  return phase_ != phase::over && attempt == attempt_ && replica < replicas_.size() &&
         replicas_[replica].alive;
}

std::size_t write_core::open_bytes() const {
  std::size_t sum = 0;
  for (const auto& [index, which] : pages_)
    if (!at_quorum(which)) sum += which.bytes->size();
  return sum;
}

std::uint64_t write_core::retained_bytes() const {
  std::uint64_t sum = uncut_bytes();
  for (const auto& [index, which] : pages_)
    sum += which.bytes->size();
  return sum;
}

// ---- bytes into pages ----

void write_core::cut_page(buffer bytes) {
  length_ += bytes->size();
  const auto index = pages_cut_++;
  pages_[index].bytes = std::move(bytes);
  for (auto& replica : replicas_)
    if (replica.alive) replica.queue.insert(index);
}

void write_core::gather(std::string_view bytes) {
  while (!bytes.empty()) {
    if (gathered_.empty() && bytes.size() > limits_.page_bytes / 16)
      gathered_.reserve(limits_.page_bytes);
    const auto part = bytes.substr(0, limits_.page_bytes - gathered_.size());
    gathered_ += part;
    bytes.remove_prefix(part.size());
    if (gathered_.size() == limits_.page_bytes)
      cut_page(std::make_shared<const std::string>(std::exchange(gathered_, {})));
  }
}

write_core::effects write_core::on_bytes(const buffer& bytes) {
  effects out;
  if (phase_ == phase::over) return {failed{ec::closed}};
  DUNLIN_ASSERT(!finishing_ && !waiting_);
  waiting_ = true;
  const auto rest = bytes ? std::string_view(*bytes) : std::string_view();
  if (!begun_ && received() + rest.size() >= limits_.place_from) {
    begun_ = true;
    out.push_back(place{});
  }
  if (uncut_bytes() == 0 && rest.size() == limits_.page_bytes) {
    cut_page(bytes);
  } else if (uncut_bytes() == 0 && rest.size() < limits_.page_bytes) {
    short_ = bytes;
  } else if (!rest.empty()) {
    if (const auto begun = std::exchange(short_, nullptr)) gather(*begun);
    gather(rest);
  }
  go_on(out);
  return out;
}

write_core::effects write_core::on_finish() {
  if (phase_ == phase::over) return {failed{ec::closed}};
  effects out;
  DUNLIN_ASSERT(!finishing_);
  finishing_ = true;
  if (auto last = std::exchange(short_, nullptr); last && !last->empty()) cut_page(std::move(last));
  if (!gathered_.empty())
    cut_page(std::make_shared<const std::string>(std::exchange(gathered_, {})));
  if (pages_cut_ == 0) {
    phase_ = phase::over;
    return {finished{0}, close{}};
  }
  if (!std::exchange(begun_, true)) out.emplace_back(place{});
  go_on(out);
  return out;
}

// ---- sets and replicas ----

write_core::effects write_core::on_placed(std::uint32_t set, std::size_t replicas,
                                          std::optional<std::size_t> quorum, coding::code code) {
  if (phase_ != phase::placing) return {};
  quorum_ = quorum.value_or(quorum_);
  code_ = code;
  effects out;
  phase_ = phase::writing;
  sets_tried_.insert(set);
  replicas_.assign(replicas, {});
  // All tickets at once, for the first page may be the only one: one round trip, then its bytes.
  for (auto& replica : replicas_)
    for (const auto& [index, which] : pages_)
      replica.queue.insert(index);
  // Without a full page yet the object is likely a small one. What of a ticket is not spent stays
  // with the storage node until its deadline, and it keeps a bounded number.
  const auto pages = pages_.empty() ? 1 : limits_.ticket_pages;
  for (std::size_t i = 0; i < replicas; ++i) {
    replicas_[i].asking = true;
    replicas_[i].asked_pages = pages;
    out.push_back(open_ticket{attempt_, i, 0, pages});
  }
  go_on(out);
  return out;
}

write_core::effects write_core::on_no_set() {
  if (phase_ != phase::placing) return {};
  phase_ = phase::over;
  return {failed{disk_full_ ? ec::disk_full : ec::unavailable}, close{}};
}

void write_core::drop(std::size_t replica, ec why) {
  auto& dropped = replicas_[replica];
  dropped.alive = false;
  dropped.queue.clear();
  dropped.in_flight.clear();
  if (why == ec::disk_full) disk_full_ = true;
}

std::size_t write_core::lag_of(std::size_t replica) const {
  std::size_t lag = 0;
  for (const auto& [index, which] : pages_)
    if (at_quorum(which) && !which.durable_at.contains(replica)) lag += which.bytes->size();
  return lag;
}

void write_core::drop_laggards() {
  for (std::size_t i = 0; i < replicas_.size(); ++i)
    if (replicas_[i].alive && lag_of(i) > limits_.lag_bytes_max) drop(i, ec::timed_out);
}

void write_core::forget_spread_pages() {
  std::erase_if(pages_, [&](const auto& entry) {
    if (!at_quorum(entry.second)) return false;
    for (std::size_t i = 0; i < replicas_.size(); ++i)
      if (replicas_[i].alive && !entry.second.durable_at.contains(i)) return false;
    return true;
  });
}

bool write_core::quorum_possible() const {
  const auto possible = [&](const page& which) {
    auto count = which.durable_at.size();
    for (std::size_t i = 0; i < replicas_.size(); ++i)
      if (replicas_[i].alive && !which.durable_at.contains(i)) ++count;
    return count >= quorum_;
  };
  return std::all_of(pages_.begin(), pages_.end(),
                     [&](const auto& entry) { return possible(entry.second); });
}

write_core::send_page write_core::page_for(std::size_t replica, std::uint64_t index) {
  auto& which = pages_.at(index);
  const auto is_coded = code_.data > 0;
  if (which.summed.empty())
    which.summed = is_coded ? code_.encode_shared(which.bytes)
                            : std::vector{coding::summed_page::of(which.bytes)};
  return {attempt_, replica, index, which.summed[is_coded ? replica : 0]};
}

void write_core::feed(effects& out, std::size_t which) {
  auto& replica = replicas_[which];
  while (replica.alive && !replica.asking && !replica.queue.empty() &&
         replica.in_flight_bytes < limits_.window_bytes) {
    const auto index = *replica.queue.begin();
    if (index < replica.ticket_first || index >= replica.ticket_end) {
      replica.asking = true;
      replica.asked_first = index;
      replica.asked_pages = limits_.ticket_pages;
      out.push_back(
          open_ticket{attempt_, which, index, limits_.ticket_pages, replica.refusals > 0});
      return;
    }
    replica.queue.erase(replica.queue.begin());
    replica.in_flight.emplace(index, replica.ticket_number);
    replica.in_flight_bytes += pages_.at(index).bytes->size();
    out.emplace_back(page_for(which, index));
  }
}

// ---- answers ----

write_core::effects write_core::on_ticket(std::uint32_t attempt, std::size_t which,
                                          result<void> outcome) {
  if (!current(attempt, which)) return {};
  effects out;
  auto& replica = replicas_[which];
  replica.asking = false;
  if (outcome) {
    replica.ticket_first = replica.asked_first;
    replica.ticket_end = replica.asked_first + replica.asked_pages;
    ++replica.ticket_number;
  } else {
    drop(which, outcome.error());
  }
  go_on(out);
  return out;
}

write_core::effects write_core::on_page(std::uint32_t attempt, std::size_t which,
                                        std::uint64_t index, result<void> outcome) {
  if (!current(attempt, which)) return {};
  effects out;
  auto& replica = replicas_[which];
  const auto sent = replica.in_flight.extract(index);
  if (sent.empty()) return {};
  replica.in_flight_bytes -= pages_.at(index).bytes->size();
  // All pages that went under one permission are refused together, and count as one refusal.
  const auto is_news = sent.mapped() == replica.ticket_number && replica.ticket_end != 0;
  if (outcome) {
    replica.refusals = 0;
    replica.durable.insert(index);
    while (replica.durable.erase(replica.durable_below) > 0)
      ++replica.durable_below;
    auto& page = pages_.at(index);
    page.durable_at.insert(which);
    ever_durable_ = ever_durable_ || at_quorum(page);
  } else if (outcome.error() == ec::refused &&
             (!is_news || replica.refusals < limits_.refusals_max)) {
    DUNLIN_REACHED("coordinator.ticket_renewed");
    // The ticket has run out, or the node cannot judge the grant. The page goes with a new ticket.
    replica.queue.insert(index);
    if (is_news) {
      ++replica.refusals;
      replica.ticket_end = 0;
    }
  } else {
    drop(which, outcome.error());
  }
  go_on(out);
  return out;
}

/// What follows from the new state, whatever changed it.
void write_core::go_on(effects& out) {
  if (phase_ == phase::over || phase_ == phase::placing) return settle(out);
  drop_laggards();
  if (!quorum_possible()) return give_up(out);
  forget_spread_pages();
  for (std::size_t i = 0; i < replicas_.size(); ++i)
    feed(out, i);
  settle(out);
}

void write_core::settle(effects& out) {
  if (phase_ == phase::over) return;
  if (waiting_ && open_bytes() < limits_.window_bytes) {
    waiting_ = false;
    out.push_back(take_more{});
  }
  if (!finishing_ || phase_ == phase::placing || !all_at_quorum()) return;
  if (phase_ == phase::answered) {
    if (spread()) end(out);
    return;
  }
  if (spread()) {
    out.push_back(finished{length_});
    return end(out);
  }
  if (phase_ == phase::graced) return;
  phase_ = phase::graced;
  out.push_back(arm_grace{});
}

bool write_core::spread() const { return pages_.empty(); }

void write_core::give_up(effects& out) {
  out.push_back(discard{attempt_, pages_cut_});
  ++attempt_;
  replicas_.clear();
  // Another set can take over only while nothing was forgotten: from the first page on.
  if (ever_durable_ || sets_tried_.size() >= limits_.sets_max) {
    DUNLIN_REACHED("coordinator.write_given_up");
    phase_ = phase::over;
    out.push_back(failed{disk_full_ ? ec::disk_full : ec::unavailable});
    out.push_back(close{});
    return;
  }
  DUNLIN_REACHED("coordinator.other_set_taken");
  for (auto& [index, which] : pages_)
    which = {which.bytes, {}, {}};  // the next set may have another code
  phase_ = phase::placing;
  out.push_back(place{sets_tried_});
}

// ---- the end ----

write_core::effects write_core::on_grace() {
  if (phase_ != phase::graced) return {};
  DUNLIN_REACHED("coordinator.answered_before_all_replicas");
  phase_ = phase::answered;
  return {finished{length_}, arm_linger{}};
}

write_core::effects write_core::on_linger() {
  effects out;
  if (phase_ == phase::answered) end(out);
  return out;
}

write_core::effects write_core::on_abandoned() {
  if (phase_ == phase::over) return {};
  if (phase_ == phase::answered) return {};  // what it came for is done; the stragglers go on
  const auto written = phase_ == phase::placing ? 0 : pages_cut_;
  phase_ = phase::over;
  if (written == 0) return {close{}};
  return {discard{attempt_, written}, close{}};
}

void write_core::end(effects& out) {
  phase_ = phase::over;
  const auto whole = [&](const replica_state& one) { return one.durable_below == pages_cut_; };
  const auto source = std::ranges::max_element(replicas_, {}, &replica_state::durable_below);
  for (std::size_t i = 0; i < replicas_.size(); ++i)
    if (!whole(replicas_[i]))
      out.push_back(repair{i, replicas_[i].durable_below, pages_cut_ - replicas_[i].durable_below,
                           static_cast<std::size_t>(source - replicas_.begin())});
  pages_.clear();
  out.push_back(close{});
}

}  // namespace dunlin
