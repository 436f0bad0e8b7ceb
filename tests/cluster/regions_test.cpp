// Two clusters that are one store (A1 to A8, docs/decisions/0029). A failure prints its seed;
// DUNLIN_SEED=N replays it alone.
#include "apps/testkit/verdicts/s3_history.hpp"
#include "tests/cluster/world_fixture.hpp"

namespace dunlin::testkit {

namespace {

const std::string at_once = "[region]\nredirect = \"proxy\"\n";
const std::vector<node_id> everywhere{"n1", "n2", "n3", "w1", "w2", "w3"};

/// Whether the node's root partition has the bucket as one that it serves.
bool serves(two_regions& world, const node_id& at, const std::string& bucket) {
  const auto state = world.state(at, 0);
  const auto row = state ? state->get(table::buckets, bucket) : std::nullopt;
  v1::BucketRecord record;
  return row && record.ParseFromString(*row) && record.state() == v1::BucketRecord::ACTIVE;
}

}  // namespace

TEST(Regions, A1A5AnyNodeMakesAndFindsAnyBucketAtOnce) {
  two_regions world{1, at_once};
  for (const auto& [through, region] :
       {std::pair{"n1", east}, {"n2", west}, {"w1", east}, {"w2", west}}) {
    const auto bucket = std::string("by-") + through;
    ASSERT_EQ(world.make(through, bucket, region).status, 200) << through;
    for (const auto& at : everywhere) {
      EXPECT_EQ(header_in(world.call(at, "HEAD", "/" + bucket), "x-amz-bucket-region"), region)
          << at;
      EXPECT_NE(world.call(at, "GET", "/").body.find(bucket), std::string::npos) << at;
      EXPECT_EQ(
          world.call(at, "GET", "/" + bucket, "location=").body.find(west) != std::string::npos,
          region == west);
    }
  }
  EXPECT_EQ(element_in(world.make("w1", "nowhere", "mars-1").body, "Code"),
            "IllegalLocationConstraintException");
  EXPECT_EQ(world.make("n1", "by-w2", east).status, 409);
  EXPECT_EQ(world.call("w3", "HEAD", "/nowhere").status, 404);
}

TEST(Regions, A4A6WhoHasSignedForAnotherRegionIsRedirectedAndItsRetryForwarded) {
  two_regions world{2};
  world.make("n1", "far", west);
  const auto moved = world.call("n1", "PUT", "/far/k", {}, "bytes");
  EXPECT_EQ(moved.status, 301);
  EXPECT_EQ(header_in(moved, "x-amz-bucket-region"), west);
  EXPECT_EQ(header_in(moved, "Location"), "");
  EXPECT_EQ(element_in(moved.body, "Endpoint"), "127.0.0.1:7210");
  EXPECT_EQ(world.as(world.signer(west), "n1", "PUT", "/far/k", {}, "bytes").status, 200);
  EXPECT_EQ(world.as(world.signer(west), "n2", "GET", "/far/k").body, "bytes");
  EXPECT_EQ(world.call("n1", "GET", "/far", "location=").status, 200);
  EXPECT_EQ(element_in(world.as(world.signer("mars-1"), "n1", "GET", "/far/k").body, "Code"),
            "AuthorizationHeaderMalformed");
}

TEST(Regions, A8ForwardedBytesAreStoredInTheBucketsRegionAlone) {
  two_regions world{3, at_once};
  world.make("n1", "far", west);
  const std::string large(1'500'000, 'x');
  EXPECT_EQ(world.call("n1", "PUT", "/far/large", {}, large).status, 200);
  EXPECT_EQ(world.call("n2", "GET", "/far/large").body, large);
  world.time().run_for(2s);
  EXPECT_EQ(world.pages_in(east), 0u);
  EXPECT_EQ(world.pages_in(west), 3 * 23u);
}

TEST(Regions, AnUploadThatBreaksOffAtTheEntranceIsNoObject) {
  two_regions world{4, at_once};
  world.make("n1", "far", west);
  for (const auto how : {ec::closed, ec::timed_out})
    world.send_broken("n1", "/far/half", std::string(900'000, 'x'), 400'000, how, [](auto&) {});
  world.time().run_for(40s);
  EXPECT_EQ(world.open_requests(), 0u);
  EXPECT_EQ(world.call("w1", "HEAD", "/far/half").status, 404);
}

TEST(Regions, A2AWarmRequestAsksNoPartitionWhereItsBucketIs) {
  two_regions world{5, at_once + "[cache.bucket]\ntime_to_live = \"20s\"\n"};
  world.make("n1", "far", west);
  const auto asked_by = [&](std::chrono::seconds pause) {
    const auto count = [&] {
      return world.counted("n3", "dunlin_s3_database_queries_total", {{"type", "bucket"}});
    };
    const auto before = count();
    world.time().run_for(pause);
    for (int i = 0; i < 20; ++i)
      EXPECT_EQ(world.call("n3", "HEAD", "/far").status, 200);
    return count() - before;
  };
  asked_by(1s);
  EXPECT_EQ(asked_by(1s), 0);
  EXPECT_EQ(asked_by(25s), 1);
}

TEST(Regions, UsersAreMadeAnywhereAndCountEverywhere) {
  two_regions world{6, at_once};
  world.make("n1", "far", west);
  const auto bob = world.add_user("w2", "bob");
  for (const auto& at : everywhere)
    EXPECT_EQ(world.as(bob, at, "HEAD", "/far").status, 200) << at;
  EXPECT_EQ(world.as(world.root_of("w1"), "n1", "HEAD", "/far").status, 200);
  EXPECT_EQ(
      world.iam("n1", "Action=DeleteAccessKey&UserName=bob&AccessKeyId=" + bob.access_key).status,
      200);
  world.time().run_for(3s);
  for (const auto& at : everywhere)
    EXPECT_EQ(world.as(bob, at, "HEAD", "/far").status, 403) << at;
}

TEST(Regions, A7WhatAToolChangesInTheDatabaseHoldsEverywhereThoughNoCacheIsTold) {
  two_regions world{7, at_once};
  world.make("n1", "near", east);
  for (const auto& at : everywhere) {
    EXPECT_EQ(world.call(at, "HEAD", "/near").status, 200);
    world.lose_cache_updates(at, 0.999);
  }
  v1::Command command;
  command.mutable_end_delete_bucket()->set_name("near");
  command.mutable_end_delete_bucket()->set_id(
      world.look_up("n1", "bucket", "near")->record->bucket().id());
  command.mutable_end_delete_bucket()->set_removed(true);
  world.execute("n2", 0, command, [](auto&) {});
  world.time().run_for(3s);
  for (const auto& at : everywhere)
    EXPECT_EQ(world.call(at, "HEAD", "/near").status, 404) << at;
}

TEST(Regions, ABucketThatIsDeletedHereAndMadeThereIsFoundThere) {
  two_regions world{8, at_once};
  for (int round = 0; round < 4; ++round) {
    const auto& region = round % 2 == 0 ? west : east;
    ASSERT_EQ(world.make(everywhere[round], "moves", region).status, 200);
    for (const auto& at : everywhere) {
      auto put = world.call(at, "PUT", "/moves/k", {}, "x");
      if (put.status == 503)
        put = (world.time().run_for(1s), world.call(at, "PUT", "/moves/k", {}, "x"));
      EXPECT_EQ(put.status, 200) << at << round;
      EXPECT_EQ(header_in(world.call(at, "HEAD", "/moves"), "x-amz-bucket-region"), region);
    }
    EXPECT_EQ(world.call("w3", "DELETE", "/moves/k").status, 204);
    EXPECT_EQ(world.call("n3", "DELETE", "/moves").status, 204);
  }
}

TEST(Regions, OfTwoThatMakeOneNameAtOnceOneHasIt) {
  two_regions world{9};
  std::map<std::string, int> wins;
  for (int round = 0; round < 40; ++round) {
    const auto bucket = fmt::format("race-{}", round);
    std::map<std::string, int> heard;
    world.send("w1", "PUT", "/" + bucket, {}, {}, [&](auto& it) { heard[west] = it.status; });
    world.time().run_for(round * 500us);
    world.send("n1", "PUT", "/" + bucket, {}, {}, [&](auto& it) { heard[east] = it.status; });
    world.time().run_for(1s);
    EXPECT_EQ(heard[east] + heard[west], 200 + 409) << round;
    EXPECT_EQ(serves(world, "n1", bucket), heard[east] == 200);
    EXPECT_EQ(serves(world, "w1", bucket), heard[west] == 200);
    ++wins[heard[east] == 200 ? east : west];
  }
  EXPECT_EQ(wins.size(), 2u);
}

TEST(Regions, ARegionThatIsCutOffServesItsOwnUntilItsTimeIsUp) {
  two_regions world{10, at_once + "offline_max = \"2m\"\n"};
  world.make("n1", "far", west);
  world.make("n1", "near", east);
  world.make("n1", "empty", west);
  const auto bob = world.add_user("n1", "bob");
  world.time().run_for(2s);
  world.cut_apart();
  world.time().run_for(30s);
  EXPECT_EQ(world.as(bob, "w1", "PUT", "/far/k", {}, "x").status, 200);
  EXPECT_EQ(world.make("w1", "not-now", west).status, 503);
  EXPECT_EQ(world.call("w1", "DELETE", "/empty").status, 503);
  EXPECT_EQ(world.call("w1", "PUT", "/empty/k", {}, "x").status, 200);
  EXPECT_EQ(world.call("w1", "GET", "/near/k").status, 503);
  EXPECT_EQ(world.make("n1", "meanwhile", east).status, 200);
  EXPECT_EQ(world.call("w1", "HEAD", "/meanwhile").status, 503);
  EXPECT_NE(world.troubles_in(west).find("cannot be reached"), std::string::npos);
  EXPECT_NE(world.troubles_in(east).find("their buckets: " + west), std::string::npos);
  world.iam("n1", "Action=DeleteAccessKey&UserName=bob&AccessKeyId=" + bob.access_key);
  world.time().run_for(2min);
  EXPECT_NE(world.as(bob, "w1", "GET", "/far/k").body.find("offline_max"), std::string::npos);
  world.network().heal_all();
  world.time().run_for(15s);
  EXPECT_EQ(world.call("w1", "GET", "/far/k").body, "x");
  EXPECT_EQ(world.as(bob, "w1", "GET", "/far/k").status, 403);
  EXPECT_EQ(world.call("w2", "HEAD", "/meanwhile").status, 200);
  EXPECT_EQ(world.troubles_in(west), "");
  EXPECT_EQ(world.troubles_in(east), "");
}

TEST(Regions, ARegionThatWasOffForADayCatchesUpThoughTheClocksAreApart) {
  two_regions world{11, at_once};
  world.make("n1", "gone", east);
  world.make("n1", "far", west);
  world.time().run_for(1s);
  for (const auto& name : world.nodes_of(west))
    world.crash(name, true);
  EXPECT_EQ(world.call("n1", "DELETE", "/gone").status, 204);
  world.make("n1", "new", east);
  for (const auto& name : everywhere)
    world.set_clock(name, 24h + (name[0] == 'w' ? 10min : 0min));
  world.start_all();
  ASSERT_TRUE(world.wait_until_ready(30s));
  const auto call = [&](const node_id& at, const std::string& path) {
    return world.call(at, "HEAD", path).status;
  };
  for (const auto& name : everywhere)  // clients' clocks do not jump here
    world.set_clock(name, name[0] == 'w' ? 10min : 0min);
  world.time().run_for(5s);
  EXPECT_EQ(call("w1", "/gone"), 404);
  EXPECT_EQ(call("w2", "/new"), 200);
  EXPECT_EQ(call("n2", "/far"), 200);
  EXPECT_EQ(world.make("w3", "later", west).status, 200);
}

TEST(Regions, NamesThatBothHaveAreListedBeforeAnythingChanges) {
  two_regions world{12, at_once, false};
  const auto theirs = world.root_of("w1");
  world.make("n1", "both", east);
  EXPECT_EQ(world.as(theirs, "w1", "PUT", "/both").status, 200);
  EXPECT_EQ(world.as(theirs, "w1", "PUT", "/theirs").status, 200);
  EXPECT_EQ(world.as(theirs, "w1", "PUT", "/theirs/k", {}, "old").status, 200);
  const auto token = world.order("n1", "invite", west).token();
  const auto refused = world.order("w1", "join", token);
  EXPECT_EQ(joined({refused.clashes().begin(), refused.clashes().end()}), "\n  bucket both");
  EXPECT_EQ(world.order("w1", "list").regions_size(), 0);
  EXPECT_NE(world.order("w1", "join", token.substr(0, 40)).refusal(), "");
  EXPECT_EQ(world.as(theirs, "w1", "DELETE", "/both").status, 204);
  world.join();
  EXPECT_EQ(world.call("n3", "GET", "/theirs/k").body, "old");
  EXPECT_EQ(world.as(theirs, "w1", "HEAD", "/both").status, 200);
}

TEST(Regions, ARevokedRegionIsRefusedOnConnectionsThatAreOpenAndCanStandAlone) {
  two_regions world{13, at_once};
  world.make("n1", "near", east);
  world.make("n1", "far", west);
  for (int i = 0; i < 6; ++i)
    EXPECT_EQ(world.call("w1", "PUT", "/near/k", {}, "x").status, 200);
  EXPECT_NE(world.order("w1", "revoke", east).refusal(), "");
  EXPECT_EQ(world.order("n1", "revoke", west).refusal(), "");
  world.time().run_for(1s);
  EXPECT_EQ(world.call("w1", "GET", "/near/k").status, 403);
  EXPECT_EQ(world.call("n1", "HEAD", "/far").status, 503);
  EXPECT_EQ(world.make("w1", "more", west).status, 503);
  EXPECT_EQ(world.make("n1", "far", east).status, 409);
  const auto bob = world.add_user("n1", "bob");
  world.time().run_for(15s);
  EXPECT_EQ(world.as(bob, "w1", "HEAD", "/far").status, 403);
  EXPECT_NE(world.troubles_in(west).find("revoked"), std::string::npos);
  EXPECT_EQ(world.order("w1", "leave").refusal(), "");
  world.time().run_for(2s);
  EXPECT_EQ(world.as(world.signer(west), "w2", "HEAD", "/far").status, 200);
  EXPECT_EQ(world.as(world.signer(west), "w2", "PUT", "/near").status, 200);
}

// Objects are written and read, and names made and deleted, through all nodes, while nodes crash
// and the regions are cut apart.
TEST(Regions, UnderCutsAndCrashesNothingIsLostAndNoNameIsOwnedTwice) {
  for (const auto seed : seeds(3)) {
    SCOPED_TRACE(fmt::format("seed {}", seed));
    two_regions world{seed, at_once};
    world.make("n1", "near", east);
    world.make("n1", "far", west);
    s3_history history{world};
    std::mt19937_64 dice{seed};
    std::map<int, int> statuses;
    const auto count = [&](const virtual_cluster::answer& it) { ++statuses[it.status]; };
    const auto strike = [&] {
      world.network().heal_all();
      world.start_all();
      if (const auto kind = dice() % 4; kind == 0)
        world.cut_apart();
      else if (kind < 3)
        world.crash(everywhere[dice() % 6], kind == 1);
    };
    for (int step = 1; step <= 600; ++step) {
      if (step % 40 == 0) strike();
      const auto& through = everywhere[dice() % 6];
      const auto path = fmt::format("/{}/k{}", dice() % 2 ? "near" : "far", dice() % 12);
      const auto name = fmt::format("/name-{}", dice() % 3);
      switch (dice() % 8) {
        case 0:
          world.send(through, "PUT", name, {}, two_regions::constraint(dice() % 2 ? east : west),
                     count);
          break;
        case 1: world.send(through, "DELETE", name, {}, {}, count); break;
        case 2:
        case 3:
          history.put(through, path, std::to_string(step) + std::string(dice() % 3 * 70'000, 'x'),
                      write_condition::none, count);
          break;
        case 4: history.remove(through, path, count); break;
        default: history.get(through, path, count);
      }
      world.time().run_for(100ms);
    }
    world.network().heal_all();
    world.start_all();
    world.time().run_for(90s);
    history.read_all();
    EXPECT_EQ(joined(history.mistakes()), "");
    EXPECT_EQ(joined(history.judge_all(2'000'000)), "");
    EXPECT_GT(statuses[200], 100);
    for (const auto* name : {"name-0", "name-1", "name-2"}) {
      const auto here = serves(world, "n1", name), there = serves(world, "w1", name);
      EXPECT_FALSE(here && there) << name;
      for (const auto& at : everywhere)
        EXPECT_EQ(world.call(at, "HEAD", std::string("/") + name).status, here || there ? 200 : 404)
            << name << at;
      if (!here && !there) {
        EXPECT_EQ(world.make("n1", name, west).status, 200) << name;
      }
    }
    EXPECT_EQ(world.troubles_in(west), "");
    EXPECT_EQ(joined(world.violations()) + joined(world.own_ends()) + joined(world.error_lines()),
              "");
  }
}

}  // namespace dunlin::testkit
