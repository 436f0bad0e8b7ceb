// The sequence numbers, confirmations and client ids of NFSv4.0 (RFC 7530, 9.1 and 16.33).
#include "tests/files/local_fixture.hpp"

namespace dunlin::testkit {

class Owners : public Nfs {
protected:
  struct registration {
    std::uint64_t id = 0, confirmation = 0;
  };
  /// The status, and the bytes of the results after PUTFH.
  struct answer {
    Error status = OK;
    std::string results;

    std::string state() const { return results.substr(8, 16); }
    bool asks_for_confirmation() const { return (rpc::reader(results.substr(44)).u32() & 2U) != 0; }
    bool operator==(const answer&) const = default;
  };

  void SetUp() override {
    old.minor = 0;
    const auto made = set_client("old", 1);
    id = made.id;
    ASSERT_EQ(confirm_client(made), OK);
  }

  registration set_client(const std::string& name, std::uint64_t boot) {
    nfs::request what;
    what.add(op::setclientid).u64(boot).opaque(name).u32(0).opaque("tcp").opaque("").u32(0);
    auto got = at_once(old.call_without_session(what));
    return {got.next().u64(), got.in.u64()};
  }
  Error confirm_client(const registration& made) {
    nfs::request what;
    what.add(op::setclientid_confirm).u64(made.id).u64(made.confirmation);
    return outcome(old.call_without_session(what));
  }
  Error renew(std::uint64_t client) {
    nfs::request what;
    what.add(op::renew).u64(client);
    return outcome(old.call_without_session(what));
  }

  /// Each call has a new xid, so only its sequence number can mark it as a repeat.
  answer send(const nfs::request& what) {
    return {outcome(old.call_without_session(what)), last_reply.substr(44)};
  }

  answer open(std::uint32_t sequence, const std::string& name = "file",
              std::uint32_t access = share_read | share_write) {
    auto what = nfs::on(root);
    what.add(op::open).u32(sequence).u32(access).u32(0).u64(id).opaque("opens").flag(
        name != "file" && name != "absent");
    if (name != "file" && name != "absent") what.out.u32(nfs::guarded).u32(0).u32(0);
    what.out.u32(nfs::claim_name).opaque(name);
    what.add(op::getfh);
    return send(what);
  }
  answer confirm(std::uint32_t sequence, const std::string& state) {
    auto what = nfs::on(file);
    what.add(op::open_confirm).fixed(state).u32(sequence);
    return send(what);
  }
  /// Uses up the numbers 0 and 1.
  std::string confirmed_open(std::uint32_t access = share_read | share_write) {
    return confirm(1, open(0, "file", access).state()).state();
  }
  answer close(std::uint32_t sequence, const std::string& state) {
    auto what = nfs::on(file);
    what.add(op::close).u32(sequence).fixed(state);
    return send(what);
  }
  answer downgrade(std::uint32_t sequence, const std::string& state, std::uint32_t access) {
    auto what = nfs::on(file);
    what.add(op::open_downgrade).fixed(state).u32(sequence).u32(access).u32(0);
    return send(what);
  }
  answer first_lock(std::uint32_t sequence, const std::string& state, std::uint64_t length = 1,
                    std::uint32_t lock_sequence = 0) {
    auto what = nfs::on(file);
    what.add(op::lock).u32(nfs::write_lock).flag(false).u64(0).u64(length).flag(true);
    what.out.u32(sequence).fixed(state).u32(lock_sequence).u64(id).opaque("locks");
    return send(what);
  }
  answer unlock(std::uint32_t sequence, const std::string& state) {
    auto what = nfs::on(file);
    what.add(op::locku).u32(nfs::write_lock).u32(sequence).fixed(state).u64(0).u64(1);
    return send(what);
  }
  Error read(const std::string& state) {
    auto what = nfs::on(file);
    what.add(op::read).fixed(state).u64(0).u32(1);
    return send(what).status;
  }

