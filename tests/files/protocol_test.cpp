// Sessions, exports and malformed requests.
#include "runtime/rpc/records.hpp"
#include "tests/files/local_fixture.hpp"

namespace dunlin::testkit {

namespace {

/// The status follows the six words of the RPC header.
Error status_in(const std::string& reply) {
  return static_cast<Error>(rpc::reader(std::string_view(reply).substr(24)).u32());
}

/// Changes a word of a lone SEQUENCE, counted from its end.
std::string with_word(const std::string& call, std::size_t from_end, std::uint32_t value) {
  rpc::writer changed{call};
  changed.set_u32(call.size() - 4 * from_end, value);
  return changed.bytes;
}

}  // namespace

TEST_F(Nfs, F18_ARepeatGetsTheSameReplyFromAnyNode) {
  at_once(one.mkdir(root, "once"));
  const auto commands = store.commands;
  const auto kept = store.serve(store.last_call);
  EXPECT_EQ(store.commands, commands);
  EXPECT_EQ(status_in(kept), OK);
  store.node = "a2";
  EXPECT_EQ(store.serve(store.last_call), kept);
  EXPECT_EQ(outcome(one.mkdir(root, "once")), ERR_EXIST);
  store.node = "a1";
  EXPECT_EQ(outcome(one.write(file, 0, "back")), OK);
}

TEST_F(Nfs, SequencesAndSlotsAreChecked) {
  at_once(one.renew());
  EXPECT_EQ(status_in(store.serve(with_word(store.last_call, 4, 1))), ERR_SEQ_MISORDERED);
  EXPECT_EQ(status_in(store.serve(with_word(store.last_call, 4, 99))), ERR_SEQ_MISORDERED);
  EXPECT_EQ(status_in(store.serve(with_word(store.last_call, 3, slots_max))), ERR_BADSLOT);
  EXPECT_EQ(status_in(store.serve(with_word(store.last_call, 5, 7))), ERR_BADSESSION);
  EXPECT_EQ(status_in(store.serve(with_word(store.last_call, 10, UINT32_MAX))), ERR_TOO_MANY_OPS);
  EXPECT_EQ(status_in(store.serve(with_word(store.last_call, 11, 3))), ERR_MINOR_VERS_MISMATCH);
  EXPECT_EQ(outcome(one.call_without_session(nfs::on(root))), ERR_OP_NOT_IN_SESSION);
  at_once(one.unmount());
  EXPECT_EQ(outcome(one.renew()), ERR_BADSESSION);
}

TEST_F(Nfs, F12_RenewalsShareOneCommand) {
  auto other = mounted("other");
  const auto before = store.commands;
  for (int round = 0; round < 10; ++round) {
    store.now += 10s;
    at_once(one.renew());
    at_once(other.renew());
    at_once(nfs::renew_leases(store.gateway(), store));
  }
  EXPECT_EQ(store.commands, before + 10);
}

TEST_F(Nfs, AnOpenNeedsReclaimCompleteThroughAnyNode) {
  // This client's RECLAIM_COMPLETE turns into a bare SEQUENCE.
  nfs::client hasty(
      [&](const std::string& call, const auto& done) {
        const auto reclaims = call.ends_with(rpc::writer().u32(op::reclaim_complete).u32(0).bytes);
        done(store.serve(reclaims ? with_word(call, 12, 1) : call));
      },
      "hasty");
  EXPECT_EQ(outcome(hasty.open(at_once(hasty.mount("home")), "file")), ERR_GRACE);
  store.node = "a2";
  EXPECT_EQ(outcome(one.open(root, "file")), OK);
}

TEST_F(Nfs, AClientHasAtMostSixteenSessions) {
  for (int i = 1; i < 16; ++i)
    mounted("one");
  EXPECT_EQ(outcome(store.new_client("one").mount("home")), ERR_NOSPC);
}

TEST_F(Nfs, ASilentClusterClosesTheConnection) {
  at_once(one.stat(root));
  store.has_leaders = false;
  store.node = "a2";
  EXPECT_EQ(store.serve(store.last_call), "");
}

TEST_F(Nfs, AWriteThatIsRepeatedThroughAnOutageStoresItsPagesOnce) {
  const std::string bytes(5000, 'x');
  store.has_leaders = false;
  EXPECT_THROW(at_once(one.write(file, 0, bytes)), rpc::bad_xdr);  // the reply is empty
  EXPECT_EQ(store.serve(store.last_call), "");
  EXPECT_EQ(store.written_segments(), 1u);
  store.has_leaders = true;
  EXPECT_EQ(status_in(store.serve(store.last_call)), OK);
  EXPECT_EQ(at_once(one.read(file, 0, 9000)), bytes);
}

TEST_F(Nfs, AWriteAfterAPauseCommitsOnceAndStoresNoPagesInAnOutage) {
  const std::string bytes(5000, 'x');
  at_once(one.write(file, 0, bytes));
  store.pass(std::chrono::seconds(2));
  const auto commands = store.commands;
  at_once(one.write(file, 0, bytes));
  EXPECT_EQ(store.commands, commands + 1);

  store.pass(std::chrono::seconds(2));
  store.has_leaders = false;
  EXPECT_THROW(at_once(one.write(file, 0, bytes)), rpc::bad_xdr);
  EXPECT_EQ(store.written_segments(), 2u);
}

TEST_F(Nfs, ExportsDecideWhoReadsAndWrites) {
  one.uid = 0;
  EXPECT_EQ(at_once(one.stat(at_once(one.mkdir(root, "squashed")))).uid(), 65'534u);
  FileSettings settings;
  settings.add_clients("127.0.0.0/24");
  settings.set_trust_root(true);
  store.set_export(settings);
  EXPECT_EQ(at_once(one.stat(at_once(one.mkdir(root, "trusted")))).uid(), 0u);

  settings.set_read_only(true);
  store.set_export(settings);
  EXPECT_EQ(outcome(one.read(file, 0, 1)), OK);
  for (const auto refused : {outcome(one.write(file, 0, "x")), outcome(one.truncate(file, 0)),
                             outcome(one.mkdir(root, "x")), outcome(one.open(root, "x")),
                             outcome(one.remove(root, "file")), outcome(one.link(file, root, "x")),
                             outcome(one.rename(root, "file", root, "x"))})
    EXPECT_EQ(refused, ERR_ROFS);

  store.peer = "127.0.1.1:700";
  EXPECT_EQ(outcome(one.read(file, 0, 1)), ERR_ACCESS);
  EXPECT_EQ(outcome(store.new_client("stranger").mount("home")), ERR_ACCESS);
}

TEST_F(Nfs, MalformedOperationsGetTheProtocolsErrors) {
  const auto send = [&](std::uint32_t code, const rpc::writer& arguments = {}) {
    auto what = nfs::on(file);
    what.add(code).fixed(arguments.bytes);
    return outcome(one.call(what));
  };
  EXPECT_EQ(send(op::lookup, rpc::writer().u32(UINT32_MAX)), ERR_BADXDR);
  EXPECT_EQ(send(op::getattr, rpc::writer().u32(UINT32_MAX)), ERR_BADXDR);
  EXPECT_EQ(send(op::write), ERR_BADXDR);
  EXPECT_EQ(send(op::putfh, rpc::writer().opaque("abc")), ERR_BADHANDLE);
  EXPECT_EQ(send(op::restorefh), ERR_NOFILEHANDLE);
  EXPECT_EQ(send(op::sequence), ERR_SEQUENCE_POS);
  EXPECT_EQ(send(19), ERR_NOTSUPP);
  EXPECT_EQ(send(59), ERR_OP_ILLEGAL);
}

TEST_F(Nfs, StatesAreTestedDowngradedAndFreed) {
  const auto locked = at_once(one.lock(file, 0, 1));
  nfs::request free, test;
  free.add(op::free_stateid).fixed(locked.state);
  test.add(op::test_stateid).u32(2).fixed(file.state).fixed(locked.state);
  EXPECT_EQ(outcome(one.call(free)), ERR_LOCKS_HELD);
  at_once(one.unlock(locked, 0, 1));
  EXPECT_EQ(outcome(one.call(free)), OK);
  EXPECT_EQ(at_once(one.call(test)).next().fixed(12),
            rpc::writer().u32(2).u32(OK).u32(ERR_BAD_STATEID).bytes);

  auto downgrade = nfs::on(file);
  downgrade.add(op::open_downgrade)
      .u32(1)
      .fixed(file.state.substr(4))
      .u32(0)
      .u32(share_read)
      .u32(0);
  EXPECT_EQ(outcome(one.call(downgrade)), OK);
  EXPECT_EQ(outcome(one.call(downgrade)), ERR_OLD_STATEID);
  EXPECT_EQ(outcome(one.write(file, 0, "x")), ERR_OPENMODE);
}

TEST_F(Nfs, VerifyComparesTheAttributesOfTheParent) {
  const auto directory = at_once(one.mkdir(root, "directory"));
  const auto compare = [&](std::uint32_t code, std::uint64_t number) {
    auto what = nfs::on(directory);
    what.add(op::lookupp);
    nfs::write_bitmap(what.add(code), nfs::bitmap_of({nfs::attr::fileid}));
    what.out.u32(8).u64(number);
    return outcome(one.call(what));
  };
  EXPECT_EQ(compare(op::verify, root_inode), OK);
  EXPECT_EQ(compare(op::verify, 2), ERR_NOT_SAME);
  EXPECT_EQ(compare(op::nverify, root_inode), ERR_SAME);
}

TEST_F(Nfs, TheServerKnowsTheSizeOfAReadBeforeItRuns) {
  EXPECT_EQ(nfs::bytes_to_read(store.last_call), 0u);
  at_once(one.read(file, 0, 4711));
  EXPECT_EQ(nfs::bytes_to_read(store.last_call), 4711u);
}

TEST_F(Nfs, ACallWaitsUntilTheNodeHasTheClustersSettings) {
  const auto known_from = store.now + 3s;
  store.gateway().options.has_settings = [&] { return store.now >= known_from; };
  store.before_call = [&] { EXPECT_GE(store.now, known_from); };
  EXPECT_EQ(outcome(one.write(file, 0, "late")), OK);

  store.gateway().options.has_settings = [] { return false; };
  EXPECT_EQ(store.serve(store.last_call), "") << "the connection is closed";
}

TEST(RpcRecords, FragmentsAreJoinedAndBounded) {
  const auto stream = rpc::writer().opaque("abcd").opaque("").bytes + rpc::mark_of(2) + "ef";
  rpc::record_scanner scanner;
  std::string record;
  for (std::size_t i = 0; i < stream.size(); ++i) {
    auto byte = std::string_view(stream).substr(i, 1);
    EXPECT_EQ(scanner.scan(byte, &record), i + 1 == stream.size());
  }
  EXPECT_EQ(record, "abcdef");
  EXPECT_FALSE(scanner.met_oversized());
  const std::string empty_fragments(rpc::record_bytes_max + 4, '\0');
  std::string_view rest = empty_fragments;
  scanner.scan(rest);
  EXPECT_TRUE(scanner.met_oversized());
}

}  // namespace dunlin::testkit
