// Delegations and waiting locks, through real connections, balancers and partitions.
#include "runtime/nfs/acls.hpp"
#include "runtime/proxy/line_tracker.hpp"
#include "tests/files/cluster_fixture.hpp"
#include "tests/trials/regions/standby_world.hpp"
#include "tests/trials/settings_workload.hpp"

namespace dunlin::testkit {

namespace {

using files::OK;
namespace flag = nfs::status_flag;

constexpr nfs::open_options to_read{.create = std::nullopt, .access = files::share_read};
constexpr nfs::open_options to_be_delegated{
    .create = std::nullopt, .access = files::share_read, .wish = nfs::wants_read};

/// A client with a back channel. It returns what is recalled.
struct called_client {
  called_client(virtual_cluster& cluster, const std::string& name, std::size_t address)
      : mount(cluster, name, address) {
    auto& callbacks = mount.take_callbacks();
    callbacks.on_recall = [this](const nfs::remote_file& file) {
      recalled.push_back(file.state);
      if (obeys)
        chores
            .emplace_back(
                client.return_delegation({.handle = file.handle, .delegation = file.state}))
            .start();
      return true;
    };
    callbacks.on_free_lock = [this](const std::string& handle) { free_locks.push_back(handle); };
    callbacks.on_recalled_slot = [this] { chores.emplace_back(check_path()).start(); };
    root = await_in(cluster, client.mount("home"));
  }

  /// Makes the file, and returns it with the delegation, if any, and without an open.
  nfs::remote_file ask_for_delegation(virtual_cluster& cluster, const std::string& name) {
    const auto file = await_in(
        cluster, client.open(root, name, {.access = files::share_read, .wish = nfs::wants_read}));
    await_in(cluster, client.close(file));
    return {.handle = file.handle, .delegation = file.delegation};
  }

  coro::task<void> check_path() {
    co_await client.renew();
    has_seen_path_down |= (client.status_flags & flag::path_down) != 0;
  }

  virtual_mount mount;
  nfs::client& client = mount.client;
  nfs::remote_file root;
  bool obeys = true, has_seen_path_down = false;
  std::vector<std::string> recalled, free_locks;
  std::deque<coro::task<void>> chores;
};

class Callbacks : public Files {
protected:
  /// The addresses are those of the balancer, of a1 and of a2.
  called_client& holder_at(std::size_t address) {
    return holders.emplace_back(cluster, fmt::format("holder-{}", holders.size()), address);
  }

  /// Makes the file, and returns it with the holder's delegation and without an open.
  nfs::remote_file delegated(called_client& to, const std::string& name) {
    run(client.close(run(client.open(root, name, {.mode = 0666}))));
    cluster.time().run_for(50ms);  // the close reaches the partition
    const auto file = run(to.client.open(root, name, to_be_delegated));
    EXPECT_NE(file.delegation, "") << name;
    run(to.client.close(file));
    return {.handle = file.handle, .delegation = file.delegation};
  }

  std::vector<std::string> listed_delegations() {
    files::BucketOrder order;
    order.set_action(files::BucketOrder::LOCKS);
    order.set_bucket("home");
    std::vector<std::string> all;
    const auto report = order_bucket(cluster, "a1", order);
    for (const auto& one : report.locks())
      all.push_back(one.delegation());
    return all;
  }

  node_id callback_node() {
    files::BucketOrder order;
    order.set_action(files::BucketOrder::SESSIONS);
    const auto report = order_bucket(cluster, "b1", order);
    for (const auto& one : report.clients())
      if (!one.callback_node().empty()) return one.callback_node();
    return {};
  }

  /// Both clients renew their leases meanwhile.
  void pass(called_client& holder, std::chrono::seconds span) {
    for (; span > 0s; span -= 10s) {
      cluster.time().run_for(10s);
      run(holder.client.renew());
      run(client.renew());
    }
  }

  void expect_every_change_to_recall();

