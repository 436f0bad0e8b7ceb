// Restores of lost objects, of single files and of the cluster's settings.
#include "actors/partition/files/rows.hpp"
#include "apps/backup/file_buckets.hpp"
#include "apps/backup/moment.hpp"
#include "apps/backup/restore_run.hpp"
#include "apps/backup/taking.hpp"
#include "messages/audit/protocol.hpp"
#include "runtime/crypto/random.hpp"
#include "runtime/nfs/acls.hpp"
#include "tests/classes/fixture.hpp"
#include "tests/regions/sites.hpp"
#include "tests/trials/backup_workload.hpp"

namespace dunlin::testkit {
namespace {

using testing::Contains;
using testing::ElementsAre;

/// An archive, and the way to one cluster.
struct backup_desk {
  explicit backup_desk(virtual_cluster& of) : cluster(of), porters(of) {}

  v1::SavedCluster take() { return backup::take_backup(porters, archive, {}).saved; }
  v1::BucketRecord bucket(const std::string& name) {
    return backup::bucket_now(porters, name).value();
  }

  void lose(const v1::PageRun& run) {
    for (const auto& name : cluster.nodes())
      if (const auto pages = cluster.pages(name)) {
        const auto count = (run.length() + run.page_bytes() - 1) / run.page_bytes();
        ASSERT_TRUE(pages->free(run.first_page(), count));
      }
  }

  v1::ObjectRecord record(const std::string& key, std::optional<std::uint64_t> version = {}) {
    v1::PartitionQuery query;
    query.mutable_get_object()->set_bucket_id(bucket("data").id());
    query.mutable_get_object()->set_key(key);
    if (version) query.mutable_get_object()->mutable_version()->set_id(*version);
    return backup::ask(porters, backup::to_bucket(bucket("data").id()), query).object();
  }

  /// Destroys the last run of the newest version.
  backup::loss lose_object(const std::string& key) {
    const auto lost = record(key);
    lose(*lost.layout().runs().rbegin());
    backup::loss made;
    made.set_bucket("data");
    made.set_version(lost.version());
    made.mutable_target()->set_bucket_id(bucket("data").id());
    made.mutable_target()->set_key(key);
    made.mutable_target()->set_place(backup::place_of(lost));
    return made;
  }

  files::Inode inode(const std::string& path) {
    files::Inode found;
    found.set_number(files::root_inode);
    for (const auto& name : files::components_of(path)) {
      files::Query query;
      query.set_inode(found.number());
      query.set_look_up(name);
      found = backup::call_files(porters, bucket("home").id(), query).inode();
    }
    return found;
  }

  /// Destroys the first segment of the file.
  backup::loss lose_file(const std::string& path) {
    files::Query query;
    query.set_inode(inode(path).number());
    query.mutable_read()->set_length(1);
    lose(backup::call_files(porters, bucket("home").id(), query).map().pieces(0).pages().runs(0));
    backup::loss made;
    made.set_bucket("home");
    made.set_path(path);
    made.mutable_target()->set_bucket_id(bucket("home").id());
    made.mutable_target()->set_inode(query.inode());
    return made;
  }

  virtual_cluster& cluster;
  virtual_surroundings porters;
  std::unique_ptr<backup::shelf> shelf =
      backup::shelf_on_disk(std::make_shared<simulation::sim_disk>(1), "archive");
  backup::archive archive = backup::archive::open_or_make(*shelf, {}, porters);
};

class LostObjects : public testing::Test {
protected:
  void keep_versions() {
    ASSERT_EQ(world
                  .s3("PUT", "", "versioning=",
                      "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>")
                  .status,
              200);
  }
  backup::restored mend(const std::vector<backup::loss>& losses) {
    auto done = backup::restore_damaged(desk.porters, desk.archive, losses);
    world.cluster.time().run_for(10s);  // the old pages are collected
    return done;
  }

