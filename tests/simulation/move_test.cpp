// How connections are moved without their clients noticing (B11, docs/decisions/0015), in whole
// clusters on virtual time.
#include "tests/simulation/balanced_cluster.hpp"
#include "tests/trials/files/virtual_mount.hpp"

namespace dunlin::testkit {
namespace {

/// A client that puts and gets for as long as it is let, and looks at what it gets.
struct busy_client {
  std::shared_ptr<simulation::sim_http_client> session;
  std::string path, body;
  std::uint64_t asked = 0, answered = 0, wrong = 0, tries = 0;
  std::chrono::nanoseconds stall{0}, began{0};
};

class Moves : public BalancedCluster {
protected:
  void begin(int clients) {
    simulation::client_options options;
    options.tries = 1;  // whatever goes wrong is seen
    for (int i = 0; i < clients; ++i) {
      auto one = std::make_shared<busy_client>();
      one->session = client(options, "192.0.2." + std::to_string(i + 1));
      one->path = "/box/of-" + std::to_string(i);
      busy.push_back(one);
      go_on(one);
    }
  }
  void go_on(const std::shared_ptr<busy_client>& one) {
    if (!goes_on) return;
    const auto puts = one->asked++ % 2 == 0;
    if (puts)
      one->body =
          std::string(1 + one->asked * 977 % 30'000, static_cast<char>('a' + one->asked % 26));
    one->began = cluster->time().now();
    auto request = ask(puts ? "PUT" : "GET", one->path, puts ? one->body : "");
    request.expect_continue = puts && one->asked % 3 == 0;
    one->session->send(std::move(request), [this, one,
                                            puts](const simulation::client_answer& came) {
      ++one->answered;
      if (came.status != 200 || (!puts && came.body != one->body)) {
        ++one->wrong;
        ADD_FAILURE() << one->path << ": " << came.status << " after " << came.tries << " tries";
      }
      one->stall = std::max(one->stall, cluster->time().now() - one->began);
      cluster->time().events().after(std::chrono::milliseconds(100 + one->answered * 37 % 300),
                                     [this, one] { go_on(one); });
    });
  }
  void end() {
    goes_on = false;
    EXPECT_TRUE(await([&] {
      return std::all_of(busy.begin(), busy.end(),
                         [](const auto& one) { return one->asked == one->answered; });
    }));
    for (const auto& one : busy)
      EXPECT_EQ(one->wrong, 0u);
  }
  std::chrono::nanoseconds worst_stall() const {
    std::chrono::nanoseconds worst{0};
    for (const auto& one : busy)
      worst = std::max(worst, one->stall);
    return worst;
  }
  std::uint64_t moved_away() {
    std::uint64_t sum = 0;
    for (const auto* name : access)
      sum += cluster->admission(name).moved_away();
    return sum;
  }

  std::vector<std::shared_ptr<busy_client>> busy;
  bool goes_on = true;
};

TEST_F(Moves, B11_ConnectionsUnderLoadMoveAndEveryAnswerIsRight) {
  start();
  begin(20);
  pass(3s);
  for (int round = 0; round < 4; ++round) {
    std::vector<double> levels(3, 0.4);
    levels[static_cast<std::size_t>(round % 3)] = 0.9;
    load(levels);
    pass(5s);
  }
  end();
  EXPECT_GE(moved_away(), 10u);
  EXPECT_LT(worst_stall(), 3s);
  pass(2s);
  EXPECT_EQ(legs(), lines());
  for (const auto* name : access) {
    const auto said = cluster->admission(name);
    EXPECT_EQ(said.strangers(), 0u) << name;
  }
  expect_no_leak();
}

TEST_F(Moves, R8_ACloseForRebalancingLosesNoRequestThatIsOnItsWay) {
  start(quick + "rehome = false\n");
  cluster->network().set_faults({.delay_min = 20ms, .delay_max = 40ms});
  begin(20);
  for (std::size_t round = 0; round < 6; ++round) {
    std::vector<double> levels(3, 0.4);
    levels[round % 3] = 0.9;
    load(levels);
    pass(5s);
  }
  end();
  EXPECT_GE(moved_away(), 15u);
}

TEST_F(Moves, B11_ADrainGivesEverythingAwayAndNoClientNotices) {
  start();
  begin(12);
  pass(3s);
  ASSERT_GT(cluster->legs("n1").open, 0u);
  bool drained = false;
  cluster->drain("n1", 20s, [&] { drained = true; });
  EXPECT_TRUE(await([&] { return drained; }, 30s));
  EXPECT_EQ(cluster->legs("n1").open, 0u);
  pass(2s);
  EXPECT_EQ(cluster->legs("n1").open, 0u);  // nobody comes back
  end();
  EXPECT_EQ(legs(), lines());
  expect_no_leak();
}

TEST_F(Moves, AClientThatGoesAwayInMidUploadDuringAMoveLeavesNothingBehind) {
  for (const auto gone : {15'000u, 40'000u, 90'000u}) {
    start(quick, gone);
    sessions.front()->close_when_idle();
    pass(1s);
    auto upload = ask("PUT", "/box/k", std::string(100'000, 'x'));
    upload.piece = 10'000;
    upload.pause = 100ms;
    upload.gone_after = gone;
    const auto one = client();
    bool over = false;
    one->send(upload, [&](const auto&) { over = true; });
    pass(50ms);
    bool drained = false;
    cluster->drain(holder(), 5s, [&] { drained = true; });
    EXPECT_TRUE(await([&] { return over && drained; }, 60s));
    EXPECT_EQ(call(client(), ask("GET", "/box/k")).status, 404);
    pass(15s);
    expect_no_leak();
    sessions.clear();
  }
}

/// Three access nodes without leg addresses (docs/decisions/0095). All clients dial n1.
class OwnBalancers : public Moves {
protected:
  void start_own(const std::string& balance = quick, std::uint32_t peers = newest_release,
                 int nodes = 3) {
    std::string text = "[cluster]\nname = \"virtual\"\nfolder = \"/virtual\"\n" + balance;
    for (int number = 1; number <= nodes; ++number) {
      text += fmt::format("[[node]]\nname = \"n{}\"\n", number);
      text += number <= 3 ? "roles = [\"database\", \"storage\", \"access\"]\n"
                          : "roles = [\"access\"]\n";
      for (int port = 7000 + number * 100;
           const auto* key : {"s3", "control", "bulk", "admin", "nfs"})
        text += fmt::format("{} = \"127.0.0.1:{}\"\n", key, port++);
    }
    cluster = std::make_unique<virtual_cluster>(
        7, knobs{.topology = text, .streams = true, .own_balancers = true});
    cluster->set_release("n2", peers);
    cluster->set_release("n3", peers);
    load({0.1, 0.1, 0.1});
    cluster->start_all();
    ASSERT_TRUE(cluster->wait_until_ready(20s));
    pass(3s);
    ASSERT_EQ(put("/box", "").status, 200);
    sessions.front()->close_when_idle();
    pass(1s);
  }
  void overload(std::size_t which) {
    std::vector<double> levels(3, 0.1);
    levels[which] = 0.9;
    load(levels);
    pass(3s);
  }
  std::string server_of(const session& one, const std::string& path = "/box") {
    const auto answer = call(one, ask("HEAD", path));
    const auto* node = answer.find("x-amz-id-2");
    return node && answer.status < 500 && answer.tries == 1 ? *node : "nobody";
  }
  void expect_no_line() {
    for (const auto& each : sessions)
      each->close_when_idle();
    pass(3s);
    EXPECT_EQ(legs(), 0u);
    for (const auto* name : access)
      EXPECT_EQ(cluster->lines(name) + cluster->connections(name), 0u) << name;
  }
};

TEST_F(OwnBalancers, BelowTheFirstThresholdAClientStaysThoughPeersHaveLessToDo) {
  start_own();
  load({0.25, 0.0, 0.0});
  pass(3s);
  EXPECT_EQ(server_of(client()), "n1");
  EXPECT_EQ(holder(), "n1");
  EXPECT_EQ(cluster->admission("n2").accepted() + cluster->admission("n3").accepted(), 0u);
  expect_no_line();
}

TEST_F(OwnBalancers, ASmallDifferenceInLoadIsWorthNeitherARelayNorAMove) {
  start_own(quick + "target = \"oldest\"\n");
  // The peers' load rises first, since measured loads lag, and would differ by more for a moment.
  for (const auto& levels :
       {std::vector{0.4, 0.1, 0.1}, std::vector{0.4, 0.5, 0.5}, std::vector{0.7, 0.5, 0.5}}) {
    load(levels);
    pass(3s);
    const auto one = client();
    EXPECT_EQ(server_of(one), "n1");
    pass(10s);
    EXPECT_EQ(server_of(one), "n1");
  }
  EXPECT_EQ(cluster->admission("n2").accepted() + cluster->admission("n3").accepted(), 0u);
}

TEST_F(OwnBalancers, NodesThatAreAllFullKeepTheirOwnClients) {
  start_own();
  load({1.1, 1.0, 1.0});
  pass(3s);
  EXPECT_EQ(server_of(client()), "n1");
  EXPECT_EQ(cluster->admission("n1").last_resorts(), 1u);
}

TEST_F(OwnBalancers, ARefusedClientIsRelayedWithItsAddressButAHealthCheckIsNot) {
  start_own();
  overload(0);
  const auto one = client({}, "192.0.2.7");
  EXPECT_EQ(server_of(one, "/minio/health/live"), "n1");
  const auto other = server_of(one);
  ASSERT_THAT(other, testing::AnyOf("n2", "n3"));
  const auto status = cluster->admission(other);
  ASSERT_EQ(status.legs_size(), 1);
  EXPECT_EQ(status.legs(0).attempt(), 2u);
  EXPECT_THAT(status.legs(0).client(), testing::StartsWith("192.0.2.7:"));
  EXPECT_EQ(server_of(one, "/minio/health/live"), "n1");
  expect_no_line();
}

TEST_F(OwnBalancers, BusyConnectionsLeaveAndComeHomeAndEveryAnswerIsRight) {
  start_own();
  begin(10);
  pass(2s);
  EXPECT_EQ(holder(), "n1");
  for (int round = 0; round < 3; ++round) {
    overload(0);
    load({0.0, 0.8, 0.8});
    pass(5s);
  }
  end();
  EXPECT_GE(cluster->admission("n1").moved_away(), 5u);
  EXPECT_GE(cluster->admission("n1").moved_here(), 5u);
  EXPECT_LT(worst_stall(), 3s);
  pass(2s);
  EXPECT_EQ(legs(), cluster->lines("n1"));
  expect_no_line();
}

TEST_F(OwnBalancers, AnNfsConnectionLeavesAndComesHomeWithoutAReconnect) {
  start_own(quick + "floor = 0.2\ntarget = \"oldest\"\n[balance.accept]\nfleet_floor = 0.9\n");
  create_file_bucket(*cluster, "home");
  virtual_mount mount{*cluster, "client"};
  const auto root = await_in(*cluster, mount.client.mount("home"));
  const auto file = await_in(*cluster, mount.client.open(root, "file"));
  std::uint64_t size = 0;
  const auto write_until = [&](const std::function<bool()>& done) {
    for (int turn = 0; turn < 2000 && !done(); ++turn, size += 1000) {
      await_in(*cluster, mount.client.write(file, size, std::string(1000, 'x')));
      pass(5ms);
    }
    return done();
  };
  const auto is_home = [&] { return cluster->legs("n1").open == 1; };
  EXPECT_TRUE(is_home());
  load({0.4, 0.1, 0.1});
  EXPECT_TRUE(write_until(std::not_fn(is_home)));
  load({0.0, 0.4, 0.4});
  EXPECT_TRUE(write_until(is_home));
  await_in(*cluster, mount.client.close(file));
  EXPECT_EQ(mount.channel->connects(), 1u);
}

TEST_F(OwnBalancers, AnOverloadedNodeServesItsClientsWhenNobodyElseCan) {
  start_own(quick + "[balance.accept]\nlast_resort = false\n");
  load({2, 2, 2});
  pass(3s);
  EXPECT_EQ(server_of(client()), "n1");
  load({2, 2, 0.1});
  pass(3s);
  cluster->crash("n3", true);
  const auto answer = call(client(), ask("OPTIONS", "/"));
  EXPECT_EQ(answer.tries, 1);
  EXPECT_LT(answer.status, 500);
}

TEST_F(OwnBalancers, ARelayedClientOutlivesTheNodeThatServedIt) {
  start_own();
  overload(0);
  const auto one = client();
  const auto other = server_of(one);
  ASSERT_NE(other, "n1");
  cluster->crash(other);
  pass(10s);
  EXPECT_THAT(server_of(one), testing::Not(testing::AnyOf(other, "nobody")));
}

TEST_F(OwnBalancers, NothingIsOfferedToThePreviousRelease) {
  start_own(quick, oldest_peer_release);
  overload(0);
  EXPECT_EQ(server_of(client()), "n1");
  EXPECT_EQ(cluster->admission("n2").accepted() + cluster->admission("n3").accepted(), 0u);
}

TEST_F(OwnBalancers, InALargeClusterANodeBalancesWithSixteenNeighbours) {
  start_own(quick, newest_release, 20);
  EXPECT_EQ(cluster->balancer("n1").picks_size(), 17);
  for (const auto& name : cluster->access_nodes())
    cluster->load(name).set(0.1);
  overload(0);
  EXPECT_THAT(server_of(client()), testing::Not(testing::AnyOf("n1", "nobody")));
}

TEST_F(OwnBalancers, WithoutRelayingNothingIsOffered) {
  start_own(quick + "[balance.choose]\nrelay = false\n");
  overload(0);
  EXPECT_EQ(server_of(client()), "n1");
  EXPECT_EQ(cluster->admission("n1").accepted() + cluster->admission("n1").refused(), 0u);
}

TEST_F(OwnBalancers, ADrainBringsARelayedClientHomeWithItsNextRequest) {
  start_own();
  overload(0);
  const auto one = client();
  ASSERT_NE(server_of(one), "n1");
  cluster->drain("n1", 20s, [] {});
  pass(1s);
  EXPECT_EQ(cluster->lines("n1"), 1u);
  EXPECT_EQ(server_of(one), "n1");
  expect_no_line();
}

TEST_F(OwnBalancers, ADrainDoesNotWaitForTheNodesOwnClients) {
  start_own();
  const auto one = client();
  EXPECT_EQ(server_of(one), "n1");
  bool drained = false;
  cluster->drain("n1", 20s, [&] { drained = true; });
  EXPECT_TRUE(await([&] { return drained; }, 1s));
  EXPECT_EQ(server_of(one), "n1");
  EXPECT_EQ(cluster->lines("n1"), 0u);
}

}  // namespace
}  // namespace dunlin::testkit
