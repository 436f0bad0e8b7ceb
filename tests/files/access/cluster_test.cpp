// Uploads, caches and standbys, in a virtual cluster.
#include "actors/partition/files/piece.hpp"
#include "tests/files/access/requests.hpp"
#include "tests/files/cluster_fixture.hpp"
#include "tests/trials/regions/standby_world.hpp"

#include <google/protobuf/text_format.h>

namespace dunlin::testkit {

class FileAccess : public Files {
protected:
  void order(files::BucketOrder::Action action, const std::string& bucket,
             const std::string& settings) {
    files::BucketOrder wish;
    wish.set_action(action);
    wish.set_bucket(bucket);
    ASSERT_TRUE(google::protobuf::TextFormat::ParseFromString(settings, wish.mutable_files()));
    wish.mutable_files()->add_clients("10.0.0.0/8");
    auto report = order_bucket(cluster, "a1", wish);
    while (!report.next().empty())
      report = order_bucket(cluster, "a1", wish);
    ASSERT_EQ(report.refusal(), "");
    cluster.time().run_for(2s);
  }

  nfs::remote_file find(const std::string& path) {
    auto what = nfs::request();
    what.add(nfs::op::putrootfh);
    const auto names = files::components_of(path);
    for (const auto& name : names)
      what.add(nfs::op::lookup).opaque(name);
    what.add(nfs::op::getfh);
    auto got = run(client.call(what));
    for (std::size_t passed = 0; passed <= names.size(); ++passed)
      got.next();
    return {got.next().text()};
  }

