// File buckets across partitions: transactions, directory graphs, loans, congestion and tuning.
#include "actors/partition/files/rows.hpp"
#include "actors/partition/machine/loans.hpp"
#include "apps/backup/calls.hpp"
#include "apps/backup/restoring.hpp"
#include "apps/backup/saved_tree.hpp"
#include "runtime/crypto/hash.hpp"
#include "runtime/observe/reached.hpp"
#include "tests/cluster/world_fixture.hpp"
#include "tests/files/cluster_fixture.hpp"
#include "tests/trials/backup_workload.hpp"
#include "tests/trials/files/chain_races.hpp"
#include "tests/trials/files/reader_crowd.hpp"
#include "tests/trials/state_checks.hpp"

namespace dunlin::testkit {

using files::BucketOrder;

/// The partitions 1, 2 and 3 have a third of the shards each.
class Spread : public Files {
protected:
  void SetUp() override {
    Files::SetUp();
    split_at(86);
    split_at(172);
  }

  nfs::remote_file directory_in(partition_id id, const nfs::remote_file& parent,
                                const std::string& name) {
    for (;; run(client.remove(parent, name))) {
      auto made = run(client.mkdir(parent, name));
      if (1 + files::shard_of(run(client.stat(made)).number()) / 86 == id) return made;
    }
  }

  files::BucketReport order(BucketOrder::Action action, BucketOrder more = {}) {
    more.set_action(action);
    if (more.bucket().empty()) more.set_bucket("home");
    return order_bucket(cluster, "b1", more);
  }

  std::size_t rows_of_chains() {
    std::size_t count = 0;
    for (const partition_id id : {1, 2, 3})
      for (const auto* name : {"d1", "d2", "d3"})
        for (const auto where : {files::tables::intents, files::tables::tasks})
          if (cluster.leads(name, id))
            cluster.state(name, id)->scan(where, "", [&](auto, auto) { return ++count > 0; });
    return count;
  }

