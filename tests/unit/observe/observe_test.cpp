#include "runtime/observe/log.hpp"
#include "runtime/observe/metrics.hpp"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <vector>

using namespace dunlin;

struct Log : testing::Test {
  Log() {
    log::set_sink([this](log::level, const std::string& line) { lines.push_back(line); });
  }
  ~Log() override {
    log::set_sink(nullptr);
    log::set_level(log::level::info);
  }
  std::vector<std::string> lines;
};

TEST_F(Log, WritesOneJsonLineWhateverBytesAFieldHolds) {
  log::info("test.done", {{"text", "a\"b\n\xff"}, {"count", 3}, {"flag", true}});
  ASSERT_EQ(lines.size(), 1u);
  EXPECT_NE(
      lines[0].find(R"("event":"test.done","text":"a\"b\u000a\u00ff","count":3,"flag":true})"),
      std::string::npos)
      << lines[0];
}

TEST_F(Log, NamesOneNodeInALine) {
  log::set_node("n1");
  log::info("test.plain");
  log::info("test.about_a_child", {{"node", "n1-d2"}});
  log::set_node("");
  EXPECT_TRUE(lines.at(0).ends_with(R"("info","node":"n1","event":"test.plain"})")) << lines[0];
  EXPECT_TRUE(lines.at(1).ends_with(R"("info","event":"test.about_a_child","node":"n1-d2"})"))
      << lines[1];
}

TEST_F(Log, DropsWhatIsBelowItsLevel) {
  log::debug("test.quiet");
  EXPECT_TRUE(lines.empty());
  log::set_level(log::level::debug);
  log::debug("test.loud");
  EXPECT_EQ(lines.size(), 1u);
}

TEST(Metrics, CountsUnderOneNameAndShowsPrometheusText) {
  metrics registry;
  registry.counter("dunlin_test_things_total", "Things.", {{"kind", "a"}}).add();
  registry.counter("dunlin_test_things_total", "Things.", {{"kind", "a"}}).add(2);
  registry.gauge("dunlin_test_level", "Level.").set(7);
  EXPECT_NE(registry.text().find("dunlin_test_things_total{kind=\"a\"} 3"), std::string::npos);
  EXPECT_NE(registry.text().find("dunlin_test_level 7"), std::string::npos);
}

TEST(Metrics, SortsTimesIntoBuckets) {
  metrics registry;
  auto& took = registry.timing("dunlin_test_seconds", "Seconds.", {{"call", "a"}});
  took.observe(std::chrono::milliseconds(2));
  took.observe(std::chrono::milliseconds(40));
  EXPECT_EQ(took.count(), 2u);
  const auto text = registry.text();
  for (const auto* line : {"dunlin_test_seconds_bucket{call=\"a\",le=\"0.0025\"} 1\n",
                           "dunlin_test_seconds_bucket{call=\"a\",le=\"0.05\"} 2\n",
                           "dunlin_test_seconds_count{call=\"a\"} 2\n"})
    EXPECT_NE(text.find(line), std::string::npos) << line << text;
}

// This aborts if libspdlog is loaded before libfmt.
TEST(QuotedText, MayContainInvalidUtf8) {
  EXPECT_EQ(fmt::format("{:?}", std::string("\xff z\xc3")), R"("\xff z\xc3")");
}
