#include "actors/placement/controller/range_votes.hpp"

#include <algorithm>
#include <map>

namespace dunlin::steward {

/// A body has a checksum of its own, and may be damaged on any replica.
static std::string without_body(v1::RangePage::Row row) {
  row.clear_body();
  return row.SerializeAsString();
}

std::optional<std::set<std::string>> rows_left_out(const v1::RangePage& page,
                                                   const v1::QueryReply& all) {
  const auto pages = static_cast<std::uint32_t>(std::ranges::count_if(
      all.answers(), [](const auto& one) { return one.status() == v1::CommandReply::OK; }));
  if (2 * pages <= all.replicas()) return std::nullopt;
  const auto* last = page.more() && !page.rows().empty() ? &*page.rows().rbegin() : nullptr;
  std::map<std::string, std::uint32_t> votes;
  for (const auto& answer : all.answers()) {
    std::set<std::string> held;
    for (const auto& row : answer.range_page().rows()) {
      held.insert(without_body(row));
      if (last && row.table() == last->table() && row.key() == last->key()) break;
    }
    for (const auto& row : held)
      ++votes[row];
  }
  for (const auto& row : page.rows())
    votes.erase(without_body(row));
  std::set<std::string> left_out;
  for (const auto& [row, count] : votes)
    if (2 * (count + all.replicas() - pages) > all.replicas()) left_out.insert(row);
  return left_out;
}

}  // namespace dunlin::steward