  /// Each prepare, decision and finish changes the number of those rows.
  void run_steps(int steps) {
    for (int turn = 0; steps > 0; ++turn) {
      ASSERT_LT(turn, 50'000);
      const auto before = rows_of_chains();
      cluster.time().run_for(100us);
      steps -= rows_of_chains() != before;
    }
  }

  /// The target does not exist, so its events stay in the partitions.
  void report_all_changes() {
    events::Rules rules;
    rules.add_all()->set_target("absent");
    rules.mutable_all(0)->set_kinds(UINT32_MAX);
    v1::Command command;
    command.mutable_set_bucket_rules()->set_bucket_id(bucket_id);
    command.mutable_set_bucket_rules()->mutable_rules()->set_notifications(
        rules.SerializeAsString());
    virtual_surroundings porters(cluster);
    backup::order(porters, backup::routed(backup::to_bucket(bucket_id), command), "setting rules");
  }

  std::uint64_t events_added() {
    std::uint64_t count = 0;
    for (const partition_id id : {1, 2, 3})
      for (const auto state = state_of(*cluster.state(cluster.leader_of(id), id));
           const auto& backlog : state.backlogs())
        count += backlog.added();
    return count;
  }

  void expect_no_intent_soon() {
    cluster.time().run_for(10s);
    EXPECT_TRUE(rows().of(files::tables::intents).empty());
    EXPECT_THAT(check_files(rows()), testing::IsEmpty());
  }
};

TEST_F(Spread, F8_EveryMemberAndTheCoordinatorDieAtEveryStep) {
  auto from = directory_in(1, root, "from"), to = directory_in(3, root, "to");
  const auto moved = directory_in(2, from, "it");
  for (int steps = 0; steps <= 5; ++steps)
    for (const partition_id member : {0, 1, 2, 3}) {
      SCOPED_TRACE(fmt::format("member {} dies after {} steps", member, steps));
      directory_in(2, to, "it");
      const auto coordinator = order(BucketOrder::SESSIONS).clients(0).nodes(0);
      auto renaming = status_of(client.rename(from, "it", to, "it"));
      renaming.start();
      ASSERT_NO_FATAL_FAILURE(run_steps(steps));
      const auto victim = member == 0 ? coordinator : cluster.leader_of(member);
      cluster.crash(victim);
      cluster.time().run_for(3s);
      cluster.start(victim);
      expect_no_intent_soon();
      ASSERT_TRUE(cluster.time().run_until([&] { return renaming.done(); }, 60s));
      EXPECT_EQ(renaming.take(), files::OK);
      EXPECT_EQ(run(client.look_up(to, "it")).handle, moved.handle);
      EXPECT_THAT(run(client.list(from)).names, testing::IsEmpty());
      std::swap(from, to);
    }
}

TEST_F(Spread, F21_AnUnknownOutcomeIsReportedAndCanBeLookedUp) {
  directory_in(3, root, "gone");
  std::optional<virtual_cluster::answer> said;
  cluster.send("a1", "DELETE", "/home/gone/", "", "", [&](const auto& answer) { said = answer; });
  run_steps(2);
  for (const auto* name : {"d1", "d2", "d3"})
    cluster.network().cut(name, "a1");
  EXPECT_EQ(order(BucketOrder::TRANSACTIONS).transactions().at(0).state(), "prepared");
  ASSERT_TRUE(cluster.time().run_until([&] { return said.has_value(); }, 40s));
  ASSERT_THAT(said->body, testing::HasSubstr("The outcome is unknown"));
  cluster.network().heal_all();
  cluster.time().run_for(3min);
  BucketOrder question;
  question.set_transaction(said->body.substr(said->body.find("transaction ") + 12, 32));
  EXPECT_EQ(order(BucketOrder::TRANSACTIONS, question).transactions().at(0).state(), "committed");
  EXPECT_EQ(s3("HEAD", "gone/").status, 404);
}

TEST(ChainRaces, F10_RenamesAreAtomicInEveryOrderOfTheirMembers) {
  for (const auto seed : seeds(12)) {
    SCOPED_TRACE(fmt::format("DUNLIN_SEED={}", seed));
    for (const auto race : {race_takeovers, race_readers_and_clocks, race_crossed_moves})
      EXPECT_NO_THROW(race(seed));
  }
}

TEST_F(Spread, F11_ADirectorySplitsUnderConcurrentWritersAndJoinsAgain) {
  BucketOrder small;
  small.mutable_files()->set_leaf_entries(8);
  order(BucketOrder::TUNE, small);
  cluster.time().run_for(2s);
  std::set<std::string> keys;
  for (int done = 0; keys.size() < 320;) {
    const auto key =
        fmt::format("big/{}{}", keys.size() / 2, keys.size() % 2 == 0 ? ".txt" : "/in");
    cluster.send(keys.size() % 3 == 0 ? "a1" : "a2", "PUT", "/home/" + key, "", key,
                 [&](const auto& said) { done += said.status == 200; });
    keys.insert(key);
    ASSERT_TRUE(keys.size() % 32 != 0 ||
                cluster.time().run_until([&] { return std::cmp_equal(done, keys.size()); }, 30s));
  }
  EXPECT_GT(order(BucketOrder::GRAPHS).arrays_size(), 8);
  EXPECT_THAT(check_files(rows()), testing::IsEmpty());
  EXPECT_EQ(run(client.list(run(client.look_up(root, "big")))).names.size(), keys.size());
  const auto listing = cluster.call("a1", "GET", "/home").body;
  std::vector<std::string> listed;
  std::string removal = "<Delete>";
  for (auto at = listing.find("<Key>"); at != listing.npos; at = listing.find("<Key>", at + 1))
    removal += "<Object><Key>" + listed.emplace_back(element_in(listing.substr(at), "Key")) +
               "</Key></Object>";
  EXPECT_THAT(listed, testing::ElementsAreArray(keys));

  const auto drops = reached_places().at("files.array_dropped");
  removal += "</Delete>";
  EXPECT_EQ(cluster
                .call("a1", "POST", "/home", "delete=", removal,
                      {{"Content-MD5", crypto::base64(crypto::md5::of(removal))}})
                .status,
            200);
  EXPECT_GT(reached_places().at("files.array_dropped"), drops);
  EXPECT_EQ(order(BucketOrder::GRAPHS).arrays_size(), 0);
  EXPECT_EQ(cluster.call("a1", "DELETE", "/home").status, 204);
}

TEST_F(Spread, LocksAndOpenFilesSurviveAMergeAndASplit) {
  const auto directory = directory_in(3, root, "far");
  const auto locked = run(client.lock(run(client.open(directory, "file")), 0, 1));
  run(client.rename(directory, "file", root, "file"));
  v1::LayoutOrder merge;
  merge.set_action(v1::LayoutOrder::MERGE);
  merge.set_partition(3);
  ASSERT_EQ(cluster.order("a1", merge).refusal(), "");
  for (int turn = 0; turn < 60; ++turn, cluster.time().run_for(1s))
    run(client.write(locked, turn, "x"));
  split_at(120);
  virtual_mount other(cluster, "other");
  const auto theirs = run(other.client.open(run(other.client.mount("home")), "file"));
  EXPECT_EQ(run(status_of(other.client.lock(theirs, 0, 1))), files::ERR_DENIED);
  EXPECT_EQ(order(BucketOrder::LOCKS).locks_size(), 1);
  run(client.remove(root, "file"));
  EXPECT_EQ(run(client.read(locked, 0, 99)), std::string(60, 'x'));
}

TEST_F(Spread, ABackupInTheMiddleOfARenameRestoresOneNameAndNoEvent) {
  const auto from = directory_in(1, root, "from"), to = directory_in(3, root, "to");
  s3("PUT", "from/file", "bytes");
  report_all_changes();
  const auto coordinator = order(BucketOrder::SESSIONS).clients(0).nodes(0);
  auto renaming = client.rename(from, "file", to, "file");
  renaming.start();
  run_steps(3);  // Two partitions prepare, and the third one decides.
  mount.channel->abandon();
  cluster.crash(coordinator);
  cluster.start(coordinator);
  cluster.time().run_for(300ms);
  virtual_surroundings porters(cluster);
  const auto shelf = backup::shelf_on_disk(std::make_shared<simulation::sim_disk>(1), "archive");
  const auto archive = backup::archive::open_or_make(*shelf, {}, porters);
  const auto saved = backup::take_backup(porters, archive, {}).saved;
  ASSERT_EQ(rows().of(files::tables::intents).size(), 3u);
  backup::restore_bucket(porters, {archive, saved, {}}, "home", "copy");
  EXPECT_EQ(cluster.call("a1", "GET", "/copy/to/file").body, "bytes");
  EXPECT_EQ(cluster.call("a1", "GET", "/copy/from/file").status, 404);
  expect_no_intent_soon();
  EXPECT_EQ(events_added(), 2U);  // The original reports the old name and the new one.
  std::vector<std::string> paths;
  backup::saved_tree(archive, saved.buckets(0), [] {}).walk([&](const auto& path, const auto&) {
    paths.push_back(path);
    return true;
  });
  EXPECT_THAT(paths, testing::UnorderedElementsAre("from", "to", "to/file"));
}

TEST_F(Spread, ManyAbandonedTransactionsEndSoonOnASlowNetwork) {
  constexpr std::uint32_t transactions = 100;
  for (std::uint32_t shard = 0; shard < transactions; ++shard) {
    files::Command command;
    auto& chain = *command.mutable_step()->mutable_prepare();
    chain.set_id(rpc::writer().u64(cluster.wall_ms()).u64(shard << 8U | 200U).bytes);
    chain.add_members()->set_shard(shard);
    cluster.execute("a1", 1 + (shard / 86),
                    files::protocol.command(bucket_id, files::shard_key(shard), command),
                    [](const auto&) {});
  }
  cluster.time().run_for(500ms);
  ASSERT_EQ(rows().of(files::tables::intents).size(), transactions);
  cluster.network().set_faults({.delay_min = 40ms, .delay_max = 40ms});
  expect_no_intent_soon();
}

TEST_F(Spread, AnInterruptedConversionServesReadsAndIsReported) {
  const auto bytes = crypto::seeded_random(1).bytes(1'500'000);
  const auto request = [&](const char* method, const std::string& body = {}) {
    return cluster.call("a2", method, "/old/a/b", "", body);
  };
  cluster.call("a1", "PUT", "/old");
  request("PUT", bytes);
  BucketOrder old;
  old.set_bucket("old");
  while (!order(BucketOrder::CONVERT, old).next().empty()) {
    cluster.time().run_for(16s);
    EXPECT_TRUE(request("GET").body == bytes);
    EXPECT_EQ(request("DELETE").status, 503);
    EXPECT_THAT(cluster.status(cluster.leader_of(0)).troubles(),
                testing::Contains(testing::HasSubstr("dunlin bucket convert")));
  }
  EXPECT_EQ(rows().of(machine::loan_table).size(), 1u);
  virtual_surroundings porters(cluster);
  const auto shelf = backup::shelf_on_disk(std::make_shared<simulation::sim_disk>(1), "archive");
  const auto archive = backup::archive::open_or_make(*shelf, {}, porters);
  backup::restore_bucket(porters, {archive, backup::take_backup(porters, archive, {}).saved, {}},
                         "old", "copy");
  EXPECT_TRUE(cluster.call("a1", "GET", "/copy/a/b").body == bytes);
  cluster.time().run_for(2s);
  for (const auto* path : {"/old/a/b", "/old", "/copy/a/b"})
    EXPECT_EQ(cluster.call("a1", "DELETE", path).status, 204);
  EXPECT_EQ(rows().of(table::garbage).size(), 2u);
}

TEST_F(Spread, F22_TheOptimizerProposesFromUseAndAppliesOnlyWhenSwitchedOn) {
  const auto file = run(client.open(root, "file"));
  const auto copies = [] {
    return reached_places().at("nfs.cell_folded") + reached_places().at("nfs.cell_packed");
  };
  const auto folds_of_load = [&] {
    const auto before = copies();
    for (std::uint64_t write = 0; write < 600; ++write)
      run(client.write(file, write * 7, "x"));
    cluster.time().run_for(28s);
    return copies() - before;
  };
  EXPECT_EQ(order(BucketOrder::TUNE).proposals_size(), 0);
  const auto untuned = folds_of_load();
  const auto report = order(BucketOrder::TUNE);
  EXPECT_THAT(report.proposals().at(0).reason(),
              testing::HasSubstr(fmt::format("600 writes caused {} packs or folds", untuned)));
  EXPECT_EQ(report.buckets(0).files().patches(), 0u);
  BucketOrder on;
  on.set_automatic(BucketOrder::ON);
  order(BucketOrder::TUNE, on);
  cluster.time().run_for(20s);
  EXPECT_LT(2 * folds_of_load(), untuned);
}

TEST(Congestion, F9_ACrowdOfReadersFinishesSoonerThroughNfsAndS3) {
  for (const auto through_s3 : {false, true}) {
    const auto times = [&, seed = seeds(1).front()](const char* method) {
      std::cout << "DUNLIN_SEED=" << seed << "\n";
      return read_as_a_crowd({method, 3, 80, 2U << 20U, through_s3, seed});
    };
    const auto off = times("off");
    for (const auto* method : {"auto", "refusal"})
      EXPECT_LT(times(method).mean.count(), off.mean.count() * 19 / 20) << method;
  }
}

}  // namespace dunlin::testkit
