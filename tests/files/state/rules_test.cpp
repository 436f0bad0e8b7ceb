// Reclaims, times, and small rules of RFC 8881.
#include "tests/files/access/requests.hpp"
#include "tests/files/local_fixture.hpp"

#include <set>

namespace dunlin::testkit {

class NfsRules : public Nfs {
protected:
  using time = std::pair<std::uint64_t, std::uint32_t>;

  time time_of(const nfs::remote_file& of, std::uint32_t attribute) {
    auto what = nfs::on(of);
    nfs::write_bitmap(what.add(op::getattr), nfs::bitmap_of({attribute}));
    auto got = at_once(one.call(what));
    got.next();
    EXPECT_TRUE(nfs::read_bitmap(got.next())[attribute]);
    rpc::reader value(got.in.opaque());
    const auto seconds = value.u64();
    return {seconds, value.u32()};
  }

  static nfs::request open_reclaim(const nfs::remote_file& of, std::uint32_t deny = 0) {
    auto what = nfs::on(of);
    what.add(op::open).u32(0).u32(share_read).u32(deny).u64(0).opaque("1000").flag(false);
    what.out.u32(nfs::claim_previous).u32(nfs::no_delegation);
    return what;
  }

  nfs::request lock_reclaim(std::uint64_t offset, std::uint64_t length) const {
    auto what = nfs::on(file);
    what.add(op::lock).u32(nfs::write_lock).flag(true).u64(offset).u64(length);
    what.out.flag(true).u32(0).fixed(file.state).u32(0).u64(0).opaque("locks");
    return what;
  }

  /// Returns the stateid of the result after PUTFH, without its seqid.
  std::string state_from(const nfs::request& what) {
    auto got = at_once(one.call(what));
    got.next();
    return std::string(got.next().fixed(16).substr(4));
  }
};

TEST_F(NfsRules, F12_AReclaimGetsOnlyWhatItsClientStillHolds) {
  const auto locked = at_once(one.lock(file, 10, 10));
  store.node = "a2";
  EXPECT_EQ(state_from(open_reclaim(file)), file.state.substr(4));
  EXPECT_EQ(state_from(lock_reclaim(12, 8)), locked.state.substr(4));
  EXPECT_EQ(outcome(one.call(lock_reclaim(12, 9))), ERR_NO_GRACE);
  EXPECT_EQ(outcome(one.call(open_reclaim(file, share_write))), ERR_NO_GRACE);
  EXPECT_EQ(outcome(mounted("other").call(open_reclaim(file))), ERR_NO_GRACE);
  at_once(one.unlock(locked, 10, 10));
  EXPECT_EQ(outcome(one.call(lock_reclaim(12, 8))), ERR_NO_GRACE);
}

TEST_F(NfsRules, F16_AStateidGivesAnotherUserNothing) {
  one.uid = one.gid = 2000;
  EXPECT_EQ(outcome(one.write(file, 0, "x")), ERR_ACCESS);
  EXPECT_EQ(outcome(one.read(file, 0, 1)), OK);
  one.uid = 1000;
  at_once(one.call(changing_mode(file, 0)));
  EXPECT_EQ(outcome(one.write(file, 0, "x")), OK);
  one.uid = 2000;
  EXPECT_EQ(outcome(one.read(file, 0, 1)), ERR_ACCESS);
}

TEST_F(NfsRules, F16_AModeHasTwelveBits) {
  EXPECT_EQ(outcome(one.call(changing_mode(file, 010'644))), ERR_INVAL);
  EXPECT_EQ(outcome(one.mkdir(root, "directory", 040'755)), ERR_INVAL);
  EXPECT_EQ(outcome(one.call(changing_mode(file, 07777))), OK);
}

TEST_F(NfsRules, F16_AClientMustKeepToItsMinorVersionAndTakeSomeCallback) {
  constexpr std::uint32_t supports_fences = 4;
  nfs::request identify;
  identify.add(op::exchange_id).u64(1).opaque("new").u32(supports_fences).u32(0).u32(0);
  one.minor = 1;
  EXPECT_EQ(outcome(one.call_without_session(identify)), ERR_INVAL);
  one.minor = 2;
  auto got = at_once(one.call_without_session(identify));
  const auto id = got.next().u64();
  const auto sequence = got.in.u32();
  const auto create_with = [&](std::uint32_t callback_bytes) {
    nfs::request create;
    create.add(op::create_session).u64(id).u32(sequence).u32(nfs::with_back_channel);
    for (const auto bytes : {4096U, callback_bytes})
      create.out.u32(0).u32(bytes).u32(bytes).u32(0).u32(8).u32(8).u32(0);
    create.out.u32(0).u32(0);
    return outcome(one.call_without_session(create));
  };
  EXPECT_EQ(create_with(10), ERR_TOOSMALL);
  EXPECT_EQ(create_with(4096), OK);
}

TEST_F(NfsRules, F16_AFileKeepsItsBirthTimeUntilItsOwnerSetsAnother) {
  const auto birth = time_of(file, nfs::attr::time_create);
  EXPECT_EQ(birth, time_of(file, nfs::attr::time_modify));
  store.pass(5s);
  at_once(one.write(file, 0, "x"));
  at_once(one.rename(root, "file", root, "renamed"));
  EXPECT_EQ(time_of(file, nfs::attr::time_create), birth);
  const auto change = setting(file, nfs::attr::time_create, rpc::writer().u64(7).u32(8));
  one.uid = 2000;
  EXPECT_EQ(outcome(one.call(change)), ERR_PERM);
  one.uid = 1000;
  at_once(one.call(change));
  EXPECT_EQ(time_of(file, nfs::attr::time_create), time(7, 8));
}

TEST_F(NfsRules, F16_ChangesInOneMillisecondHaveDifferentTimes) {
  std::set<time> changed, modified, of_directory;
  for (int number = 0; number < 5; ++number) {
    at_once(one.write(file, 0, "x"));
    at_once(one.mkdir(root, std::to_string(number)));
    changed.insert(time_of(file, nfs::attr::time_metadata));
    modified.insert(time_of(file, nfs::attr::time_modify));
    of_directory.insert(time_of(root, nfs::attr::time_modify));
  }
  EXPECT_EQ(changed.begin()->second / 1'000'000, changed.rbegin()->second / 1'000'000);
  for (const auto& all : {changed, modified, of_directory})
    EXPECT_EQ(all.size(), 5U);
}

}  // namespace dunlin::testkit
