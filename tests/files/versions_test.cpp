// What NFSv4.0 and NFSv4.2 add, and the optimizer's rules.
#include "actors/file_manager/janitor.hpp"
#include "runtime/files/optimizer.hpp"
#include "tests/files/local_fixture.hpp"

namespace dunlin::testkit {

class MinorZero : public Nfs {
protected:
  void SetUp() override {
    old.minor = 0;
    nfs::request identify, confirm;
    identify.add(op::setclientid).u64(1).opaque("old").u32(0).opaque("tcp").opaque("").u32(0);
    auto got = at_once(old.call_without_session(identify));
    id = got.next().u64();
    confirm.add(op::setclientid_confirm).u64(id).u64(got.in.u64());
    at_once(old.call_without_session(confirm));
  }

  /// Returns the stateid with which the second result begins.
  std::string state_from(const nfs::request& what) {
    auto got = at_once(old.call_without_session(what));
    got.next();
    return std::string(got.next().fixed(16));
  }

  std::string lock_file() {
    auto open = nfs::on(root), lock = nfs::on(file);
    open.add(op::open)
        .u32(0)
        .u32(share_write)
        .u32(0)
        .u64(id)
        .opaque("opens")
        .flag(false)
        .u32(nfs::claim_name)
        .opaque("file");
    auto confirm = nfs::on(file);
    confirm.add(op::open_confirm).fixed(state_from(open)).u32(1);
    lock.add(op::lock)
        .u32(nfs::write_lock)
        .flag(false)
        .u64(0)
        .u64(1)
        .flag(true)
        .u32(2)
        .fixed(state_from(confirm))
        .u32(0)
        .u64(id)
        .opaque("locks");
    return state_from(lock);
  }

