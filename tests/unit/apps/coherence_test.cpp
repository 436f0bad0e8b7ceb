#include "apps/assembly/coherence_status.hpp"
#include "apps/dunlin/coherence_view.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace coherence_test {

using namespace dunlin;
using ::testing::HasSubstr;
using ::testing::Not;

static constexpr auto coherence_example =
    R"({"name":"n1","queue":{"incarnation":7,"figures":{"frames_total":90,"rows_total":42},)"
    R"("backlogs":[{"node":"n2","service":1,"rows":5,"in_flight":2,"silent_ms":300}]},)"
    R"("subscribers":[{"service":1,"subscribed":["n1","n2"],"figures":{"batches_total":9}}],)"
    R"("caches":[{"service":1,"type":"bucket","mode":"bounded","figures":{)"
    R"("deaths_total":{"expiry":1,"gap":2},"hits_total":150,"lookups_total":200,)"
    R"("samples_total":60,"stale_total":2,"staleness_max_ms":1000,"staleness_p99_us":41500},)"
    R"("proof_age_ms":null}],)"
    R"("announcer":{"announced_total":30,"outbox_rows":{"0":2,"1":3}}})";

static admin_api::CoherenceStatus example() {
  return assembly::from_json<admin_api::CoherenceStatus>(coherence_example).value();
}

static topology::cluster two_nodes() {
  topology::cluster of;
  of.options.name = "small";
  for (const auto* name : {"n1", "n2"}) {
    auto& node = of.nodes.emplace_back();
    node.name = name;
    node.roles = {topology::role::queue};
  }
  return of;
}

TEST(CoherenceStatus, KeepsItsDocumentedJson) {
  EXPECT_EQ(assembly::to_json(example()), coherence_example);
  EXPECT_EQ(assembly::sum_of(example().caches(0).figures(), "deaths_total"), 3u);
}

TEST(CoherenceStatus, ShowsEachNameOnceWithItsTypeAsPrometheusWants) {
  auto status = example();
  assembly::read_object(
      assembly::parse_json(
          R"({"service":1,"type":"user","figures":{"lookups_total":3,"items":4}})"),
      *status.add_caches());
  const auto text = assembly::to_metrics(status);
  EXPECT_THAT(text, HasSubstr("# TYPE dunlin_cache_lookups_total counter\n"
                              "dunlin_cache_lookups_total{service=\"1\",type=\"bucket\"} 200\n"
                              "dunlin_cache_lookups_total{service=\"1\",type=\"user\"} 3\n"));
  EXPECT_THAT(text, HasSubstr("# TYPE dunlin_cache_items gauge\n"));
  EXPECT_THAT(
      text, HasSubstr("dunlin_cache_deaths_total{service=\"1\",type=\"bucket\",kind=\"gap\"} 2\n"));
  EXPECT_THAT(text, HasSubstr("dunlin_queue_rows_total 42\n"));
}

TEST(CoherenceView, TellsWhoIsBehindAndWhoDoesNotAnswer) {
  const auto text = commands::coherence_text(
      two_nodes(), {{example(), {}}, {std::nullopt, "connection refused"}});
  EXPECT_THAT(text, HasSubstr("bucket"));
  EXPECT_THAT(text, HasSubstr("75%"));
  EXPECT_THAT(text, HasSubstr("5 rows behind: service s3 on n2, silent for 300 ms"));
  EXPECT_THAT(text, HasSubstr("n2 does not answer: connection refused"));
}

TEST(CoherenceView, X2TellsHowEntriesDiedHowStaleAnswersWereAndWhatItCost) {
  const auto text = commands::coherence_text(two_nodes(), {{example(), {}}});
  EXPECT_THAT(text, HasSubstr("expiry 1, gap 2"));
  EXPECT_THAT(text, HasSubstr("1000 ms       60       2       0"));
  EXPECT_THAT(text, HasSubstr("42 ms"));
  EXPECT_THAT(text, HasSubstr("messages to caches a write: 3.00 (90 for 30 announced changes)"));
  auto broken = example();
  assembly::add_figure(*broken.mutable_caches(0)->mutable_figures(), "bound_exceeded_total", 1);
  EXPECT_THAT(commands::coherence_text(two_nodes(), {{broken, {}}}), HasSubstr("1: SEE THE LOG"));
}

TEST(CoherenceView, SaysWhatItMeansThatNobodyIsAQueue) {
  auto of = two_nodes();
  for (auto& node : of.nodes)
    node.roles = {topology::role::access};
  auto status = example();
  status.clear_queue();
  const auto text = commands::coherence_text(of, {{status, {}}, {status, {}}});
  EXPECT_THAT(text, HasSubstr("no node has role queue"));
  EXPECT_THAT(text, Not(HasSubstr("queues on")));
}

TEST(CoherenceView, MergesTheNodesIntoOneObject) {
  const auto text =
      commands::coherence_json(two_nodes(), {{example(), {}}, {std::nullopt, "timed out"}});
  EXPECT_THAT(text, HasSubstr(R"("cluster":"small")"));
  EXPECT_THAT(text, HasSubstr(R"({"name":"n2","error":"timed out"})"));
  EXPECT_THAT(text, HasSubstr(R"("deaths_total":{"expiry":1,"gap":2})"));
}

}  // namespace coherence_test