  std::deque<called_client> holders;
};

void Callbacks::expect_every_change_to_recall() {
  using change = std::function<bool(const std::string&, const nfs::remote_file&)>;
  const auto works = [&](auto call) { return run(status_of(std::move(call))) == OK; };
  const auto elsewhere = run(client.mkdir(root, "elsewhere"));
  const auto sends = [&](const nfs::remote_file& file, std::uint32_t code,
                         const rpc::writer& arguments) {
    auto what = nfs::on(file);
    what.add(code).fixed(arguments.bytes);
    return works(client.call(what));
  };
  client.minor = 2;
  s3("PUT", "source", "bytes");
  const std::map<std::string, change> changes{
      {"open", [&](auto& name, auto&) { return works(client.open(root, name)); }},
      {"deny",
       [&](auto& name, auto&) {
         return works(
             client.open(root, name, {.access = files::share_read, .deny = files::share_read}));
       }},
      {"write",
       [&](auto&, auto& file) { return works(client.write(file, 0, std::string(100'000, 'x'))); }},
      {"truncate", [&](auto&, auto& file) { return works(client.truncate(file, 5)); }},
      {"chmod",
       [&](auto&, auto& file) {
         return sends(file, nfs::op::setattr,
                      rpc::writer().fixed(file.state).u32(2).u32(0).u32(2).u32(4).u32(0600));
       }},
      {"acl",
       [&](auto&, auto& file) {
         return works(nfs::set_acl(client, file, "A::OWNER@:rwa,A::1600:r"));
       }},
      {"xattr",
       [&](auto&, auto& file) {
         return sends(file, nfs::op::setxattr, rpc::writer().u32(0).opaque("a").opaque("b"));
       }},
      {"allocate",
       [&](auto&, auto& file) {
         return sends(file, nfs::op::allocate, rpc::writer().fixed(file.state).u64(0).u64(9));
       }},
      {"link", [&](auto& name, auto& file) { return works(client.link(file, elsewhere, name)); }},
      {"rename",
       [&](auto& name, auto&) { return works(client.rename(root, name, elsewhere, name)); }},
      {"replace",
       [&](auto& name, auto&) {
         return works(client.open(elsewhere, "new")) &&
                works(client.rename(elsewhere, "new", root, name));
       }},
      {"remove", [&](auto& name, auto&) { return works(client.remove(root, name)); }},
      {"put",
       [&](auto& name, auto&) { return s3("PUT", name, std::string(100'000, 'x')).status == 200; }},
      {"delete", [&](auto& name, auto&) { return s3("DELETE", name).status == 204; }},
      {"copy",
       [&](auto& name, auto&) {
         return s3("PUT", name, "", {{"x-amz-copy-source", "/home/source"}}).status == 200;
       }},
      {"multipart", [&](auto& name, auto&) {
         const auto begun = cluster.call("a1", "POST", "/home/" + name, "uploads=").body;
         const auto start = begun.find("<UploadId>") + 10;
         const auto upload = "uploadId=" + begun.substr(start, begun.find('<', start) - start);
         cluster.call("a1", "PUT", "/home/" + name, "partNumber=1&" + upload, "a");
         return cluster
                    .call("a1", "POST", "/home/" + name, upload,
                          "<CompleteMultipartUpload><Part><PartNumber>1</"
                          "PartNumber><ETag>0cc175b9c0f1b6a831c399e269772661</ETag></Part></"
                          "CompleteMultipartUpload>")
                    .body.find("<ETag>") != std::string::npos;
       }}};
  auto& near = holder_at(0);
  auto& far = holder_at(2);
  for (const auto& [name, apply] : changes) {
    const auto file = delegated(near, name);
    const auto theirs = run(far.client.open(root, name, to_be_delegated));
    run(far.client.close(theirs));
    near.recalled.clear();
    far.recalled.clear();
    const auto began = cluster.time().now();
    EXPECT_TRUE(apply(name, file)) << name;
    EXPECT_LT(cluster.time().now() - began, 1s) << name;
    EXPECT_THAT(near.recalled, testing::ElementsAre(file.delegation)) << name;
    EXPECT_THAT(far.recalled, testing::ElementsAre(theirs.delegation)) << name;
  }
  EXPECT_EQ(s3("GET", "put").body.size(), 100'000U);
  EXPECT_THAT(listed_delegations(), testing::IsEmpty());
}

TEST_F(Callbacks, F16_EveryChangeRecallsFirst) { expect_every_change_to_recall(); }

TEST_F(Callbacks, F16_EveryChangeRecallsFirstInASplitBucket) {
  split_at(1);
  expect_every_change_to_recall();
}

TEST_F(Callbacks, OnlyAQuietFileWithoutWritersIsDelegated) {
  auto& holder = holder_at(0);
  const auto is_delegated = [&](const nfs::open_options& how) {
    return !run(holder.client.open(root, "file", how)).delegation.empty();
  };
  const auto writing = run(client.open(root, "file"));
  cluster.time().run_for(7s);
  EXPECT_FALSE(is_delegated(to_be_delegated));
  run(client.write(writing, 0, "x"));
  run(client.close(writing));
  EXPECT_FALSE(is_delegated(to_read));
  cluster.time().run_for(7s);
  EXPECT_EQ(run(client.open(root, "file", to_be_delegated)).delegation, "")
      << "it has no back channel";
  EXPECT_FALSE(is_delegated({.access = files::share_read, .wish = nfs::wants_none}));
  EXPECT_TRUE(is_delegated(to_read));
  EXPECT_FALSE(is_delegated(to_read)) << "it has one";
  EXPECT_THAT(listed_delegations(), testing::ElementsAre("held"));
  run(client.truncate({writing.handle}, 0));
  cluster.time().run_for(20s);
  EXPECT_FALSE(is_delegated(to_be_delegated)) << "it was recalled lately";
  cluster.time().run_for(11s);
  EXPECT_TRUE(is_delegated(to_read));
}

TEST_F(Callbacks, AHolderReadsAndOpensUnderItsDelegationAndKeepsItThroughItsOwnWrites) {
  auto& holder = holder_at(0);
  const auto file = delegated(holder, "file");
  const nfs::remote_file through{file.handle, file.delegation};
  EXPECT_EQ(run(status_of(holder.client.read(through, 0, 1))), OK);
  EXPECT_EQ(run(status_of(holder.client.write(through, 0, "x"))), files::ERR_OPENMODE);
  EXPECT_EQ(run(status_of(holder.client.close(through))), files::ERR_BAD_STATEID);
  EXPECT_EQ(run(status_of(holder.client.lock(through, 0, 1, nfs::read_lock))),
            files::ERR_BAD_STATEID);
  auto claim = nfs::on(file);
  claim.add(nfs::op::open).u32(0).u32(files::share_read).u32(0).u64(0).opaque("local").flag(false);
  claim.out.u32(nfs::claim_delegated_handle).fixed(file.delegation);
  EXPECT_EQ(run(status_of(holder.client.call(claim))), OK);
  const auto other = run(client.open(root, "other"));
  auto by_handle = nfs::on(other), by_name = nfs::on(root);
  for (auto* what : {&by_handle, &by_name})
    what->add(nfs::op::open)
        .u32(0)
        .u32(files::share_read)
        .u32(0)
        .u64(0)
        .opaque("local")
        .flag(false);
  by_handle.out.u32(nfs::claim_delegated_handle).fixed(file.delegation);
  by_name.out.u32(nfs::claim_delegated_name).fixed(file.delegation).opaque("other");
  EXPECT_EQ(run(status_of(holder.client.call(by_handle))), files::ERR_BAD_STATEID);
  EXPECT_EQ(run(status_of(holder.client.call(by_name))), files::ERR_BAD_STATEID);
  run(holder.client.write(run(holder.client.open(root, "file")), 0, "own"));
  EXPECT_THAT(holder.recalled, testing::IsEmpty());
  EXPECT_EQ(run(holder_at(1).client.open(root, "file", to_be_delegated)).delegation, "");
  EXPECT_EQ(s3("PUT", "file", "theirs").status, 200);
  EXPECT_THAT(holder.recalled, testing::SizeIs(1));
  EXPECT_EQ(run(status_of(holder.client.call(claim))), files::ERR_BAD_STATEID);
}

TEST_F(Callbacks, F16_AnUnreturnedDelegationIsRevokedAndItsClientIsTold) {
  auto& holder = holder_at(2);
  holder.obeys = false;
  const auto file = delegated(holder, "file");
  const auto warnings = [&] { return cluster.status(cluster.leader_of(0)).warnings(); };
  EXPECT_EQ(s3("PUT", "file", "new").status, 503);
  EXPECT_THAT(listed_delegations(), testing::ElementsAre("recalled"));
  pass(holder, 70s);
  EXPECT_EQ(run(status_of(client.remove(root, "file"))), files::ERR_DELAY);
  EXPECT_THAT(warnings(), testing::Contains(testing::HasSubstr("has not returned its delegation")));
  EXPECT_EQ(holder.client.status_flags, 0U);
  pass(holder, 30s);
  EXPECT_EQ(s3("PUT", "file", "new").status, 200);
  EXPECT_EQ(holder.client.status_flags, flag::delegation_revoked);
  EXPECT_EQ(run(status_of(holder.client.return_delegation(file))), files::ERR_DELEG_REVOKED);
  nfs::request test, free;
  test.add(nfs::op::test_stateid).u32(1).fixed(file.delegation);
  free.add(nfs::op::free_stateid).fixed(file.delegation);
  EXPECT_EQ(run(holder.client.call(test)).next().fixed(8),
            rpc::writer().u32(1).u32(files::ERR_DELEG_REVOKED).bytes);
  run(holder.client.call(free));
  run(holder.client.renew());
  EXPECT_EQ(holder.client.status_flags, 0U);
  pass(holder, 20s);
  EXPECT_EQ(holder.client.status_flags, 0U);
  EXPECT_THAT(warnings(), testing::IsEmpty());
}

TEST_F(Callbacks, ARevocationThatIsNeverFreedIsForgotten) {
  auto& holder = holder_at(2);
  holder.obeys = false;
  delegated(holder, "file");
  EXPECT_EQ(run(status_of(client.remove(root, "file"))), files::ERR_DELAY);
  pass(holder, 120s);
  EXPECT_EQ(holder.client.status_flags, flag::delegation_revoked);
  pass(holder, 180s);
  EXPECT_EQ(holder.client.status_flags, 0U);
}

TEST_F(Callbacks, ASilentHolderDoesNotHoldUpAWriter) {
  auto& holder = holder_at(2);
  holder.obeys = false;
  delegated(holder, "file");
  cluster.time().run_for(101s);
  EXPECT_EQ(s3("PUT", "file", "new").status, 200);
  EXPECT_EQ(run(status_of(holder.client.renew())), files::ERR_BADSESSION);
}

TEST_F(Callbacks, B12_TheBackChannelFollowsAMovedConnectionAndFindsItsSlot) {
  auto& holder = holder_at(0);
  for (int number = 0; number < 40; ++number)
    run(client.truncate(delegated(holder, std::to_string(number)), 1));
  const auto file = delegated(holder, "file");
  const auto first = callback_node();
  cluster.drain(first, 5s, [] {});
  cluster.time().run_for(2s);
  const auto second = callback_node();
  ASSERT_NE(second, first);
  EXPECT_EQ(cluster.call(second, "PUT", "/home/file", "", "new").status, 200);
  EXPECT_EQ(holder.recalled.back(), file.delegation);
  EXPECT_EQ(holder.mount.channel->connects(), 1U);
  EXPECT_FALSE(holder.has_seen_path_down);
}

TEST_F(Callbacks, ANewConnectionReportsThatItsPathIsDownUntilItIsBound) {
  auto& holder = holder_at(1);
  const auto file = delegated(holder, "file");
  cluster.crash("a1");
  auto removal = status_of(client.remove(root, "file"));
  removal.start();
  run(holder.client.renew());
  EXPECT_EQ(holder.client.status_flags, flag::path_down | flag::session_path_down);
  ASSERT_TRUE(cluster.time().run_until([&] { return removal.done(); }, 60s));
  EXPECT_EQ(removal.take(), files::ERR_DELAY);
  run(holder.client.bind());
  run(client.remove(root, "file"));
  EXPECT_EQ(holder.client.status_flags, 0U);
  EXPECT_THAT(holder.recalled, testing::ElementsAre(file.delegation));
}

TEST_F(Callbacks, F12_AWaiterHearsOfAFreeLockThroughAnotherNodeWithinASecond) {
  auto& owner = holder_at(1);
  auto& waiter = holder_at(2);
  const auto wanted = run(waiter.client.open(root, "file"));
  const auto hears = [&] {
    cluster.time().run_for(1s);
    return std::exchange(waiter.free_locks, {}) == std::vector{wanted.handle};
  };
  const auto wait_for = [&](std::uint64_t offset, nfs::lock_type type) {
    EXPECT_EQ(run(status_of(waiter.client.lock(wanted, offset, 1, type))), files::ERR_DENIED);
  };
  const auto open = run(owner.client.open(root, "file"));
  const auto locked = run(owner.client.lock(open, 0, 10));
  wait_for(0, nfs::waiting_write_lock);
  wait_for(0, nfs::waiting_write_lock);
  run(owner.client.unlock(locked, 9, 1));
  EXPECT_FALSE(hears()) << "other bytes are free";
  run(owner.client.unlock(locked, 0, 1));
  EXPECT_TRUE(hears());
  wait_for(1, nfs::write_lock);
  run(owner.client.unlock(locked, 1, 1));
  EXPECT_FALSE(hears()) << "it does not wait";
  wait_for(2, nfs::waiting_read_lock);
  run(owner.client.lock(open, 2, 1, nfs::read_lock));
  EXPECT_TRUE(hears());
  wait_for(3, nfs::waiting_write_lock);
  run(owner.client.close(open));
  EXPECT_TRUE(hears());
}

TEST(DelegationsAndStandbys, ANewStandbyEndsTheDelegationsOfItsBucket) {
  standby_world world(seeds(1).front());
  create_file_bucket(world, "home");
  called_client holder(world, "holder", 0);
  const auto before = holder.ask_for_delegation(world, "before").delegation;
  ASSERT_NE(before, "");
  world.add_standby("home");
  world.time().run_for(16s);
  EXPECT_THAT(holder.recalled, testing::ElementsAre(before));
  EXPECT_EQ(holder.ask_for_delegation(world, "after").delegation, "");
}

TEST(DelegationsAndExpiry, ARuleRecallsFirstAndPassesAFileThatIsNotReturned) {
  virtual_cluster cluster(seeds(1).front(), files_topology() + "[s3]\nlifecycle_day = '10s'\n");
  cluster.start_all();
  ASSERT_TRUE(cluster.wait_until_ready(30s));
  create_file_bucket(cluster, "home");
  called_client stubborn(cluster, "stubborn", 1), obedient(cluster, "obedient", 2);
  stubborn.obeys = false;
  const auto kept = stubborn.ask_for_delegation(cluster, "held");
  const auto returned = obedient.ask_for_delegation(cluster, "returned");
  for (int index = 0; index < 20; ++index)
    cluster.call("a1", "PUT", fmt::format("/home/undelegated-{}", index), "", "x");
  ASSERT_EQ(cluster
                .call("a1", "PUT", "/home", "lifecycle=",
                      "<LifecycleConfiguration><Rule><Filter></Filter><Status>Enabled</Status>"
                      "<Expiration><Days>1</Days></Expiration></Rule></LifecycleConfiguration>")
                .status,
            200);
  const auto listing = [&] { return cluster.call("a1", "GET", "/home").body; };
  cluster.time().run_for(60s);
  EXPECT_THAT(stubborn.recalled, testing::Contains(kept.delegation));
  EXPECT_THAT(obedient.recalled, testing::ElementsAre(returned.delegation));
  EXPECT_THAT(listing(), testing::HasSubstr("<Key>held</Key>"));
  EXPECT_THAT(listing(), testing::Not(testing::ContainsRegex("<Key>(returned|undelegated)")));
  await_in(cluster, stubborn.client.return_delegation(kept));
  cluster.time().run_for(30s);
  EXPECT_THAT(listing(), testing::Not(testing::HasSubstr("<Key>")));
}

TEST(DelegationsSwitchedOff, ThoseHeldAreRecalledAndAWaiterStillHearsOfItsLock) {
  virtual_cluster cluster(seeds(1).front(), files_topology());
  cluster.start_all();
  ASSERT_TRUE(cluster.wait_until_ready(30s));
  create_file_bucket(cluster, "home");
  called_client owner(cluster, "owner", 1), waiter(cluster, "waiter", 2);
  const auto before = owner.ask_for_delegation(cluster, "before").delegation;
  ASSERT_NE(before, "");
  testkit::change_settings(cluster, {{"nfs.delegations", "false"}});
  for (auto* one : {&owner, &waiter})
    await_in(cluster, one->check_path());
  cluster.time().run_for(30s);
  EXPECT_THAT(owner.recalled, testing::ElementsAre(before));
  EXPECT_EQ(owner.ask_for_delegation(cluster, "file").delegation, "");
  const auto open = await_in(cluster, owner.client.open(owner.root, "file"));
  const auto locked = await_in(cluster, owner.client.lock(open, 0, 1));
  const auto wanted = await_in(cluster, waiter.client.open(waiter.root, "file"));
  EXPECT_EQ(await_in(cluster, status_of(waiter.client.lock(wanted, 0, 1, nfs::waiting_write_lock))),
            files::ERR_DENIED);
  await_in(cluster, owner.client.unlock(locked, 0, 1));
  cluster.time().run_for(1s);
  EXPECT_THAT(waiter.free_locks, testing::ElementsAre(wanted.handle));
}

TEST(BalancedCallbacks, CountAsNeitherCallsNorReplies) {
  const auto record = [](std::uint32_t type) {
    return rpc::mark_of(8) + rpc::writer().u32(7).u32(type).bytes;
  };
  proxy::line_tracker line(true);
  line.from_client(record(0));
  line.from_leg(record(0));
  EXPECT_EQ(line.unanswered(), 1U);
  line.from_leg(record(1));
  EXPECT_TRUE(line.rests());
  line.from_client(record(1));
  EXPECT_TRUE(line.rests());
  line.from_leg(record(0).substr(0, 6));
  EXPECT_FALSE(line.rests()) << "the client has half a callback";
}

}  // namespace

}  // namespace dunlin::testkit
