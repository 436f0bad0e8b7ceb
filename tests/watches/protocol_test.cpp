// `GET /BUCKET?watch` as a client's author sees it.
#include "actors/s3_gateway/target.hpp"
#include "actors/s3_gateway/watch/token.hpp"
#include "tests/trials/files/virtual_mount.hpp"
#include "tests/trials/tenants/tenant_world.hpp"
#include "tests/trials/watches/virtual_cache.hpp"

#include <gmock/gmock.h>
#include <boost/json.hpp>

namespace dunlin::testkit {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;

/// Three access nodes with real HTTP entries. n1 also has a balancer.
knobs watched_shape(const std::string& keys = {}, const std::string& queue = ", 'queue'") {
  knobs shape;
  shape.streams = true;
  shape.clients.tries = 1;
  shape.topology = "[cluster]\nname = 'w'\nfolder = '/w'\n[metadata]\npartitions = 1\n" + keys;
  for (int number = 1; number <= 3; ++number) {
    shape.topology +=
        fmt::format("\n[[node]]\nname = 'n{}'\nroles = ['database', 'storage', 'access'{}{}]\n",
                    number, queue, number == 1 ? ", 'balancer'" : "");
    for (int port = 7000 + (10 * number);
         const std::string key : {"s3", "control", "bulk", "admin", "nfs", "leg", "balancer"})
      if (number == 1 || key != "balancer")
        shape.topology += fmt::format("{} = '127.0.0.1:{}'\n", key, port++);
  }
  return shape;
}

class watched_cluster : public virtual_cluster {
public:
  explicit watched_cluster(const knobs& shape = watched_shape()) : virtual_cluster(1, shape) {
    start_all();
    for (const auto& name : access_nodes())
      load(name).set(0.05);
    EXPECT_TRUE(wait_until_ready(20s));
    EXPECT_EQ(call("n1", "PUT", "/shop").status, 200);
    time().run_for(2s);
  }

