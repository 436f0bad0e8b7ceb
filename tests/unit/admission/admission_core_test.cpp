#include "actors/admission/admission_core.hpp"

#include <gtest/gtest.h>

#include <cmath>

namespace dunlin {
namespace {

using namespace std::chrono_literals;

struct AdmissionCore : testing::Test {
  void measure(admission_core::time now, double cpu, std::size_t open = 0) {
    core.on_load(now, {{balance::resource::cpu, cpu, 1}}, open);
  }
  balance::refusal refusal_of(admission_core::time now, const admission_core::offer& wish) {
    return core.on_offer(now, wish, {}).verdict.why;
  }

  admission_core core{{"a"}, {}};
};

TEST_F(AdmissionCore, WithConnectionsOfAFormerLifeTheFirstSampleSaysNothing) {
  measure(0s, 0, 3);
  EXPECT_EQ(refusal_of(1s, {}), balance::refusal::starting);
  measure(5s, 0.1, 3);
  EXPECT_EQ(refusal_of(6s, {}), balance::refusal::none);
}

TEST_F(AdmissionCore, WhoWasGivenAwayIsNotTakenBackUnlessItsAddressIsThatOfMany) {
  measure(0s, 0);
  core.on_given_away(0s, 1, {"b", 7, "client"});
  core.on_given_away(0s, 2, {"b", 8});
  const auto yes = [] { return true; };
  EXPECT_EQ(refusal_of(1s, {.from = {"b", 7}, .shares_address = yes}), balance::refusal::cooling);
  EXPECT_EQ(refusal_of(1s, {{"b", 9, "client"}}), balance::refusal::cooling);
  EXPECT_EQ(refusal_of(1s, {.from = {"b", 9, "client"}, .shares_address = yes}),
            balance::refusal::none);
  EXPECT_EQ(refusal_of(1s, {{"b", 9}}), balance::refusal::none);
  EXPECT_EQ(refusal_of(2min, {{"b", 7, "client"}}), balance::refusal::none);
}

TEST_F(AdmissionCore, AnAbsurdDemandIsNotBelievedAndItsCreditGoesWithIt) {
  measure(0s, 0.1);
  EXPECT_EQ(core.on_offer(1s, {.demand = std::nan("")}, {}).demand, 0);
  const auto before = core.meter().level();
  const auto giant = core.on_offer(1s, {.demand = 1e9}, {});
  EXPECT_EQ(giant.demand, 2 * core.capacity());
  EXPECT_NEAR(core.meter().level(), before + 0.5, 1e-9);
  core.on_never_came(1s, giant.credit);
  EXPECT_NEAR(core.meter().level(), before, 1e-9);
}

TEST_F(AdmissionCore, GivesAwayOnceItHasHeardOfAPeerWithRoom) {
  const auto chosen = [&](admission_core::time now) {
    const auto movable = [] { return std::vector<rebalancer::candidate>{{4, 1h, 0.3}}; };
    return core.rebalance(now, movable, {}).connections;
  };
  core.set_peers({"b"});
  measure(0s, 0.8);
  EXPECT_TRUE(chosen(1s).empty());
  admission_core idle{{"b"}, {}};
  idle.on_load(0s, {{balance::resource::cpu, 0, 1}}, 0);
  core.on_word(idle.publish(1s, {}));
  EXPECT_EQ(chosen(2s), std::vector<std::uint64_t>{4});
}

}  // namespace
}  // namespace dunlin
