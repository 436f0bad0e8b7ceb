// Access control lists, on the gateway and the state machine.
#include "actors/partition/files/rows.hpp"
#include "tests/cluster/topologies.hpp"
#include "tests/files/access/requests.hpp"
#include "tests/files/local_fixture.hpp"
#include "tests/trials/files/acl_model.hpp"

namespace dunlin::testkit {

TEST(AclModel, F24_AclsDecideAsTheRfcSaysInOneAndInSeveralPartitions) {
  for (const auto seed : seeds(12)) {
    SCOPED_TRACE(fmt::format("DUNLIN_SEED={}", seed));
    local_files store(seed % 2 == 0 ? 1 : 3, seed);
    auto client = store.new_client("one");
    acl_model model(client, at_once(client.mkdir(at_once(client.mount("home")), "top")), seed);
    ASSERT_TRUE(at_once(model.begin()));
    for (int step = 0; step < 600; ++step)
      at_once(model.step());
  }
}

class FileAcls : public Nfs {
protected:
  Error set(const nfs::remote_file& of, const std::string& text) {
    return outcome(nfs::set_acl(one, of, text));
  }
  std::string get(const nfs::remote_file& of) { return at_once(nfs::get_acl(one, of)); }
  std::string owners(const nfs::remote_file& of) { return ownership(at_once(one.stat(of))); }
  void become(std::uint32_t id) { one.uid = one.gid = id; }

  Inode stored(const nfs::remote_file& of) {
    Query query;
    query.set_inode(at_once(one.stat(of)).number());
    query.mutable_stat();
    return at_once(call(store, store.bucket_id, query)).inode();
  }

