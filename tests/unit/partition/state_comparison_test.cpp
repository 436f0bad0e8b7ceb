#include "actors/partition/leader/state_comparison.hpp"

#include <gtest/gtest.h>

using namespace dunlin;
using namespace std::chrono_literals;

namespace {

v1::StateDigest digest(std::uint64_t hash, const std::string& end) {
  v1::StateDigest range;
  range.set_index(10);
  range.set_hash(hash);
  range.mutable_from()->set_table(1);
  if (end.empty()) return range;
  range.mutable_end()->set_table(1);
  range.mutable_end()->set_key(end);
  return range;
}

v1::StateDigest with_rows(const std::string& keys, const std::string& end) {
  auto range = digest(0, end);
  for (const auto key : keys) {
    auto& row = *range.add_rows();
    row.set_table(1);
    row.set_key(std::string(1, key));
  }
  return range;
}

std::string keys_of(const v1::StateDigest& range) {
  std::string keys;
  for (const auto& row : range.rows())
    keys += row.key();
  return keys;
}

/// One of three replicas holds other rows than the leader, before `end`.
state_comparison one_differs(const std::string& end) {
  state_comparison found;
  found.next(0ms);
  found.on_own("n1", digest(1, end), 1s);
  found.on_other("n2", digest(1, end));
  found.on_other("n3", digest(2, end));
  EXPECT_EQ(found.judge(3, 1s).is, state_comparison::outcome::others_differ);
  return found;
}

}  // namespace

// Rows that were deleted meanwhile make room in the copy for others, which nobody has compared.
TEST(StateComparison, GivesOthersOnlyRowsThatWereJudged) {
  const auto found = one_differs("m");
  const auto part = found.judged_part(with_rows("almpz", ""));
  EXPECT_EQ(keys_of(part), "al");
  EXPECT_EQ(part.end().key(), "m");
  EXPECT_EQ(found.judged_part(with_rows("almp", "q")).end().key(), "m");
}

TEST(StateComparison, GivesAllRowsOfACopyThatEndsBeforeOrWithWhatWasJudged) {
  const auto part = one_differs("m").judged_part(with_rows("ab", "c"));
  EXPECT_EQ(keys_of(part), "ab");
  EXPECT_EQ(part.end().key(), "c");
  EXPECT_EQ(keys_of(one_differs("m").judged_part(with_rows("al", "m"))), "al");
  const auto to_the_last = one_differs("").judged_part(with_rows("az", ""));
  EXPECT_EQ(keys_of(to_the_last), "az");
  EXPECT_FALSE(to_the_last.has_end());
}
