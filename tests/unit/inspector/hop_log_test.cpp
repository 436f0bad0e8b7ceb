#include "runtime/observe/hop_log.hpp"

#include <gmock/gmock.h>

namespace {

using namespace dunlin;
using testing::ElementsAre;
using testing::Field;

TEST(HopLog, ForgetsTheOldestAndGivesTheRestInOrder) {
  hop_log log{3};
  for (std::uint64_t i = 1; i <= 5; ++i)
    log.add({.key = request_key(i == 4 ? "other" : "mine"),
             .first = i,
             .ended = std::chrono::seconds{i}});
  EXPECT_THAT(log.find(request_key("mine")),
              ElementsAre(Field(&hop::first, 3), Field(&hop::first, 5)));
  EXPECT_EQ(log.oldest({}), std::chrono::seconds{3});
}

TEST(HopLog, FindsAChangeInTheBatchThatCarriedIt) {
  hop_log log{10};
  log.add({.key = changes_key(2), .first = 1, .last = 4});
  log.add({.key = changes_key(2), .first = 5, .last = 9});
  log.add({.key = changes_key(3), .first = 1, .last = 9});
  EXPECT_THAT(log.find(changes_key(2), 5), ElementsAre(Field(&hop::last, 9)));
}

}  // namespace
