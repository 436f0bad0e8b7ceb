#include "actors/placement/controller/cut_choice.hpp"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>

namespace cut_choice_test {

using namespace dunlin;
using namespace dunlin::steward;

namespace {

/// Two, in the order of their hashes.
std::string bucket(int which) {
  std::array ids{std::string(16, 'a'), std::string(16, 'b')};
  std::ranges::sort(ids, {}, bucket_hash);
  return ids.at(static_cast<std::size_t>(which));
}

v1::Mark mark(int in, const std::string& key, bool whole = false) {
  v1::Mark made;
  made.set_item(bucket(in) + key);
  made.set_weight(1);
  made.set_whole(whole);
  return made;
}

scales of_keys(int first, int second, bool whole = false) {
  scales all;
  for (int i = 0; i < first + second; ++i)
    all.add(mark(i < first ? 0 : 1, fmt::format("{:07}.jpg", i), whole));
  return all;
}

}  // namespace

TEST(CutChoice, Q3ALargeBucketIsCutNearItsMiddleHoweverManyKeysItHas) {
  EXPECT_EQ(of_keys(200, 0).middle(true), spot::of(bucket(0), "00001"));
  const auto cut = of_keys(300'000, 0).middle(true).value_or(spot{});
  EXPECT_GT(cut, spot::of(bucket(0), "0149000"));
  EXPECT_LT(cut, spot::of(bucket(0), "0151000"));
}

TEST(CutChoice, BucketsStayWholeWhereThatComesNear) {
  const spot between{bucket_hash(bucket(1))};
  EXPECT_EQ(of_keys(70, 30).middle(true), between);
  EXPECT_EQ(of_keys(90, 10).middle(true), spot::of(bucket(0), "000005"));
  EXPECT_EQ(of_keys(90, 10).middle(false), between);
  EXPECT_EQ(of_keys(90, 10, true).middle(true), between);
  EXPECT_EQ(of_keys(90, 0, true).middle(true), std::nullopt);
}

TEST(CutChoice, Q3LoadIsCutOnlyWhereBothSidesKeepSome) {
  std::vector<v1::Mark> spread, counting, on_one;
  for (int i = 0; i < 100; ++i) {
    spread.push_back(mark(0, std::to_string(i * 7 % 10)));
    counting.push_back(mark(0, std::to_string(100 + i)));
    on_one.push_back(mark(0, i % 20 == 0 ? "rare" : "hot"));
  }
  EXPECT_EQ(middle_of_use(spread), spot::of(bucket(0), "5"));
  EXPECT_EQ(middle_of_use(counting), std::nullopt);
  EXPECT_EQ(middle_of_use(on_one), std::nullopt);
}

}  // namespace cut_choice_test
