#include "apps/backup/progress.hpp"

#include <gmock/gmock.h>

namespace dunlin::backup {

using namespace std::chrono_literals;

TEST(Progress, EstimatesFromTheRateSoFarAndPrintsSeldom) {
  std::chrono::milliseconds now = 1h;
  std::vector<std::string> lines;
  progress meter{[&] { return now; }, [&](const std::string& line) { lines.push_back(line); }, 2s};
  meter.expect(4, 400 << 20);
  now += 10s;
  meter.advance(1, 100 << 20);
  now += 1s;
  meter.advance(1, 100 << 20);
  now += 5s;
  meter.advance(9, 900 << 20);  // unfinished uploads are not part of the total
  EXPECT_THAT(lines,
              testing::ElementsAre("25 %: 1 of 4 versions, 100 of 400 MiB, about 30 s left",
                                   "100 %: 4 of 4 versions, 400 of 400 MiB, about 0 s left"));
}

TEST(Progress, RoundsLongTimesUp) {
  EXPECT_EQ(time_left(121s), "about 3 min left");
  EXPECT_EQ(time_left(185min), "about 3 h 5 min left");
}

}  // namespace dunlin::backup
