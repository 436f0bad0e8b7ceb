// Which page, and which part of it, a range of an object is.
#include "actors/coordinator/at_hand.hpp"

#include "messages/page_id.hpp"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>

namespace dunlin {

namespace {

/// Runs a and b: 250 and 150 bytes in pages of 100.
v1::Layout two_runs() {
  v1::Layout layout;
  for (const auto& [name, length] : {std::pair{'a', 250}, std::pair{'b', 150}}) {
    auto& run = *layout.add_runs();
    run.set_first_page(std::string(page_id_bytes, '\0'));
    run.mutable_first_page()->front() = name;
    run.set_page_bytes(100);
    run.set_length(length);
  }
  return layout;
}

std::string asked_for(const v1::Layout& layout, std::uint64_t offset, std::uint64_t length) {
  const auto says_what = [](const std::string& page, std::uint64_t from, std::uint64_t bytes) {
    return std::make_shared<const std::string>(
        fmt::format("{}{} {}+{}", page.front(), int{page.back()}, from, bytes));
  };
  const auto said = range_at_hand(says_what, layout, offset, length);
  return said ? *said : "nothing";
}

}  // namespace

TEST(RangeAtHand, IsAskedOfThePageThatHasIt) {
  EXPECT_EQ(asked_for(two_runs(), 0, 100), "a0 0+100");
  EXPECT_EQ(asked_for(two_runs(), 199, 1), "a1 99+1");
  EXPECT_EQ(asked_for(two_runs(), 200, 50), "a2 0+50");
  EXPECT_EQ(asked_for(two_runs(), 250, 100), "b0 0+100");
  EXPECT_EQ(asked_for(two_runs(), 360, 40), "b1 10+40");
}

TEST(RangeAtHand, NoneAcrossPagesRunsOrTheEnd) {
  EXPECT_EQ(asked_for(two_runs(), 99, 2), "nothing");
  EXPECT_EQ(asked_for(two_runs(), 249, 2), "nothing");
  EXPECT_EQ(asked_for(two_runs(), 399, 2), "nothing");
  EXPECT_EQ(asked_for(two_runs(), 400, 1), "nothing");
}

TEST(RangeAtHand, NoneInOrBehindARunThatThisReleaseDoesNotKnow) {
  auto layout = two_runs();
  layout.mutable_runs(0)->set_page_bytes(0);
  EXPECT_EQ(asked_for(layout, 0, 1), "nothing");
  EXPECT_EQ(asked_for(layout, 300, 1), "nothing");
}

}  // namespace dunlin
