#include "runtime/jobs/runner.hpp"

#include "messages/dunlin/v1/layout.pb.h"
#include "runtime/jobs/registry.hpp"
#include "tests/support/virtual_system.hpp"

#include <gmock/gmock.h>

namespace dunlin::jobs {
namespace {

using namespace std::chrono_literals;

struct fixed_wall_clock : wall_clock {
  std::int64_t now_ms() const override { return 7000; }
};

struct JobRunner : ::testing::Test {
  ~JobRunner() override {
    caf::anon_send_exit(actor, caf::exit_reason::kill);
    host.run();
  }

  void in_actor(std::function<void()> step) {
    caf::anon_send(actor, errand_turn{std::move(step)});
    host.run();
  }
  void add(const std::function<task<void>(progress&)>& step) {
    in_actor([&] {
      work->add({.name = "tidy",
                 .pace = {.interval = 30s},
                 .is_enabled = [this] { return is_enabled; },
                 .step = step});
    });
  }
  JobStatus status() const { return states->report().jobs(0); }
  std::vector<std::string> troubles() const { return board->all(notices::weight::trouble); }

  /// It takes 25 s, and its report has the number of its execution.
  task<v1::LayoutReport> slow_order() {
    v1::LayoutReport report;
    report.set_epoch(++executions);
    auto sleeping = work->sleep(25s);
    co_await sleeping;
    if (fails) throw refusal("no");
    co_return report;
  }
  task<void> request(long_order order) {
    auto running = work->run_long(std::move(order), slow_order(), v1::LayoutReport());
    reply = co_await running;
  }
  v1::LayoutReport order(const std::string& key, milliseconds patience, bool is_repeated = true) {
    reply.reset();
    in_actor([&] { work->start(request({key, patience, is_repeated})); });
    host.advance(std::min<milliseconds>(patience, 25s), 1s);
    return reply.value();
  }

  support::virtual_system host;
  std::shared_ptr<metrics> counts = std::make_shared<metrics>();
  std::shared_ptr<notices> board = std::make_shared<notices>();
  std::shared_ptr<registry> states =
      std::make_shared<registry>("n1", std::make_shared<fixed_wall_clock>(), counts, board);
  std::optional<runner> work;
  caf::actor actor = host.system.spawn([this](caf::event_based_actor* self) {
    work.emplace(self, cluster_access(), states);
    return caf::behavior([this](const errand_turn& turn) { work->take(turn); });
  });
  bool is_enabled = true, fails = false;
  std::uint64_t executions = 0;
  std::optional<v1::LayoutReport> reply;
};

TEST_F(JobRunner, RetriesAndShowsALastingFailureUntilASuccess) {
  fails = true;
  add([&](progress& run) -> task<void> {
    if (fails) throw failure{"no answer"};
    run.add(2, 50);
    co_return;
  });
  host.advance(89s, 1s);
  EXPECT_EQ(status().state(), JobStatus::RETRYING);
  EXPECT_EQ(status().failures(), 9U);
  EXPECT_TRUE(troubles().empty());
  host.advance(10s, 1s);
  EXPECT_THAT(troubles(), ::testing::ElementsAre("the job tidy fails: no answer"));
  EXPECT_THAT(counts->text(), ::testing::HasSubstr("dunlin_job_failing{name=\"tidy\"} 1"));

  fails = false;
  host.advance(10s, 1s);
  EXPECT_TRUE(troubles().empty());
  EXPECT_EQ(status().ShortDebugString(),
            "name: \"tidy\" state: OK last_success_ms: 7000 last_error_ms: 7000 last_error: \"no "
            "answer\" successes: 1 failures: 10 items: 2 bytes: 50");
  const std::map<std::string, std::string> series{{"failing", "0"},
                                                  {"successes_total", "1"},
                                                  {"failures_total", "10"},
                                                  {"items_total", "2"},
                                                  {"bytes_total", "50"},
                                                  {"last_success_timestamp_seconds", "7"},
                                                  {"last_error_timestamp_seconds", "7"}};
  for (const auto& [name, value] : series)
    EXPECT_THAT(counts->text(),
                ::testing::HasSubstr("dunlin_job_" + name + "{name=\"tidy\"} " + value + "\n"));
}

TEST_F(JobRunner, AnAlertShowsAtOnceAndEndsWhenTheJobIsDisabled) {
  add([](progress& run) -> task<void> { co_return run.alert("the store is gone"); });
  in_actor([&] { work->wake("tidy"); });
  EXPECT_THAT(troubles(), ::testing::ElementsAre("the store is gone"));
  is_enabled = false;
  host.advance(5min, 1s);
  EXPECT_EQ(status().state(), JobStatus::IDLE);
  EXPECT_TRUE(troubles().empty());
  is_enabled = true;
  in_actor([&] { work->wake("tidy"); });
  host.advance(30s, 1s);
  EXPECT_EQ(status().failures(), 2U);
  EXPECT_EQ(status().successes(), 0U);
}

TEST_F(JobRunner, RepeatedRequestsShareOneExecutionOfALongOrder) {
  EXPECT_EQ(order("a", 20s).epoch(), 0U);
  EXPECT_EQ(order("a", 1h).epoch(), 1U);
  EXPECT_EQ(order("a", 1h).epoch(), 2U) << "a result is handed out once";
  fails = true;
  EXPECT_EQ(order("a", 1h).refusal(), "no");
}

TEST_F(JobRunner, OnlyARepeatedRequestGetsAnEarlierResult) {
  order("a", 1s);
  order("b", 1s);
  host.advance(1min, 1s);
  EXPECT_EQ(order("a", 1s).epoch(), 1U);
  EXPECT_EQ(order("b", 1h, false).epoch(), 3U);
}

TEST_F(JobRunner, LongOrdersAreBoundedAndAbandonedResultsMakeRoom) {
  for (std::size_t number = 0; number < runner::long_orders_max; ++number)
    EXPECT_EQ(order(std::to_string(number), 0s).refusal(), "");
  EXPECT_TRUE(order("another", 0s).for_now());
  host.advance(1min, 1s);
  EXPECT_EQ(order("another", 0s).refusal(), "");
  host.advance(runner::result_lifetime, 1s);
  EXPECT_GT(order("63", 1h).epoch(), runner::long_orders_max) << "the first result has expired";
}

}  // namespace
}  // namespace dunlin::jobs
