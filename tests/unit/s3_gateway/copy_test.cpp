#include "actors/s3_gateway/times.hpp"
#include "tests/unit/s3_gateway/fake_world.hpp"

#include <gtest/gtest.h>

namespace dunlin::s3::test {

namespace {

class Copies : public testing::Test {
protected:
  Copies() {
    world.options.piece_bytes = 4;
    EXPECT_EQ(root.put("/from").status, 200);
    EXPECT_EQ(root.put("/into").status, 200);
    etag =
        root.put("/from/k", "0123456789", {{"Content-Type", "text/plain"}, {"x-amz-meta-a", "1"}})
            .header("ETag");
  }

  seen copy(const std::string& source, std::vector<http::header> headers = {},
            const std::string& to = "/into/k") {
    headers.push_back({"x-amz-copy-source", source});
    return root.put(to, "", headers);
  }
  std::string begin_upload() {
    return "/into/k?uploadId=" + element(root.post("/into/k?uploads").body, "UploadId");
  }

  /// By another node: this one's caches hear nothing.
  void empty_the_source() {
    v1::PartitionQuery query;
    query.mutable_get_bucket()->set_name("from");
    v1::Command command;
    auto& put = *command.mutable_put_object();
    put.set_bucket_id(world.ask(to_root(), query).buckets(0).id());
    put.set_key("k");
    put.mutable_record()->set_etag("d41d8cd98f00b204e9800998ecf8427e");
    EXPECT_EQ(world.execute(to_bucket(put.bucket_id()), command).status(), v1::CommandReply::OK);
  }

