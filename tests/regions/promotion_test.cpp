// Another region becomes the home (docs/decisions/0050).
#include "tests/regions/fixture.hpp"

#include <random>

namespace dunlin::testkit {
namespace {

/// Both buckets and a role name alice and bob. Bob's name has then passed to another user.
struct named_users {
  explicit named_users(joined_world& in) : world(in), alice(in.add_user("n1", "alice", false)) {
    world.iam("n1", "Action=CreateUser&UserName=bob");
    for (const auto* bucket : {"near", "far"})
      world.allow(bucket, {"alice", "bob"});
    EXPECT_EQ(world
                  .iam("n1", "Action=CreateRole&RoleName=r&AssumeRolePolicyDocument=" +
                                 joined_world::allowing({"alice", "bob"}, "sts:AssumeRole"))
                  .status,
              200);
    bob = replace("n1", "bob", {});
  }

  credentials replace(const node_id& through, const std::string& name, const credentials& keys) {
    world.iam(through,
              "Action=DeleteAccessKey&UserName=" + name + "&AccessKeyId=" + keys.access_key);
    world.iam(through, "Action=DeleteUser&UserName=" + name);
    auto made = world.add_user(through, name, false);
    world.time().run_for(3s);
    return made;
  }
  /// Returns the statuses of a write to the region's own bucket, and of AssumeRole.
  std::string rights(credentials who, const node_id& at) {
    const auto write = world.as(who, at, "PUT", at[0] == 'n' ? "/near/k" : "/far/k").status;
    who.service = "sts";
    const auto role =
        world.as(who, at, "POST", "/", "",
                 "Action=AssumeRole&RoleSessionName=one&RoleArn=arn:aws:iam::000000000000:role/r",
                 {{"Content-Type", "application/x-www-form-urlencoded"}});
    return fmt::format("{} {}", write, role.status);
  }
  void expect_rights_kept(const std::vector<node_id>& nodes) {
    for (const auto& at : nodes) {
      EXPECT_EQ(rights(alice, at), "200 200") << at;
      EXPECT_EQ(rights(bob, at), "403 403") << at;
    }
  }

