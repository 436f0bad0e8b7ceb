#include "apps/dunlin/jobs_view.hpp"

#include "tests/unit/apps/some_cluster.hpp"

#include <gtest/gtest.h>
#include <boost/json.hpp>

namespace dunlin::commands {

struct JobsView : ::testing::Test {
  static constexpr std::int64_t now_ms = 100'000'000;
  jobs_answers answers{3};

  jobs::JobStatus& add(std::size_t node, const std::string& name) {
    auto& report = answers[node - 1].status;
    if (!report) report.emplace();
    report->set_node("n" + std::to_string(node));
    report->set_now_ms(now_ms);
    auto& job = *report->add_jobs();
    job.set_name(name);
    return job;
  }
};

TEST_F(JobsView, OrdersTheRowsByJobAndMeasuresAgesOnTheNodesClock) {
  add(1, "expire");
  auto& busy = add(1, "recode");
  busy.set_state(jobs::JobStatus::OK);
  busy.set_last_success_ms(now_ms - 180'000);
  busy.set_items(7);
  busy.set_bytes(812);
  busy.set_more(true);
  add(3, "expire").set_last_success_ms(now_ms + 5000);
  EXPECT_EQ(jobs_text(answers),
            "JOB     NODE  STATE     LAST SUCCESS  FAILURES     ITEMS      BYTES  BACKLOG\n"
            "expire  n1    idle             never         0         0        0 B  -\n"
            "expire  n3    idle           0 s ago         0         0        0 B  -\n"
            "recode  n1    ok           3 min ago         0         7      812 B  yes\n");
}

TEST_F(JobsView, EscapesControlCharactersInErrors) {
  auto& job = add(1, "recode");
  job.set_last_error("key \n\x1b[2J");
  job.set_last_error_ms(now_ms - 7'200'000);
  const auto text = jobs_text(answers);
  EXPECT_TRUE(text.ends_with("  last error, 2 h ago: \"key \\n\\x1b[2J\"\n")) << text;
}

TEST_F(JobsView, JsonNamesTheMissingNodes) {
  add(1, "recode");
  answers[1].error = "timed out";
  add(3, "recode").set_items(7);
  const auto all = boost::json::parse(jobs_json(dunlin::testing::some_cluster(), answers));
  EXPECT_EQ(boost::json::serialize(all.at("missing")), R"([{"node":"n2","error":"timed out"}])");
  EXPECT_EQ(all.at_pointer("/nodes/1/jobs/0/items").as_int64(), 7);
}

}  // namespace dunlin::commands
