// What becomes of audit records and access logs when targets, disks and nodes fail.
#include "actors/audit/pages.hpp"
#include "runtime/audit/json_line.hpp"
#include "runtime/audit/spool.hpp"
#include "runtime/audit/streams.hpp"
#include "runtime/jobs/registry.hpp"
#include "tests/cluster/topologies.hpp"
#include "tests/security/audit_world.hpp"

namespace dunlin::testkit {
namespace {

using testing::Contains;
using testing::ContainsRegex;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::MatchesRegex;
using testing::Not;

TEST(AuditLine, AnyBytesMakeOneLineOfJson) {
  std::mt19937_64 random(seeds(1).front());
  for (int round = 0; round < 300; ++round) {
    audit::record one{.service = "s3"};
    for (auto size = random() % 2000; size > 0; --size)
      one.key += static_cast<char>(random());
    one.details.assign(random() % 50, {one.key, one.key});
    one.objects.assign(round == 0 ? 1000 : 0, {one.key + std::string(999, '\1'), "", ""});
    std::string lines;
    const auto count = audit::append_json(lines, one, {1'800'000'000'123, "n1", "n1-1-", 7});
    std::size_t objects = 0, seen = 0;
    audit::for_each_line({0, lines}, [&](std::uint64_t, std::string_view line) {
      EXPECT_TRUE(std::ranges::all_of(line, [](char c) { return c >= ' ' && c <= '~'; }));
      EXPECT_LT(line.size(), audit::line_bytes_max);
      EXPECT_EQ(audit::time_of_line(line), 1'800'000'000'123);
      EXPECT_EQ(audit::id_of_line(line), ++seen == 1 ? "n1-1-7" : fmt::format("n1-1-7-{}", seen));
      const auto read = boost::json::parse(line).as_object();
      if (read.contains("objects")) objects += read.at("objects").as_array().size();
      return true;
    });
    EXPECT_EQ(seen, count);
    EXPECT_EQ(objects, one.objects.size());
  }
}

TEST(AuditSpool, KeepsItsBoundAndItsSyncedLinesThroughPowerFailures) {
  for (const auto seed : seeds(20)) {
    SCOPED_TRACE(fmt::format("DUNLIN_SEED={}", seed));
    std::mt19937_64 random(seed);
    simulation::sim_disk storage(seed);
    std::map<std::uint64_t, std::string> synced;
    for (int life = 0; life < 8; ++life) {
      audit::spool lines(storage, "spool", 40'000);
      ASSERT_TRUE(lines.open(0));
      std::map<std::uint64_t, std::string> forward, backward;
      const auto keep_in = [](auto& all) {
        return [&all](std::uint64_t at, std::string_view line) {
          return all.emplace(at, line).second;
        };
      };
      for (auto chunk = *lines.read_from(0); !chunk.lines.empty();
           chunk = *lines.read_from(chunk.end()))
        audit::for_each_line(chunk, keep_in(forward));
      for (auto chunk = *lines.read_before(lines.end()); !chunk.lines.empty();
           chunk = *lines.read_before(chunk.begin))
        audit::for_each_line(chunk, keep_in(backward));
      EXPECT_EQ(forward, backward);
      for (const auto& [at, line] : synced)
        EXPECT_EQ(forward[at], line);
      for (int batch = 0; batch < 30; ++batch) {
        const auto line = std::string(1 + (random() % 900), static_cast<char>('a' + batch % 26));
        const auto at = lines.end();
        auto text = line + '\n';
        ASSERT_TRUE(lines.append(text));
        if (batch < 20 && lines.sync()) synced[at] = line;
        lines.trim(UINT64_MAX);
        ASSERT_LE(lines.bytes(), 40'000U);
      }
      synced.erase(synced.begin(), synced.lower_bound(lines.begin()));
      storage.crash();
    }
  }
}

class AuditTarget : public testing::Test {
protected:
  AuditTarget() {
    world.targets().consumer = [this](const std::string&, const outlets::message& what) {
      const auto record = boost::json::parse(what.body).as_object();
      EXPECT_EQ(member_of(record, "id"), what.id);
      if (member_of(record, "key") == "poison" || refuses_all) return false;
      heard.insert(member_of(record, "request_id"));
      return true;
    };
    world.time().run_for(5s);
  }
  void read(int times, const std::string& key = "data") {
    while (times-- > 0)
      sent.insert(header_of(world.send_call(world.boss, {"GET", "/of-default/" + key}),
                            "x-amz-request-id"));
  }
  std::size_t missing() const {
    return std::ranges::count_if(sent, [this](const auto& one) { return !heard.contains(one); });
  }

  audit_world world{
      "requests = 'all'\ntarget = 'siem'\nspool_max = '256KiB'\n"
      "[[target]]\nname = 'siem'\nurl = 'amqp://127.0.0.1'"};
  std::set<std::string> sent, heard;
  bool refuses_all = false;
};

TEST_F(AuditTarget, RecordsWaitThroughAnOutageAndARestart) {
  world.targets().faults["siem"] = virtual_targets::fault::dead;
  read(50);
  world.time().run_for(70s);
  EXPECT_THAT(world.troubles_in(first_site), HasSubstr("audit records wait on this node"));
  world.restart("n1");
  world.targets().faults["siem"] = virtual_targets::fault::flaky;
  world.time().run_for(120s);
  EXPECT_EQ(missing(), 0U);
  EXPECT_EQ(world.troubles_in(first_site), "");
  const auto state = world.state_of("n1");
  EXPECT_EQ(state.lost() + state.waiting_bytes(), 0U);
  EXPECT_EQ(state.unclean_stops(), 1U);
}

TEST_F(AuditTarget, AFullSpoolCountsWhatItLosesAndSparesTheChanges) {
  world.targets().faults["siem"] = virtual_targets::fault::dead;
  const auto change = header_of(world.send_call(world.boss, {"PUT", "/new"}), "x-amz-request-id");
  read(200);
  for (int round = 0; round < 200; ++round)
    sent.insert(
        header_of(world.hand_over(world.entry(), {"DELETE", "/none?policy"}), "x-amz-request-id"));
  world.time().run_for(2s);
  world.restart("n1");
  world.targets().faults.clear();
  world.time().run_for(20s);
  EXPECT_TRUE(heard.contains(change));
  EXPECT_GT(missing(), 100U);
  EXPECT_EQ(world.state_of("n1").lost(), missing());
  EXPECT_EQ(world.counted("n1", "dunlin_audit_lost_total", {{"stream", "requests"}}), missing());
  EXPECT_THAT(world.troubles_in(first_site), HasSubstr(fmt::format("{} audit records", missing())));
  EXPECT_EQ(world.state_of("n1", true).lost(), 0U);
  EXPECT_EQ(world.troubles_in(first_site), "");
}

TEST_F(AuditTarget, ADiskThatRefusesWritesStillRecordsChanges) {
  const auto reserve = std::min<std::uint64_t>(64U << 20U, world.shape().disk_bytes / 20);
  world.fill_disk("n1", reserve / 8 * 5);
  const auto change = header_of(world.send_call(world.boss, {"PUT", "/new"}), "x-amz-request-id");
  const auto deletion = world.send_call(world.boss, {"DELETE", "/of-default/data"});
  world.time().run_for(5s);
  EXPECT_TRUE(heard.contains(change));
  EXPECT_EQ(deletion.status, 204);
  EXPECT_TRUE(heard.contains(header_of(deletion, "x-amz-request-id")));
}

TEST_F(AuditTarget, OnlyARecordThatIsRefusedAmongOthersIsGivenUp) {
  refuses_all = true;
  read(5);
  world.time().run_for(20s);
  EXPECT_EQ(world.state_of("n1").lost(), 0U);
  refuses_all = false;
  read(1, "poison");
  read(5);
  world.time().run_for(20s);
  EXPECT_EQ(missing(), 1U);
  EXPECT_EQ(world.state_of("n1").lost(), 1U);
}

TEST_F(AuditTarget, RecordsWaitInMemoryWhileTheFolderFails) {
  world.disk("n1").set_fault([](simulation::disk_call, const std::string& path) {
    return path.starts_with("audit") ? std::optional(ec::io_error) : std::nullopt;
  });
  read(5);
  world.time().run_for(3s);
  EXPECT_THAT(world.status("n1").warnings(), Contains(HasSubstr("audit records wait in memory")));
  world.disk("n1").set_fault({});
  world.time().run_for(10s);
  EXPECT_EQ(missing(), 0U);
  EXPECT_THAT(world.status("n1").warnings(), Not(Contains(HasSubstr("audit"))));
}

TEST(AuditShares, NoFloodPushesOutTheChangesAndDeletionsOfAnotherUser) {
  audit_world world("spool_max = '256KiB'");
  const signer bob{world.add_user("bob")};
  for (const auto* name : {"alice", "bob"})
    world.give_policy(world.plain, "User", name, statement_of("Allow", "*"));
  world.must(first_site, "PUT", "/held", "", {{"x-amz-bucket-object-lock-enabled", "true"}});
  world.must(first_site, "PUT", "/held/key", "text");
  world.time().run_for(5s);
  const std::vector<client_call> calls{
      {"DELETE", "/held?policy="},
      {"PUT", "/held/key?legal-hold=", "<LegalHold><Status>ON</Status></LegalHold>"},
      {"DELETE", "/of-default/data"}};
  std::vector<virtual_cluster::answer> kept, flood;
  for (const auto& call : calls)
    kept.push_back(world.send_call(bob, call));
  for (const auto& call : calls)
    for (int round = 0; round < 200; ++round)
      if (auto said = world.send_call(world.alice, call); round == 5) flood.push_back(said);
  const auto late = world.send_call(world.alice, calls.back());
  for (int round = 0; round < 300; ++round)
    world.hand_over(world.entry(), {"DELETE", "/none/key"});
  for (const auto& said : kept)
    EXPECT_THAT(world.describe(said, {"caller", "error"}), testing::EndsWith("/bob -"));
  for (const auto& said : flood) {
    EXPECT_EQ(said.status / 100, 2) << said.body;
    EXPECT_THAT(world.records_of(said), IsEmpty());
  }
  EXPECT_EQ(world.describe(late, {"category"}), "deletion");
  EXPECT_LE(world.state_of("n1").spool_bytes(), 256U << 10U);
}

TEST(AuditShares, NewSessionsUidsAndUsersGiveNoNewAllowanceButANewDayDoes) {
  constexpr std::size_t whole = 1U << 20U;  // a caller's allowance
  audit::stream_chooser streams(512U << 20U);
  const auto deletes = [&](const std::string& account, const std::string& caller,
                           std::int64_t time_ms = 0) {
    return streams.choose({.kind = audit::category::deletion,
                           .caller = caller,
                           .account = account,
                           .source = "192.0.2.7:" + std::to_string(caller.size())},
                          whole, time_ms);
  };
  EXPECT_EQ(deletes("1", "arn:aws:sts::1:assumed-role/job/a"), audit::deletions);
  EXPECT_EQ(deletes("1", "arn:aws:sts::1:assumed-role/job/b"), audit::bulk_deletions);
  EXPECT_EQ(deletes("1", "uid:1"), audit::deletions);
  EXPECT_EQ(deletes("1", "uid:22"), audit::bulk_deletions);
  EXPECT_EQ(deletes("1", "third"), audit::deletions);
  EXPECT_EQ(deletes("1", "fourth"), audit::deletions);
  EXPECT_EQ(deletes("1", "fifth"), audit::bulk_deletions);
  EXPECT_EQ(deletes("2", "first"), audit::deletions);
  EXPECT_EQ(deletes("1", "fifth", 86'400'000), audit::deletions);
  const audit::record partly_denied{.kind = audit::category::denial,
                                    .status = 200,
                                    .objects = {{"a", "", "AccessDenied"}, {"b", "", ""}}};
  EXPECT_EQ(streams.choose(partly_denied, 1, 86'400'000), audit::deletions);
}

TEST(AuditPages, TakeTheCursorsAndRepliesOfNodesWithTwoStreams) {
  const auto from = audit::cursor::parse("5,1,10,20,2,30,40");
  ASSERT_TRUE(from);
  std::map<std::string, audit::Scanned> replies;
  for (int stream = 0; stream < 6; ++stream) {
    if (stream < 2) replies["1"].add_streams()->set_position(stream);
    replies["2"].add_streams()->set_position(stream);
  }
  const auto text = audit::merge({}, *from, replies, 0).cursor();
  EXPECT_EQ(text, "5,1,0,1,2,0,1.2.3.4.5");
  EXPECT_EQ(audit::cursor::parse(text).value().text(), text);
  EXPECT_FALSE(audit::cursor::parse(text + ".6"));
}

TEST(AuditPages, ANodeWithTwoStreamsHasNotSearchedWithWildcards) {
  const auto has_searched = [](const char* operation, int streams) {
    audit::Filter filter;
    filter.set_operation(operation);
    audit::Scanned reply;
    while (reply.streams_size() < streams)
      reply.add_streams();
    return audit::has_searched(filter, reply);
  };
  EXPECT_FALSE(has_searched("PutObject", 0));
  EXPECT_TRUE(has_searched("PutObject", 2));
  EXPECT_FALSE(has_searched("Put*", 2));
  EXPECT_TRUE(has_searched("Put*", 6));
}

TEST(AuditPages, ListEachRecordOnceInBothDirectionsAndNameSilentNodes) {
  audit_world world("requests = 'all'", 3);
  audit::RecordQuery query;
  query.mutable_filter()->set_prefix("page");
  query.set_limit(7);
  std::vector<std::string> keys;
  const auto read = [&](int times) {
    for (; times > 0; --times) {
      keys.push_back(fmt::format("page{}", keys.size()));
      world.send_call(world.boss, {"GET", "/of-default/" + keys.back()},
                      fmt::format("n{}", 1 + (keys.size() * keys.size() % 5 % 3)));
      world.time().run_for(5ms);
    }
  };
  audit::RecordPage page;
  const auto list = [&] {
    std::vector<std::string> all;
    do {
      page = world.ask_auditor<audit::RecordPage>(query);
      for (const auto& one : page.records())
        all.push_back(member_of(boost::json::parse(one).as_object(), "key"));
      query.set_cursor(page.cursor());
    } while (page.more());
    return all;
  };
  read(40);
  EXPECT_EQ(list(), std::vector(keys.rbegin(), keys.rend()));
  query.set_cursor(page.end_cursor());
  query.set_oldest_first(true);
  read(20);
  EXPECT_EQ(list(), std::vector(keys.begin() + 40, keys.end()));
  query.clear_cursor();
  EXPECT_EQ(list(), keys);
  world.crash("n3");
  EXPECT_THAT(list(), IsEmpty());
  EXPECT_THAT(page.missing_nodes(), ElementsAre("n3"));
}

class AccessLogs : public testing::Test {
protected:
  AccessLogs() { world.must(first_site, "PUT", "/logs"); }

  virtual_cluster::answer enable(const std::string& target, const std::string& more = {}) {
    return world.s3(first_site, "PUT", "/of-default?logging=",
                    "<BucketLoggingStatus><LoggingEnabled><TargetBucket>" + target +
                        "</TargetBucket><TargetPrefix>a b/</TargetPrefix>" + more +
                        "</LoggingEnabled></BucketLoggingStatus>");
  }
  void allow(const std::string& source = "of-default") {
    world.must(first_site, "PUT", "/logs?policy=",
               policy_with(statement_of("Allow", "s3:PutObject",
                                        R"("Principal": {"Service": "logging.s3.amazonaws.com"},
                      "Resource": "arn:aws:s3:::logs/*",
                      "Condition": {"StringEquals": {"aws:SourceAccount": "000000000000"},
                                    "ArnLike": {"aws:SourceArn": "arn:aws:s3:::)" +
                                            source + R"("}})")));
  }
  /// Waits for the delivery, and takes the log objects out of the bucket.
  std::map<std::string, std::string> take_logs() {
    world.time().run_for(15s);
    std::map<std::string, std::string> all;
    for (std::string key;
         !(key = element_of(world.must(first_site, "GET", "/logs").body, "Key")).empty();) {
      const auto path = "/logs/" + boost::replace_all_copy(key, " ", "%20");
      all[key] = world.must(first_site, "GET", path).body;
      world.must(first_site, "DELETE", path);
    }
    return all;
  }
  virtual_cluster::answer read() {
    return world.send_call(world.boss, {"GET", "/of-default/data"});
  }

  audit_world world{"access_log_interval = '5s'"};
};

TEST_F(AccessLogs, HaveTheLineFormatAndTheKeyFormatsOfS3) {
  allow();
  ASSERT_EQ(enable("logs").status, 200);
  world.must(first_site, "PUT", "/of-default/a%20b", "0123456789");
  take_logs();
  const auto said = world.send_call(
      world.boss,
      {"GET",
       "/of-default/a%20b?response-expires=1&x-secret=hidden",
       "",
       {{"Range", "bytes=0-3"}, {"User-Agent", "my \"agent\""}, {"Referer", "page?hidden"}}});
  ASSERT_EQ(said.status, 206) << said.body;
  const std::string unique = "-[0-9A-F]{16}", id = "[0-9a-f]{64}";
  EXPECT_THAT(
      take_logs(),
      ElementsAre(testing::Pair(
          MatchesRegex("a b/20[0-9]{2}(-[0-9]{2}){5}" + unique),
          MatchesRegex(
              id +
              R"( of-default \[[0-9]{2}/[A-Z][a-z]{2}/20[0-9]{2}(:[0-9]{2}){3} \+0000\] 192.0.2.7 )" +
              id + " " + header_of(said, "x-amz-request-id") +
              R"( REST.GET.OBJECT a%20b "GET /of-default/a%20b\?response-expires=1 HTTP/1.1" 206 - 4 10 )"
              R"([0-9]+ [0-9]+ "page" "my %22agent%22" - n1 SigV4 - AuthHeader [^ ]+ - - - -)"
              "\n"))));
  for (const std::string source : {"EventTime", "DeliveryTime"}) {
    const auto format = "<TargetObjectKeyFormat><PartitionedPrefix><PartitionDateSource>" + source +
                        "</PartitionDateSource></PartitionedPrefix></TargetObjectKeyFormat>";
    ASSERT_EQ(enable("logs", format).status, 200);
    EXPECT_THAT(world.must(first_site, "GET", "/of-default?logging=").body, HasSubstr(format));
    take_logs();
    read();
    EXPECT_THAT(
        take_logs(),
        ElementsAre(testing::Key(MatchesRegex(
            "a "
            "b/000000000000/us-east-1/of-default/20[0-9]{2}(/[0-9]{2}){2}/"
            "20[0-9]{2}(-[0-9]{2}){2}" +
            std::string(source == "EventTime" ? "-00-00-00" : "(-[0-9]{2}){3}") + unique))));
  }
  world.must(first_site, "PUT", "/of-default?logging=", "<BucketLoggingStatus/>");
  take_logs();
  read();
  EXPECT_THAT(take_logs(), IsEmpty());
}

TEST_F(AccessLogs, HaveALineForTheSourceOfACopy) {
  allow();
  ASSERT_EQ(enable("logs").status, 200);
  world.must(first_site, "PUT", "/of-default/ten", "0123456789");
  world.must(first_site, "PUT", "/elsewhere");
  const auto upload = world.begin_upload("/elsewhere/loot", {});
  take_logs();
  const http::header source{"x-amz-copy-source", "of-default/ten"};
  world.send_call(world.boss, {"PUT", "/elsewhere/loot", "", {source}});
  world.send_call(world.boss, {"PUT",
                               "/elsewhere/loot?partNumber=1&" + upload,
                               "",
                               {source, {"x-amz-copy-source-range", "bytes=0-3"}}});
  world.send_call(world.boss, {"PUT", "/elsewhere/loot", "", {{source.name, "of-default/none"}}});
  std::string lines;
  for (const auto& one : take_logs())
    lines += one.second;
  const std::string rest = " - - - - - n1 SigV4 - AuthHeader - - - - -\n";
  EXPECT_THAT(lines, HasSubstr(" REST.COPY.OBJECT_GET ten - 200 - 10 10" + rest));
  EXPECT_THAT(lines, HasSubstr(" REST.COPY.PART_GET ten - 200 - 4 10" + rest));
  EXPECT_THAT(lines, HasSubstr(" REST.COPY.OBJECT_GET none - 404 NoSuchKey - -" + rest));
  EXPECT_THAT(lines, Not(ContainsRegex("elsewhere|loot")));
}

TEST_F(AccessLogs, NeedTheConsentOfTheTarget) {
  const auto tenant = world.add_customer("one");
  world.must(second_site, "PUT", "/far");
  EXPECT_EQ(element_of(enable("none").body, "Code"), "InvalidTargetBucketForLogging");
  EXPECT_EQ(element_of(enable(tenant.bucket).body, "Code"), "InvalidTargetBucketForLogging");
  EXPECT_EQ(element_of(enable("far").body, "Code"), "CrossLocationLoggingProhibited");
  allow("another");
  ASSERT_EQ(enable("logs").status, 200);
  read();
  EXPECT_THAT(take_logs(), IsEmpty());
  audit::Filter denied;
  denied.set_denied(true);
  denied.set_tenant("default");
  EXPECT_EQ(members_of(world.records(denied).back(), {"caller", "bucket", "details/source_bucket"}),
            "service:logging.s3.amazonaws.com logs of-default");
  EXPECT_GE(world.counted("n1", "dunlin_access_log_refused_lines_total"), 1);
  EXPECT_EQ(world.troubles_in(first_site), "");

  world.must(first_site, "DELETE", "/logs");
  read();
  world.time().run_for(15s);
  EXPECT_EQ(member_of(world.records(denied).back(), "error"), "NoSuchBucket");
  world.must(first_site, "PUT", "/logs");

  // A client cannot pass for the service.
  allow();
  EXPECT_EQ(world
                .hand_over(world.entry(), {"PUT",
                                           "/logs/forged",
                                           {{"x-dunlin-source-bucket", "of-default"},
                                            {"x-dunlin-source-account", "000000000000"}},
                                           0})
                .status,
            403);
}

TEST_F(AccessLogs, SurviveARestartAndDoNotLogTheirOwnDelivery) {
  allow("*");
  world.must(first_site, "PUT", "/logs?encryption=",
             "<ServerSideEncryptionConfiguration><Rule><ApplyServerSideEncryptionByDefault>"
             "<SSEAlgorithm>aws:kms</SSEAlgorithm></ApplyServerSideEncryptionByDefault></Rule>"
             "</ServerSideEncryptionConfiguration>");
  ASSERT_EQ(enable("logs").status, 200);
  const auto id = header_of(read(), "x-amz-request-id");
  world.time().run_for(2s);
  world.restart("n1");
  EXPECT_THAT(take_logs(), ElementsAre(testing::Pair(testing::_, HasSubstr(id))));
  world.must(first_site, "PUT", "/logs?logging=",
             "<BucketLoggingStatus><LoggingEnabled><TargetBucket>logs</TargetBucket>"
             "</LoggingEnabled></BucketLoggingStatus>");
  world.must(first_site, "GET", "/logs");
  world.time().run_for(60s);
  EXPECT_THAT(world.must(first_site, "GET", "/logs", "").body,
              testing::AllOf(HasSubstr("<Key>"), Not(ContainsRegex("<Key>.*<Key>"))));
}

TEST(AuditJobs, ReportTheLossOfTheirPartitionsUntilThoseAreBack) {
  audit_world world("access_log_interval = '20s'", 3);
  world.must(first_site, "PUT", "/of-default?logging=",
             "<BucketLoggingStatus><LoggingEnabled><TargetBucket>of-default</TargetBucket>"
             "</LoggingEnabled></BucketLoggingStatus>");
  world.send_call(world.boss, {"GET", "/of-default?logging="});
  world.crash("n2");
  world.crash("n3");
  world.time().run_for(8min);
  EXPECT_THAT(world.status("n1").troubles(),
              testing::IsSupersetOf({HasSubstr("server access logs wait"),
                                     HasSubstr("the job save_key_uses fails")}));
  world.start("n2");
  world.start("n3");
  world.time().run_for(60s);
  EXPECT_THAT(world.status("n1").troubles(), IsEmpty());
  EXPECT_EQ(world.state_of("n1").access_log_waiting_bytes(), 0U);
}

TEST(KeyUse, IsKnownAtOnceAndSavedWithoutAWriteForEachRequest) {
  audit_world world("", 3);
  const auto key = world.add_user("bob");
  const auto last_use = [&](const credentials& who) {
    const auto said =
        world.call_iam(who, "GetAccessKeyLastUsed", {{"AccessKeyId", key.access_key}});
    if (said.status != 200) return element_of(said.body, "Code");
    return fmt::format("{} {} {} {}", element_of(said.body, "UserName"),
                       element_of(said.body, "ServiceName"), element_of(said.body, "Region"),
                       element_of(said.body, "LastUsedDate"));
  };
  const auto saved_keys = [&] {
    const auto report = world.roles("n3").find<std::shared_ptr<jobs::registry>>("jobs")->report();
    return std::ranges::find(report.jobs(), "save_key_uses", &jobs::JobStatus::name)->items();
  };
  EXPECT_EQ(last_use(world.root()), "bob N/A N/A ");
  auto wrong = key;
  wrong.secret += "x";
  world.send_call({wrong}, {"GET", "/"}, "n3");
  EXPECT_EQ(last_use(world.root()), "bob N/A N/A ");
  for (int round = 0; round < 20; ++round) {
    world.send_call({key}, {"GET", "/"}, "n3");
    world.time().run_for(1s);
  }
  const auto used = last_use(world.root());
  EXPECT_THAT(used, MatchesRegex("bob s3 us-east-1 20.*Z"));
  EXPECT_EQ(saved_keys(), 0U);
  world.time().run_for(6min);
  EXPECT_THAT(saved_keys(), testing::AnyOf(1U, 2U));  // with the root user's key
  for (const auto* name : {"n1", "n2", "n3"})
    world.restart(name);
  EXPECT_EQ(last_use(world.root()), used);

  EXPECT_EQ(last_use(world.plain.alice), "AccessDenied");
  EXPECT_EQ(last_use(world.add_customer("one").root), "NoSuchEntity");
  EXPECT_THAT(last_use(key), testing::StartsWith("bob "));
  world.must_iam(world.root(), "DeleteAccessKey",
                 {{"UserName", "bob"}, {"AccessKeyId", key.access_key}});
  EXPECT_EQ(last_use(world.root()), "NoSuchEntity");
}

}  // namespace
}  // namespace dunlin::testkit
