// An ordinary CLOSE is answered before its log entry, and every other one waits for it.
#include "actors/partition/files/rows.hpp"
#include "runtime/files/clients.hpp"
#include "tests/events/fixture.hpp"
#include "tests/files/cluster_fixture.hpp"
#include "tests/files/local_fixture.hpp"

namespace dunlin::testkit::closes_test {

namespace {

const nfs::open_options only_reading{.access = share_read};
const nfs::open_options denying_writers{.access = share_read, .deny = share_write};

std::size_t stored_opens(const partition_rows& rows) {
  return std::ranges::count_if(rows.of(tables::holds), [](const auto& one) {
    return keys::read_tail(one.first).value().rest.starts_with(files::rows::open.suffix);
  });
}

double closes_with(metrics& counts, const std::string& outcome) {
  return counts.counter("dunlin_nfs_delayed_closes_total", "", {{"outcome", outcome}}).value();
}

/// Unlike client::close(), it sends one request with exactly this seqid.
nfs::request close_request(const nfs::remote_file& file, std::uint32_t seqid) {
  auto what = nfs::on(file);
  what.add(op::close).u32(0).u32(seqid).fixed(file.state.substr(4));
  return what;
}

}  // namespace

/// The gateways a1 and a2 delay closes, but have no timers.
class DelayedCloses : public testing::Test {
protected:
  explicit DelayedCloses(std::uint32_t partitions = 1) : store(partitions) {
    for (const auto* name : {"a2", "a1"}) {
      store.node = name;
      store.gateway().start_closing = [] {};
    }
    root = at_once(one.mount("home"));
  }
  void TearDown() override { EXPECT_THAT(check_files(rows()), IsEmpty()); }

  partition_rows rows() {
    partition_rows all;
    for (auto& piece : store.pieces)
      join_rows(all, rows_of(piece.rows));
    return all;
  }
  std::size_t opens() { return stored_opens(rows()); }
  nfs::remote_file open(const std::string& name = "file", const nfs::open_options& how = {}) {
    return at_once(one.open(root, name, how));
  }
  /// Returns whether the CLOSE has waited for a log entry.
  bool waits(const nfs::remote_file& file) {
    const auto before = store.commands;
    at_once(one.close(file));
    return store.commands > before;
  }
  /// Does the work of the timer of a1.
  void send_closes() {
    store.now += close_delay;
    const auto former = std::exchange(store.node, "a1");
    auto due = store.gateway().shared->closes.lock()->take_due(store.now);
    for (auto& close : due)
      at_once(nfs::send_close(store.gateway(), store, std::move(close)));
    store.node = former;
  }
  double closes(const std::string& outcome) { return closes_with(*store.counts, outcome); }

