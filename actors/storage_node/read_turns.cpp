#include "actors/storage_node/read_turns.hpp"

#include <utility>

namespace dunlin {

/// A reader's next read is already in its mailbox when it finishes one.
static constexpr std::size_t reads_given_max = 2;

read_turns::read_turns(std::size_t readers, read_queue::settings order, time silence_max,
                       std::shared_ptr<client_activity> clients)
    : order_(order), readers_(readers), silence_max_(silence_max), clients_(std::move(clients)) {}

bool read_turns::add(const read_queue::read& wish) {
  clients_->note_read(wish.since);
  return order_.add(wish);
}

bool read_turns::is_silent(std::size_t reader, time now) const {
  return !readers_[reader].given.empty() && now - readers_[reader].since >= silence_max_;
}

bool read_turns::are_all_silent(time now) const {
  for (std::size_t reader = 0; reader < readers_.size(); ++reader)
    if (!is_silent(reader, now)) return false;
  return true;
}

std::optional<std::size_t> read_turns::least_busy(time now) const {
  std::optional<std::size_t> best;
  for (std::size_t reader = 0; reader < readers_.size(); ++reader) {
    const auto given = readers_[reader].given.size();
    if (given < reads_given_max && !is_silent(reader, now) &&
        (!best || given < readers_[*best].given.size()))
      best = reader;
  }
  return best;
}

/// The last reader also does the node's other background work, so the first stays free for clients.
std::optional<std::size_t> read_turns::reader_for_background(time now) const {
  const auto yields = clients_->is_active(now);
  if (yields && (background_given_ > 0 || now < rest_until_)) return std::nullopt;
  for (auto reader = readers_.size(); reader-- > 0;) {
    if (is_silent(reader, now)) continue;
    const auto given = readers_[reader].given.size();
    if (given == 0 || (given < reads_given_max && client_turns_ >= client_turns_max)) return reader;
    if (yields) break;
  }
  return std::nullopt;
}

read_turns::turn read_turns::give(turn next, bool is_background, time now) {
  auto& reader = readers_[next.reader];
  if (reader.given.empty()) reader.since = now;
  reader.given.push_back(is_background);
  background_given_ += is_background ? 1 : 0;
  client_turns_ = is_background ? 0 : std::min(client_turns_ + 1, client_turns_max);
  return next;
}

auto read_turns::take(time now, const std::function<bool(std::uint64_t)>& is_wanted)
    -> std::optional<turn> {
  while (!background_.empty() && !is_wanted(background_.front()))
    background_.pop_front();
  const auto spare = background_.empty() ? std::nullopt : reader_for_background(now);
  if (const auto reader = least_busy(now); reader && (!spare || client_turns_ < client_turns_max))
    while (const auto next = order_.take(now))
      if (is_wanted(next->id)) return give({next->id, *reader, next->overtakes}, false, now);
  if (!spare) return std::nullopt;
  const auto id = background_.front();
  background_.pop_front();
  return give({id, *spare}, true, now);
}

std::chrono::milliseconds read_turns::on_done(std::size_t reader, time now) {
  auto& done = readers_[reader];
  const auto was_background = done.given.front();
  const auto took = now - std::exchange(done.since, now);
  done.given.pop_front();
  if (!was_background) {
    clients_->note_read(now);
    return {};
  }
  --background_given_;
  const auto rest = clients_->rest_after(took, now);
  rest_until_ = now + rest;
  return rest;
}

}  // namespace dunlin
