// The directory between two root partitions, with this test as their envoys.
#include "actors/partition/machine/partition_machine.hpp"
#include "runtime/storage/memory_store.hpp"
#include "tests/unit/partition/machine/root_fixture.hpp"

namespace dunlin::testing_machine::directory_test {

namespace {

using bucket_row = v1::BucketRecord;

struct root_of_region {
  explicit root_of_region(const std::string& root_key) {
    v1::Command raise;
    raise.mutable_raise_release()->set_release(newest_release);
    run(raise);
    auto seed = seed_cluster();
    seed.mutable_seed_cluster()->mutable_root_key()->set_access_key(root_key);
    run(seed);
  }
  v1::CommandReply::Status run(const v1::Command& command) {
    v1::CommandBatch batch;
    batch.set_leader_time_ms(now_ms += 7);
    *batch.add_commands() = command;
    std::vector<v1::CommandReply> replies;
    machine.apply(machine.applied() + 1, 1, batch, replies);
    return replies.at(0).status();
  }
  template <class Fill>
  v1::CommandReply::Status tell(Fill fill) {
    v1::Command command;
    fill(*command.mutable_world());
    return run(command);
  }
  template <class Fill>
  v1::QueryReply ask(Fill fill) const {
    v1::PartitionQuery query;
    fill(query);
    return machine.answer(query);
  }
  v1::WorldState state() const {
    return ask([](auto& q) { q.mutable_world(); }).world().state();
  }
  v1::DirectoryPage page(const v1::DirectoryPlace& from) const {
    return ask([&](auto& q) { *q.mutable_world()->mutable_page_from() = from; }).world().page();
  }
  v1::WorldReply unsettled() const {
    return ask([](auto& q) { q.mutable_world()->set_unsettled_after(""); }).world();
  }
  std::optional<bucket_row> bucket(const std::string& name) const {
    const auto found = ask([&](auto& q) { q.mutable_get_bucket()->set_name(name); });
    return found.buckets().empty() ? std::nullopt : std::optional{found.buckets(0)};
  }
  v1::UserRecord user(const std::string& name) const {
    return ask([&](auto& q) { q.mutable_get_user()->set_name(name); }).user();
  }
  bool has_key(const std::string& key) const {
    return ask([&](auto& q) { q.mutable_get_access_key()->set_access_key(key); }).has_access_key();
  }

  std::int64_t now_ms = 1'700'000'000'000;
  memory_store store;
  partition_machine machine{store, 0, 0, 0};
};

v1::Region region_called(const std::string& name) {
  v1::Region region;
  region.set_name(name);
  region.set_authority("of " + name);
  region.add_gates(name + ":1");
  region.set_invitation("secret");
  return region;
}

class Directory : public testing::Test {
protected:
  using reply = v1::CommandReply;

  static void invite(root_of_region& at) {
    ASSERT_EQ(reply::OK, at.tell([](auto& c) {
      *c.mutable_invite()->mutable_home() = region_called("east");
      c.mutable_invite()->set_region("west");
      c.mutable_invite()->set_invitation("secret");
    }));
  }
  static reply::Status admit(root_of_region& at, const v1::Region& who = region_called("west")) {
    return at.tell([&](auto& c) { *c.mutable_admit() = who; });
  }
  void join() {
    invite(home);
    ASSERT_EQ(admit(home), reply::OK);
    west.tell([&](auto& c) {
      *c.mutable_enter()->mutable_world() = home.state().world();
      c.mutable_enter()->set_self("west");
    });
    v1::DirectoryPlace place;
    for (place.set_listing(v1::DirectoryItem::POLICY);
         place.listing() != v1::DirectoryItem::NONE;) {
      const auto page = west.page(place);
      for (int twice = 0; twice < 2; ++twice)
        home.tell([&](auto& c) {
          c.mutable_take_over()->set_region("west");
          *c.mutable_take_over()->mutable_items() = page.items();
        });
      place = page.to();
    }
    west.tell([](auto& c) { c.mutable_imported(); });
    follow(home);
  }
  int follow(const root_of_region& from) {
    for (int pages = 1;; ++pages) {
      const auto page = from.page(west.state().place());
      EXPECT_EQ(west.tell([&](auto& c) { *c.mutable_copy() = page; }), reply::OK);
      if (!page.more()) return pages;
    }
  }
  bool claim(root_of_region& at, const std::string& name) {
    auto row = west.bucket(name).value();
    row.set_region("west");
    const bool granted = at.tell([&](auto& c) { *c.mutable_claim() = row; }) == reply::OK;
    west.tell([&](auto& c) {
      c.mutable_settle()->set_name(name);
      c.mutable_settle()->set_if_tick(row.tick());
      c.mutable_settle()->set_granted(granted);
    });
    return granted;
  }

