#include "apps/admin/history.hpp"

#include "runtime/observe/metrics.hpp"

#include <gtest/gtest.h>
#include <boost/json.hpp>

namespace dunlin::assembly::traffic_history_test {
namespace {

using namespace std::chrono_literals;

TEST(NodeHistory, AnIntervalHasWhatTheMetricsHaveGained) {
  metrics counts;
  history kept;
  auto& reads = counts.timing("dunlin_s3_answer_seconds", "", {{"operation", "GetObject"}});
  reads.observe(1h);
  counts.counter("dunlin_s3_sent_bytes_total", "").add(5);
  kept.add_traffic(0s, totals_in(counts.text()));
  reads.observe(100us);
  reads.observe(2ms);
  counts.timing("dunlin_s3_answer_seconds", "", {{"operation", "PutObject"}}).observe(2ms);
  counts.counter("dunlin_s3_requests_total", "", {{"status", "2xx"}}).add(2);
  counts.counter("dunlin_s3_requests_total", "", {{"status", "5xx"}}).add(1);
  counts.counter("dunlin_s3_sent_bytes_total", "").add(5e12);
  counts.counter("dunlin_s3_received_bytes_total", "").add(7);
  kept.add_traffic(10s, totals_in(counts.text()));
  const auto shown = boost::json::parse(kept.to_json(13s));
  EXPECT_EQ(shown.at("intervals"), boost::json::parse(R"([{"age_ms": 3000, "span_ms": 10000,
    "s3": 3, "nfs": 0, "errors": 1, "received": 7, "sent": 5000000000000, "answers": [1, 0, 2]}])"));
  EXPECT_EQ(shown.at("bounds_ms").at(2), 2.5);
}

TEST(NodeHistory, ItCoversAnHourAndNoMore) {
  history kept;
  auto now = 0ms;
  // Timers fire late.
  for (; now < 3h; now += history::traffic_interval + 7ms)
    kept.add_traffic(now, {});
  const auto intervals = boost::json::parse(kept.to_json(now)).at("intervals").as_array();
  EXPECT_EQ(intervals.size(), 360U);
  EXPECT_GE(intervals.front().at("age_ms").as_int64() + intervals.front().at("span_ms").as_int64(),
            std::chrono::milliseconds(1h).count());
}

TEST(NodeHistory, TheGrowthIsThatOfTheLastDay) {
  constexpr std::uint64_t gibibyte = 1ULL << 30U;
  history kept;
  auto taken = 1'000'000 * gibibyte;
  auto now = 0ms;
  const auto grow = [&](std::chrono::minutes span, std::int64_t each_minute) {
    for (const auto end = now + span; now < end; now += 1min)
      kept.add_space(now, taken += each_minute);
  };
  grow(5min, gibibyte);
  EXPECT_FALSE(kept.growth_per_day()) << "five samples span four minutes";
  grow(1min, gibibyte);
  EXPECT_NEAR(kept.growth_per_day().value_or(0), 1440.0 * gibibyte, 1000);
  grow(25h, -1000);
  EXPECT_NEAR(kept.growth_per_day().value_or(0), -1'440'000, 1000);
}

}  // namespace
}  // namespace dunlin::assembly::traffic_history_test
