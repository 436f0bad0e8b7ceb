// Passes of an import into a simulated cluster whose nodes crash, and whose bucket is split.
#include "actors/s3_gateway/target.hpp"
#include "actors/s3_gateway/times.hpp"
#include "apps/importing/bucket_pass.hpp"
#include "apps/importing/bucket_settings.hpp"
#include "apps/testkit/faults/chaos.hpp"
#include "apps/testkit/text.hpp"
#include "runtime/crypto/hash.hpp"
#include "tests/cluster/busy_cluster.hpp"
#include "tests/trials/backup_workload.hpp"

namespace dunlin::testkit {
namespace {

using importing::pass_kind;
using s3_client::web_answer;

/// One bucket with versioning. Its listing has five versions on a page.
class memory_source final : public s3_client::channel {
public:
  struct version {
    std::string key, id;
    std::optional<std::string> bytes;  ///< absent: a delete marker
    std::int64_t time_ms = 0;

    std::string etag() const { return crypto::hex(crypto::md5::of(bytes.value_or(""))); }
  };
  std::vector<version> all;  ///< by key, the newest first
  bool damages_bytes = false, lists_nothing = false, serves_nothing = false;

  void write(const version& one) {
    std::erase_if(all, [&](const version& old) { return old.key == one.key && old.id == one.id; });
    all.insert(std::ranges::lower_bound(all, one.key, {}, &version::key), one);
  }

  coro::task<web_answer> exchange(std::shared_ptr<const s3_client::store_request> request,
                                  std::chrono::milliseconds) override {
    EXPECT_TRUE(request->method == "GET" || request->method == "HEAD");
    co_return answer_to(s3::parse_target(request->url.substr(request->url.find("/old"))));
  }
  coro::task<void> pause(std::chrono::milliseconds) override { co_return; }
  std::chrono::milliseconds now() override { return {}; }

private:
  auto find(const std::string& key, const std::string& id) const {
    return std::ranges::find_if(all,
                                [&](const version& one) { return one.key == key && one.id == id; });
  }

  web_answer answer_to(const s3::target& where) const {
    if (where.find("versioning")) return {200, "<V><Status>Suspended</Status></V>"};
    if (where.find("versions")) return {200, page_for(where)};
    const auto found = find(where.key, where.value("versionId"));
    if (found == all.end() || serves_nothing) return {404, ""};
    if (!found->bytes) return {405, ""};
    if (where.find("tagging")) return {200, "<Tagging/>"};
    return {200, damages_bytes ? std::string(found->bytes->size(), '?') : *found->bytes,
            found->etag()};
  }

  std::string page_for(const s3::target& where) const {
    auto next = where.find("key-marker")
                    ? find(where.value("key-marker"), where.value("version-id-marker")) + 1
                : lists_nothing ? all.end()
                                : all.begin();
    std::string page;
    for (int count = 0; count < 5 && next != all.end(); ++count, ++next)
      page += fmt::format(
          "<{0}><Key>{1}</Key><VersionId>{2}</VersionId><LastModified>{3}</LastModified>"
          "<ETag>{4}</ETag><Size>{5}</Size></{0}>",
          next->bytes ? "Version" : "DeleteMarker", next->key, next->id,
          s3::exact_iso_time(next->time_ms), next->etag(), next->bytes.value_or("").size());
    if (next != all.end())
      page += fmt::format(
          "<NextKeyMarker>{}</NextKeyMarker><NextVersionIdMarker>{}</NextVersionIdMarker>",
          (next - 1)->key, (next - 1)->id);
    return fmt::format("<ListVersionsResult><IsTruncated>{}</IsTruncated>{}</ListVersionsResult>",
                       next != all.end(), page);
  }
};

class ImportAmongFaults : public testing::TestWithParam<std::uint64_t> {
protected:
  ImportAmongFaults() {
    std::cout << "seed " << GetParam() << "\n";
    cluster.start_all();
    EXPECT_TRUE(cluster.wait_until_ready(30s));
    EXPECT_EQ(cluster.call("a1", "PUT", "/old").status, 200);
    cluster.time().run_for(3s);
    EXPECT_EQ(
        cluster
            .call("a1", "PUT", "/old", "versioning=",
                  "<VersioningConfiguration><Status>Suspended</Status></VersioningConfiguration>")
            .status,
        200);
    bucket = destination.find_bucket("old").value_or(v1::BucketRecord());
    importing::mark_bucket(destination, bucket, store.url, false);
  }

  /// One key gets more versions than the gateway searches in its first two queries.
  void change_source(int count) {
    for (; count > 0; --count, ++writes) {
      if (!source.all.empty() && draw() % 8 == 0)
        source.all.erase(source.all.begin() +
                         static_cast<std::ptrdiff_t>(draw() % source.all.size()));
      const auto key = draw() % 3 > 0 ? "k5" : fmt::format("k{}", draw() % 10);
      const auto bytes = std::to_string(writes) + std::string(draw() % 3 * 1000, 'x');
      source.write({key, draw() % 8 == 0 ? "null" : fmt::format("id-{}", writes),
                    draw() % 6 == 0 ? std::nullopt : std::optional{bytes},
                    1'700'000'000'000 + (writes / 3)});
    }
  }