  const http::header replace{"x-amz-metadata-directive", "REPLACE"};
  cluster world;
  client root{world};
  std::string etag;
};

}  // namespace

TEST_F(Copies, KeepMetadataOrReplaceAllOfIt) {
  EXPECT_EQ(copy("from/k", {{"x-amz-meta-a", "2"}}).status, 200);
  auto got = root.get("/into/k");
  EXPECT_EQ(got.body, "0123456789");
  EXPECT_EQ(got.header("ETag"), etag);
  EXPECT_EQ(got.header("x-amz-meta-a"), "1");
  EXPECT_EQ(got.header("Content-Type"), "text/plain");
  EXPECT_EQ(copy("from/k", {replace, {"x-amz-meta-a", "2"}}).status, 200);
  got = root.get("/into/k");
  EXPECT_EQ(got.header("x-amz-meta-a"), "2");
  EXPECT_EQ(got.header("Content-Type"), "binary/octet-stream");
  EXPECT_EQ(copy("from/k", {{"x-amz-metadata-directive", "MERGE"}}).code(), "InvalidArgument");
}

TEST_F(Copies, SourcesAreDecodedOnce) {
  EXPECT_EQ(root.put("/from/a%3F%2B%2541", "odd").status, 200);
  for (const auto* source :
       {"/from/a%3F%2B%2541", "from%2Fa?%2B%2541", "from/a?%2B%2541?versionId=null"})
    EXPECT_EQ(copy(source).status, 200) << source;
  for (const auto* source : {"", "from", "from/", "//k", "from/%zz", "from/k?versionId=7"})
    EXPECT_EQ(copy(source).code(), "InvalidArgument") << source;
  EXPECT_EQ(copy("from/none").code(), "NoSuchKey");
  EXPECT_EQ(copy("none/k").code(), "NoSuchBucket");
  EXPECT_EQ(root.get("/into/k").body, "odd");
}

TEST_F(Copies, EachEndHasItsOwnConditions) {
  const http::header too_new{"x-amz-copy-source-if-unmodified-since",
                             http_time(world.now_ms - 5000)};
  for (const auto& one :
       std::vector<http::header>{too_new,
                                 {"x-amz-copy-source-if-match", "other"},
                                 {"x-amz-copy-source-if-none-match", etag},
                                 {"x-amz-copy-source-if-modified-since", http_time(world.now_ms)}})
    EXPECT_EQ(copy("from/k", {one}).status, 412) << one.name;
  EXPECT_EQ(copy("from/k", {{"x-amz-source-expected-bucket-owner", "ann"}}).status, 403);
  EXPECT_EQ(copy("from/k", {too_new, {"x-amz-copy-source-if-match", etag}, {"If-None-Match", "*"}})
                .status,
            200);
  EXPECT_EQ(copy("from/k", {{"If-None-Match", "*"}}).status, 412);
}

TEST_F(Copies, NeedTheRightToReadThereAndToWriteHere) {
  world.set_mode(cache_mode::bounded);
  world.add_user("ann", "ANNKEY", "annsecret");
  world.put_policy("ann", "makes", makes_and_lists_buckets);
  client ann{world, "ANNKEY", "annsecret"};
  world.add_bucket("anns", "ann");
  const http::header source{"x-amz-copy-source", "from/k"};
  EXPECT_EQ(ann.put("/anns/k", "", {source}).code(), "AccessDenied");
  EXPECT_EQ(ann.put("/anns/k", "", {{source.name, "from/none"}}).code(), "AccessDenied");
  world.put_policy(
      "ann", "reads",
      R"({"Statement":{"Effect":"Allow","Action":"s3:GetObject","Resource":"arn:aws:s3:::from/k"}})");
  EXPECT_EQ(ann.put("/anns/k", "", {source}).status, 200);
  EXPECT_EQ(ann.put("/into/k", "", {source}).code(), "AccessDenied");
}

TEST_F(Copies, AreNeverOfWhatACacheRemembers) {
  world.set_mode(cache_mode::bounded);
  root.get("/from/k");
  empty_the_source();
  ASSERT_EQ(root.get("/from/k").body, "0123456789");
  EXPECT_EQ(copy("from/k").status, 200);
  EXPECT_EQ(root.get("/into/k").body, "");
}

TEST_F(Copies, OntoThemselvesUndoNoWrite) {
  EXPECT_EQ(copy("from/k", {}, "/from/k").code(), "InvalidRequest");
  EXPECT_EQ(copy("from/k", {replace}, "/from/k").status, 200);
  world.before_execute = [&] { empty_the_source(); };
  EXPECT_EQ(copy("from/k", {replace}, "/from/k").status, 503);
  EXPECT_EQ(root.get("/from/k").body, "");
}

TEST_F(Copies, ThatFailLeaveNoObject) {
  world.read_fails_after = 4;
  EXPECT_EQ(copy("from/k").status, 500);
  world.read_fails = ec::not_found;
  EXPECT_EQ(copy("from/k").status, 503);
  world.options.object_bytes_max = 9;
  EXPECT_EQ(copy("from/k").code(), "InvalidRequest");
  EXPECT_EQ(root.get("/into/k").status, 404);
}

TEST_F(Copies, OfRangesBecomeParts) {
  const auto upload = begin_upload();
  const auto part = [&](const std::string& range) {
    return copy("from/k", {{"x-amz-copy-source-range", range}}, upload + "&partNumber=3");
  };
  for (const auto* range : {"0-2", "bytes=0", "bytes=2-", "bytes=-2", "bytes=3-2", "bytes=0-1,3-4"})
    EXPECT_EQ(part(range).code(), "InvalidArgument") << range;
  EXPECT_EQ(part("bytes=0-10").code(), "InvalidRange");
  const auto tag = element(part("bytes=3-9").body, "ETag");
  EXPECT_EQ(root.post(upload, "<CompleteMultipartUpload><Part><PartNumber>3</PartNumber><ETag>" +
                                  tag + "</ETag></Part></CompleteMultipartUpload>")
                .status,
            200);
  world.records_name_parts = false;
  EXPECT_EQ(copy("into/k", {}, "/from/back").status, 200);
  EXPECT_EQ(root.get("/from/back").body, "3456789");
  EXPECT_EQ(part("bytes=0-1").code(), "NoSuchUpload");
}

}  // namespace dunlin::s3::test
