#include "tests/files/local_fixture.hpp"

namespace dunlin::testkit {
namespace {

/// The parameter has the accounts of the bucket "home" and of the stranger.
class NfsTenants : public testing::TestWithParam<std::pair<std::string, std::string>> {
protected:
  void SetUp() override {
    for (const auto& account : {GetParam().first, GetParam().second}) {
      v1::Command command;
      auto& change = *command.mutable_change_tenant();
      change.mutable_tenant()->set_account(account);
      change.mutable_tenant()->set_name("t" + account);
      change.set_access_key(account);
      change.set_secret("secret");
      store.apply(cluster_io::to_root(), command);
    }
    v1::Command hand_over, add;
    hand_over.mutable_change_bucket()->set_name("home");
    hand_over.mutable_change_bucket()->set_id(store.bucket_id);
    hand_over.mutable_change_bucket()->set_owner(accounts::root_of(GetParam().first));
    store.apply(cluster_io::to_root(), hand_over);
    auto& other = *add.mutable_revival()->mutable_bucket();
    other.ParseFromString(store.root_rows.get(table::buckets, "home").value());
    other.set_name("other");
    other.set_id("fedcba9876543210");
    other.set_owner(accounts::root_of(GetParam().second));
    store.apply(cluster_io::to_root(), add);
    connect(GetParam().first);
    file = at_once(owner.open(at_once(owner.mount("home")), "hidden"));
    at_once(owner.write(file, 0, "hidden"));
    at_once(owner.renew());
    session = store.last_call.substr(store.last_call.size() - 32, 16);
    connect(GetParam().second);
    at_once(stranger.mount("other"));
  }

  void connect(const std::string& account) {
    store.endpoint = account == accounts::default_id ? "" : accounts::qualified(account, "door");
  }

  /// Runs the operation with each of the owner's identifiers as its arguments.
  void try_with_identifiers(std::uint32_t code) {
    for (const auto& arguments :
         {session, session.substr(0, 8), file.state, rpc::writer().opaque(file.handle).bytes,
          rpc::writer().opaque("home").bytes})
      for (const auto minor : {0U, 1U, 2U}) {
        nfs::request call;
        if (minor != 1) call.add(op::putrootfh);
        call.add(code).fixed(arguments + std::string(128, 0));
        stranger.minor = minor;
        outcome(minor == 2 ? stranger.call(call) : stranger.call_without_session(call));
        EXPECT_THAT(last_reply, testing::Not(testing::HasSubstr("hidden")));
      }
  }

  local_files store;
  std::string session, last_reply;
  nfs::client owner = store.new_client("machine");
  // With one account, this would be the owner after a reboot.
  nfs::client stranger{[this](const std::string& record, const auto& done) {
                         done(last_reply = store.serve(record));
                       },
                       "machine", 2};
  nfs::remote_file file;
};

TEST_P(NfsTenants, F14NoOperationReachesAnotherAccount) {
  const auto before = rows_of(store.bucket_rows);
  for (const auto& [code, name] : nfs::operation_names()) {
    SCOPED_TRACE(name);
    nfs::request by_handle = nfs::on(file), by_name, by_session;
    by_name.add(op::putrootfh);
    by_name.add(op::lookup).opaque("home");
    by_session.add(op::sequence).fixed(session).u32(1).u32(9).u32(9).flag(false);
    for (auto* call : {&by_handle, &by_name, &by_session})
      call->add(code).fixed(std::string(128, 0));
    EXPECT_EQ(outcome(stranger.call(by_handle)), ERR_STALE);
    EXPECT_EQ(outcome(stranger.call(by_name)), ERR_NOENT);
    EXPECT_EQ(outcome(stranger.call_without_session(by_session)), ERR_BADSESSION);
    try_with_identifiers(code);
  }
  const auto after = rows_of(store.bucket_rows);
  for (const auto where : {22, 23, 24, 25, 26})
    EXPECT_EQ(after.of(static_cast<table>(where)), before.of(static_cast<table>(where)));
  EXPECT_THAT(at_once(stranger.list({rpc::writer().flag(false).bytes})).names,
              testing::ElementsAre("other"));
  connect(GetParam().first);
  store.node = "a2";  // which must find the session in the root partition
  EXPECT_EQ(at_once(owner.read(file, 0, 100)), "hidden");
}

TEST_P(NfsTenants, F15OperationsAndBytesAreRecordedOnce) {
  const auto board = store.gateway().options.tenants =
      std::make_shared<tenants::board>(16, 256, store.gateway().now);
  board->take_into_use();
  connect(GetParam().first);
  at_once(owner.write(file, 0, "12345678"));
  store.serve(store.last_call);
  at_once(owner.read(file, 5, 100));
  EXPECT_EQ(outcome(owner.look_up(file, "name")), ERR_NOTDIR);
  std::vector<std::string> all;
  for (const auto& row : board->usage.take()) {
    EXPECT_EQ(row.account() + row.bucket(), GetParam().first + "home");
    all.push_back(row.calls(0).ShortDebugString());
  }
  EXPECT_THAT(all,
              testing::ElementsAre(R"(operation: "nfs:READ" count: 1 bytes_out: 3)",
                                   R"(operation: "nfs:WRITE" writes: true count: 1 bytes_in: 8)"));
}

INSTANTIATE_TEST_SUITE_P(Accounts, NfsTenants,
                         testing::Values(std::pair("111111111111", "222222222222"),
                                         std::pair("111111111111", "000000000000"),
                                         std::pair("000000000000", "111111111111")));

}  // namespace
}  // namespace dunlin::testkit
