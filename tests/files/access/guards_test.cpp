// What keeps the NFS users of one bucket apart, and what bounds their use of a node.
#include "actors/file_manager/orders.hpp"
#include "actors/inspector/rights.hpp"
#include "messages/tenants/protocol.hpp"
#include "runtime/simulation/sim_stream.hpp"
#include "tests/files/cluster_fixture.hpp"
#include "tests/files/local_fixture.hpp"
#include "tests/trials/regions/standby_world.hpp"

namespace dunlin::testkit {
namespace {

using testing::Contains;
using testing::HasSubstr;
using testing::Not;

/// The handle that releases before 19 gave out, and that anybody can compute.
nfs::remote_file unsigned_handle(const std::string& bucket_id, std::uint64_t inode) {
  return {rpc::writer().flag(true).fixed(bucket_id).u64(inode).opaque("home").bytes};
}

nfs::request set_xattr_call(const nfs::remote_file& file, const std::string& value) {
  auto what = nfs::on(file);
  what.add(op::setxattr).u32(0).opaque("name").opaque(value);
  return what;
}

/// A file bucket of release 17 has no key, and says nothing about uploads.
FileSettings old_settings() {
  FileSettings settings;
  settings.add_clients("0.0.0.0/0");
  settings.set_leaf_entries(usual_leaf_entries);
  return settings;
}

v1::Command change_of_home(const std::string& bucket_id, const FileSettings& settings) {
  v1::Command command;
  command.mutable_change_bucket()->set_name("home");
  command.mutable_change_bucket()->set_id(bucket_id);
  *command.mutable_change_bucket()->add_set() = as_setting(settings);
  return command;
}

class NfsGuards : public Nfs {
protected:
  void store_settings(const FileSettings& settings) {
    store.apply(cluster_io::to_root(), change_of_home(store.bucket_id, settings));
    store.now += 1s;
  }

  BucketReport order(BucketOrder::Action action, const FileSettings& settings = {}) {
    BucketOrder wanted;
    wanted.set_action(action);
    wanted.set_bucket("home");
    *wanted.mutable_files() = settings;
    const order_options options;
    auto report = at_once(carry_out(store, options, wanted));
    EXPECT_EQ(report.refusal(), "");
    store.now += 1s;
    return report;
  }

  /// Returns the handle of each entry, or "" if the listing has none.
  static std::vector<std::string> listed_handles(nfs::client& by, const nfs::remote_file& in) {
    auto what = nfs::on(in);
    nfs::write_bitmap(what.add(op::readdir).u64(0).u64(0).u32(4096).u32(4096),
                      nfs::bitmap_of({nfs::attr::filehandle}));
    auto got = at_once(by.call(what));
    got.next();
    std::vector<std::string> all;
    for (got.next().u64(); got.in.flag();) {
      got.in.u64();
      got.in.opaque();
      const auto has_handle = nfs::read_bitmap(got.in).any();
      rpc::reader values(got.in.opaque());
      all.push_back(has_handle ? values.text() : "");
    }
    return all;
  }

  void set_mode(const nfs::remote_file& of, std::uint32_t mode) {
    auto what = nfs::on(of);
    nfs::write_bitmap(what.add(op::setattr).fixed(of.state), nfs::bitmap_of({nfs::attr::mode}));
    what.out.u32(4).u32(mode);
    at_once(one.call(what));
  }

  nfs::client as_other_user() {
    auto made = mounted("other");
    made.uid = made.gid = 2000;
    return made;
  }

  /// Registers a client as the gateway does after Kerberos has named the principal.
  SessionReply register_as(const std::string& principal, const std::string& name, std::uint64_t id,
                           const std::string& verifier = "boot one") {
    SessionCommand command;
    auto& wish = *command.mutable_exchange()->mutable_client();
    wish.set_id(id);
    wish.set_owner(name);
    wish.set_verifier(verifier);
    wish.set_uid(1000);
    wish.set_principal(principal);
    return at_once(call(store, command));
  }

