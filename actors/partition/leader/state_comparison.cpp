#include "actors/partition/leader/state_comparison.hpp"

#include <algorithm>
#include <utility>

namespace dunlin {

std::optional<v1::CompareStates> state_comparison::next(time now) {
  const auto interval = hurries_ ? limits_.interval / 10 : limits_.interval;
  if (!next_) next_ = now + interval;
  if (asked_ || own_ || now < *next_) return std::nullopt;
  asked_ = true;
  next_ = now + interval;
  v1::CompareStates range;
  range.set_rows_max(limits_.rows_max);
  range.set_bytes_max(limits_.bytes_max);
  if (place_) *range.mutable_from() = *place_;
  return range;
}

void state_comparison::again(time now) {
  asked_ = false;
  own_.reset();
  next_ = now + limits_.interval / 10;
}

void state_comparison::on_own(const node_id& self, const v1::StateDigest& got, time now) {
  asked_ = false;
  self_ = self;
  own_ = got;
  place_ = got.from();
  hashes_ = {{self, got.hash()}};
  until_ = now + limits_.patience;
}

void state_comparison::on_other(const node_id& of, const v1::StateDigest& got) {
  if (own_ && got.index() == own_->index()) hashes_[of] = got.hash();
}

state_comparison::verdict state_comparison::weigh(std::size_t voters) const {
  std::map<std::uint64_t, std::size_t> held;
  for (const auto& [node, hash] : hashes_)
    ++held[hash];
  if (held.size() == 1) return {outcome::equal, {}};
  const auto most = std::max_element(
      held.begin(), held.end(), [](const auto& a, const auto& b) { return a.second < b.second; });
  if (most->second <= voters / 2) return {outcome::unclear, {}};
  verdict found{outcome::others_differ, {}};
  for (const auto& [node, hash] : hashes_)
    if (hash != most->first) found.minority.insert(node);
  if (found.minority.contains(self_)) found.is = outcome::leader_differs;
  return found;
}

state_comparison::verdict state_comparison::judge(std::size_t voters, time now) {
  if (!own_ || (hashes_.size() < voters && now < until_)) return {};
  auto found = weigh(voters);
  const auto range = *std::exchange(own_, std::nullopt);
  judged_end_ = range.has_end() ? std::optional(range.end()) : std::nullopt;
  if (found.is != outcome::equal) {
    hurries_ = true;
    pass_is_whole_ = false;
    next_ = now + limits_.interval / 10;
    return found;
  }
  place_ = range.end();  // none: the first row of all
  if (range.has_end()) return found;
  hurries_ = hurries_ && !pass_is_whole_;
  pass_is_whole_ = true;
  return found;
}

v1::CompareStates state_comparison::with_rows() const {
  v1::CompareStates range;
  range.set_rows_max(limits_.rows_max);
  range.set_bytes_max(limits_.bytes_max);
  range.set_with_rows(true);
  if (place_) *range.mutable_from() = *place_;
  return range;
}

v1::StateDigest state_comparison::judged_part(v1::StateDigest rows) const {
  if (!judged_end_) return rows;
  const auto was_judged = [this](const auto& place) {
    return std::pair(place.table(), place.key()) <
           std::pair(judged_end_->table(), judged_end_->key());
  };
  if (rows.has_end() && was_judged(rows.end())) return rows;
  auto& all = *rows.mutable_rows();
  all.erase(std::find_if_not(all.begin(), all.end(), was_judged), all.end());
  *rows.mutable_end() = *judged_end_;
  return rows;
}

}  // namespace dunlin