  test_world world{{.racks = "123"}};
  backup_desk desk{world.cluster};
};

TEST_F(LostObjects, AVersionGetsItsBytesBackAndKeepsAllElse) {
  keep_versions();
  world.put("key", 150'000, {{"x-amz-server-side-encryption", "AES256"}});
  const auto old_bytes = world.written["key"];
  const auto id = "versionId=" + world.header("key", "x-amz-version-id");
  world.put_in_parts("parts");
  desk.take();
  const std::vector losses{desk.lose_object("key"), desk.lose_object("parts")};
  world.put("key", 30'000);
  ASSERT_EQ(
      world
          .s3("PUT", "key", "tagging=&" + id,
              "<Tagging><TagSet><Tag><Key>later</Key><Value>1</Value></Tag></TagSet></Tagging>")
          .status,
      200);
  const auto listing = world.s3("GET", "", "versions=").body;
  ASSERT_EQ(world.s3("GET", "key", id).status, 500);

  const auto done = mend(losses);
  EXPECT_EQ(done.versions, 2U);
  EXPECT_EQ(done.bytes, 150'000U + 70'000U) << "the readable part is written again";
  EXPECT_TRUE(world.s3("GET", "key", id).body == old_bytes);
  EXPECT_THAT(world.unreadable(), IsEmpty());
  EXPECT_EQ(world.s3("GET", "", "versions=").body, listing);
  EXPECT_THAT(world.s3("GET", "key", "tagging=&" + id).body, HasSubstr("later"));
  EXPECT_EQ(mend(losses).bytes, 0U);
}

TEST_F(LostObjects, NewerWritesStayAndWhatTheArchiveLacksIsNamed) {
  for (const auto* key : {"replaced", "deleted", "changed"})
    world.put(key, 50'000);
  desk.take();
  world.put("changed", 50'000);
  const std::vector losses{desk.lose_object("replaced"), desk.lose_object("deleted"),
                           desk.lose_object("changed")};
  world.put("replaced", 50'000);
  world.s3("DELETE", "deleted");
  world.written.erase("deleted");

  const auto done = mend(losses);
  EXPECT_EQ(done.versions, 0U);
  EXPECT_FALSE(done.is_complete());
  EXPECT_THAT(desk.porters.told(), ElementsAre(HasSubstr("\"data/changed\" stays lost")));
  EXPECT_THAT(world.unreadable(), ElementsAre(HasSubstr("changed")));
  EXPECT_EQ(world.s3("GET", "deleted").status, 404);
}

TEST_F(LostObjects, AnOlderBackupServesBytesThatHaveChangedTheirClassSince) {
  world.put("key", 150'000);
  world.put_in_parts("parts");
  desk.take();
  world.use(adding_class("two", "copies: 2"));
  const std::vector losses{desk.lose_object("key"), desk.lose_object("parts")};
  EXPECT_EQ(desk.take().buckets(0).unreadable(), 2U);
  EXPECT_TRUE(mend(losses).is_complete());
  EXPECT_THAT(world.unreadable(), IsEmpty());
  EXPECT_EQ(world.stored().size(), 1U);
}

TEST_F(LostObjects, ABackupThatLacksTheNewestVersionDoesNotPassForComplete) {
  keep_versions();
  world.put("other", 50'000);
  world.put("key", 50'000);
  world.put("key", 50'000);
  desk.lose_object("key");
  const auto saved = desk.take();
  const backup::restore_source source{desk.archive, saved, {}};
  EXPECT_TRUE(backup::restore_object(desk.porters, source, {"data", "other", "a"}).is_complete());
  EXPECT_EQ(backup::restore_object(desk.porters, source, {"data", "key", "b"}).lost, 1U);
  EXPECT_EQ(backup::restore_prefix(desk.porters, source, {"data", "k", "c"}).lost, 1U);
  EXPECT_EQ(backup::restore_bucket(desk.porters, source, "data", "copy").lost, 1U);
  EXPECT_THAT(desk.porters.told().back(), HasSubstr("\"data/key\" is left out"));
}

using NewerObjects = LostObjects;

TEST_F(NewerObjects, AreKeptAndNamedUnlessTheyAreToBeOverwritten) {
  for (const auto* key : {"changed", "deleted", "same"})
    world.put(key, 10);
  const auto saved = desk.take();
  world.put("changed", 20);
  world.s3("DELETE", "deleted");
  const auto restore = [&](bool overwrite, bool only_plan) {
    const auto done = backup::restore_prefix(desk.porters, {desk.archive, saved, {}, {}, only_plan},
                                             {"data", "", "", overwrite});
    return std::vector{done.versions, done.kept, done.unchanged, desk.record("changed").size(),
                       desk.record("deleted").size()};
  };
  EXPECT_THAT(restore(true, true), ElementsAre(3, 0, 0, 20, 0));
  EXPECT_THAT(desk.porters.told(), Contains("\"data/changed\" would be replaced"));
  EXPECT_THAT(restore(false, false), ElementsAre(1, 1, 1, 20, 10));
  EXPECT_THAT(desk.porters.told().back(), HasSubstr("\"data/changed\" is kept"));
  EXPECT_FALSE(
      backup::restore_object(desk.porters, {desk.archive, saved, {}}, {"data", "same", "changed"})
          .is_complete());
  EXPECT_THAT(restore(true, false), ElementsAre(3, 0, 0, 10, 10));
}

TEST_F(NewerObjects, ThePartitionRefusesARestoreThatAClientHasOvertaken) {
  world.put("key", 10);
  const auto saved = desk.take();
  world.put("key", 20);
  const backup::reviver by{desk.porters, desk.archive, saved.buckets(0), desk.bucket("data").id()};
  const auto rows = desk.archive.rows(saved.buckets(0).rows(0).name());
  EXPECT_FALSE(by.revive(rows.versions(0), true, true));
  EXPECT_EQ(desk.record("key").size(), 20U);
}

using SavedSettings = LostObjects;

TEST_F(SavedSettings, AnObjectInPlainTextGetsThePresentDefaultEncryption) {
  world.put("plain/small", 10);
  world.put("plain/large", 9'000'000);
  world.put_in_parts("plain/parts");
  const auto saved = desk.take();
  world.s3("PUT", "", "encryption=",
           "<ServerSideEncryptionConfiguration><Rule><ApplyServerSideEncryptionByDefault>"
           "<SSEAlgorithm>AES256</SSEAlgorithm></ApplyServerSideEncryptionByDefault></Rule>"
           "</ServerSideEncryptionConfiguration>");
  backup::restore_prefix(desk.porters, {desk.archive, saved, {}}, {"data", "plain/", "again/"});
  for (const std::string name : {"small", "large", "parts"}) {
    EXPECT_TRUE(desk.record("again/" + name).has_encryption()) << name;
    EXPECT_TRUE(world.s3("GET", "again/" + name).body == world.written["plain/" + name]) << name;
  }
}

TEST_F(SavedSettings, ACopyNeitherExpiresNorLogsAndItsPlanWritesNothing) {
  world.put("key", 10);
  auto saved = desk.take();
  auto& record = *saved.mutable_buckets(0)->mutable_record();
  v1::LifecycleRules rules;
  rules.add_rules()->set_enabled(true);
  rules.mutable_rules(0)->set_days(1);
  auto& lifecycle = *record.add_settings();
  lifecycle.set_kind(v1::BucketSetting::LIFECYCLE);
  lifecycle.set_value(rules.SerializeAsString());
  audit::Logging logging;
  logging.set_target_bucket("data");
  *record.add_module_settings() = audit::logging.with(logging);

  EXPECT_EQ(
      backup::restore_bucket(desk.porters, {desk.archive, saved, {}, {}, true}, "data", "copy")
          .versions,
      1U);
  EXPECT_FALSE(backup::bucket_now(desk.porters, "copy"));
  EXPECT_TRUE(backup::restore_bucket(desk.porters, {desk.archive, saved, {}}, "data", "copy")
                  .is_complete());
  EXPECT_THAT(world.cluster.call("a1", "GET", "/copy", "lifecycle=").body,
              HasSubstr("<Status>Disabled</Status>"));
  EXPECT_THAT(desk.porters.told(), Contains(HasSubstr("lifecycle rules disabled")));
  EXPECT_EQ(find_module_setting(desk.bucket("copy"), audit::logging.id), nullptr);
}

TEST_F(SavedSettings, WhatALaterReleaseHasSavedIsNotPassedOver) {
  auto saved = desk.take();
  auto& bucket = *saved.mutable_buckets(0);
  bucket.GetReflection()->MutableUnknownFields(&bucket)->AddVarint(999, 1);
  EXPECT_FALSE(backup::restore_bucket(desk.porters, {desk.archive, saved, {}}, "data", "copy")
                   .is_complete());
}

TEST_F(SavedSettings, NoRestoreTakesDataOfAPinnedBucketToAStore) {
  world.use(adding_store("far"));
  world.put("key", 200'000);
  const auto saved = desk.take();
  world.order(moving_to("data", "base"));
  world.await_recoded();
  v1::Command pin;
  pin.mutable_change_bucket()->set_name("data");
  pin.mutable_change_bucket()->set_id(desk.bucket("data").id());
  pin.mutable_change_bucket()->add_set()->set_kind(v1::BucketSetting::PINNED);
  backup::order(desk.porters, backup::routed(backup::to_partition(0), pin), "pinning");
  auto& store = world.cluster.store();
  auto has_got_pages = false;
  store.trouble = virtual_store::fault::refuses;
  store.is_spared = [&](const std::string& url) {
    has_got_pages = has_got_pages || url.find("/pages/") != std::string::npos;
    return true;
  };

  const backup::restore_source source{desk.archive, saved, {}};
  backup::restore_object(desk.porters, source, {"data", "key", "a"});
  backup::restore_prefix(desk.porters, source, {"data", "k", "b"});
  EXPECT_FALSE(backup::restore_bucket(desk.porters, source, "data", "copy").is_complete());
  world.cluster.time().run_for(10s);
  EXPECT_FALSE(has_got_pages);
  EXPECT_EQ(world.stored("copy"), (shares{{"3 copies", 200'000}}));
  store.is_spared = nullptr;
}

/// Only one virtual cluster may exist at a time, so the backup outlives that of `take`.
class NewCluster : public testing::Test {
protected:
  void take(virtual_cluster& of) {
    backup_desk desk(of);
    saved = desk.take();
    archive = desk.archive;
    shelf = std::move(desk.shelf);
  }

  backup::restored restore() {
    fresh.emplace(class_layout{.racks = "111"});
    EXPECT_EQ(fresh->s3("DELETE", "").status, 204);
    porters.emplace(fresh->cluster);
    return backup::restore_all(
        *porters, {*archive, saved, {}, std::bind_front(order_class, std::ref(fresh->cluster))});
  }

  std::unique_ptr<backup::shelf> shelf;
  std::optional<backup::archive> archive;
  v1::SavedCluster saved;
  std::optional<test_world> fresh;
  std::optional<virtual_surroundings> porters;
  std::string bytes;
};

TEST_F(NewCluster, ItGetsTheClassesStoresAndTheHistory) {
  {
    test_world old{{.racks = "123"}};
    old.order(adding_class("two", "copies: 2"));
    old.order(class_order(ClassOrder::MAKE_DEFAULT, "two"));
    old.use(adding_store("far"));
    old.put("key", 200'000);
    bytes = old.written["key"];
    virtual_surroundings of_old(old.cluster);
    backup::moment(of_old).keep_history(1h);
    take(old.cluster);
  }
  EXPECT_TRUE(restore().is_complete());
  EXPECT_THAT(porters->told(), IsEmpty());
  EXPECT_EQ(fresh->stored(), (shares{{"external", 200'000}}));
  EXPECT_TRUE(fresh->s3("GET", "key").body == bytes);
  const auto map = fresh->cluster.layout();
  EXPECT_EQ(classes::active_id(map, ""), classes::active_id(map, "two"));
  EXPECT_EQ(backup::read_history(*porters).keep_ms(), 3'600'000);
}

TEST_F(NewCluster, AClassThatItCannotHaveIsNamed) {
  {
    test_world old{{.racks = "123"}};
    old.use(adding_class("racks", "copies: 3 domain: RACK"));
    old.put("key", 200'000);
    bytes = old.written["key"];
    take(old.cluster);
  }
  EXPECT_FALSE(restore().is_complete());
  EXPECT_THAT(porters->told(),
              ElementsAre(HasSubstr("class racks (3 copies, 1 per rack) is not restored"),
                          HasSubstr("data names the class racks")));
  EXPECT_TRUE(fresh->s3("GET", "key").body == bytes);
}

TEST_F(NewCluster, AMissingStandbyIsNamedWithItsRegion) {
  {
    sites old;
    old.add_standby("data");
    take(old);
  }
  EXPECT_FALSE(restore().is_complete());
  ASSERT_NE(saved.buckets(0).standby_region(), "");
  EXPECT_THAT(porters->told(),
              Contains(HasSubstr("standby add FILE data " + saved.buckets(0).standby_region())));
}

class LostFiles : public Files {
protected:
  std::string put(const std::string& path, std::size_t size) {
    auto bytes = random.bytes(size);
    EXPECT_EQ(s3("PUT", path, bytes, {{"content-type", "text/x-saved"}}).status, 200);
    return bytes;
  }
  backup::restored restore(const v1::SavedCluster& saved, const std::string& path,
                           const std::string& as) {
    return backup::restore_object(desk->porters, {desk->archive, saved, {}}, {"home", path, as});
  }
  void SetUp() override {
    Files::SetUp();
    desk.emplace(cluster);
  }

  crypto::seeded_random random{1};
  std::optional<backup_desk> desk;
};

TEST_F(LostFiles, AFileKeepsItsInodeAndWhatWasWrittenSince) {
  split_at(128);
  auto bytes = put("a/large", 1'500'000);
  desk->take();
  const auto lost = desk->lose_file("a/large");
  run(client.rename(root, "a", root, "b"));
  run(client.write(run(client.open(run(client.look_up(root, "b")), "large")), 10, "newer"));
  bytes.replace(10, 5, "newer");
  ASSERT_NE(s3("GET", "b/large").status, 200);
  const auto before = desk->inode("b/large");

  EXPECT_EQ(backup::restore_damaged(desk->porters, desk->archive, {lost}).versions, 1U);
  cluster.time().run_for(3s);
  EXPECT_TRUE(s3("GET", "b/large").body == bytes);
  EXPECT_EQ(desk->inode("b/large").DebugString(), before.DebugString());
}

TEST_F(LostFiles, AFileIsFoundInTheBackupAfterAChangeOfClass) {
  const auto bytes = put("file", 100'000);
  desk->take();
  ASSERT_EQ(order_class(cluster, adding_class("two", "copies: 2")).refusal(), "");
  ASSERT_EQ(order_class(cluster, moving_to("home", "two")).refusal(), "");
  cluster.time().run_for(5s);
  ASSERT_EQ(bytes_to_recode(cluster, "home"), 0U);
  backup::restore_damaged(desk->porters, desk->archive, {desk->lose_file("file")});
  cluster.time().run_for(3s);
  EXPECT_TRUE(s3("GET", "file").body == bytes);
}

TEST_F(LostFiles, ABackupNamesThePathAndItsRestoreIsReadOnly) {
  put("a/b/lost", 100'000);
  const auto bytes = put("a/whole", 100'000);
  desk->lose_file("a/b/lost");
  const auto saved = desk->take();
  EXPECT_THAT(desk->porters.told(), ElementsAre(HasSubstr("\"home/a/b/lost\"")));

  EXPECT_TRUE(restore(saved, "a/whole", "again").is_complete());
  EXPECT_EQ(restore(saved, "a", "c").lost, 1U);
  EXPECT_EQ(s3("GET", "c/b/lost").status, 404);
  EXPECT_TRUE(s3("GET", "c/whole").body == bytes);

  EXPECT_EQ(backup::restore_bucket(desk->porters, {desk->archive, saved, {}}, "home", "copy").lost,
            1U);
  EXPECT_TRUE(files::settings_of(desk->bucket("copy")).read_only());
  // The fixture checks that every tree is whole.
  files::Command command;
  command.mutable_remove_objects()->add_all()->set_key("a/b/lost");
  backup::call_files(desk->porters, desk->bucket("copy").id(), command);
  cluster.time().run_for(30s);
}

TEST_F(LostFiles, ADirectoryComesBackWithItsAttributesLinksAndHoles) {
  split_at(128);
  const auto directory = run(client.mkdir(run(client.mkdir(root, "top", 0750)), "dir", 0710));
  const auto sparse = run(client.open(directory, "sparse", {.mode = 0640}));
  run(client.write(sparse, 5, "begin"));
  run(client.write(sparse, 3 << 20, random.bytes(40'000)));
  run(client.write(sparse, (3 << 20) + 7, "patch"));
  run(client.truncate(sparse, 5 << 20));
  run(client.link(sparse, directory, "link"));
  run(client.close(sparse));
  put("top/dir/deep/large", 9'500'000);
  put("top/dir2/other", 10);
  files::Command command;
  command.mutable_set_xattr()->mutable_xattr()->set_name("user.a");
  command.mutable_set_xattr()->mutable_xattr()->set_value("b");
  command.set_inode(desk->inode("top/dir/sparse").number());
  backup::call_files(desk->porters, desk->bucket("home").id(), command);
  command.mutable_create()->set_name("symbolic");
  command.mutable_create()->set_type(files::SYMLINK);
  command.mutable_create()->set_target("sparse");
  command.set_inode(desk->inode("top/dir").number());
  backup::call_files(desk->porters, desk->bucket("home").id(), command);

  const auto seen = [&] {
    std::vector<std::string> all;
    for (const std::string name : {"", "/sparse", "/link", "/symbolic", "/deep/large"}) {
      const auto one = desk->inode("top/dir" + name);
      all.push_back(fmt::format(
          "{} {:o} {} {} {} {} {} {} {}", static_cast<int>(one.type()), one.mode(), one.uid(),
          one.links(), one.size(), one.has_xattrs(), one.mtime().ShortDebugString(),
          desk->inode("top").mode(),
          std::hash<std::string>()(one.type() == files::REGULAR ? s3("GET", "top/dir" + name).body
                                                                : "")));
    }
    return all;
  };
  const auto before = seen();
  const auto saved = desk->take();
  run(client.rename(root, "top", root, "gone"));
  EXPECT_EQ(restore(saved, "/top/dir/", "top/dir").versions, 4U);
  EXPECT_EQ(seen(), before);
  EXPECT_LT(desk->inode("top/dir/sparse").used(), 100'000U);
  EXPECT_EQ(desk->inode("top/dir2").number(), 0U);
  EXPECT_THAT(s3("HEAD", "top/dir/deep/large").headers,
              Contains(testing::Field(&http::header::value, "text/x-saved")));
}

TEST_F(LostFiles, F24_FilesComeBackWithTheirOwnAclsAndInheritNone) {
  const auto top = run(client.mkdir(root, "top"));
  const auto directory = run(client.mkdir(top, "dir"));
  run(client.mkdir(directory, "plain"));
  run(client.close(run(client.open(directory, "bare"))));
  run(nfs::set_acl(client, directory, "A::OWNER@:rwax,A:fd:2000:rwa"));
  run(client.close(run(client.open(directory, "masked", {.mode = 0640}))));
  const auto seen = [&](const std::string& path) {
    std::vector<std::string> all;
    for (const auto* name : {"", "/plain", "/bare", "/masked"}) {
      const auto one = desk->inode(path + name);
      all.push_back(
          fmt::format("{:o} {} {}", one.mode(), one.xattr_bytes(), one.acl().ShortDebugString()));
    }
    return all;
  };
  const auto saved = desk->take();
  run(nfs::set_acl(client, top, "A::OWNER@:rwax,A:fd:3000:rwax"));
  EXPECT_TRUE(restore(saved, "top/dir", "top/again").is_complete());
  EXPECT_EQ(seen("top/again"), seen("top/dir"));
  EXPECT_THAT(seen("top/again").back(), HasSubstr("id: 2000"));
}

TEST_F(LostFiles, ADirectoryWithSeveralLeavesComesBackWhole) {
  constexpr std::uint32_t names = 60;
  auto settings = files::settings_of(desk->bucket("home"));
  settings.set_leaf_entries(8);
  v1::Command command;
  command.mutable_change_bucket()->set_name("home");
  command.mutable_change_bucket()->set_id(desk->bucket("home").id());
  *command.mutable_change_bucket()->add_set() = files::as_setting(settings);
  backup::order(desk->porters, backup::routed(backup::to_partition(0), command), "tuning");
  split_at(128);
  for (std::uint32_t number = 0; number < names; ++number)
    put("wide/" + std::to_string(number), 10);
  const auto is_array = [](const auto& row) {
    return keys::read_tail(row.first)->rest.starts_with(files::rows::array.suffix);
  };
  const auto stored = rows();
  ASSERT_TRUE(std::ranges::any_of(stored.of(files::tables::maps), is_array));

  EXPECT_EQ(restore(desk->take(), "wide", "again").versions, names);
  for (std::uint32_t number = 0; number < names; ++number)
    EXPECT_EQ(s3("GET", "again/" + std::to_string(number)).body,
              s3("GET", "wide/" + std::to_string(number)).body);
}

TEST_F(LostFiles, ANewerFileIsKeptAndARepeatedRestoreWritesNothing) {
  put("dir/changed", 10);
  const auto deleted = put("dir/deep/deleted", 10);
  put("dir/same", 10);
  const auto saved = desk->take();
  const auto newer = put("dir/changed", 20);
  s3("DELETE", "dir/deep/deleted");
  const auto counts = [&](bool only_plan) {
    const auto done = backup::restore_object(
        desk->porters, {desk->archive, saved, {}, {}, only_plan}, {"home", "dir", "dir"});
    return std::vector{done.versions, done.kept, done.unchanged};
  };
  EXPECT_THAT(counts(true), ElementsAre(1, 1, 1));
  EXPECT_EQ(desk->inode("dir/deep").number(), 0U);
  EXPECT_THAT(counts(false), ElementsAre(1, 1, 1));
  EXPECT_THAT(counts(false), ElementsAre(0, 1, 2));
  EXPECT_THAT(desk->porters.told(), Contains(HasSubstr("\"home/dir/changed\" is kept")));
  EXPECT_EQ(s3("GET", "dir/changed").body, newer);
  EXPECT_EQ(s3("GET", "dir/deep/deleted").body, deleted);
  EXPECT_EQ(desk->inode("dir/deep/deleted").links(), 1U);
}

TEST_F(LostFiles, AFileComesBackWithItsS3MetadataWhichCountAsAChange) {
  s3("PUT", "dir/file", "text", {{"x-amz-meta-who", "ann"}});
  const auto saved = desk->take();
  backup::restore_prefix(desk->porters, {desk->archive, saved, {}}, {"home", "dir/", "old-"});
  EXPECT_THAT(s3("HEAD", "old-file").headers,
              Contains(testing::Field(&http::header::value, "ann")));
  EXPECT_EQ(desk->inode("old-").number(), 0U);
  EXPECT_EQ(restore(saved, "dir/file", "old-file").unchanged, 1U);
  s3("PUT", "old-file?tagging=",
     "<Tagging><TagSet><Tag><Key>a</Key><Value>b</Value></Tag></TagSet></Tagging>");
  EXPECT_EQ(restore(saved, "dir/file", "old-file").kept, 1U);
}

TEST_F(LostFiles, AFileReplacesItsSuccessorButNoDirectory) {
  const auto bytes = put("dir/one", 50'000);
  put("dir/two", 10);
  const auto saved = desk->take();
  put("dir/one", 20);
  put("dir/newer", 20);
  s3("DELETE", "dir/two");
  put("dir/two/inside", 10);

  const auto done = backup::restore_prefix(desk->porters, {desk->archive, saved, {}},
                                           {"home", "dir/", "dir/", true});
  EXPECT_EQ(done.left_out, 1U);
  EXPECT_THAT(desk->porters.told(), ElementsAre(HasSubstr("\"home/dir/two\" is left out")));
  EXPECT_TRUE(s3("GET", "dir/one").body == bytes);
  EXPECT_THAT(run(client.list(run(client.look_up(root, "dir")))).names,
              testing::UnorderedElementsAre("one", "two", "newer"));
  EXPECT_EQ(
      backup::restore_prefix(desk->porters, {desk->archive, saved, {}}, {"home", "dir/one", "x/"})
          .left_out,
      1U);
  EXPECT_THROW(restore(saved, "dir/on", "x"), std::runtime_error);
  EXPECT_THROW(restore(saved, "dir/one", "../x"), std::runtime_error);
}

}  // namespace
}  // namespace dunlin::testkit