  /// Returns the session's id as it goes on the wire.
  std::string confirm(std::uint64_t id, std::uint64_t number = 7) {
    SessionCommand command;
    command.mutable_create()->set_sequence(1);
    command.mutable_create()->set_uid(1000);
    command.mutable_create()->mutable_session()->mutable_id()->set_client(id);
    command.mutable_create()->mutable_session()->mutable_id()->set_number(number);
    EXPECT_EQ(at_once(call(store, command)).error(), OK);
    return rpc::writer().u64(id).u64(number).bytes;
  }

  std::uint64_t weight() {
    tenants::UsageQuery query;
    query.mutable_weigh();
    tenants::UsageReply reply;
    reply.ParseFromString(store.pieces.front()
                              .machine->answer(tenants::protocol.query(store.bucket_id, "", query))
                              .payload());
    return reply.bytes();
  }
};

TEST_F(NfsGuards, NoHandleLeadsPastAPrivateDirectory) {
  auto other = as_other_user();
  const auto top = at_once(one.mount("home"));
  const auto own = at_once(one.mkdir(top, "private", 0700));
  const auto letter = at_once(one.open(own, "letter"));
  const auto number = at_once(one.stat(letter)).number();
  auto altered = at_once(other.look_up(top, "private"));
  EXPECT_EQ(outcome(other.look_up(altered, "letter")), ERR_ACCESS);
  altered.handle.replace(20, 8, rpc::writer().u64(number).bytes);
  EXPECT_EQ(outcome(other.read(altered, 0, 9)), ERR_STALE);
  EXPECT_EQ(outcome(other.read(unsigned_handle(store.bucket_id, number), 0, 9)), ERR_STALE);
  altered.handle.resize(altered.handle.size() - 16);
  EXPECT_EQ(outcome(other.read(altered, 0, 9)), ERR_BADHANDLE);
  store.node = "a2";
  EXPECT_EQ(outcome(one.read(letter, 0, 9)), OK);
}

TEST_F(NfsGuards, AListingHasHandlesOnlyForThoseWhoMaySearch) {
  auto other = as_other_user();
  const auto directory = at_once(one.mkdir(root, "names", 0744));
  const auto inside = at_once(one.open(directory, "inside"));
  EXPECT_EQ(listed_handles(one, directory), std::vector{inside.handle});
  EXPECT_EQ(listed_handles(other, directory), std::vector{std::string()});
}

TEST_F(NfsGuards, ABucketWithoutAKeyServesNoHandleUntilItHasOne) {
  const auto guessed = unsigned_handle(store.bucket_id, at_once(one.stat(file)).number());
  store_settings(old_settings());
  EXPECT_EQ(outcome(one.stat(guessed)), ERR_DELAY);
  EXPECT_EQ(outcome(store.new_client("early").mount("home")), ERR_DELAY);

  order(BucketOrder::SIGN_HANDLES);
  EXPECT_EQ(outcome(one.stat(guessed)), ERR_STALE);
  const auto found = at_once(one.look_up(unsigned_handle(store.bucket_id, root_inode), "file"));
  EXPECT_GT(found.handle.size(), guessed.handle.size());
  EXPECT_EQ(outcome(one.stat(found)), OK);
}

TEST_F(NfsGuards, AnUnsignedHandleIsRefusedWhereRelease22AcceptedIt) {
  const auto guessed = unsigned_handle(store.bucket_id, at_once(one.stat(file)).number());
  auto settings = old_settings();
  settings.set_handle_key(std::string(32, 'k'));
  settings.set_unsigned_handles(true);
  store_settings(settings);
  EXPECT_EQ(outcome(one.stat(guessed)), ERR_STALE);
  EXPECT_EQ(order(BucketOrder::DESCRIBE).buckets(0).files().uploads().file_mode(), 0644U);
}

TEST_F(NfsGuards, AnOldBucketGetsTheUsualModesUnlessItsOperatorChoosesOthers) {
  const auto shown = [&] { return order(BucketOrder::DESCRIBE).buckets(0).files(); };
  store_settings(old_settings());
  EXPECT_EQ(shown().uploads().file_mode(), 0644U);
  EXPECT_EQ(shown().uploads().directory_mode(), 0755U);

  FileSettings chosen;
  chosen.mutable_uploads()->set_like_directory(true);
  order(BucketOrder::SET_UPLOADS, chosen);
  order(BucketOrder::SIGN_HANDLES);
  EXPECT_FALSE(shown().has_uploads());
}

TEST_F(NfsGuards, AHardLinkNeedsTheOwnerOrTheRightToReadAndWrite) {
  auto other = as_other_user();
  for (const auto& [mode, expected] : std::map<std::uint32_t, Error>{{0600, ERR_PERM},
                                                                     {0644, ERR_PERM},
                                                                     {0622, ERR_PERM},
                                                                     {04666, ERR_PERM},
                                                                     {02676, ERR_PERM},
                                                                     {02666, OK},
                                                                     {0666, OK}}) {
    set_mode(file, mode);
    EXPECT_EQ(outcome(other.link(file, root, fmt::format("theirs {}", mode))), expected) << mode;
    EXPECT_EQ(outcome(one.link(file, root, fmt::format("own {}", mode))), OK);
  }
}

TEST_F(NfsGuards, OnlyItsPrincipalCanReplaceOrEndAKerberosClient) {
  register_as("host/desk", "desk", 42);
  const auto session = confirm(42);
  EXPECT_EQ(register_as("host/laptop", "desk", 43).error(), ERR_CLID_INUSE);
  auto twin = store.new_client("desk", 2);
  EXPECT_EQ(outcome(twin.mount("home")), ERR_CLID_INUSE);

  nfs::request create, bind, end_session, end_client;
  create.add(op::create_session).u64(42).u32(1).u32(0);
  for (int channel = 0; channel < 2; ++channel)
    create.out.u32(0).u32(4096).u32(4096).u32(4096).u32(8).u32(8).u32(0);
  create.out.u32(0).u32(0);
  bind.add(op::bind_conn_to_session).fixed(session).u32(1).flag(false);
  end_session.add(op::destroy_session).fixed(session);
  end_client.add(op::destroy_clientid).u64(42);
  EXPECT_EQ(outcome(twin.call_without_session(create)), ERR_CLID_INUSE);
  for (const auto& what : {bind, end_session, end_client})
    EXPECT_EQ(outcome(twin.call_without_session(what)), ERR_WRONG_CRED);

  EXPECT_EQ(register_as("host/desk", "desk", 44, "boot two").error(), OK);
  confirm(44);
  EXPECT_TRUE(at_once(is_gone(store, 42)));
}

TEST_F(NfsGuards, MinorZeroKeepsTheClientAndTheOpensOfAKerberosUser) {
  register_as("host/desk", "4.0 desk", 42);
  confirm(42, 0);
  Command opening;
  opening.set_inode(at_once(one.stat(file)).number());
  opening.mutable_caller()->set_client(42);
  opening.mutable_caller()->set_uid(1000);
  opening.mutable_caller()->set_proven(true);
  opening.mutable_open()->set_access(share_write);
  const auto opened = at_once(call(store, store.bucket_id, opening));
  ASSERT_EQ(opened.error(), OK);

  auto twin = store.new_client("twin");
  twin.minor = 0;
  nfs::request identify, confirmation, closing = nfs::on(file);
  identify.add(op::setclientid).u64(2).opaque("desk").u32(0).opaque("tcp").opaque("").u32(0);
  confirmation.add(op::setclientid_confirm).u64(42).u64(~42ULL);
  closing.add(op::close).u32(0).u32(1).u32(42).u64(opened.state().number());
  EXPECT_EQ(outcome(twin.call_without_session(identify)), ERR_CLID_INUSE);
  EXPECT_EQ(outcome(twin.call_without_session(confirmation)), ERR_CLID_INUSE);
  EXPECT_EQ(outcome(twin.call_without_session(closing)), ERR_ACCESS);
}

TEST_F(NfsGuards, AWriteRunsThoughAnotherProgramHasUsedItsTransactionId) {
  auto program = store.new_client("program");
  program.minor = 0;
  auto writing = nfs::on(file);
  writing.add(op::write).fixed(std::string(16, '\0')).u64(0).u32(nfs::file_sync).opaque("first");
  at_once(program.call_without_session(writing));
  const auto record = store.last_call;
  at_once(one.write(file, 0, "other"));
  store.serve(record);
  EXPECT_EQ(at_once(one.read(file, 0, 9)), "other") << "a repeat has run again";
  store.peer = "127.0.0.1:701";
  store.serve(record);
  EXPECT_EQ(at_once(one.read(file, 0, 9)), "first");
}

TEST_F(NfsGuards, ExtendedAttributesAreWeighedAsSpace) {
  one.minor = 2;
  at_once(one.call(set_xattr_call(file, std::string(1000, 'x'))));
  at_once(one.call(set_xattr_call(root, "12")));
  EXPECT_EQ(weight(), 1004U + 6U);
  at_once(one.close(file));
  at_once(one.remove(root, "file"));
  EXPECT_EQ(weight(), 6U);
}

TEST_F(NfsGuards, ATenantAtItsLimitCanOnlyRemoveExtendedAttributes) {
  const std::string account = "111111111111";
  one.minor = 2;
  at_once(one.call(set_xattr_call(file, "before")));
  v1::Command found, hand_over;
  auto& tenant = *found.mutable_change_tenant();
  tenant.mutable_tenant()->set_account(account);
  tenant.mutable_tenant()->set_name("acme");
  tenant.mutable_tenant()->set_space_bytes(10);
  tenant.set_access_key(account);
  tenant.set_secret("secret");
  hand_over.mutable_change_bucket()->set_name("home");
  hand_over.mutable_change_bucket()->set_id(store.bucket_id);
  hand_over.mutable_change_bucket()->set_owner(accounts::root_of(account));
  for (const auto& command : {found, hand_over})
    store.apply(cluster_io::to_root(), command);
  store.endpoint = accounts::qualified(account, "door");
  auto& node = store.gateway();
  node.options.tenants = std::make_shared<tenants::board>(16, 256, node.now);
  node.options.tenants->used_bytes.put(store.now + 1h, account, weight());
  node.from_outside = std::identity();

  auto client = mounted("of the tenant");
  client.minor = 2;
  auto removal = nfs::on(file);
  removal.add(op::removexattr).opaque("name");
  EXPECT_EQ(outcome(client.call(set_xattr_call(root, "more"))), ERR_DQUOT);
  EXPECT_EQ(outcome(client.call(removal)), OK);
}

TEST(NfsHandleKey, TheShellDoesNotShowIt) {
  files::FileSettings settings;
  settings.set_handle_key("the key of the handles");
  v1::QueryReply reply;
  *reply.add_buckets()->add_settings() = files::as_setting(settings);
  ASSERT_THAT(reply.SerializeAsString(), HasSubstr(settings.handle_key()));
  inspection::hide_secrets(reply);
  EXPECT_THAT(reply.SerializeAsString(), Not(HasSubstr(settings.handle_key())));
}

class NfsGuardsInACluster : public Files {};

TEST_F(NfsGuardsInACluster, ANewBucketSignsHandlesThatOutlastRestartsAndSplits) {
  const auto file = run(client.open(root, "file"));
  run(client.write(file, 0, "kept"));
  const auto guessed = unsigned_handle(bucket_id, run(client.stat(file)).number());
  EXPECT_EQ(run(status_of(client.stat(guessed))), ERR_STALE);
  const auto listed = order_bucket(cluster, "a1", {});
  EXPECT_EQ(listed.buckets(0).files().handle_key(), "");
  EXPECT_FALSE(listed.buckets(0).files().unsigned_handles());
  split_at(1);
  for (const auto& name : cluster.nodes())
    cluster.crash(name);
  cluster.start_all();
  EXPECT_EQ(run(client.read(file, 0, 9)), "kept");
  EXPECT_EQ(run(client.look_up(root, "file")).handle, file.handle);
}

TEST_F(NfsGuardsInACluster, StatusWarnsOfTwoMachinesWithOneName) {
  const auto warnings = [&] { return cluster.status("a1").warnings(); };
  const auto mount_from = [&](const virtual_mount& machine, std::uint64_t boot) {
    nfs::client named(std::bind_front(&rpc::channel::send, machine.channel), "desk", boot);
    run(named.mount("home"));
  };
  const auto names_desk = Contains(HasSubstr("both use the name \"desk\""));
  const virtual_mount first(cluster, "first", 1);
  mount_from(first, 1);
  mount_from(first, 2);
  EXPECT_THAT(warnings(), Not(names_desk)) << "it was only a reboot";
  mount_from(first, 1);
  EXPECT_THAT(warnings(), names_desk) << "two machines share an address";
  cluster.crash("a1");
  cluster.start("a1");
  ASSERT_TRUE(cluster.wait_until_ready(30s));
  const virtual_mount second(cluster, "second", 1);
  std::string logged;
  cluster.on_event([&](const auto& line) { logged += line; });
  mount_from(second, 3);
  cluster.on_event({});
  EXPECT_THAT(warnings(), names_desk);
  EXPECT_THAT(logged, HasSubstr("nfs.client_name_shared"));
}

TEST_F(NfsGuardsInACluster, RepliesStayWithinTheirMemoryInAnyOrderOfOperations) {
  constexpr std::size_t calls = 48;
  const auto file = run(client.open(root, "file"));
  const auto bytes = crypto::seeded_random(1).bytes(nfs::io_bytes_max);
  run(client.write(file, 0, bytes));
  auto reading = nfs::on(file);
  reading.add(op::commit).u64(0).u32(0);  // the server's estimate ends here
  reading.add(op::read).fixed(file.state).u64(0).u32(nfs::io_bytes_max);
  const auto data_in = [](nfs::response got) {
    got.next();
    got.next().u64();
    got.next().flag();
    return got.in.text();
  };
  std::vector<coro::task<nfs::response>> open;
  for (std::size_t i = 0; i < calls; ++i)
    open.emplace_back(client.call(reading)).start();
  std::size_t sum = 0;
  for (auto& one : open) {
    ASSERT_TRUE(cluster.time().run_until([&] { return one.done(); }, 60s));
    const auto data = data_in(one.take());
    EXPECT_TRUE(!data.empty() && bytes.starts_with(data));
    sum += data.size();
  }
  EXPECT_LT(sum, calls * bytes.size() / 2);
  open.clear();
  for (std::size_t i = 0; i < 4; ++i)
    open.emplace_back(client.call(reading)).start();
  for (auto& one : open) {
    ASSERT_TRUE(cluster.time().run_until([&] { return one.done(); }, 60s));
    EXPECT_TRUE(data_in(one.take()) == bytes) << "the memory was not given back";
  }
}

TEST_F(NfsGuardsInACluster, OtherBytesLoseTheUserMetadataAndTheEncoding) {
  s3("PUT", "file", "packed",
     {{"x-amz-meta-mtime", "1"}, {"Content-Encoding", "gzip"}, {"Content-Type", "text/css"}});
  const auto values = [&] {
    std::vector<std::string> all;
    for (const auto& one : s3("HEAD", "file").headers)
      if (one.value == "1" || one.value == "gzip" || one.value == "text/css")
        all.push_back(one.value);
    return all;
  };
  const auto file = run(client.open(root, "file"));
  run(client.link(file, root, "second name"));
  EXPECT_THAT(values(), testing::UnorderedElementsAre("1", "gzip", "text/css"));
  run(client.write(file, 0, "plain"));
  EXPECT_THAT(values(), testing::ElementsAre("text/css"));
  EXPECT_EQ(
      cluster.call("a1", "PUT", "/home/file", "tagging=", "<Tagging><TagSet/></Tagging>").status,
      200);
  EXPECT_THAT(values(), testing::ElementsAre("text/css"));
}

TEST(NfsFailover, TheStandbyAcceptsTheSignedHandlesOfItsSource) {
  standby_world world(seeds(1).front());
  const auto id = create_file_bucket(world, "home");
  virtual_mount before(world, "before");
  const auto root = await_in(world, before.client.mount("home"));
  const auto file = await_in(world, before.client.open(root, "file"));
  world.add_standby("home");
  world.await_shipped(first_site);
  world.lose(first_site);
  world.order_region(second_site, "promote", first_site);

  auto& streams = world.network().streams();
  const auto executor = streams.executor("after");
  const auto address = *world.nodes_known_to("w1").front().nfs;
  const auto channel = std::make_shared<rpc::channel>(
      streams.port("after"), executor, std::vector<sockets::endpoint>{{address.host, address.port}},
      [&streams, executor] { return streams.sleep(executor, 200ms); });
  nfs::client after(std::bind_front(&rpc::channel::send, channel), "after");
  EXPECT_EQ(await_in(world, after.mount("home")).handle, root.handle);
  const auto number = await_in(world, after.stat(file)).number();
  EXPECT_EQ(await_in(world, status_of(after.stat(unsigned_handle(id, number)))), ERR_STALE);
}

TEST_F(NfsGuardsInACluster, AnOldBucketGetsItsKeyAsSoonAsTheClusterHasStarted) {
  cluster.execute("a1", 0, change_of_home(bucket_id, old_settings()), [](const auto&) {});
  cluster.time().run_for(1s);
  ASSERT_EQ(run(status_of(client.stat(root))), ERR_DELAY);
  for (const auto& name : cluster.nodes())
    cluster.crash(name);
  cluster.start_all();
  ASSERT_TRUE(cluster.wait_until_ready(30s));
  cluster.time().run_for(1s);
  EXPECT_EQ(run(status_of(client.stat(root))), ERR_STALE) << "it has a new key";
}

TEST_F(NfsGuardsInACluster, AnOldBucketBecomesAsSafeAsANewOneWithoutAnOperator) {
  const auto guessed =
      unsigned_handle(bucket_id, run(client.stat(run(client.open(root, "file")))).number());
  Command opening;
  opening.set_inode(root_inode);
  opening.mutable_set()->set_mode(0777);
  cluster.execute("a1", cluster.bucket_partitions().front(),
                  protocol.command(bucket_id, shard_key(0), opening), [](const auto&) {});
  cluster.time().run_for(2s);
  ASSERT_EQ(run(client.stat(root)).mode(), 0777U);
  cluster.execute("a1", 0, change_of_home(bucket_id, old_settings()), [](const auto&) {});
  cluster.time().run_for(2s);
  ASSERT_EQ(s3("PUT", "prices", "real").status, 200);
  cluster.time().run_for(20s);

  const auto top = run(client.mount("home"));
  EXPECT_EQ(run(status_of(client.stat(guessed))), ERR_STALE);
  EXPECT_EQ(run(client.stat(run(client.look_up(top, "prices")))).mode(), 0644U);
  EXPECT_EQ(run(client.stat(top)).mode(), 01777U);
}

}  // namespace
}  // namespace dunlin::testkit