  /// Returns the lines that it has reported.
  std::vector<std::string> pass(pass_kind kind, bool with_details = false) {
    std::vector<std::string> lines;
    importing::report said([&](const std::string& line) { lines.push_back(line); });
    importing::source_bucket from(store, "old");
    importing::pass_options options{kind, {.small_bytes = 500}};
    options.carries_details = with_details;
    run_pass(from, destination, bucket, options, said);
    return lines;
  }

  void expect_the_source_in_the_cluster() {
    auto listing = cluster.call("a2", "GET", "/old", "versions=").body;
    for (const auto& one : source.all) {
      ASSERT_EQ(between(listing, "<Key>", "</VersionId>"), one.key + "</Key><VersionId>" + one.id);
      listing.erase(0, listing.find("</VersionId>") + 1);
      const auto got = cluster.call("a1", "GET", "/old/" + one.key, "versionId=" + one.id);
      ASSERT_EQ(got.status, one.bytes ? 200 : 405) << one.key << " " << one.id;
      EXPECT_EQ(got.body, one.bytes.value_or(got.body));
    }
    EXPECT_THAT(listing, testing::Not(testing::HasSubstr("<Key>")));
    EXPECT_EQ(cluster.call("a1", "GET", "/old/k5", "versionId=unknown").status, 404);
  }

  virtual_cluster cluster{GetParam(), topology_of(3, "15m")};
  virtual_surroundings porters{cluster};
  importing::destination destination{porters};
  memory_source source;
  importing::source_store store{source, "http://source.test"};
  v1::BucketRecord bucket;
  std::mt19937_64 draw{GetParam()};
  int writes = 0;
};

TEST_P(ImportAmongFaults, InterruptedPassesEndWithTheSameVersions) {
  change_source(100);
  v1::LayoutOrder split;
  split.set_action(v1::LayoutOrder::SPLIT);
  split.set_bucket("old");
  split.set_key("k4");
  ASSERT_EQ(cluster.order("a1", split).refusal(), "");
  chaos faults(cluster,
               {{fault::crash, fault::crash_leader, fault::cut_both}, 50ms, 400ms, 50ms, 1500ms});
  faults.begin();
  for (int round = 0; round < 6; ++round) {
    porters.allow(3s);
    try {
      pass(round % 2 == 0 ? pass_kind::copy : pass_kind::last);
    } catch (const std::runtime_error&) {  // NOLINT(bugprone-empty-catch): its time is over
    }
    cluster.time().run_for(300ms);
    change_source(15);
  }
  faults.end();
  ASSERT_TRUE(cluster.wait_until_ready(60s));
  porters.allow(600s);
  EXPECT_THAT(pass(pass_kind::last), testing::IsEmpty());
  EXPECT_THAT(pass(pass_kind::compare_all), testing::IsEmpty());
  expect_the_source_in_the_cluster();
}

TEST_P(ImportAmongFaults, AFaultySourceDamagesAndDeletesNothing) {
  change_source(10);
  source.write({"k0", "null", "good", 1'800'000'000'000});
  EXPECT_THAT(pass(pass_kind::copy), testing::IsEmpty());
  source.lists_nothing = true;
  pass(pass_kind::last);
  expect_the_source_in_the_cluster();
  EXPECT_THAT(pass(pass_kind::compare_listings),
              testing::Contains(testing::HasSubstr("its listing leaves out")));
  source.lists_nothing = false;
  source.serves_nothing = true;
  EXPECT_THAT(pass(pass_kind::last, true),
              testing::Contains(testing::HasSubstr("does not have it")));
  source.serves_nothing = false;
  expect_the_source_in_the_cluster();
  source.damages_bytes = true;
  source.write({"k0", "null", "next", 1'800'000'000'001});
  EXPECT_THAT(pass(pass_kind::last),
              testing::ElementsAre(testing::HasSubstr("do not match its ETag")));
  EXPECT_EQ(cluster.call("a1", "GET", "/old/k0").body, "good");
}

TEST_P(ImportAmongFaults, TheLastPassDropsOnlyTheUploadsOfEarlierPasses) {
  v1::Command create;
  create.mutable_create_upload()->set_bucket_id(bucket.id());
  create.mutable_create_upload()->set_key("interrupted");
  auto& upload = *create.mutable_create_upload()->mutable_record();
  upload.set_upload_id(std::string(16, 'u'));
  upload.set_owner("root");
  upload.set_placeholder(true);
  ASSERT_EQ(destination.execute(backup::to_bucket(bucket.id()), create).status(),
            backup::status::OK);
  ASSERT_EQ(cluster.call("a1", "POST", "/old/of-a-client", "uploads=").status, 200);
  pass(pass_kind::last);
  const auto left = cluster.call("a1", "GET", "/old", "uploads=").body;
  EXPECT_THAT(left, testing::HasSubstr("of-a-client"));
  EXPECT_THAT(left, testing::Not(testing::HasSubstr("interrupted")));
}

INSTANTIATE_TEST_SUITE_P(Seeds, ImportAmongFaults, testing::Values(9201, 9202, 9203));

}  // namespace
}  // namespace dunlin::testkit
