#include "actors/storage_node/read_queue.hpp"

#include <algorithm>

namespace dunlin {

static constexpr std::uint64_t streaming_read_bytes = 64U << 10U, large_stream_bytes = 8U << 20U;
/// At this multiple of the threshold, the automatic method begins to refuse.
static constexpr std::size_t overload_factor = 8;

read_queue::method read_queue::method_named(std::string_view name) {
  if (name == "delay") return method::delay;
  if (name == "tokens") return method::tokens;
  if (name == "refusal") return method::refusal;
  return name == "off" ? method::off : method::automatic;
}

read_queue::method read_queue::method_for(const read& wish, std::size_t waiting_reads) const {
  const auto threshold = wish.threshold != 0 ? wish.threshold : settings_.threshold;
  if (wish.stream == 0 || waiting_reads < threshold) return method::off;
  if (settings_.by != method::automatic) return settings_.by;
  // The offset of a small read says nothing about its reader's progress.
  if (wish.length < streaming_read_bytes) return method::off;
  if (wish.size < large_stream_bytes) return method::tokens;
  return waiting_reads < overload_factor * threshold ? method::delay : method::refusal;
}

bool read_queue::add(const read& wish) {
  auto own = std::ranges::find_if(lines_, [&](const line& reads) {
    return settings_.by == method::off || reads.front().stream == wish.stream;
  });
  if (own == lines_.end()) own = lines_.emplace(own);
  const auto is_behind = [&](const read& other) { return other.position < wish.position; };
  if (method_for(wish, own->size()) == method::refusal && !wish.insists &&
      std::ranges::none_of(*own, is_behind))
    return false;
  own->push_back({wish});
  return true;
}

read_queue::line::iterator read_queue::favourite(line& reads) const {
  const auto by = method_for(reads.front(), reads.size());
  if (by == method::off) return reads.begin();
  if (by != method::tokens) return std::ranges::max_element(reads, {}, &read::position);
  // Each waiting read earns a token per turn. The one that is nearest to its price goes.
  for (auto& one : reads)
    ++one.tokens;
  return std::ranges::max_element(reads, {}, [](const waiting& one) {
    const auto price = one.position < one.size / 4 ? 10 : one.position < one.size / 2 ? 5 : 1;
    return static_cast<double>(one.tokens) / price;
  });
}

auto read_queue::take(time now) -> std::optional<turn> {
  if (lines_.empty()) return std::nullopt;
  const auto oldest =
      std::ranges::min_element(lines_, {}, [](const line& reads) { return reads.front().since; });
  const auto is_overdue = now - oldest->front().since >= settings_.wait_max;
  lines_.splice(lines_.end(), lines_, is_overdue ? oldest : lines_.begin());
  auto& reads = lines_.back();
  const auto chosen = is_overdue ? reads.begin() : favourite(reads);
  const turn next{chosen->id, chosen != reads.begin()};
  reads.erase(chosen);
  if (reads.empty()) lines_.pop_back();
  return next;
}

}  // namespace dunlin
