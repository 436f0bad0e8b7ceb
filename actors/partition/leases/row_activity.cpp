#include "actors/partition/leases/row_activity.hpp"

#include <xxhash.h>

#include <algorithm>
#include <utility>

namespace dunlin::leases {

row_activity::row_activity(lease_table& lent, std::function<time()> clock, std::uint64_t seed)
    : lent_{lent}, node_{lent.of_node()}, clock_{std::move(clock)}, seed_{seed} {}

row_hash row_activity::hash_of(table where, std::string_view prefix) const {
  return XXH3_64bits_withSeed(prefix.data(), prefix.size(),
                              seed_ + static_cast<std::uint64_t>(where));
}

void row_activity::begin_query() {
  read_.clear();
  query_began_ = clock_();
  is_fit_ = true;
}

std::span<const row_hash> row_activity::end_query() {
  if (!std::exchange(is_fit_, false)) return {};
  std::ranges::sort(read_);
  read_.erase(std::unique(read_.begin(), read_.end()), read_.end());
  return read_;
}

void row_activity::on_read(table where, std::string_view prefix) {
  auto& lengths = lengths_.at(static_cast<std::size_t>(where));
  const auto length = static_cast<std::uint32_t>(prefix.size());
  if (const auto place = std::ranges::lower_bound(lengths, length);
      place == lengths.end() || *place != length)
    lengths.insert(place, length);
  read_.push_back(hash_of(where, prefix));
  if (read_.size() > query_rows_max || node_.is_busy(query_began_, read_.back())) is_fit_ = false;
}

void row_activity::on_visit(table where, std::string_view key) {
  if (node_.is_busy(query_began_, hash_of(where, key))) is_fit_ = false;
}

// A prefix counts as changed only once it was recalled, or each write would take many slots.
void row_activity::on_write(table where, std::string_view key) {
  auto& lengths = lengths_.at(static_cast<std::size_t>(where));
  const auto now = clock_();
  if (!lent_.has_rows() && now - query_began_ > quiet_time) lengths.clear();
  for (const auto length : lengths) {
    if (length > key.size()) break;
    const auto row = hash_of(where, key.substr(0, length));
    if (lent_.recall_row(now, row) || node_.is_busy(now, row)) node_.note_change(now, row);
  }
  node_.note_change(now, hash_of(where, key));
}

}  // namespace dunlin::leases