  nfs::client old = store.new_client("old");
  std::uint64_t id = 0;
};

TEST_F(MinorZero, ARepeatThroughAnotherNodeAndPortRunsOnce) {
  auto remove = nfs::on(root);
  remove.add(op::remove).opaque("file");
  at_once(old.call_without_session(remove));
  const auto call = store.last_call;
  at_once(one.open(root, "file"));
  store.node = "a2";
  store.peer = "127.0.0.1:701";
  EXPECT_EQ(rpc::reader(store.serve(call).substr(24)).u32(), OK);
  EXPECT_EQ(outcome(old.call_without_session(remove)), OK) << "the repeat has removed the new file";
  EXPECT_EQ(outcome(old.call_without_session(remove)), ERR_NOENT);
}

TEST_F(MinorZero, ALockLastsAsLongAsItsClientRenews) {
  lock_file();
  jobs::progress cleaning;
  janitor cleaner(15s, *store.counts);
  nfs::request renew;
  renew.add(op::renew).u64(id);
  for (const auto renews : {true, false}) {
    for (int round = 0; round < 12; ++round, store.now += 15s) {
      if (renews) at_once(old.call_without_session(renew));
      at_once(one.renew());
      at_once(cleaner.run_round(store, cleaning));
    }
    EXPECT_EQ(outcome(one.lock(file, 0, 1)), renews ? ERR_DENIED : OK);
  }
  EXPECT_EQ(outcome(old.call_without_session(renew)), ERR_EXPIRED);
}

TEST_F(MinorZero, ALockOwnerIsReleasedOnlyWithoutLocks) {
  nfs::request release, unlock = nfs::on(file);
  release.add(op::release_lockowner).u64(id).opaque("locks");
  unlock.add(op::locku).u32(nfs::write_lock).u32(1).fixed(lock_file()).u64(0).u64(1);
  EXPECT_EQ(outcome(old.call_without_session(release)), ERR_LOCKS_HELD);
  auto next_unlock = nfs::on(file);
  next_unlock.add(op::locku).u32(nfs::write_lock).u32(2).fixed(state_from(unlock)).u64(0).u64(1);
  EXPECT_EQ(outcome(old.call_without_session(release)), OK);
  EXPECT_EQ(outcome(old.call_without_session(next_unlock)), ERR_BAD_STATEID);
  EXPECT_EQ(outcome(one.call(release)), ERR_NOTSUPP);
}

TEST_F(Nfs, HolesAndWritesMatchAByteArray) {
  constexpr std::size_t span = 6000, start = cell_bytes - span / 2;
  const auto punch = [&](std::uint64_t offset, std::uint64_t length) {
    auto what = nfs::on(file);
    what.add(op::deallocate).fixed(file.state).u64(offset).u64(length);
    return outcome(one.call(what));
  };
  EXPECT_EQ(punch(0, 1), ERR_OP_ILLEGAL);
  one.minor = 2;
  crypto::seeded_random random(1);
  std::string expected = random.bytes(span);
  at_once(one.write(file, start, expected));
  for (int step = 0; step < 400; ++step) {
    const auto length = 1 + random.next() % 200, offset = random.next() % (span - length);
    expected.replace(offset, length,
                     step % 2 == 0 ? random.bytes(length) : std::string(length, '\0'));
    ASSERT_EQ(step % 2 == 0
                  ? outcome(one.write(file, start + offset, expected.substr(offset, length)))
                  : punch(start + offset, length),
              OK);
    ASSERT_TRUE(at_once(one.read(file, start, span)) == expected) << step;
  }
  for (std::uint64_t cell = 0; cell < 1500; ++cell)
    at_once(one.write(file, cell * cell_bytes, "x"));
  EXPECT_EQ(punch(1, file_bytes_max), OK);
  EXPECT_EQ(at_once(one.stat(file)).used(), 1u);
}

TEST_F(Nfs, AllocationGrowsAFileAndNeverChangesItsBytes) {
  one.minor = 2;
  const auto allocate = [&](const nfs::remote_file& in, std::uint64_t offset,
                            std::uint64_t length) {
    auto what = nfs::on(in);
    what.add(op::allocate).fixed(in.state).u64(offset).u64(length);
    return outcome(one.call(what));
  };
  at_once(one.write(file, 0, "bytes"));
  const auto before = at_once(one.stat(file)).change();
  EXPECT_EQ(allocate(file, 1, 2), OK);
  EXPECT_EQ(at_once(one.stat(file)).change(), before);
  EXPECT_EQ(allocate(file, 3, 4), OK);
  EXPECT_EQ(at_once(one.read(file, 0, 99)), std::string("bytes\0\0", 7));
  EXPECT_EQ(allocate(file, 0, 0), ERR_INVAL);
  EXPECT_EQ(allocate(file, file_bytes_max, 1), ERR_FBIG);
  const auto read_only = at_once(one.open(root, "other", {.access = share_read, .mode = 0644}));
  EXPECT_EQ(allocate(read_only, 0, 1), ERR_OPENMODE);
}

TEST_F(Nfs, OpeningAFifoTellsTheClientToLookItUp) {
  auto making = nfs::on(root);
  making.add(op::create).u32(FIFO).opaque("pipe").u32(0).u32(0);
  at_once(one.call(making));
  EXPECT_EQ(outcome(one.open(root, "pipe")), ERR_SYMLINK);
}

TEST_F(Nfs, AHandleDoesNotPassTheSecurityOfItsExport) {
  FileSettings settings;
  settings.add_clients("127.0.0.1");
  settings.add_security("krb5p");
  store.set_export(settings);
  EXPECT_EQ(outcome(one.stat(file)), ERR_WRONGSEC);
  auto asking = nfs::on(root);
  asking.add(op::secinfo_no_name).u32(0);
  EXPECT_EQ(outcome(one.call(asking)), OK);
  asking.add(op::getfh);
  EXPECT_EQ(outcome(one.call(asking)), ERR_NOFILEHANDLE);
}

TEST(Optimizer, F22_EachKindOfSettingFollowsItsMeasurement) {
  FileSettings settings;
  Usage used;
  const auto proposed = [&] {
    std::string all;
    for (const auto& one : optimize(settings, used))
      all += fmt::format("{}={} ", one.setting(), one.value());
    return all;
  };
  used.set_reads(1000);
  used.set_large_reads(1000);
  used.set_read_file_mib(100'000);
  used.set_creations(1000);
  EXPECT_EQ(proposed(), "");
  used.set_slow_reads(200);
  EXPECT_EQ(proposed(), "stripes=4 congestion-threshold=2 ");
  used.set_read_pieces(20'000);
  used.set_chained_creations(700);
  EXPECT_EQ(proposed(), "patches=8 leaf-entries=65536 ");
  EXPECT_EQ(proposed(), "");

  // The changes have cured their symptoms, but the load is the same.
  used.set_reads(10'000);
  used.clear_slow_reads();
  used.clear_chained_creations();
  EXPECT_EQ(proposed(), "");

  const auto tuned = settings;
  used.Clear();
  used.set_reads(10'000);
  EXPECT_EQ(proposed(), "stripes=0 leaf-entries=0 congestion-threshold=0 ");
  EXPECT_EQ(settings.ShortDebugString(), "patches: 8");

  settings = tuned;
  keep_chosen(settings, tuned);
  EXPECT_EQ(proposed(), "");
}

}  // namespace dunlin::testkit
