#include "runtime/observe/goal_watch.hpp"

#include <gmock/gmock.h>

namespace dunlin {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

class GoalWatch : public testing::Test {
protected:
  void serve(int count, std::chrono::nanoseconds took,
             const goal_watch::goal& of = {"b", false, 10ms}) {
    for (int i = 0; i < count; ++i)
      watch.note(of, took, false);
  }

  goal_watch::time now{0};
  goal_watch watch{[this] { return now; }, std::make_shared<metrics>()};
};

TEST_F(GoalWatch, F3AllowsOneLateRequestInAHundred) {
  serve(990, 10ms);
  serve(10, 10ms + 1ns);
  EXPECT_THAT(watch.warnings(), IsEmpty());
  serve(1, 11ms);
  EXPECT_THAT(watch.warnings(), ElementsAre(HasSubstr("b misses its read goal: 11 of 1001")));
}

TEST_F(GoalWatch, AFewRequestsProveNothingAndQuickFailuresCount) {
  serve(4, 1s);
  EXPECT_THAT(watch.warnings(), IsEmpty());
  watch.note({"b", false, 10ms}, 1ms, true);
  EXPECT_THAT(watch.warnings(), ElementsAre(HasSubstr("5 of 5")));
}

TEST_F(GoalWatch, AWarningEndsAfterTwoWindowsOrWithANewGoal) {
  serve(9, 1s);
  now += goal_watch::window;
  EXPECT_THAT(watch.warnings(), ElementsAre(HasSubstr("9 of 9")));
  now += goal_watch::window;
  EXPECT_THAT(watch.warnings(), IsEmpty());
  serve(9, 1s);
  serve(1, 1s, {"b", false, 2s});
  EXPECT_THAT(watch.warnings(), IsEmpty());
}

TEST_F(GoalWatch, SaysWhatItLeavesOut) {
  for (std::size_t i = 0; i <= goal_watch::goals_max; ++i)
    serve(i < 13 ? 5 : 1, 1s, {std::to_string(i), true, 10ms});
  const auto said = watch.warnings();
  ASSERT_EQ(said.size(), goal_watch::named_max + 2);
  EXPECT_THAT(said[goal_watch::named_max], HasSubstr("3 more"));
  EXPECT_THAT(said.back(), HasSubstr("only 20000"));
}

}  // namespace
}  // namespace dunlin
