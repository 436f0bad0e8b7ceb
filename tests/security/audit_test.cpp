// Which requests the audit log records, what a record holds, and who may read it.
#include "actors/management/actions.hpp"
#include "actors/nfs_gateway/gateway.hpp"
#include "actors/s3_gateway/operations.hpp"
#include "apps/admin/routes.hpp"
#include "runtime/crypto/hash.hpp"
#include "tests/files/cluster_fixture.hpp"
#include "tests/security/audit_world.hpp"
#include "tests/trials/files/copy_requests.hpp"

namespace dunlin::testkit {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

const std::string everything = "requests = 'all'";

client_call call_of(const s3::operation& what) {
  std::set<std::string> query;
  for (const auto selector : what.selectors)
    query.insert(std::string(selector) + (selector == "partNumber" ? "=1" : "="));
  client_call call{std::string(what.method), what.on == s3::scope::service ? "/" : "/mix"};
  if (what.on == s3::scope::object) call.target += "/key";
  if (!query.empty()) call.target += fmt::format("?{}", fmt::join(query, "&"));
  if (!what.selecting_header.empty())
    call.headers = {{std::string(what.selecting_header), "mix/key"}};
  if (s3::contains(what.headers, "x-amz-account-id"))
    return {call.method,
            "/v20180820/tags/arn%3Aaws%3As3%3A%3A%3Amix",
            "",
            {{"x-amz-account-id", "000000000000"}}};
  return call;
}

/// Sends requests through the nodes in turn, and then compares all records with them.
class AuditMix : public testing::Test {
protected:
  node_id next_node() { return fmt::format("n{}", 1 + (turn++ % 3)); }

  void expect(const std::string& id, const std::string& service, std::string_view operation,
              int status, const node_id& node) {
    ASSERT_NE(id, "") << operation;
    sent[id] = fmt::format("{} {} {} {}", service, operation, status, node);
    world.time().run_for(50ms);  // refusals are limited to a rate
  }
  void TearDown() override {
    std::map<std::string, std::vector<std::string>> found;
    for (const auto& one : world.records()) {
      if (member_of(one, "operation") == "ReadCopySource") continue;
      // The deletions of an order have the id of its request.
      if (const auto order = sent.find(member_of(one, "request_id"));
          order != sent.end() && order->second.contains("EmptyBucket") &&
          member_of(one, "operation") != "EmptyBucket")
        continue;
      found[member_of(one, "request_id")].push_back(
          members_of(one, {"service", "operation", "status", "node"}));
      for (const auto& secret : {world.root().secret, world.alice.keys.secret,
                                 world.tokens("n1").front(), std::string("Signature=")})
        EXPECT_THAT(boost::json::serialize(one), Not(HasSubstr(secret)));
    }
    EXPECT_GT(sent.size(), 100U);
    for (const auto& [id, wanted] : sent)
      EXPECT_THAT(found[id], ElementsAre(wanted));
  }