  local_files store;
  std::string last_reply;
  nfs::client one{[this](const std::string& record, const auto& done) {
                    done(last_reply = store.serve(store.last_call = record));
                  },
                  "one"};
  nfs::remote_file root;
};

TEST_F(DelayedCloses, ACreateWriteAndCloseWaitsForTwoEntriesAndAReadForOne) {
  constexpr std::uint64_t count = 10;
  auto before = store.commands;
  for (std::uint64_t number = 0; number < count; ++number) {
    const auto file = open(std::to_string(number));
    at_once(one.write(file, 0, "text"));
    at_once(one.close(file));
  }
  EXPECT_EQ(store.commands - before, 2 * count);
  before = store.commands;
  for (std::uint64_t number = 0; number < count; ++number) {
    const auto file = open(std::to_string(number), only_reading);
    EXPECT_EQ(at_once(one.read(file, 0, 9)), "text");
    at_once(one.close(file));
  }
  EXPECT_EQ(store.commands - before, count);
  EXPECT_EQ(opens(), 1U);
  send_closes();
  EXPECT_EQ(opens(), 0U);
  EXPECT_EQ(closes("done"), 2 * count);
}

// Linux asks for the attributes before or after the CLOSE, depending on its version.
TEST_F(DelayedCloses, TheCompoundOfLinuxWaitsForNoEntry) {
  const auto file = open();
  auto what = nfs::on(file);
  nfs::write_bitmap(what.add(op::getattr), nfs::bitmap_of({nfs::attr::size}));
  what.add(op::close).u32(0).u32(1).fixed(file.state.substr(4));
  nfs::write_bitmap(what.add(op::getattr), nfs::bitmap_of({nfs::attr::size}));
  const auto before = store.commands;
  at_once(one.call(what));
  EXPECT_EQ(store.commands, before);
}

TEST_F(DelayedCloses, OnlyANewOpenWithoutLocksAndDenialsIsClosedAtOnce) {
  EXPECT_TRUE(waits(open("denying", denying_writers)));

  const auto locked = open("locked");
  at_once(one.lock(locked, 0, 1));
  EXPECT_TRUE(waits(locked));

  open("twice", only_reading);
  EXPECT_TRUE(waits(open("twice")));

  const auto narrowed = open("narrowed");
  auto what = nfs::on(narrowed);
  what.add(op::open_downgrade).fixed(narrowed.state).u32(0).u32(share_read).u32(0);
  at_once(one.call(what));
  EXPECT_EQ(outcome(one.call(close_request(narrowed, 1))), ERR_OLD_STATEID);
  EXPECT_TRUE(waits(narrowed));

  auto unnumbered = open("unnumbered");
  unnumbered.seqid = 0;
  EXPECT_TRUE(waits(unnumbered));

  const auto old = open("old");
  store.now += 1s;
  EXPECT_TRUE(waits(old));
  EXPECT_EQ(opens(), 0U);
}

TEST_F(DelayedCloses, AWrongOrClosedStateidGetsItsError) {
  const auto file = open(), other = open("other"), third = open("third");
  EXPECT_EQ(outcome(one.call(close_request(other, 2))), ERR_BAD_STATEID);
  EXPECT_EQ(outcome(one.call(close_request({other.handle, third.state}, 1))), ERR_BAD_STATEID);
  auto stranger = store.new_client("stranger");
  at_once(stranger.mount("home"));
  EXPECT_EQ(outcome(stranger.close(file)), ERR_BAD_STATEID);
  EXPECT_EQ(opens(), 3U);

  const std::function<Error(const nfs::remote_file&)> uses[]{
      [&](const auto& closed) { return outcome(one.close(closed)); },
      [&](const auto& closed) { return outcome(one.read(closed, 0, 1)); },
      [&](const auto& closed) { return outcome(one.write(closed, 0, "x")); },
      [&](const auto& closed) { return outcome(one.lock(closed, 0, 1)); }};
  for (const auto& use : uses) {
    const auto closed = open("closed");
    ASSERT_FALSE(waits(closed));
    EXPECT_EQ(use(closed), ERR_BAD_STATEID);
  }
}

TEST_F(DelayedCloses, ALaterOpenOfTheOwnerIsNewEvenIfItOvertakesTheClose) {
  const auto first = open();
  ASSERT_FALSE(waits(first));
  auto late = store.gateway().shared->closes.lock()->take_due(store.now + close_delay);
  const auto second = open("file", only_reading);
  EXPECT_NE(second.state, first.state);
  EXPECT_EQ(second.seqid, 1U) << "Linux would wait for the replies in between";
  at_once(nfs::send_close(store.gateway(), store, late.at(0)));
  EXPECT_EQ(outcome(one.write(second, 0, "x")), ERR_OPENMODE);
  EXPECT_EQ(opens(), 1U);
  EXPECT_EQ(closes("done"), 1);
}

TEST_F(DelayedCloses, ALaterOpenThroughAnotherNodeSurvivesTheCloseAndEndsWithItsOwn) {
  ASSERT_FALSE(waits(open()));
  store.node = "a2";
  const auto again = open();
  send_closes();
  EXPECT_EQ(closes("reopened"), 1);
  EXPECT_EQ(outcome(one.write(again, 0, "x")), OK);
  at_once(one.close(again));
  EXPECT_EQ(opens(), 0U);
}

TEST_F(DelayedCloses, ACloseWaitsWhileAnOpenThatMayJoinItIsRunning) {
  const auto file = open();
  auto status = OK;
  store.before_command = [&] {
    const auto before = store.commands;
    status = outcome(one.call(close_request(file, 1)));
    EXPECT_GT(store.commands, before);
  };
  const auto again = open();
  EXPECT_EQ(status, OK);
  EXPECT_EQ(again.seqid, 1U);
}

TEST_F(DelayedCloses, ACloseDoesNotWaitForOpensThatCannotJoinIt) {
  const auto other = open("other");
  const auto waits_during = [&](const std::function<void(const nfs::remote_file&)>& opening) {
    const auto file = open("file", {.mode = 0666});
    std::optional<bool> has_waited;
    store.before_command = [&] {
      one.uid = 1000;
      has_waited = waits(file);
    };
    opening(file);
    return has_waited.value();
  };
  EXPECT_FALSE(waits_during([&](const auto&) { at_once(one.open(other, "")); }));
  EXPECT_FALSE(waits_during([&](const auto&) { open("guarded", {.create = nfs::guarded}); }));
  EXPECT_FALSE(waits_during([&](const auto&) { open("exclusive", {.create = nfs::exclusive}); }));
  EXPECT_FALSE(waits_during([&](const auto&) {
    one.uid = 2000;  // the client has an owner for each user
    open();
  }));
  EXPECT_TRUE(waits_during([&](const auto&) { open("any name may be a link"); }));
  EXPECT_TRUE(waits_during([&](const auto& file) { at_once(one.open(file, "")); }));
}

TEST_F(DelayedCloses, AClientThatAlsoUsesAnotherNodeWaits) {
  const auto file = open();
  store.node = "a2";
  at_once(one.lock(file, 0, 1));
  store.node = "a1";
  EXPECT_TRUE(waits(file));
  EXPECT_TRUE(waits(open("next")));
}

TEST_F(DelayedCloses, ARepeatThroughAnotherNodeSucceedsBeforeAndAfterTheClose) {
  ASSERT_FALSE(waits(open()));
  const auto first = last_reply;
  send_closes();
  store.node = "a2";
  EXPECT_EQ(store.serve(store.last_call), first);

  store.node = "a1";
  ASSERT_FALSE(waits(open()));
  store.node = "a2";
  EXPECT_EQ(store.serve(store.last_call), last_reply);
  send_closes();
  EXPECT_EQ(opens(), 0U);
  EXPECT_EQ(closes("done"), 2);
}

TEST_F(DelayedCloses, ALateCloseRunsAndLeavesTheReplyOfALaterRequest) {
  ASSERT_FALSE(waits(open()));
  store.node = "a2";
  at_once(one.mkdir(root, "once"));
  send_closes();
  EXPECT_EQ(opens(), 0U);
  store.node = "a3";
  EXPECT_EQ(store.serve(store.last_call), last_reply);
}

TEST_F(DelayedCloses, ARemovedFileIsFreedEvenIfItsClientUnmountsFirst) {
  const auto file = open();
  at_once(one.write(file, 0, "text"));
  at_once(one.remove(root, "file"));
  ASSERT_FALSE(waits(file));
  at_once(one.unmount());
  EXPECT_THAT(rows().of(tables::segments), testing::SizeIs(1));
  send_closes();
  EXPECT_THAT(rows().of(tables::segments), IsEmpty());
}

TEST_F(DelayedCloses, AClientHasFewUnsentClosesAndADrainingNodeNoNewOnes) {
  std::vector<nfs::remote_file> all;
  all.reserve(40);
  for (int number = 0; number < 40; ++number)
    all.push_back(open(std::to_string(number)));
  const auto waiting = std::ranges::find_if(all, [&](const auto& file) { return waits(file); });
  EXPECT_EQ(waiting - all.begin(), 32);
  store.gateway().shared->is_draining = true;
  EXPECT_TRUE(waits(all.back()));
}

TEST_F(DelayedCloses, ACloseIsRepeatedDuringAnOutageAndCountedIfItFailsForGood) {
  ASSERT_FALSE(waits(open()));
  store.before_call = [this, end = store.now + 1min] { store.has_leaders = store.now > end; };
  send_closes();
  EXPECT_EQ(opens(), 0U);
  EXPECT_EQ(closes("failed"), 0);

  store.before_call = nullptr;
  ASSERT_FALSE(waits(open()));
  store.has_leaders = false;
  send_closes();
  EXPECT_EQ(closes("failed"), 1);
  EXPECT_EQ(store.gateway().shared->unsent_closes, 0U);
}

TEST_F(DelayedCloses, NfsFourZeroKeepsItsSequenceNumbersAndRepeats) {
  const auto file = at_once(one.open(root, "file", {.mode = 0666}));
  auto old = store.new_client("old");
  old.minor = 0;
  nfs::request naming, confirming;
  naming.add(op::setclientid).u64(1).opaque("old").u32(0).opaque("tcp").opaque("").u32(0);
  auto named = at_once(old.call_without_session(naming));
  const auto id = named.next().u64();
  confirming.add(op::setclientid_confirm).u64(id).u64(named.in.u64());
  at_once(old.call_without_session(confirming));
  const auto state_from = [&](const nfs::request& what) {
    auto got = at_once(old.call_without_session(what));
    got.next();
    return std::string(got.next().fixed(16));
  };
  const auto open_with = [&](std::uint32_t sequence) {
    auto what = nfs::on(root);
    what.add(op::open).u32(sequence).u32(share_read).u32(0).u64(id).opaque("owner").flag(false);
    what.out.u32(nfs::claim_name).opaque("file");
    return state_from(what);
  };
  const auto close_with = [&](std::uint32_t sequence, const std::string& state) {
    auto what = nfs::on(file);
    what.add(op::close).u32(sequence).fixed(state);
    return outcome(old.call_without_session(what));
  };
  auto confirmation = nfs::on(file);
  const auto unconfirmed = open_with(0);
  EXPECT_EQ(close_with(1, unconfirmed), ERR_BAD_STATEID);
  confirmation.add(op::open_confirm).fixed(unconfirmed).u32(1);
  EXPECT_EQ(close_with(2, state_from(confirmation)), OK);

  const auto state = open_with(3);
  EXPECT_EQ(close_with(9, state), ERR_BAD_SEQID);
  EXPECT_EQ(close_with(4, state), OK);
  const auto next = open_with(5);
  const auto before = store.commands;
  EXPECT_EQ(close_with(6, next), OK);
  EXPECT_EQ(close_with(6, next), OK);
  EXPECT_EQ(store.commands, before);
  send_closes();
  EXPECT_EQ(opens(), 1U);
  store.node = "a2";
  EXPECT_EQ(close_with(6, next), OK);
}

class DelayedClosesInPieces : public DelayedCloses {
protected:
  DelayedClosesInPieces() : DelayedCloses(3) {}
};

TEST_F(DelayedClosesInPieces, EachCloseReachesItsPartitionAndSparesTheNextOpen) {
  for (int number = 0; number < 12; ++number) {
    const auto directory = at_once(one.mkdir(root, std::to_string(number)));
    const auto first = at_once(one.open(directory, "file"));
    ASSERT_FALSE(waits(first));
    const auto second = at_once(one.open(directory, "file"));
    EXPECT_NE(second.state, first.state);
    at_once(one.write(second, 0, "x"));
    ASSERT_FALSE(waits(second));
  }
  send_closes();
  EXPECT_EQ(opens(), 0U);
  EXPECT_EQ(closes("done"), 24);
}

TEST_F(DelayedClosesInPieces, AnOpenThatAnotherPartitionHasDecidedIsNotOrdinary) {
  const auto file = open();
  std::set<bool> outcomes;
  for (int number = 0; number < 12; ++number) {
    const auto directory = at_once(one.mkdir(root, std::to_string(number)));
    at_once(one.link(file, directory, "link"));
    one.uid = 0;
    const auto opened = at_once(one.open(directory, "link", only_reading));
    outcomes.insert(waits(opened));
    one.uid = 1000;
  }
  EXPECT_THAT(outcomes, ElementsAre(false, true));
}

class ClosesInACluster : public Files {
protected:
  std::uint64_t entries() {
    const auto id = cluster.partition_of(bucket_id);
    const auto status = cluster.status(cluster.leader_of(id));
    for (const auto& one : status.replicas())
      if (one.partition() == id) return one.commit();
    throw std::runtime_error{"the leader does not list its partition"};
  }
  double closes(const std::string& outcome) {
    return closes_with(*cluster.counts("a1"), outcome) +
           closes_with(*cluster.counts("a2"), outcome);
  }
  /// Returns the node that has answered the CLOSE.
  node_id open_and_close(const std::string& name) {
    run(client.close(run(client.open(root, name, {.mode = 0666}))));
    const auto has_served = cluster.counts("a1")->text().find("\"CLOSE\"") != std::string::npos;
    return has_served ? "a1" : "a2";
  }
};

TEST_F(ClosesInACluster, ClosesShareEntriesAndTheLastFollowsByItself) {
  constexpr std::uint64_t count = 20;
  open_and_close("first");
  cluster.time().run_for(100ms);
  const auto before = entries();
  for (std::uint64_t number = 0; number < count; ++number) {
    const auto file = run(client.open(root, std::to_string(number)));
    run(client.write(file, 0, "text"));
    run(client.close(file));
  }
  EXPECT_EQ(stored_opens(rows()), 1U);
  cluster.time().run_for(5 * close_delay);
  EXPECT_EQ(stored_opens(rows()), 0U);
  EXPECT_EQ(entries() - before, 2 * count + 1);
  EXPECT_EQ(closes("done"), count + 1);
}

TEST_F(ClosesInACluster, ADenialThroughAnotherNodeWaitsForTheCloseButNotForAnOpenFile) {
  virtual_mount first(cluster, "first", 1), second(cluster, "second", 2);
  run(first.client.mount("home"));
  run(second.client.mount("home"));
  run(first.client.open(root, "open"));
  EXPECT_EQ(run(status_of(second.client.open(root, "open", denying_writers))), ERR_SHARE_DENIED);
  run(first.client.close(run(first.client.open(root, "closed"))));
  ASSERT_EQ(stored_opens(rows()), 2U);
  EXPECT_EQ(run(status_of(second.client.open(root, "closed", denying_writers))), OK);
}

TEST_F(ClosesInACluster, AConnectionMovesOnlyAfterItsCloses) {
  const auto node = open_and_close("file");
  ASSERT_EQ(cluster.running(node).drain_closes(), 1U);
  std::optional<std::size_t> left_behind;
  cluster.drain(node, 5s, [&] { left_behind = cluster.running(node).drain_closes(); });
  ASSERT_TRUE(cluster.time().run_until([&] { return left_behind.has_value(); }, 10s));
  EXPECT_EQ(left_behind, 0U);
  EXPECT_EQ(run(client.open(root, "file")).seqid, 1U);
  EXPECT_EQ(mount.channel->connects(), 1U);
}

TEST_F(ClosesInACluster, ACloseOutlastsAnOutageAndALostOneEndsWithTheNext) {
  const auto node = open_and_close("file");
  for (const auto* name : {"d1", "d2", "d3"})
    cluster.crash(name);
  cluster.time().run_for(20s);
  for (const auto* name : {"d1", "d2", "d3"})
    cluster.start(name);
  ASSERT_TRUE(cluster.time().run_until([&] { return closes("done") == 1; }, 30s));

  run(client.close(run(client.open(root, "file"))));
  cluster.crash(node);
  EXPECT_EQ(stored_opens(rows()), 1U);
  run(client.close(run(client.open(root, "file"))));
  EXPECT_EQ(stored_opens(rows()), 0U);
}

TEST(ClosesThatWait, WithAnEventRule) {
  event_world world;
  virtual_mount mount(world, "client");
  create_file_bucket(world, "home");
  const auto root = await_in(world, mount.client.mount("home"));
  const auto waits = [&](const std::string& name) {
    world.time().run_for(1s);
    await_in(world, mount.client.close(await_in(world, mount.client.open(root, name))));
    return stored_opens(bucket_rows(world)) == 0;
  };
  EXPECT_FALSE(waits("unreported"));
  world.time().run_for(5 * close_delay);
  world.notify(notification_rule("hook"), "home");
  EXPECT_TRUE(waits("reported"));
  EXPECT_THAT(world.heard(), ElementsAre("reported ObjectCreated:Put"));
}

}  // namespace dunlin::testkit::closes_test