  static std::string query(const std::string& token, int wait_ms, const std::string& prefix = "p") {
    return fmt::format("after={}&prefix={}&wait-ms={}&watch=", token, prefix, wait_ms);
  }
  boost::json::object poll(const node_id& node, const std::string& token, int wait_ms = 0,
                           const std::string& prefix = "p") {
    const auto said = call(node, "GET", "/shop", query(token, wait_ms, prefix));
    EXPECT_EQ(said.status, 200) << said.body;
    return boost::json::parse(said.body).as_object();
  }
  static std::string token_of(const boost::json::object& said) {
    return std::string(said.at("token").as_string());
  }
  /// The statuses arrive in the result.
  std::shared_ptr<std::vector<int>> begin_polls(const node_id& node, int count) {
    const auto token = token_of(poll(node, ""));
    auto statuses = std::make_shared<std::vector<int>>();
    for (int one = 0; one < count; ++one) {
      send(node, "GET", "/shop", query(token, 5000), "",
           [statuses](const answer& said) { statuses->push_back(said.status); });
      time().run_for(20ms);
    }
    return statuses;
  }
};

TEST(WatchToken, IsValidOnlyForItsOwnClusterBucketTermAndPrefix) {
  const s3::watch_scope scope{7, std::string(16, 'b'), 1, "p/"};
  const s3::watch_token token{UINT64_MAX, 3, true, {{1, 0}, {70'000, 1ULL << 62U}}};
  const auto text = s3::show_watch_token(token, scope);
  EXPECT_EQ(s3::read_watch_token(text, scope), token);
  auto others = std::vector(4, scope);
  others[0].founding = 8;
  others[1].bucket_id[3] = 'c';
  others[2].term = 2;
  others[3].prefix = "p";
  for (const auto& other : others)
    EXPECT_FALSE(s3::read_watch_token(text, other));
  for (std::size_t size = 0; size < text.size(); ++size)
    EXPECT_FALSE(s3::read_watch_token(text.substr(0, size), scope));
  EXPECT_FALSE(s3::read_watch_token(s3::show_watch_token({}, scope), scope));
}

TEST(Watch, U12_AnyNodeResumesATokenAndNamesTheChangesBelowItsPrefix) {
  watched_cluster world;
  const auto first = world.poll("n1", "", 5000);
  EXPECT_EQ(first.at("reset"), true);
  for (const auto* path : {"/shop/p%20%C3%A4", "/shop/other"})
    world.call("n2", "PUT", path);
  world.time().run_for(1s);
  const auto second = world.poll("n3", world.token_of(first), 5000);
  EXPECT_EQ(second.at("reset"), false);
  EXPECT_EQ(second.at("changed"), boost::json::array({"p ä"}));

  const auto began = world.time().now();
  const auto third = world.poll("n2", world.token_of(second), 60'000);
  EXPECT_NEAR((world.time().now() - began) / 1ms, 5000, 50);
  EXPECT_EQ(third.at("changed"), boost::json::array());
  EXPECT_THAT(third.at("proven_ms").as_int64(),
              testing::AllOf(testing::Gt(4400), testing::Lt(5000)));

  EXPECT_EQ(world.poll("n2", world.token_of(third), 0, "").at("reset"), true);
  EXPECT_EQ(world.poll("n2", "nonsense").at("reset"), true);
  EXPECT_EQ(world.call("n2", "GET", "/shop", "wait-ms=soon&watch=").status, 400);
  EXPECT_EQ(world.counted("n2", "dunlin_watch_answers_total", {{"outcome", "reset"}}), 2);
}

TEST(Watch, U12_AKeyThatJsonCannotNameResets) {
  watched_cluster world;
  const auto token = world.token_of(world.poll("n1", ""));
  ASSERT_EQ(world.call("n2", "PUT", "/shop/p%FF").status, 200);
  EXPECT_EQ(world.poll("n1", token, 1000).at("reset"), true);
}

TEST(Watch, WaitingRequestsHaveALimitOfTheirOwn) {
  watched_cluster world(watched_shape("[s3]\nrequests_max = 2\nconnections_max = 12"));
  const auto statuses = world.begin_polls("n2", 7);
  EXPECT_THAT(*statuses, testing::ElementsAre(503));
  EXPECT_EQ(world.shown("n2", "dunlin_watch_waiting_requests"), 6);
  EXPECT_THAT(world.status("n2").warnings(), testing::Contains(HasSubstr("refuses watches")));
  EXPECT_EQ(world.call("n2", "GET", "/shop").status, 200);
  world.call("n1", "PUT", "/shop/p");
  world.time().run_for(100ms);
  EXPECT_EQ(std::ranges::count(*statuses, 200), 6);
  world.time().run_for(32s);
  EXPECT_THAT(world.status("n2").warnings(), testing::Not(testing::Contains(HasSubstr("watches"))));
}

TEST(Watch, U12_AWaitingRequestIsNoLoadAndADrainMovesItAtOnceWithoutAReset) {
  watched_cluster world;
  std::vector<boost::json::object> answers;
  const auto poll_through_balancer = [&](const std::string& token, int wait_ms) {
    simulation::client_request request;
    request.head = signed_request(world.root(), "GET", "/shop", world.query(token, wait_ms), {}, "",
                                  world.wall_ms());
    world.clients()->send(world.balancer_doors(), std::move(request), [&](const auto& said) {
      if (said.status == 200) answers.push_back(boost::json::parse(said.body).as_object());
    });
    world.time().run_for(500ms);
  };
  poll_through_balancer(world.token_of(world.poll("n1", "")), 5000);
  const auto nodes = world.access_nodes();
  const auto host =
      *std::ranges::find_if(nodes, [&](auto& one) { return world.legs(one).open > 0; });
  EXPECT_EQ(world.shown(host, "dunlin_watch_waiting_requests"), 1);
  EXPECT_EQ(world.legs(host).in_request, 0U);
  world.drain(host, 4s, [] {});
  world.time().run_for(500ms);
  ASSERT_EQ(answers.size(), 1U);
  EXPECT_EQ(world.legs(host).open, 0U);
  poll_through_balancer(world.token_of(answers[0]), 100);
  EXPECT_EQ(answers.at(1).at("reset"), false);
}

TEST(Watch, U12_AConsistentReadPassesABoundedCacheAndTheLimitOnConfirmations) {
  watched_cluster world(watched_shape("[cache.object]\nmode = 'bounded'\nstaleness_max = '60s'"));
  const auto read = [&](std::vector<http::header> headers) {
    std::optional<virtual_cluster::answer> got;
    simulation::client_request request;
    request.head =
        signed_request(world.root(), "GET", "/shop/p", "", std::move(headers), "", world.wall_ms());
    world.clients()->send({{"127.0.0.1", 7020}}, std::move(request), [&](const auto& said) {
      got = {said.status, said.body, said.headers};
    });
    world.time().run_until([&] { return got.has_value(); }, 60s);
    return got.value();
  };
  world.call("n1", "PUT", "/shop/p", "", "old");
  read({});
  for (const auto& name : world.nodes())
    world.lose_cache_updates(name, 0.999);
  simulation::client_request put = world.signed_by_root("PUT", "/shop/p", "new");
  world.clients()->send({{"127.0.0.1", 7030}}, std::move(put), [](const auto&) {});
  world.time().run_for(100ms);
  const auto stale = read({});
  EXPECT_EQ(stale.body, "old");
  EXPECT_EQ(header_of(stale, "x-dunlin-consistent-read"), "");
  for (int reads = 0; reads < 250; ++reads) {
    const auto fresh = read({{"x-dunlin-consistent-read", "true"}});
    ASSERT_EQ(fresh.body, "new");
    ASSERT_EQ(header_of(fresh, "x-dunlin-consistent-read"), "true");
  }
}

TEST(Watch, U12_AClusterWithoutQueuesAnswers501) {
  watched_cluster world(watched_shape("", ""));
  EXPECT_THAT(world.call("n1", "GET", "/shop", "watch=").body,
              testing::AllOf(HasSubstr("NotImplemented"), HasSubstr("role queue")));
}

TEST(Watch, U12_APolicyThatAllowsListingOnePrefixAllowsWatchingOnlyThat) {
  tenant_world world(1);
  const auto one = world.add_customer("one");
  world.must_iam(one.root, "CreateUser", {{"UserName", "bob"}});
  const auto key = world.must_iam(one.root, "CreateAccessKey", {{"UserName", "bob"}});
  const credentials bob{element_of(key, "AccessKeyId"), element_of(key, "SecretAccessKey"),
                        first_site};
  world.must_iam(one.root, "PutUserPolicy",
                 {{"UserName", "bob"},
                  {"PolicyName", "p"},
                  {"PolicyDocument", allowing(R"("Action": "s3:ListBucket", "Resource": "*",
                     "Condition": {"StringLike": {"s3:prefix": "own*"}})")}});
  const auto status = [&](const std::string& query) {
    return world.as(bob, first_site, "GET", "/" + one.bucket + "?" + query, "").status;
  };
  EXPECT_EQ(status("prefix=own&watch="), 200);
  EXPECT_EQ(status("prefix=o&watch="), 403);
  EXPECT_EQ(status("watch="), 403);
}

}  // namespace
}  // namespace dunlin::testkit