  std::string last_reply;
  nfs::client old{[this](const std::string& record, const auto& done) {
                    done(last_reply = store.serve(record));
                  },
                  "old"};
  std::uint64_t id = 0;
};

TEST_F(Owners, F16_ANewOwnerConfirmsItsFirstOpen) {
  const auto opened = open(7);
  ASSERT_TRUE(opened.asks_for_confirmation());
  EXPECT_EQ(read(opened.state()), ERR_BAD_STATEID);
  EXPECT_EQ(close(8, opened.state()).status, ERR_BAD_STATEID);
  EXPECT_EQ(confirm(50, opened.state()).status, ERR_BAD_SEQID);
  const auto confirmed = confirm(8, opened.state());
  EXPECT_EQ(read(confirmed.state()), OK);
  EXPECT_EQ(read(opened.state()), ERR_OLD_STATEID);
  EXPECT_EQ(confirm(9, confirmed.state()).status, ERR_BAD_STATEID);
  EXPECT_FALSE(open(9, "second").asks_for_confirmation());
}

TEST_F(Owners, F16_TheSeqidZeroIsAnOldOne) {
  auto state = confirmed_open();
  EXPECT_EQ(read(state), OK);
  EXPECT_EQ(read(state.replace(0, 4, 4, '\0')), ERR_OLD_STATEID);
}

TEST_F(Owners, AnotherOpenReplacesOneThatIsNotConfirmed) {
  const auto first = open(0);
  EXPECT_TRUE(open(40, "second").asks_for_confirmation());
  EXPECT_EQ(confirm(41, first.state()).status, ERR_BAD_STATEID);
  at_once(one.close(file));
  at_once(one.remove(root, "file"));
  EXPECT_EQ(outcome(one.stat(file)), ERR_STALE) << "the first open keeps the file";
}

TEST_F(Owners, F16_OnlyTheLastAndTheNextNumberAreTaken) {
  const auto state = confirmed_open();
  for (const auto wrong : {0U, 1U, 3U, 50U}) {
    EXPECT_EQ(open(wrong, "second").status, ERR_BAD_SEQID) << wrong;
    EXPECT_EQ(close(wrong, state).status, ERR_BAD_SEQID) << wrong;
    EXPECT_EQ(downgrade(wrong, state, share_read).status, ERR_BAD_SEQID) << wrong;
    EXPECT_EQ(first_lock(wrong, state).status, ERR_BAD_SEQID) << wrong;
  }
  const auto locked = first_lock(2, state, 1, 5).state();
  EXPECT_EQ(unlock(5, locked).status, ERR_BAD_SEQID);
  EXPECT_EQ(unlock(7, locked).status, ERR_BAD_SEQID);
  EXPECT_EQ(first_lock(3, state).status, ERR_BAD_SEQID) << "the lock owner is not new";
  EXPECT_EQ(unlock(6, locked).status, OK);
  EXPECT_EQ(close(3, state).status, OK);
}

TEST_F(Owners, MostErrorsUseUpTheirNumber) {
  const auto before_confirmation = open(0).state();
  const auto state = confirm(1, before_confirmation).state();
  EXPECT_EQ(open(2, "absent").status, ERR_NOENT);
  EXPECT_EQ(open(3, "").status, ERR_INVAL);
  EXPECT_EQ(first_lock(4, state, 0).status, ERR_INVAL);
  EXPECT_EQ(close(5, before_confirmation).status, ERR_OLD_STATEID);
  auto unknown = state;
  unknown.back() ^= 0x40;
  EXPECT_EQ(close(6, unknown).status, ERR_BAD_STATEID);
  nfs::request without_file;
  without_file.add(op::close).u32(6).fixed(state);
  EXPECT_EQ(outcome(old.call_without_session(without_file)), ERR_NOFILEHANDLE);
  EXPECT_EQ(close(7, state).status, ERR_BAD_SEQID);
  EXPECT_EQ(close(6, state).status, OK);
}

TEST_F(Owners, F18_EachRepeatGetsItsFirstReplyFromAnyNode) {
  int nodes = 1;
  const auto repeated = [&](Error expected, const std::function<answer()>& call) {
    const auto first = call();
    EXPECT_EQ(first.status, expected);
    EXPECT_EQ(call(), first);
    store.node = "a" + std::to_string(++nodes);
    store.peer = "127.0.0.1:" + std::to_string(700 + nodes);
    EXPECT_EQ(call(), first) << store.node;
    return first;
  };
  const auto opened = repeated(OK, [&] { return open(0); }).state();
  const auto state = repeated(OK, [&] { return confirm(1, opened); }).state();
  repeated(OK, [&] { return open(2, "created once"); });
  const auto in_the_way = at_once(one.lock(file, 0, 1));
  const auto denied = repeated(ERR_DENIED, [&] { return first_lock(3, state); });
  at_once(one.unlock(in_the_way, 0, 1));
  EXPECT_EQ(first_lock(3, state), denied);
  const auto locked = repeated(OK, [&] { return first_lock(4, state); }).state();
  repeated(OK, [&] { return unlock(1, locked); });
  repeated(OK, [&] { return close(5, state); });
}

TEST_F(Owners, ANodeAcceptsTheGapThatAnotherNodeHasLeft) {
  const auto state = confirmed_open();
  store.node = "a2";
  const auto locked = first_lock(2, state).state();
  store.node = "a1";
  EXPECT_EQ(unlock(1, locked).status, OK);
  EXPECT_EQ(close(0, state).status, ERR_BAD_SEQID);
  EXPECT_EQ(close(3, state).status, OK);
}

TEST_F(Owners, ADowngradeGoesBackToEarlierOpens) {
  confirmed_open(share_write);
  const auto state = open(2).state();
  EXPECT_EQ(downgrade(3, state, share_read).status, ERR_INVAL);
  EXPECT_EQ(downgrade(4, state, share_write).status, OK);
}

TEST_F(Owners, AnUnknownClientIsStaleAndAFormerOneHasExpired) {
  const auto state = confirmed_open();
  EXPECT_EQ(renew(0), ERR_STALE_CLIENTID);
  EXPECT_EQ(renew(12'345), ERR_STALE_CLIENTID);
  EXPECT_EQ(read(std::string(state).replace(4, 1, 1, '\x01')), ERR_STALE_STATEID);
  const auto rebooted = set_client("old", 2);
  EXPECT_EQ(renew(rebooted.id), ERR_STALE_CLIENTID) << "it is not confirmed";
  EXPECT_EQ(read(state), OK);
  EXPECT_EQ(confirm_client(rebooted), OK);
  EXPECT_EQ(read(state), ERR_EXPIRED);
  EXPECT_EQ(renew(id), ERR_EXPIRED);
}

TEST_F(Owners, EachSetclientidReplacesTheUnconfirmedOneBeforeIt) {
  const auto update = set_client("old", 1), second_update = set_client("old", 1);
  EXPECT_EQ(update.id, id);
  EXPECT_EQ(confirm_client(update), ERR_STALE_CLIENTID);
  const auto reboot = set_client("old", 2);
  EXPECT_NE(reboot.id, id);
  EXPECT_EQ(confirm_client(second_update), ERR_STALE_CLIENTID);
  const auto last = set_client("old", 1);
  EXPECT_EQ(confirm_client(reboot), ERR_STALE_CLIENTID);
  old.uid = 2000;
  EXPECT_EQ(confirm_client(last), ERR_CLID_INUSE);
  old.uid = 1000;
  EXPECT_EQ(confirm_client(last), OK);
  EXPECT_EQ(confirm_client(last), OK);
}

TEST_F(Owners, AnotherUserMayTakeOnlyTheNameOfAClientWithoutOpens) {
  confirmed_open();
  ASSERT_EQ(confirm_client(set_client("idle", 1)), OK);
  old.uid = 2000;
  EXPECT_EQ(confirm_client(set_client("idle", 1)), OK);
  EXPECT_THROW(set_client("old", 1), refusal);
}

TEST_F(Owners, TheArgumentsOfLaterVersionsAreRefused) {
  EXPECT_EQ(open(0, "file", share_read | nfs::wants_read).status, ERR_INVAL);
  auto by_handle = nfs::on(file);
  by_handle.add(op::open)
      .u32(1)
      .u32(share_read)
      .u32(0)
      .u64(id)
      .opaque("opens")
      .flag(false)
      .u32(nfs::claim_handle);
  EXPECT_EQ(send(by_handle).status, ERR_BADXDR);
}

}  // namespace dunlin::testkit