  audit_world world{everything, 3};
  std::map<std::string, std::string> sent;
  int turn = 0;
};

TEST_F(AuditMix, EachS3OperationMakesExactlyOneRecord) {
  for (const auto& what : s3::operations())
    for (const auto& who : {world.boss, world.alice}) {
      world.s3(first_site, "PUT", "/mix");
      world.s3(first_site, "PUT", "/mix/key", "text");
      const auto node = next_node();
      const auto said = world.send_call(who, call_of(what), node);
      expect(header_of(said, "x-amz-request-id"), "s3", what.name, said.status, node);
    }
}

TEST_F(AuditMix, EachIamAndStsActionMakesExactlyOneRecord) {
  for (const auto& what : iam::actions())
    for (auto who : {world.boss, world.alice}) {
      who.keys.service = what.what == iam::about::session ? "sts" : "iam";
      auto form = "Action=" + what.name;
      for (const auto name : what.parameters)
        if (name.ends_with("Name")) form += fmt::format("&{}=someone", name);
      const auto node = next_node();
      const auto said = world.send_call(who, audit_world::query_call(form), node);
      expect(header_of(said, "x-amz-request-id"), who.keys.service, what.name, said.status, node);
    }
}

// The handlers need a process, so each route is called without a token, and then with the admin
// token and a handler that only answers.
TEST_F(AuditMix, EachAdminRouteMakesExactlyOneRecord) {
  metrics counts;
  for (auto& row : assembly::admin_routes()) {
    if (row.token == assembly::admin_token::none) continue;
    const auto handler = std::exchange(row.handle, [](const assembly::admin_call& call) {
      assembly::respond_json(call.exchange, "{}");
    });
    for (const auto has_token : {false, true}) {
      const auto node = next_node();
      auto options = std::make_shared<assembly::admin_options>();
      options->tokens = [all = world.tokens(node)] { return all; };
      options->roles = world.roles(node);
      const std::string body = row.method == "GET" ? "" : "{}";
      http::request head{std::string(row.method), std::string(row.path), {}, body.size()};
      if (has_token) head.headers = {{"Authorization", "Bearer " + world.tokens(node).front()}};
      const auto said = world.hand_over(
          [&](const auto& one) { assembly::dispatch(world.time().system(), counts, options, one); },
          head, body);
      EXPECT_EQ(said.status, has_token ? 200 : 401) << row.path;
      expect(header_of(said, "X-Request-Id"), "admin", fmt::format("{} {}", row.method, row.path),
             said.status, node);
    }
    row.handle = handler;
  }
}

TEST(Audit, ByDefaultItRecordsChangesAndDenialsButNoReadsOrWrites) {
  audit_world world("");
  const std::vector<std::string> shown{"category", "operation", "caller", "bucket", "key", "error"};
  const auto record_of = [&](const signer& who, const client_call& call) {
    return world.describe(world.send_call(who, call), shown);
  };
  EXPECT_EQ(record_of(world.boss, {"PUT", "/new"}),
            "change CreateBucket arn:aws:iam::000000000000:root new - -");
  EXPECT_EQ(record_of(world.boss, {"PUT", "/new/key", "text"}), "0 records");
  EXPECT_EQ(record_of(world.boss, {"GET", "/new/key"}), "0 records");
  EXPECT_EQ(record_of(world.boss, {"GET", "/new?versioning="}), "0 records");
  EXPECT_THAT(record_of(world.boss, {"PUT", "/new/key", "", {{"x-amz-acl", "public-read"}}}),
              testing::StartsWith("change PutObject"));
  EXPECT_THAT(record_of(world.boss, {"PUT", "/new/key?legal-hold="}),
              testing::StartsWith("change PutObjectLegalHold"));
  EXPECT_EQ(record_of(world.alice, {"GET", "/new/key"}),
            "denial GetObject arn:aws:iam::000000000000:user/alice new key AccessDenied");
  EXPECT_EQ(world.describe(world.hand_over(world.entry(), {"GET", "/new/key"}), shown),
            "denial GetObject - new key AccessDenied");

  const std::string both =
      "<Delete><Object><Key>key</Key></Object><Object><Key>b</Key></Object></Delete>";
  const auto said = world.send_call(
      world.alice,
      {"POST", "/new?delete=", both, {{"Content-MD5", crypto::base64(crypto::md5::of(both))}}});
  EXPECT_EQ(world.describe(said, {"category", "status", "objects/0/error", "objects/1/key"}),
            "denial 200 AccessDenied b");
}

TEST(Audit, ByDefaultItRecordsWhoDeletedEachKeyOrVersion) {
  audit_world world("");
  world.change_file("[s3]", "[s3]\nlifecycle_day = '10s'");
  world.make_versioned(first_site, "kept");
  const auto version = header_of(world.must(first_site, "PUT", "/kept/a", "x"), "x-amz-version-id");
  const auto record_of = [&](const std::string& target) {
    return world.describe(world.send_call(world.boss, {"DELETE", target}),
                          {"category", "caller", "key", "version", "details/delete_marker"});
  };
  const std::string by_root = "deletion arn:aws:iam::000000000000:root ";
  EXPECT_EQ(record_of("/of-default/data"), by_root + "data - -");
  EXPECT_THAT(record_of("/kept/a"), testing::MatchesRegex(by_root + "a [0-9a-f]{16} created"));
  EXPECT_EQ(record_of("/kept/a?versionId=" + version), by_root + "a " + version + " -");
  const auto batch = world.send_call(
      world.boss, {"POST", "/kept?delete=",
                   "<Delete><Object><Key>b</Key></Object><Object><Key>c</Key></Object></Delete>"});
  EXPECT_EQ(world.describe(batch, {"category", "objects/0/key", "objects/1/key",
                                   "objects/1/delete_marker", "objects/1/error"}),
            "deletion b c created -");

  world.must(first_site, "PUT", "/of-default/old", "x");
  world.must(first_site, "PUT", "/of-default?lifecycle=",
             "<LifecycleConfiguration><Rule><Filter/><Status>Enabled</Status><Expiration>"
             "<Days>1</Days></Expiration></Rule></LifecycleConfiguration>");
  world.time().run_for(40s);
  audit::Filter expired;
  expired.set_tenant("default");
  expired.set_prefix("old");
  const auto all = world.records(expired);
  ASSERT_EQ(all.size(), 1U);
  EXPECT_EQ(
      members_of(all[0], {"category", "caller", "bucket", "objects/0/key", "objects/0/error"}),
      "deletion service:lifecycle of-default old -");
}

TEST(Audit, TheOwnerOfACopysSourceSeesTheReadAndNothingOfTheDestination) {
  audit_world world(everything);
  const auto thief = world.add_customer("thief");
  world.allow_alice(thief, true);
  const auto upload = element_of(
      world.must_as(thief.root, "POST", "/" + thief.bucket + "/loot?uploads=").body, "UploadId");
  for (const auto& region : {first_site, second_site}) {
    const auto owner = world.add_customer(region == first_site ? "near" : "far", region);
    const auto seen_of = [&](const std::string& query, header_list headers = {}) {
      headers.push_back({"x-amz-copy-source", owner.bucket + "/data"});
      const auto said = world.send_call({thief.alice},
                                        {"PUT", "/" + thief.bucket + "/loot" + query, "", headers});
      audit::Filter filter;
      filter.set_tenant(owner.account);
      filter.set_request_id(header_of(said, "x-amz-request-id"));
      const auto all = world.records(filter, world.running_node(region));
      if (all.size() != 1) return fmt::format("{} records", all.size());
      for (const auto& hidden : {thief.bucket, upload, std::string("loot"), std::string("alice")})
        EXPECT_THAT(boost::json::serialize(all[0]), Not(HasSubstr(hidden)));
      EXPECT_EQ(members_of(all[0], {"operation", "account", "bucket", "key"}),
                fmt::format("ReadCopySource {} {} data", thief.account, owner.bucket));
      return members_of(all[0], {"category", "status", "bytes_out"});
    };
    EXPECT_EQ(seen_of(""), "denial 403 -") << region;
    world.share_bucket(owner, {thief.account});
    world.time().run_for(5s);
    EXPECT_THAT(seen_of(""), testing::MatchesRegex("read 200 [0-9]+")) << region;
    EXPECT_EQ(
        seen_of("?partNumber=1&uploadId=" + upload, {{"x-amz-copy-source-range", "bytes=1-2"}}),
        "read 200 2")
        << region;
  }
  // A source that does not exist must not be taken for the destination.
  const auto missing = world.send_call(
      world.boss, {"PUT", "/of-default/copy", "", {{"x-amz-copy-source", "none/data"}}});
  EXPECT_EQ(members_of(world.records_of(missing).at(0), {"bucket", "bucket_account", "error"}),
            "none - NoSuchBucket");
}

TEST(Audit, AGrantOfKeysNamesTheirIdAndNoSecret) {
  audit_world world(everything);
  world.add_role(world.plain, "admin", "000000000000:user/alice");
  auto alice = world.alice;
  alice.keys.service = "sts";
  const auto granted = world.send_call(
      alice, audit_world::query_call("Action=AssumeRole&RoleSessionName=job&ExternalId=hidden&"
                                     "RoleArn=arn:aws:iam::000000000000:role/admin"));
  const auto session = audit_world::session_in(granted);
  EXPECT_EQ(world.describe(granted, {"category", "details/RoleSessionName", "details/AccessKeyId"}),
            "change job " + session.keys.access_key);
  EXPECT_EQ(world.describe(world.send_call(session, {"GET", "/"}), {"caller", "access_key"}),
            "arn:aws:sts::000000000000:assumed-role/admin/job " + session.keys.access_key);
  const signer swapped{{"hidden-and-not-an-id", world.alice.keys.access_key}};
  EXPECT_EQ(world.describe(world.send_call(swapped, {"GET", "/"}), {"error", "access_key"}),
            "InvalidAccessKeyId -");
  world.hand_over(world.entry(),
                  {"GET", "/b/k?X-Amz-Signature=hidden&X-Amz-Security-Token=hidden"});
  for (const auto& one : world.records())
    for (const auto& secret : {session.keys.secret, session.token, std::string("hidden")})
      EXPECT_THAT(boost::json::serialize(one), Not(HasSubstr(secret)));
}

TEST(Audit, TheTextOfUsersStaysText) {
  audit_world world(everything);
  const auto said =
      world.send_call(world.boss, {"GET", "/none/%22%2C%22a%22%3A%5C%0A%1B%C3%A9%F0%9F%90%A6"});
  EXPECT_EQ(world.describe(said, {"key"}), "\",\"a\":\\\n\x1b\u00e9\U0001F426");
}

TEST(Audit, ATenantSeesOnlyItsOwnRecords) {
  audit_world world(everything);
  const auto one = world.add_customer("one"), two = world.add_customer("two");
  world.allow_alice(two, true);
  const auto denied = world.send_call({two.alice}, {"GET", "/" + one.bucket + "/data"});
  ASSERT_EQ(denied.status, 403);
  world.time().run_for(1s);
  const auto seen_by = [&](const credentials& who, const std::string& more) {
    const auto said = world.send_call({who}, {"GET", "/?" + more});
    EXPECT_EQ(said.status, 200) << said.body;
    return said.body;
  };
  const auto all = seen_by(one.root, "dunlin-audit=&max-records=1000");
  EXPECT_THAT(all, HasSubstr("CreateAccessKey"));
  for (const auto& foreign :
       {two.bucket, two.alice.access_key, world.plain.bucket, "iam::" + two.account,
        std::string("::000000000000:"), std::string("\"000000000000\"")})
    EXPECT_THAT(all, Not(HasSubstr(foreign)));

  const auto query = "dunlin-audit=&request-id=" + header_of(denied, "x-amz-request-id");
  const std::vector<std::string> shown{"records/0/account", "records/0/bucket_account",
                                       "records/0/access_key", "records/0/source"};
  const auto view_of = [&](const credentials& who, const std::string& wish) {
    return members_of(boost::json::parse(seen_by(who, wish)).as_object(), shown);
  };
  EXPECT_EQ(view_of(one.root, query), two.account + " " + one.account + " - -");
  EXPECT_EQ(view_of(two.root, query),
            two.account + " - " + two.alice.access_key + " 192.0.2.7:4000");
  EXPECT_EQ(view_of(world.root(), query), "- - - -");
  EXPECT_EQ(view_of(one.root, "caller=alice&" + query), "- - - -");

  world.give_policy(one, "User", "alice", statement_of("Allow", "s3:*"));
  EXPECT_EQ(world.send_call({one.alice}, {"GET", "/?dunlin-audit="}).status, 403);
  world.give_policy(one, "User", "alice", statement_of("Allow", "cloudtrail:LookupEvents"));
  EXPECT_EQ(view_of(one.alice, query), view_of(one.root, query));
  EXPECT_EQ(world.send_call({one.root}, {"GET", "/?cursor=x&dunlin-audit="}).status, 400);
}

TEST(Audit, ANodeRunsOnlyFourSearchesOfOneTenantAtOnce) {
  audit_world world("");
  const auto one = world.add_customer("one"), two = world.add_customer("two");
  const auto desk = world.roles("n1").find<audit::desk_actor>("auditor");
  for (int round = 0; round < 2; ++round) {
    std::map<std::string, int> answered;
    int refused = 0;
    world.time().system().spawn([&](caf::event_based_actor* self) {
      for (int number = 0; number < 7; ++number) {
        audit::RecordQuery query;
        const auto account = number < 6 ? one.account : two.account;
        query.mutable_filter()->set_tenant(account);
        self->request(desk, 10s, query)
            .then([&answered, account](const audit::RecordPage&) { ++answered[account]; },
                  [&refused](const caf::error&) { ++refused; });
      }
    });
    world.time().run_for(11s);
    EXPECT_EQ(answered[one.account], 4);
    EXPECT_EQ(answered[two.account], 1);
    EXPECT_EQ(refused, 2);
  }
}

TEST(Audit, NamingARoleShowsItsAccountNoRefusedPasswordOrSignature) {
  audit_world world("");
  const auto one = world.add_customer("one");
  const auto account_of = [&](const std::string& action) {
    const auto call = audit_world::query_call(
        fmt::format("Action={}&RoleArn=arn:aws:iam::{}:role/any", action, one.account));
    auto stranger = world.alice;
    stranger.keys.service = "sts";
    stranger.keys.secret = "wrong";
    return world.describe(world.send_call(stranger, call), {"account"});
  };
  EXPECT_EQ(account_of("AssumeRoleWithLDAPIdentity&LDAPUsername=bob&LDAPPassword=guess"), "-");
  EXPECT_EQ(account_of("AssumeRole&RoleSessionName=me"), "-");
  EXPECT_EQ(account_of("AssumeRoleWithWebIdentity&RoleSessionName=me&WebIdentityToken=none"),
            one.account);
}

TEST(Audit, AForwardedRequestIsRecordedOnlyInTheRegionOfItsBucket) {
  audit_world world(everything);
  world.must(second_site, "PUT", "/far");
  const auto said = world.send_call(world.boss, {"PUT", "/far/key", "text"});
  ASSERT_EQ(said.status, 200);
  EXPECT_THAT(world.records_of(said), IsEmpty());
  const auto there = world.records_of(said, "w1");
  ASSERT_EQ(there.size(), 1U);
  EXPECT_EQ(members_of(there[0], {"source", "details/via_region", "bytes_in"}),
            "192.0.2.7:4000 us-east-1 4");
}

TEST(Audit, AForwardedRequestOfAnOperatorIsAlsoRecordedWhereTheNameIsKnown) {
  audit_world world("");
  world.must(second_site, "PUT", "/far");
  const auto record_of = [&](const signer& who) {
    auto head = world.head_of(who, {"DELETE", "/far"});
    head.on_behalf_of = "operator:olga";
    return world.describe(
        world.hand_over(world.entry(), head),
        {"category", "operation", "bucket", "status", "error", "details/on_behalf_of"});
  };
  EXPECT_EQ(record_of(world.alice), "denial DeleteBucket far 403 Failed operator:olga");
  EXPECT_EQ(record_of(world.boss), "change DeleteBucket far 204 - operator:olga");
}

class AuditFiles : public Files {
protected:
  explicit AuditFiles(const std::string& keys = {})
      : Files(files_topology() + "[audit]\n" + keys) {}