  root_of_region home{"EASTKEY"}, west{"WESTKEY"};
};

}  // namespace

TEST_F(Directory, WhatEitherHadBeforeIsInBothAfterAJoin) {
  home.run(create_bucket("old-east", 1));
  west.run(create_bucket("old-west", 2));
  west.run(create_user("wendy"));
  west.run(create_key("wendy", "WENDYKEY"));
  west.run(put_policy("wendy", "own", "{}"));
  const auto born = west.user("wendy").born();
  join();
  for (const auto* one : {&home, &west})
    for (const auto* key : {"EASTKEY", "WESTKEY", "WENDYKEY"})
      EXPECT_TRUE(one->has_key(key)) << key;
  EXPECT_EQ(home.bucket("old-west")->region(), "west");
  EXPECT_EQ(west.bucket("old-east")->state(), bucket_row::ELSEWHERE);
  EXPECT_EQ(west.bucket("old-east")->region(), "east");
  EXPECT_EQ(west.bucket("old-west")->state(), bucket_row::ACTIVE);
  EXPECT_EQ(home.user("wendy").inline_policies_size(), 1);
  EXPECT_EQ(west.user("wendy").born(), born);  // policies of its buckets still mean her
  EXPECT_EQ(west.run(create_user("late")), reply::INVALID);
}

TEST_F(Directory, AUserThatIsMadeAnewIsAnotherInTheCopyToo) {
  join();
  home.run(create_user("bob"));
  follow(home);
  const auto first = west.user("bob").born();
  home.run(create_key("bob", "BOBKEY"));
  follow(home);
  EXPECT_EQ(west.user("bob").born(), first);
  const auto policy_tick = west.machine.tick();
  home.run(delete_key("bob", "BOBKEY"));
  home.run(delete_user("bob"));
  home.run(create_user("bob"));
  follow(home);
  EXPECT_GT(west.user("bob").born(), policy_tick);
  EXPECT_FALSE(west.has_key("BOBKEY"));
}

TEST_F(Directory, AnInvitationAdmitsOneClusterWithinADay) {
  invite(home);
  auto other = region_called("west");
  other.set_invitation("guess");
  EXPECT_EQ(admit(home, other), reply::NO_SUCH_KEY);
  home.now_ms += 25 * 3600 * 1000;
  EXPECT_EQ(admit(home), reply::NO_SUCH_KEY);
  invite(home);
  EXPECT_EQ(admit(home), reply::OK);
  EXPECT_EQ(admit(home), reply::OK);
  other = region_called("west");
  other.set_authority("of a thief");
  EXPECT_EQ(admit(home, other), reply::NO_SUCH_KEY);
}

TEST_F(Directory, WhoIsFurtherBehindThanTheLogGetsAllAnewAndDropsWhatIsGone) {
  home.run(create_user("gone"));
  join();
  home.run(delete_user("gone"));
  for (std::uint64_t i = 0; i < 10'001; ++i)
    home.run(create_bucket("b" + std::to_string(i), 100 + i));
  EXPECT_EQ(home.page(west.state().place()).to().listing(), v1::DirectoryItem::POLICY);
  EXPECT_GT(follow(home), 20);
  EXPECT_EQ(west.user("gone").name(), "");
  EXPECT_TRUE(west.bucket("b0") && west.bucket("b9999") && west.bucket("b10000"));
  EXPECT_EQ(follow(home), 1);
}

TEST_F(Directory, APageCountsOnceAndOnlyWhereTheCopyIs) {
  join();
  home.run(create_user("bob"));
  const auto old = home.page(west.state().place());
  home.run(delete_user("bob"));
  follow(home);
  EXPECT_EQ(west.tell([&](auto& c) { *c.mutable_copy() = old; }), reply::PRECONDITION_FAILED);
  EXPECT_EQ(west.user("bob").name(), "");
}

TEST_F(Directory, ARowThatLosesItsNameGivesWayToTheWinner) {
  join();
  west.run(create_bucket("race", 1));
  EXPECT_EQ(west.bucket("race")->state(), bucket_row::CLAIMING);
  home.run(create_bucket("race", 2));
  follow(home);
  EXPECT_EQ(west.unsettled().unclaimed_size(), 1);
  EXPECT_FALSE(claim(home, "race"));
  EXPECT_EQ(west.bucket("race")->id(), id16(2));
  EXPECT_EQ(west.run(put_bucket_policy("race", 2, "{}")), reply::NO_SUCH_BUCKET);
}

TEST_F(Directory, AHomeWithOlderKnowledgeIsToldAgainAndWhatItHasGivenAwayIsFrozen) {
  root_of_region restored{"EASTKEY"};
  invite(restored);
  admit(restored);
  join();
  for (const auto& [name, id] : {std::pair{"kept", 1}, {"twice", 2}}) {
    west.run(create_bucket(name, id));
    EXPECT_TRUE(claim(home, name));
  }
  follow(home);
  EXPECT_EQ(west.unsettled().unclaimed_size(), 0);
  for (std::uint64_t i = 0; i < 9; ++i)  // its log is as long again
    restored.run(create_bucket(i == 0 ? "twice" : "new" + std::to_string(i), 10 + i));
  follow(restored);
  EXPECT_EQ(west.unsettled().unclaimed_size(), 2);
  EXPECT_TRUE(claim(restored, "kept"));
  EXPECT_FALSE(claim(restored, "twice"));
  EXPECT_EQ(west.bucket("kept")->state(), bucket_row::ACTIVE);
  EXPECT_EQ(west.bucket("twice")->state(), bucket_row::DISPUTED);
  EXPECT_EQ(west.bucket("twice")->id(), id16(2));
}

TEST_F(Directory, ARegionWithOlderKnowledgeFindsTheNamesThatItHasNoRowFor) {
  join();
  bucket_row lost;
  lost.set_name("lost");
  lost.set_id(id16(5));
  lost.set_owner("root");
  lost.set_region("west");
  home.tell([&](auto& c) { *c.mutable_claim() = lost; });
  follow(home);
  EXPECT_FALSE(west.bucket("lost"));
  ASSERT_EQ(west.unsettled().left_over_size(), 1);
  auto other = lost;
  other.set_id(id16(6));
  home.tell([&](auto& c) { *c.mutable_release() = other; });
  EXPECT_TRUE(home.bucket("lost"));
  home.tell([&](auto& c) { *c.mutable_release() = lost; });
  EXPECT_FALSE(home.bucket("lost"));
}

}  // namespace dunlin::testing_machine::directory_test