  nfs::remote_file create_with_umask(const nfs::remote_file& in, const std::string& name, Type type,
                                     std::uint32_t mode) {
    auto what = nfs::on(in);
    nfs::write_bitmap(what.add(op::create).u32(type).opaque(name),
                      nfs::bitmap_of({nfs::attr::mode_umask}));
    what.out.opaque(rpc::writer().u32(mode).u32(022).bytes);
    one.minor = 2;
    at_once(one.call(what));
    return at_once(one.look_up(in, name));
  }
};

TEST_F(FileAcls, F24_AFileWithoutAnAclShowsItsModeAndStoresNothing) {
  const auto plain = get(file);
  EXPECT_EQ(plain, "A::OWNER@:rwatTcCy,A::GROUP@:rtcy,A::EVERYONE@:rtcy");
  EXPECT_EQ(set(file, plain + ",A::2000:w"), OK);
  EXPECT_EQ(stored(file).xattr_bytes(), 48u);
  EXPECT_EQ(set(file, plain), OK);
  EXPECT_FALSE(stored(file).has_acl());
  EXPECT_EQ(stored(file).xattr_bytes(), 0u);
  at_once(one.call(changing_mode(file, 0047)));
  EXPECT_EQ(get(file),
            "A::OWNER@:tTcCy,D::OWNER@:rwax,A::GROUP@:rtcy,D::GROUP@:wax,A::EVERYONE@:rwaxtcy");
}

TEST_F(FileAcls, F24_AModeLimitsNamedEntriesUntilItIsWidenedAgain) {
  set(file, "A::OWNER@:rwa,A::2000:rwa");
  EXPECT_EQ(owners(file), "1000:1000 660");
  const auto writes_after = [&](std::uint32_t mode) {
    become(1000);
    at_once(one.call(changing_mode(file, mode)));
    become(2000);
    return outcome(one.write({file.handle}, 0, "x"));
  };
  EXPECT_EQ(writes_after(0), ERR_ACCESS);
  EXPECT_EQ(writes_after(0606), ERR_ACCESS);
  EXPECT_EQ(writes_after(0660), OK);
}

TEST_F(FileAcls, F24_InheritedEntriesReplaceTheUmask) {
  const auto team = at_once(one.mkdir(root, "team"));
  EXPECT_EQ(owners(create_with_umask(team, "before", FIFO, 0666)), "1000:1000 644");
  set(team, "A::OWNER@:rwax,A:fd:2000:rwax");
  const auto made = create_with_umask(team, "after", FIFO, 0666);
  EXPECT_EQ(owners(made), "1000:1000 660");
  EXPECT_THAT(get(made), testing::HasSubstr(",A::2000:rwa,"));
  EXPECT_THAT(get(create_with_umask(team, "private", FIFO, 0600)),
              testing::HasSubstr(",A::2000:,"));
  EXPECT_THAT(get(create_with_umask(team, "below", DIRECTORY, 0777)),
              testing::HasSubstr(",A:fd:2000:rwax,"));

  set(team, "A::OWNER@:rwax,A:f:GROUP@:rwa,D:f:EVERYONE@:wa,A:f:2000:rwa");
  const auto ordered = create_with_umask(team, "ordered", FIFO, 0666);
  EXPECT_EQ(owners(ordered), "1000:1000 660");
  EXPECT_THAT(get(ordered), testing::HasSubstr(",A::2000:r,"));
}

TEST_F(FileAcls, F24_ProgramsThatCopyAModeKeepTheRightsOfATeam) {
  const auto team = at_once(one.mkdir(root, "team"));
  set(team, "A::OWNER@:rwax,A:fdg:3000:rwax");
  const auto original = create_with_umask(team, "original", FIFO, 0666);
  const auto rights = get(original);
  const auto mode = at_once(one.stat(original)).mode();
  EXPECT_THAT(rights, testing::HasSubstr(",A:g:3000:rwa,A::GROUP@:tcy,"));

  // As `sed -i` and `cp -a` do it.
  const auto copy = create_with_umask(team, "copy", FIFO, 0600);
  at_once(one.call(changing_mode(copy, mode)));
  EXPECT_EQ(get(copy), rights);

  at_once(one.call(changing_mode(original, mode | 0110U)));
  EXPECT_THAT(get(original), testing::HasSubstr(",A:g:3000:rwax,A::GROUP@:tcy,"));
  at_once(one.call(changing_mode(original, 0666)));
  at_once(one.call(changing_mode(original, mode)));
  EXPECT_EQ(get(original), rights);
  at_once(one.call(changing_mode(original, 0600)));
  EXPECT_THAT(get(original), testing::HasSubstr(",A:g:3000:,"));
}

TEST_F(FileAcls, F24_AnAclDoesNotGrowWhenItIsReadAndStoredAgain) {
  set(file, "A::OWNER@:rwa,A::2000:rwax,A:g:3000:r");
  const auto round = [&] {
    for (const auto mode : {0755U, 0705U}) {
      at_once(one.call(changing_mode(file, mode)));
      EXPECT_EQ(set(file, get(file)), OK);
    }
    return get(file);
  };
  const auto first = round();
  EXPECT_EQ(round(), first);
}

TEST_F(FileAcls, F24_ANamedEntryMakesNoProgramOfTheFilesGroup) {
  at_once(one.call(changing_mode(file, 02600)));
  set(file, "A::OWNER@:rwa,A::2000:rwax");
  EXPECT_EQ(owners(file), "1000:1000 670");
}

TEST_F(FileAcls, F24_AnExclusiveCreateInheritsOnceItsModeIsSet) {
  const auto team = at_once(one.mkdir(root, "team"));
  set(team, "A::OWNER@:rwax,A:f:2000:r");
  const nfs::remote_file made{at_once(one.open(team, "made", {nfs::exclusive})).handle};
  become(2000);
  EXPECT_EQ(outcome(one.read(made, 0, 1)), ERR_ACCESS);
  become(1000);
  at_once(one.call(changing_mode(made, 0640)));
  become(2000);
  EXPECT_EQ(outcome(one.read(made, 0, 1)), OK);
}

TEST_F(FileAcls, F24_DelegatedRightsGiveNoWayToBecomeTheOwnerOfOthers) {
  set(file, "A::OWNER@:rwa,A::2000:CoT,A::3000:rwa");
  become(3000);
  EXPECT_EQ(outcome(one.call(changing_owner(file, "3000"))), ERR_PERM);
  const auto touching =
      setting(file, nfs::attr::time_modify_set, rpc::writer().u32(1).u64(1).u32(0));
  EXPECT_EQ(outcome(one.call(touching)), ERR_PERM);
  become(2000);
  EXPECT_EQ(outcome(one.call(touching)), OK);
  at_once(one.call(changing_mode(file, 06775)));
  EXPECT_EQ(owners(file), "1000:1000 775");
  EXPECT_EQ(outcome(one.call(changing_owner(file, "3000"))), ERR_PERM);
  EXPECT_EQ(outcome(one.call(changing_owner(file, "2000"))), OK);
}

TEST_F(FileAcls, F24_AModeWithoutWritingEndsTheControlOfOthers) {
  set(file, "A::OWNER@:rwa,A::2000:rwaCo,A::EVERYONE@:C");
  at_once(one.call(changing_mode(file, 0600)));
  become(2000);
  EXPECT_EQ(outcome(one.call(changing_mode(file, 0660))), ERR_PERM);
  EXPECT_EQ(outcome(one.call(changing_owner(file, "2000"))), ERR_PERM);
}

TEST_F(FileAcls, F24_AnAclMakesNoProgramOfAForeignGroup) {
  at_once(one.call(changing_mode(file, 02644)));
  set(file, "A::OWNER@:rwa,A::GROUP@:r");
  EXPECT_EQ(owners(file), "1000:1000 2640");
  one.gid = 2000;
  set(file, "A::OWNER@:rwa,A::GROUP@:rx");
  EXPECT_EQ(owners(file), "1000:1000 650");
}

TEST_F(FileAcls, F24_RenamesAndTheStickyBitObeyAcls) {
  const auto shared = at_once(one.mkdir(root, "shared", 01777));
  const auto drop = at_once(one.mkdir(root, "drop"));
  const auto kept = at_once(one.mkdir(shared, "kept", 0777));
  at_once(one.link(file, shared, "name"));
  set(shared, get(shared) + ",A::3000:D");
  set(drop, "A::OWNER@:rwax,A::EVERYONE@:wx");
  become(2000);
  EXPECT_EQ(outcome(one.rename(shared, "name", drop, "name")), ERR_PERM);
  become(3000);
  EXPECT_EQ(outcome(one.rename(shared, "kept", drop, "kept")), ERR_ACCESS);
  EXPECT_EQ(outcome(one.rename(shared, "name", drop, "name")), OK);
  become(1000);
  set(file, "D::EVERYONE@:d");
  become(3000);
  EXPECT_EQ(outcome(one.rename(shared, "kept", shared, "moved")), OK);
  EXPECT_EQ(outcome(one.remove(drop, "name")), ERR_ACCESS);
  EXPECT_EQ(outcome(one.list(kept)), OK);
}

TEST_F(FileAcls, F24_BadAclsAreRefusedAndChangeNothing) {
  const auto before = get(file);
  std::string longest = "A::1:r";
  for (int entry = 1; entry < acl_entries_max; ++entry)
    longest += ",A::1:r";
  const std::pair<std::string, Error> cases[]{{"U:S:1:r", ERR_ATTRNOTSUPP},
                                              {"A:S:1:r", ERR_ATTRNOTSUPP},
                                              {"A:d:1:r", ERR_ATTRNOTSUPP},
                                              {"A:i:1:r", ERR_ATTRNOTSUPP},
                                              {"A:::r", ERR_INVAL},
                                              {"A::ANYBODY@:r", ERR_BADOWNER},
                                              {"A::4294967296:r", ERR_BADOWNER},
                                              {longest + ",A::1:r", ERR_NOSPC}};
  for (const auto& bad : cases)
    EXPECT_EQ(set(file, bad.first), bad.second) << bad.first;
  EXPECT_EQ(outcome(one.call(setting(file, nfs::attr::acl, rpc::writer().u32(UINT32_MAX)))),
            ERR_BADXDR);
  EXPECT_EQ(get(file), before);
  EXPECT_EQ(set(file, longest), OK);
  EXPECT_EQ(set(file, ""), OK);
  EXPECT_EQ(owners(file) + get(file), "1000:1000 0");
}

TEST_F(FileAcls, F24_AclsCountInTheQuota) {
  at_once(one.write(file, 0, std::string(80, 'x')));
  v1::Command limit;
  limit.mutable_set_quota()->set_bucket_id(store.bucket_id);
  limit.mutable_set_quota()->mutable_limits()->set_bytes(100);
  store.apply(cluster_io::to_bucket(store.bucket_id), limit);
  EXPECT_EQ(set(file, "A::1:r,A::2:r"), ERR_DQUOT);
  EXPECT_EQ(set(file, "A::1:r"), OK);
}

TEST_F(FileAcls, F24_AListingOfLargeAclsComesInBoundedPages) {
  const auto team = at_once(one.mkdir(root, "team"));
  std::string text = "A::OWNER@:rwax";
  for (int entry = 1; entry < acl_entries_max; ++entry)
    text += fmt::format(",A:d:{}:r", entry);
  set(team, text);
  for (int number = 0; number < 100; ++number)
    at_once(one.mkdir(team, std::to_string(number)));
  const auto first = at_once(one.list(team));
  EXPECT_EQ(first.names.size(), 65u);
  EXPECT_EQ(at_once(one.list(team, first.cookie)).names.size(), 35u);
}

}  // namespace dunlin::testkit
