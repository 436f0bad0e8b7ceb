#include "actors/message_queue/news_board.hpp"

#include <algorithm>
#include <utility>

namespace dunlin::queue {

namespace {

bool sensible(const options& limits, const partition_news& news) {
  if (news.last.size() > limits.news_types_max || news.tick > ordinal_limit) return false;
  return std::all_of(news.last.begin(), news.last.end(), [&](const auto& last) {
    return last.first.size() <= limits.name_bytes_max && last.second <= ordinal_limit;
  });
}

/// A member that misses more than one round would make the proof of all others old.
bool is_fresh(const options& limits, time now, time asked) {
  return now - asked <= limits.news_interval + 2 * limits.news_gather;
}

}  // namespace

std::uint32_t age_ms(time now, time asked) {
  const auto age = std::max<time::rep>(0, (now - asked).count());
  return static_cast<std::uint32_t>(std::min<time::rep>(age + age / 1000 + 1, 1u << 31));
}

void news_board::ask(time now) {
  round_ = now;
  unanswered_ = static_cast<std::size_t>(
      std::ranges::count_if(entries_, [&](const auto& one) { return one.second.asked < now; }));
}

void news_board::renew(entry& one, time asked) {
  if (one.asked < round_ && asked >= round_) --unanswered_;
  one.asked = std::max(one.asked, asked);
}

bool news_board::put(const options& limits, time now, time asked, partition_news news) {
  if (asked > now || !sensible(limits, news)) return false;
  const auto found = entries_.find(news.partition);
  if (found != entries_.end()) {
    auto& one = found->second;
    const auto is_same = news == one.news;
    // The leader's node may have confirmed the older news in the same millisecond.
    if (asked < one.asked || (asked == one.asked && news.tick <= one.news.tick)) return is_same;
    renew(one, asked);
    if (is_same) return true;
    leave_steady_set(one);
    one.news = std::move(news);
    one.changed = now;
    return true;
  }
  if (entries_.size() >= limits.partitions_max) return false;
  const auto partition = news.partition;
  entries_.emplace(partition, entry{asked, std::move(news), now});
  if (asked < round_) ++unanswered_;
  return true;
}

bool news_board::confirm(time asked, partition_id partition, std::uint64_t tick) {
  const auto found = entries_.find(partition);
  if (found == entries_.end() || found->second.news.tick != tick) return false;
  renew(found->second, asked);
  return true;
}

void news_board::leave_steady_set(entry& one) {
  if (std::exchange(one.is_steady, false)) steady_.left.push_back(one.news.partition);
}

// A new version is sent in full to every subscriber, so it must save enough.
void news_board::renew_steady_set(const options& limits, time now) {
  if (now - renewed_ < limits.steady_renewal) return;
  std::vector<entry*> joining;
  for (auto& [partition, one] : entries_)
    if (!one.is_steady && now - one.changed >= limits.steady_after &&
        is_fresh(limits, now, one.asked))
      joining.push_back(&one);
  const auto are_many = 8 * joining.size() >= entries_.size();
  if (joining.empty() || (!are_many && now - renewed_ < limits.steady_renewal_max)) return;
  for (auto* one : joining)
    one->is_steady = true;
  steady_ = {steady_.version + 1, 0, {}};
  renewed_ = now;
}

news_view news_board::look(const options& limits, time now) {
  const auto is_too_old = [&](const auto& one) {
    return now - one.second.asked > limits.news_age_max;
  };
  for (auto& one : entries_) {
    if (is_too_old(one) || !is_fresh(limits, now, one.second.asked)) leave_steady_set(one.second);
    if (is_too_old(one) && one.second.asked < round_) --unanswered_;
  }
  entries_.erase(std::remove_if(entries_.begin(), entries_.end(), is_too_old), entries_.end());
  renew_steady_set(limits, now);
  news_view view{{}, steady_};
  view.partitions.reserve(entries_.size());
  for (const auto& [partition, one] : entries_) {
    const auto age = age_ms(now, one.asked);
    view.partitions.push_back({&one.news, age, one.is_steady});
    if (one.is_steady) view.steady.age_ms = std::max(view.steady.age_ms, age);
  }
  return view;
}

}  // namespace dunlin::queue