  joined_world& world;
  credentials alice, bob;
};

void begin_promotion(joined_world& world, const node_id& at) {
  v1::RegionOrder wish;
  wish.set_action("promote");
  caf::anon_send(world.envoy(at), wish);
}

TEST(Promotion, APlannedOneKeepsAllRightsThereAndBack) {
  joined_world world(south);
  named_users users(world);
  const std::vector<node_id> nodes{"n2", "w2", "s2"};
  world.carry_out("w1", "plan");
  EXPECT_EQ(world.region_in_state("w1"), east);
  for (const auto& region : {west, south, east, west}) {
    world.carry_out(world.nodes_of(region).front(), "promote");
    for (const auto& at : nodes)
      EXPECT_EQ(world.region_in_state(at), region);
    users.expect_rights_kept(nodes);
    users.bob = users.replace("s1", "bob", users.bob);
    users.expect_rights_kept(nodes);
    EXPECT_EQ(world.make("s1", "near", south).status, 409);
  }
  world.carry_out("w1", "promote");
  EXPECT_EQ(world.order("n1", "list").term(), 4U);
  world.time().run_for(15s);
  EXPECT_EQ(world.troubles_in(east) + world.troubles_in(west) + world.troubles_in(south), "");
}

TEST(Promotion, Q20ARegionTakesOverFromALostHome) {
  joined_world world(south);
  named_users users(world);
  world.lose(east);
  world.lose(south);
  world.time().run_for(90s);
  EXPECT_THAT(world.troubles_in(west),
              testing::ContainsRegex("fail in 167 h .* promote FILE --lost us-east-1"));
  EXPECT_THAT(world.order("w1", "promote").refusal(), HasSubstr("add --lost us-east-1"));
  EXPECT_THAT(
      world.order("w1", "plan", east).consequences(),
      testing::ElementsAre(HasSubstr(south), HasSubstr("complete copy"), HasSubstr(": near.")));
  EXPECT_EQ(world.make("w1", "later", west).status, 503);
  world.carry_out("w1", "promote", east);
  EXPECT_EQ(world.make("w1", "new", west).status, 200);
  EXPECT_EQ(world.make("w1", "near", west).status, 409);
  users.bob = users.replace("w1", "bob", users.bob);
  world.bring_back(south);
  EXPECT_EQ(world.region_in_state("s1"), west);
  users.expect_rights_kept({"w2", "s2"});
}

TEST(Promotion, AFormerHomeIsFencedUntilItIsReadmitted) {
  joined_world world;
  named_users users(world);
  world.cut_apart();
  const auto stranded = world.add_user("n1", "carol", false);
  EXPECT_EQ(world.make("n1", "both", east).status, 200);
  EXPECT_EQ(world.make("n1", "own", east).status, 200);
  world.allow("own", {"carol"});
  world.carry_out("w1", "promote", east);
  const auto carol = world.add_user("w1", "carol", false);
  EXPECT_EQ(world.make("w1", "both", west).status, 200);
  EXPECT_EQ(world.call("w1", "DELETE", "/far").status, 204);
  world.network().heal_all();
  world.time().run_for(30s);
  EXPECT_EQ(world.region_in_state("n1"), west);
  EXPECT_EQ(world.iam("n1", "Action=CreateUser&UserName=late").status, 403);
  EXPECT_EQ(world.make("n1", "late", east).status, 503);
  EXPECT_THAT(world.order("n1", "promote").refusal(), HasSubstr("revoked"));
  EXPECT_THAT(world.troubles_in(east), HasSubstr("readmit FILE us-east-1"));
  world.carry_out("w1", "readmit", east);
  world.time().run_for(15s);
  users.expect_rights_kept({"n2"});
  EXPECT_EQ(world.call("w1", "PUT", "/own/k").status, 200);
  EXPECT_EQ(world.as(stranded, "n1", "PUT", "/own/k").status, 403);
  EXPECT_EQ(world.as(carol, "n1", "PUT", "/own/k").status, 403);
  EXPECT_EQ(world.call("n1", "HEAD", "/far").status, 404);
  EXPECT_THAT(world.order("n1", "promote").refusal(), HasSubstr("both is frozen"));
}

TEST(Promotion, MistakesChangeNothing) {
  joined_world world(south);
  const std::map<std::string, std::string> refusals{
      {east, "still answers"}, {west, "itself"}, {south, "the home is"}, {"mars", "no region"}};
  for (const auto& [lost, why] : refusals)
    EXPECT_THAT(world.order("w1", "promote", lost).refusal(), HasSubstr(why));
  EXPECT_THAT(world.order("n1", "promote", west).refusal(), HasSubstr("still answers"));
  EXPECT_THAT(world.order("n1", "readmit", "mars").refusal(), HasSubstr("invite it"));
  EXPECT_THAT(world.order("n1", "authorities").refusal(), HasSubstr("shut out"));
  EXPECT_EQ(world.order("n1", "list").term(), 0U);
  EXPECT_EQ(world.make("n1", "more", west).status, 200);
}

TEST(Promotion, AHomeWhoseSuccessorIsLostTakesTheDirectoryBack) {
  joined_world world;
  v1::Command command;
  command.mutable_world()->set_successor(west);
  world.execute("n1", 0, command, [](const auto&) {});
  world.time().run_for(5s);
  EXPECT_EQ(world.iam("n1", "Action=CreateUser&UserName=late").status, 503);
  EXPECT_EQ(world.make("n1", "late", east).status, 503);
  EXPECT_EQ(world.call("n1", "PUT", "/near/k").status, 200);
  EXPECT_THAT(world.troubles_in(east), HasSubstr("--lost eu-west-1"));
  world.cut_apart();
  command.mutable_world()->mutable_promote();
  world.execute("w1", 0, command, [](const auto&) {});
  world.carry_out("n1", "promote", west);
  EXPECT_EQ(world.region_in_state("w1"), west);
  EXPECT_EQ(world.make("n1", "late", east).status, 200);
  world.network().heal_all();
  world.time().run_for(20s);
  EXPECT_EQ(world.region_in_state("w1"), east);
}

TEST(Promotion, OfTwoSurvivorsThatBothTakeOverOneStays) {
  joined_world world(south);
  world.lose(east);
  world.network().split({"w1", "w2", "w3"}, {"s1", "s2", "s3"});
  for (const auto* at : {"w1", "s1"})
    world.carry_out(at, "promote", east);
  world.network().heal_all();
  world.time().run_for(20s);
  EXPECT_EQ(world.region_in_state("w1"), south);
  EXPECT_EQ(world.region_in_state("s1"), south);
  EXPECT_EQ(world.make("w1", "more", west).status, 200);
}

/// Creates users and buckets all the time, and remembers the acknowledged ones.
struct directory_load {
  void add(joined_world& world, const node_id& at) {
    const auto name = "name" + std::to_string(++sent);
    world.send_as(world.signer(east, "iam"), at, "POST", "/", "",
                  "Action=CreateUser&UserName=" + name,
                  [this, name](const auto& said) {
                    if (said.status == 200) users.push_back(name);
                  },
                  {{"Content-Type", "application/x-www-form-urlencoded"}});
    for (const auto& region : {east, west})
      world.send(world.nodes_of(region).at(sent % 3), "PUT", "/" + name, "",
                 joined_world::constraint(region), [this, name, region](const auto& said) {
                   if (said.status == 200) buckets.emplace_back(name, region);
                 });
  }

  std::size_t sent = 0;
  std::vector<std::string> users;
  std::vector<std::pair<std::string, std::string>> buckets;
};

TEST(Promotion, PlannedOnesAmongCutsAndCrashesLoseNothing) {
  const std::vector<node_id> nodes{"n1", "n2", "n3", "w1", "w2", "w3"};
  for (const auto seed : seeds(3)) {
    directory_load load;
    joined_world world("", seed);
    std::mt19937_64 random(seed);
    const auto any = [&] { return nodes.at(random() % nodes.size()); };
    for (int round = 0; round < 8; ++round) {
      begin_promotion(world, world.region_in_state("n1") == east ? "w1" : "n1");
      for (auto steps = random() % 30; steps > 0; --steps) {
        load.add(world, any());
        world.time().run_for(3ms);
      }
      const auto victim = any();
      if (random() % 2 == 0) world.cut_apart();
      world.crash(victim);
      world.time().run_for(1s * (random() % 12));
      load.add(world, any());
      world.start(victim);
      world.network().heal_all();
      world.time().run_for(12s);
    }
    for (const auto* at : {"n1", "w1"})
      world.order(at, "promote");
    world.time().run_for(30s);
    EXPECT_GE(world.order("n1", "list").term(), 3U);
    EXPECT_GE(std::min(load.users.size(), load.buckets.size()), 5U);
    for (const auto& name : load.users)
      EXPECT_EQ(world.iam(any(), "Action=GetUser&UserName=" + name).status, 200) << name;
    for (const auto& [name, region] : load.buckets)
      EXPECT_EQ(header_in(world.call(any(), "HEAD", "/" + name), "x-amz-bucket-region"), region)
          << name;
    EXPECT_EQ(world.troubles_in(east) + world.troubles_in(west), "");
  }
}

}  // namespace
}  // namespace dunlin::testkit
