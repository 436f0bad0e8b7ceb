#include "actors/coherence/coherence_sampler.hpp"

#include "messages/error.hpp"
#include "runtime/observe/log.hpp"
#include "tests/support/virtual_system.hpp"

#include <gtest/gtest.h>
#include <caf/all.hpp>

namespace coherence_sampler_test {

using namespace dunlin;
using namespace std::chrono_literals;

namespace {

struct leader {
  std::vector<v1::RoutedQuery> asked;
  v1::QueryReply reply;
  bool fails = false;
};

partition_router_actor::behavior_type fake_router(partition_router_actor::pointer, leader* of) {
  return {
      [](const v1::RoutedCommand&) { return v1::CommandReply{}; },
      [of](const v1::RoutedQuery& wish) -> caf::result<v1::QueryReply> {
        of->asked.push_back(wish);
        if (of->fails) return make_error(ec::timed_out);
        return of->reply;
      },
      [](const v1::GetMap&) { return v1::ClusterMap{}; },
  };
}

struct fake_lease final : read_lease {
  bool holds() const override { return holds_by_clock; }
  bool is_recalled() const override { return false; }
  partition_id partition() const override { return 1; }

  bool holds_by_clock = false, is_confirmed = false;
};

lease_check_actor::behavior_type fake_holder(lease_check_actor::pointer /*self*/,
                                             const fake_lease* lease) {
  return {[lease](const check_leases&) { return leases_checked{lease->is_confirmed}; }};
}

struct CoherenceSampler : testing::Test {
  support::virtual_system world;
  leader at;
  std::vector<std::string> errors;
  std::shared_ptr<fake_lease> lease = std::make_shared<fake_lease>();
  std::shared_ptr<notices> board = std::make_shared<notices>();
  coherence_sampler_actor sampler;

  CoherenceSampler() {
    log::set_sink([this](log::level severity, const std::string& line) {
      if (severity == log::level::error) errors.push_back(line);
    });
    coherence_sampler_options options;
    options.board = board;
    options.router = world.system.spawn(fake_router, &at);
    options.lease_holder = world.system.spawn(fake_holder, lease.get());
    options.query_for = [](const leased_item&) { return v1::RoutedQuery(); };
    options.is_unchanged = [](const leased_item&, const v1::QueryReply& reply) {
      return reply.unchanged();
    };
    sampler = world.system.spawn(coherence_sampler, std::move(options));
    at.reply.mutable_change_age()->set_remembers_us(60'000'000);
  }
  ~CoherenceSampler() override { log::set_sink(nullptr); }

  std::chrono::microseconds now() {
    return std::chrono::duration_cast<std::chrono::microseconds>(
        world.system.clock().now().time_since_epoch());
  }
  void serve(std::uint64_t tick) {
    caf::anon_send(sampler, cache_sample{"bucket", 1, "b", 0, tick, now(), 500ms});
    world.run();
  }
  void serve_leased() {
    caf::anon_send(sampler, lease_sample{1, {"file", "k", {.lease = lease}}});
    world.run();
  }
  staleness report() {
    staleness_report heard;
    world.system.spawn([&](caf::event_based_actor* self) {
      self->request(sampler, 5s, get_staleness{}).then([&](const staleness_report& all) {
        heard = all;
      });
    });
    world.run();
    return heard.all.empty() ? staleness{} : heard.all.front();
  }
};

}  // namespace

TEST_F(CoherenceSampler, X2AsksTheLeaderOfTheItemWhetherItHadBeenOvertaken) {
  serve(7);
  ASSERT_EQ(at.asked.size(), 1u);
  EXPECT_EQ(at.asked[0].route().partition(), 0u);
  const auto& question = at.asked[0].query().get_change_age();
  EXPECT_EQ(question.type(), "bucket");
  EXPECT_EQ(question.key(), "b");
  EXPECT_EQ(question.known_tick(), 7u);
  EXPECT_EQ(report().samples, 1u);
  EXPECT_EQ(report().stale, 0u);
}

TEST_F(CoherenceSampler, X2SaysLoudlyWhatWasStalerThanItsBound) {
  at.reply.mutable_change_age()->set_next_tick(9);
  at.reply.mutable_change_age()->set_age_us(40'000);
  serve(7);
  EXPECT_EQ(report().stale, 1u);
  EXPECT_EQ(report().max_us, 40'000u);
  EXPECT_TRUE(errors.empty());
  at.reply.mutable_change_age()->set_age_us(600'000);
  serve(7);
  EXPECT_EQ(report().violations, 1u);
  ASSERT_EQ(errors.size(), 1u);
  EXPECT_NE(errors[0].find("coherence.bound_exceeded"), std::string::npos);
}

TEST_F(CoherenceSampler, X2AnExceededBoundIsATroubleForTenMinutes) {
  at.reply.mutable_change_age()->set_next_tick(9);
  at.reply.mutable_change_age()->set_age_us(600'000);
  serve(7);
  at.reply.mutable_change_age()->set_age_us(40'000);
  for (const auto troubles : {1U, 0U}) {
    world.advance(std::chrono::minutes(6));
    serve(7);
    EXPECT_EQ(board->all(notices::weight::trouble).size(), troubles);
  }
}

TEST_F(CoherenceSampler, X2ALeaseThatHoldsAfterTheLeaderHasShownAChangeExceedsItsBound) {
  serve_leased();  // changed, and no longer confirmed
  lease->is_confirmed = true;
  at.reply.set_unchanged(true);
  serve_leased();
  EXPECT_TRUE(at.asked.at(0).query().is_sample());
  EXPECT_EQ(report().samples, 2U);
  EXPECT_TRUE(errors.empty());
  at.reply.set_unchanged(false);
  serve_leased();
  lease->is_confirmed = false;
  lease->holds_by_clock = true;
  serve_leased();
  EXPECT_EQ(report().violations, 2U);
  EXPECT_EQ(errors.size(), 2U);
}

TEST_F(CoherenceSampler, X2ALeaderThatDoesNotSayIsNoSample) {
  at.fails = true;
  serve(7);
  at.fails = false;
  at.reply.set_status(v1::CommandReply::INVALID);
  serve(7);
  EXPECT_EQ(report().samples, 0u);
  EXPECT_EQ(report().unanswered, 2u);
}

}  // namespace coherence_sampler_test