  /// Returns the service's records since the last call.
  std::vector<std::string> news(const std::vector<std::string>& shown,
                                const std::string& service = "nfs") {
    query.set_oldest_first(true);
    query.mutable_filter()->set_service(service);
    const auto page = wait_for_callback<audit::RecordPage>(cluster, [&](auto done) {
      order_role(cluster, cluster.roles("d1").find<audit::desk_actor>("auditor"), query,
                 audit::RecordPage(), std::function<void(const audit::RecordPage&)>(done));
    });
    query.set_cursor(page.cursor());
    std::vector<std::string> all;
    for (const auto& one : page.records())
      all.push_back(members_of(boost::json::parse(one).as_object(), shown));
    return all;
  }

  audit::RecordQuery query;
};

TEST_F(AuditFiles, EachOperationThatChangesNamesOrPermissionsMakesOneRecord) {
  const std::vector<std::string> shown{"operation", "caller", "bucket", "key", "error"};
  std::set<std::string> tried;
  const auto expect = [&](const std::string& wanted) {
    EXPECT_THAT(news(shown), ElementsAre(wanted));
    tried.insert(wanted.substr(0, wanted.find(' ')));
  };
  const auto folder = run(client.mkdir(root, "folder"));
  expect("CREATE uid:1000 home folder -");
  const auto file = run(client.open(folder, "file"));
  expect("OPEN uid:1000 home file -");
  run(client.write(file, 0, "text"));
  run(client.read(file, 0, 4));
  run(client.close(file));
  EXPECT_THAT(news(shown), IsEmpty());
  run(client.link(file, folder, "link"));
  expect("LINK uid:1000 home link -");
  run(client.rename(folder, "link", folder, "moved"));
  expect("RENAME uid:1000 home link -");
  auto chmod = nfs::on(file);
  nfs::write_bitmap(chmod.add(nfs::op::setattr).fixed(folder.state),
                    nfs::bitmap_of({nfs::attr::mode}));
  chmod.out.u32(4).u32(0600);
  run(client.call(chmod));
  expect("SETATTR uid:1000 home - -");
  run(client.remove(folder, "moved"));
  expect("REMOVE uid:1000 home moved -");
  client.uid = client.gid = 2000;
  EXPECT_THROW(run(client.remove(folder, "file")), files::refusal);
  expect("REMOVE uid:2000 home file ERR_ACCESS");

  // A new operation must be tried above, or be listed as one that changes neither.
  const std::string others =
      " ACCESS ALLOCATE BACKCHANNEL_CTL BIND_CONN_TO_SESSION CLOSE COMMIT CLONE COPY "
      "CREATE_SESSION "
      "DEALLOCATE DELEGRETURN "
      "DESTROY_CLIENTID DESTROY_SESSION EXCHANGE_ID FREE_STATEID GETATTR GETFH GETXATTR LISTXATTRS "
      "LOCK LOCKT LOCKU LOOKUP LOOKUPP NVERIFY OPEN_CONFIRM OPEN_DOWNGRADE PUTFH PUTPUBFH "
      "PUTROOTFH "
      "READ READDIR READLINK RECLAIM_COMPLETE RELEASE_LOCKOWNER REMOVEXATTR RENEW RESTOREFH SAVEFH "
      "SECINFO SECINFO_NO_NAME SEEK SEQUENCE SETCLIENTID SETCLIENTID_CONFIRM SETXATTR SET_SSV "
      "TEST_STATEID VERIFY WRITE ";
  for (const auto& [code, name] : nfs::operation_names())
    EXPECT_NE(tried.contains(name), others.find(" " + name + " ") != std::string::npos) << name;
}

struct AuditAllFiles : AuditFiles {
  AuditAllFiles() : AuditFiles(everything + "\n[s3]\nlifecycle_day = '10s'") {}
};

TEST_F(AuditAllFiles, AFileThatARuleRemovesIsRecorded) {
  ASSERT_EQ(s3("PUT", "logs/old", "text").status, 200);
  ASSERT_EQ(cluster
                .call("a1", "PUT", "/home", "lifecycle=",
                      "<LifecycleConfiguration><Rule><Filter/><Status>Enabled</Status><Expiration>"
                      "<Days>1</Days></Expiration></Rule></LifecycleConfiguration>")
                .status,
            200);
  cluster.time().run_for(30s);
  EXPECT_THAT(news({"bucket", "objects/0/key", "objects/0/error"}, "lifecycle"),
              ElementsAre("home logs/old -"));
}

TEST_F(AuditAllFiles, ACopyAndAReadWithoutAnOpenAreRecordedAtTheirSource) {
  ASSERT_EQ(s3("PUT", "secret", "text").status, 200);
  const auto from = run(client.look_up(root, "secret")), to = run(client.open(root, "copy"));
  const auto read = fmt::format(" read {}", run(client.stat(from)).number());
  const std::vector<std::string> shown{"operation", "category", "details/inode"};
  news(shown);
  run(client.read(from, 0, 4));
  EXPECT_THAT(news(shown), ElementsAre("READ" + read));
  client.minor = 2;
  run(client.call(copying(nfs::op::copy, from, to)));
  EXPECT_THAT(news(shown), ElementsAre("COPY" + read));
  run(client.call(copying(nfs::op::clone, from, to)));
  EXPECT_THAT(news(shown), ElementsAre("CLONE" + read));
  run(client.remove(root, "copy"));
  EXPECT_THAT(news({"category", "key"}), ElementsAre("deletion copy"));
}

}  // namespace
}  // namespace dunlin::testkit
