#include "actors/storage_node/read_queue.hpp"

#include <gmock/gmock.h>

namespace dunlin {

namespace {

using namespace std::chrono_literals;
using ::testing::ElementsAre;

/// The id is also the position, in MiB.
read_queue::read read_at(std::uint64_t id, std::uint64_t stream = 1) {
  return {
      .id = id, .length = 1U << 20U, .stream = stream, .position = id << 20U, .size = 16U << 20U};
}

std::vector<std::uint64_t> served(std::string_view method,
                                  const std::vector<read_queue::read>& reads,
                                  read_queue::time now = {}) {
  read_queue queue({read_queue::method_named(method), 3});
  for (const auto& one : reads)
    queue.add(one);
  std::vector<std::uint64_t> ids;
  while (const auto next = queue.take(now))
    ids.push_back(next->id);
  return ids;
}

}  // namespace

TEST(ReadQueue, F9_HigherOffsetsWinAboveTheThresholdAndWithinTheBound) {
  std::vector reads{read_at(1), read_at(2), read_at(9), read_at(12)};
  EXPECT_THAT(served("auto", reads), ElementsAre(12, 9, 1, 2));
  EXPECT_THAT(served("tokens", reads), ElementsAre(9, 12, 1, 2));
  EXPECT_THAT(served("off", reads), ElementsAre(1, 2, 9, 12));
  EXPECT_THAT(served("auto", reads, 1s), ElementsAre(1, 2, 9, 12));
  for (auto& one : reads)
    one.length = 4096;
  EXPECT_THAT(served("auto", reads), ElementsAre(1, 2, 9, 12));
}

TEST(ReadQueue, ACongestedFileDoesNotHoldUpAnother) {
  EXPECT_THAT(served("auto", {read_at(5), read_at(6), read_at(7), read_at(0, 2)}),
              ElementsAre(7, 0, 5, 6));
}

TEST(ReadQueue, OnlyTheHindmostReaderIsRefusedAndOnlyOnce) {
  std::vector reads{read_at(5), read_at(6), read_at(8), read_at(1), read_at(7), read_at(2)};
  reads.back().insists = true;
  EXPECT_THAT(served("refusal", reads), ::testing::UnorderedElementsAre(2, 5, 6, 7, 8));
}

}  // namespace dunlin
