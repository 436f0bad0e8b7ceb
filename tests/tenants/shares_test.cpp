#include "runtime/tenancy/board.hpp"
#include "tests/tenants/fixture.hpp"

#include <deque>

namespace dunlin::testkit {
namespace {

using tenants::admission;
using tenants::fair_queue;

TEST(FairQueue, BusyAccountsGetTurnsByWeightHoweverManyRequestsTheySend) {
  fair_queue queue(16, 1000);
  std::vector<std::string> keys;
  std::deque<fair_queue::ticket> running;
  const auto send = [&](const std::string& key) {
    keys.push_back(key);
    if (queue.arrive({}, keys.size() - 1, {keys.back(), keys.back() == "heavy" ? 3U : 1U}) ==
        admission::runs)
      running.push_back(keys.size() - 1);
  };
  for (int i = 0; i < 330; ++i)
    send(i % 11 == 0 ? "heavy" : "flood");
  std::map<std::string, int> served;
  for (int i = 0; i < 4000; ++i, running.pop_front()) {
    const auto key = keys[running.front()];
    ++served[key];
    queue.leave({}, running.front());
    send(key);
    std::ranges::copy(queue.release({}), std::back_inserter(running));
  }
  EXPECT_NEAR(served["heavy"], 3000, 30);
}

TEST(FairQueue, AnAccountAloneNeverWaitsButLeavesPlacesForOthers) {
  fair_queue queue(4, 100);
  for (fair_queue::ticket number = 0; number < 100; ++number)
    ASSERT_EQ(queue.arrive({}, number, {"flood"}), admission::runs);
  EXPECT_EQ(queue.arrive({}, 100, {"flood"}), admission::refused);
  EXPECT_EQ(queue.arrive({}, 101, {"other"}), admission::runs);
  EXPECT_EQ(queue.arrive({}, 102, {"other"}), admission::runs);
  EXPECT_EQ(queue.arrive({}, 103, {"other"}), admission::waits);
  queue.on_time(99ms);
  EXPECT_THAT(queue.release(99ms), testing::IsEmpty());
  queue.on_time(100ms);
  EXPECT_THAT(queue.release(100ms), testing::ElementsAre(103))
      << "slow requests give up their turns";
}

TEST(FairQueue, ABacklogDrainsOnlyAsFastAsItsClientsReturnOrTimePasses) {
  fair_queue queue(2, 100);
  queue.arrive({}, 0, {"other"});
  for (fair_queue::ticket number = 1; number <= 5; ++number)
    queue.arrive({}, number, {"flood"});
  queue.leave({}, 1);
  queue.leave({}, 2);
  EXPECT_THAT(queue.release({}), testing::IsEmpty());
  queue.arrive(1ms, 6, {"flood"});
  EXPECT_THAT(queue.release(1ms), testing::ElementsAre(3));
  queue.on_time(5ms);
  EXPECT_THAT(queue.release(5ms), testing::ElementsAre(4));
}

class Limits : public Tenants {
protected:
  Limits() : Tenants(3) {}

  /// Returns the successful GETs each second, with one busy client for each name.
  double rate_through(const std::vector<node_id>& nodes) {
    int answered = 0;
    const auto begin = world.time().now() + 6s, end = begin + 10s;
    const std::function<void(node_id)> send = [&](const node_id& node) {
      world.send_as(one.root, node, "GET", "/of-one/data", "", "", [&, node](const auto& said) {
        if (world.time().now() >= end) return;
        if (said.status == 200 && world.time().now() >= begin) ++answered;
        world.time().events().after(1ms, [&, node] { send(node); });
      });
    };
    std::ranges::for_each(nodes, send);
    world.time().run_for(25s);
    return answered / 10.0;
  }

  TenantOrder change = tenant_order(TenantOrder::SET, "one");
};

TEST_F(Limits, ARequestLimitHoldsForAllNodesTogether) {
  change.set_requests_per_second(30);
  world.must_tenants(change);
  EXPECT_NEAR(rate_through({"n1", "n1", "n1", "n2", "n3"}), 30, 2);
  EXPECT_NEAR(rate_through({"n2"}), 30, 2);
  EXPECT_NEAR(rate_through(std::vector<node_id>(100, "n2")), 30, 2);
  EXPECT_GT(world.counted("n2", "dunlin_tenant_held_requests_total", {{"outcome", "refused"}}), 0);
}

TEST_F(Limits, AByteLimitPacesUploadsAndDownloads) {
  world.must_as(one.root, "PUT", "/of-one/data", std::string(256U << 10U, 'x'));
  change.set_bytes_per_second(1U << 20U);
  world.must_tenants(change);
  EXPECT_NEAR(rate_through({"n1", "n2"}), 4, 0.5);
  const auto began = world.time().now();
  world.must_as(one.root, "PUT", "/of-one/large", std::string(4U << 20U, 'x'));
  EXPECT_GE(world.time().now() - began, 2900ms);
}

TEST_F(Tenants, ASpaceLimitRefusesWritesUntilSomethingIsDeleted) {
  auto change = tenant_order(TenantOrder::SET, "one");
  change.set_space_bytes(1000);
  world.must_tenants(change);
  world.must_as(one.root, "PUT", "/of-one/large", std::string(1000, 'x'));
  world.time().run_for(302s);
  EXPECT_EQ(element_of(world.as(one.root, first_site, "PUT", "/of-one/more", "x").body, "Code"),
            "QuotaExceeded");
  EXPECT_EQ(element_of(world.as(two.root, first_site, "PUT", "/of-one/more", "x").body, "Code"),
            "AccessDenied");
  world.must_as(one.root, "DELETE", "/of-one/large");
  world.must_tenants(tenant_order(TenantOrder::MEASURE, "one"));
  world.must_as(one.root, "PUT", "/of-one/more");
}

}  // namespace
}  // namespace dunlin::testkit