  std::string owners(const std::string& path) { return ownership(run(client.stat(find(path)))); }
  std::string upload(const std::string& path) {
    EXPECT_EQ(cluster.call("a1", "PUT", "/" + path, "", "text").status, 200);
    return owners(path);
  }
};

TEST_F(FileAccess, F16_NoUserCanChangeAnUploadToANewBucketButTheClientsRootCan) {
  order(files::BucketOrder::CREATE, "fresh", "");
  EXPECT_EQ(upload("fresh/file"), "65534:65534 644");
  EXPECT_EQ(upload("fresh/a/b"), "65534:65534 644");
  EXPECT_EQ(owners("fresh/a"), "65534:65534 755");
  EXPECT_EQ(run(status_of(client.write(find("fresh/file"), 0, "x"))), files::ERR_ACCESS);
  EXPECT_EQ(run(status_of(client.remove(find("fresh"), "file"))), files::ERR_PERM);
  run(client.mkdir(find("fresh"), "own", 0777));
  EXPECT_EQ(upload("fresh/own/file"), "1000:1000 644");
  client.uid = client.gid = 0;
  run(client.call(changing_mode(find("fresh/file"), 0640)));
  EXPECT_EQ(upload("fresh/file"), "65534:65534 640");

  order(files::BucketOrder::CREATE, "trusting", "trust_root: true");
  EXPECT_EQ(upload("trusting/file"), "0:0 644");
  cluster.call("a1", "PUT", "/objects");
  cluster.call("a1", "PUT", "/objects/old", "", "text");
  order(files::BucketOrder::CONVERT, "objects", "");
  EXPECT_EQ(owners("objects") + ", " + owners("objects/old"), "0:0 1777, 65534:65534 644");
}

TEST_F(FileAccess, F16_ABucketKeepsItsRuleForUploadsUntilAnOrderNamesAnother) {
  order(files::BucketOrder::EXPORT, "home", "");
  EXPECT_EQ(upload("home/former"), "0:0 666");
  order(files::BucketOrder::EXPORT, "home", "uploads {owner {uid: 7 gid: 8} file_mode: 0604}");
  order(files::BucketOrder::EXPORT, "home", "uploads {directory_mode: 0711}");
  order(files::BucketOrder::EXPORT, "home", "");
  EXPECT_EQ(upload("home/a/file"), "7:8 604");
  run(client.mkdir(root, "team", 02775));
  EXPECT_EQ(upload("home/team/a/file"), "7:1000 604");
  EXPECT_EQ(owners("home/team/a"), "7:1000 2711");
  order(files::BucketOrder::EXPORT, "home", "uploads {like_directory: true}");
  EXPECT_EQ(upload("home/latter"), "0:0 666");
}

TEST_F(FileAccess, F16_ARepeatedCreationGuardsATopDirectoryThatWasLeftOpen) {
  order(files::BucketOrder::EXPORT, "home", "uploads {owner {uid: 7 gid: 8}}");
  files::BucketOrder again;
  again.set_action(files::BucketOrder::CREATE);
  again.set_bucket("home");
  again.mutable_files();
  EXPECT_THAT(order_bucket(cluster, "a1", again).refusal(), testing::HasSubstr("exists already"));
  EXPECT_EQ(owners("home"), "7:8 1777");
  client.uid = 7;
  run(client.call(changing_mode(root, 0777)));
  order_bucket(cluster, "a1", again);
  EXPECT_EQ(owners("home"), "7:8 777");
}

TEST_F(FileAccess, F24_UploadsInheritAclsAcrossPartitionsAndKeepThoseOfReplacedFiles) {
  split_at(128);
  const auto team = run(client.mkdir(root, "team"));
  run(nfs::set_acl(client, team, "A::OWNER@:rwax,A:fd:2000:rwax"));
  EXPECT_EQ(upload("home/team/a/b/c/file"), "1000:1000 660");
  const auto inherited = find("home/team/a/b/c/file");
  upload("home/team/other");
  run(nfs::set_acl(client, find("home/team/other"), "A::3000:r"));
  upload("home/team/other");
  EXPECT_EQ(run(nfs::get_acl(client, find("home/team/other"))), "A::3000:r");
  client.uid = client.gid = 2000;
  EXPECT_EQ(run(status_of(client.write(find("home/team/a/b/c/file"), 0, "x"))), files::OK);
  client.uid = client.gid = 3000;
  EXPECT_EQ(run(status_of(client.read(inherited, 0, 1))), files::ERR_ACCESS);
}

TEST(FileAccessCache, F24_ABoundedCacheLearnsOfANewAclLongBeforeItsBound) {
  auto topology = files_topology() + "[cache.file]\nmode = 'bounded'\nstaleness_max = '30s'\n";
  topology.insert(topology.rfind(R"("storage")"), R"("queue", )");
  virtual_cluster cluster(seeds(1).front(), topology);
  cluster.start_all();
  ASSERT_TRUE(cluster.wait_until_ready(30s));
  create_file_bucket(cluster, "home");
  virtual_mount owner(cluster, "owner", 2), other(cluster, "other", 1);
  other.client.uid = other.client.gid = 2000;
  await_in(cluster, other.client.mount("home"));
  const auto directory =
      await_in(cluster, owner.client.mkdir(await_in(cluster, owner.client.mount("home")), "one"));
  const auto may_read = [&] {
    cluster.time().run_for(1s);
    auto what = nfs::on(directory);
    what.add(nfs::op::access).u32(1);
    auto got = await_in(cluster, other.client.call(what));
    got.next();
    got.next().u32();
    return got.in.flag();
  };
  for (const auto* text : {"D::2000:r,A::EVERYONE@:rx", "A::EVERYONE@:rx"}) {
    for (int round = 0; round < 3; ++round)
      EXPECT_EQ(may_read(), text[0] == 'D');
    await_in(cluster, nfs::set_acl(owner.client, directory, text));
    EXPECT_EQ(may_read(), text[0] == 'A');
  }
}

TEST(FileAccessStandby, F24_AFormerStandbyHasTheAclsAndPassesThemOn) {
  standby_world world(seeds(1).front());
  create_file_bucket(world, "tree");
  virtual_mount mount(world, "client");
  const auto directory =
      await_in(world, mount.client.mkdir(await_in(world, mount.client.mount("tree")), "team"));
  world.add_standby("tree");
  await_in(world, nfs::set_acl(mount.client, directory, "A::OWNER@:rwax,A:f:2000:r"));
  mount.channel->disconnect();
  world.await_shipped(first_site);
  world.time().run_for(5s);
  world.lose(first_site);
  world.order_region(second_site, "promote", first_site);
  world.must(second_site, "PUT", "/tree/team/file", "text");
  std::multiset<int> entries;
  const auto rows = world.rows_in(second_site);
  for (const auto& row : rows.of(files::tables::inodes)) {
    const auto record = machine::context::parse<v1::ModuleRecord>(row.second);
    entries.insert(machine::context::parse<files::Inode>(record.payload()).acl().entries_size());
  }
  EXPECT_THAT(entries, testing::ElementsAre(0, 1, 2));
}

/// The parameter is what the bucket gets.
class StandbyFeatures : public testing::TestWithParam<std::string> {
protected:
  void use_feature(nfs::client& client, const nfs::remote_file& root) {
    const auto directory = await_in(world, client.mkdir(root, "team"));
    const auto file = await_in(world, client.open(directory, "file"));
    if (GetParam() == "ACLs") return await_in(world, nfs::set_acl(client, file, "D::2000:r"));
    if (GetParam() == "TiB") return await_in(world, client.truncate(file, 1ULL << 47U));
    files::BucketOrder order;
    order.set_bucket("tree");
    order.set_action(files::BucketOrder::CREATE_SNAPSHOT);
    if (GetParam() == "quotas") {
      order.set_action(files::BucketOrder::SET_QUOTA);
      order.set_directory("team");
      order.mutable_limits()->set_bytes(1000);
    }
    do {
      const auto report = order_bucket(world, world.running_node(first_site), order);
      ASSERT_EQ(report.refusal(), "");
      order.set_after(report.next());
    } while (!order.after().empty());
  }

  /// Counts the rows that the features have written.
  std::size_t new_rows_at_standby() {
    const auto rows = world.rows_in(second_site);
    auto count = rows.of(static_cast<table>(files::snapshot_table)).size();
    for (const auto& row : rows.of(files::tables::inodes)) {
      const auto record = machine::context::parse<v1::ModuleRecord>(row.second);
      const auto file = machine::context::parse<files::Inode>(record.payload());
      if (file.has_acl() || file.quota() != 0 || file.size() > files::former_file_bytes_max)
        ++count;
    }
    return count;
  }

  standby_world world{seeds(1).front()};
};

TEST_P(StandbyFeatures, F24_ReachTheStandby) {
  create_file_bucket(world, "tree");
  world.add_standby("tree");
  virtual_mount mount(world, "client");
  use_feature(mount.client, await_in(world, mount.client.mount("tree")));
  mount.channel->disconnect();
  world.await_shipped(first_site);
  EXPECT_GT(new_rows_at_standby(), 0u);
  EXPECT_THAT(world.differences("tree"), testing::IsEmpty());
}

INSTANTIATE_TEST_SUITE_P(Features, StandbyFeatures,
                         testing::Values("ACLs", "quotas", "TiB", "snapshots"),
                         [](const auto& one) { return one.param; });

}  // namespace dunlin::testkit
