// Checksums that are told again, of objects in parts, and GetObjectAttributes.
#include "actors/s3_gateway/checksum.hpp"
#include "tests/unit/s3_gateway/bucket_fixture.hpp"

namespace dunlin::s3::test {

namespace {

class StoredChecksums : public BucketTest {
protected:
  static std::string sum_of(const std::string& name, const std::string& bytes) {
    running_checksum running(*checksum_named(name));
    running.update(bytes);
    return checksum_text(running.finish());
  }
  std::string two_parts(const std::string& upload, const std::string& name) {
    const auto first = put_part(upload, 1, large, {}, name);
    return first + put_part(upload, 2, "end", {}, name);
  }
  const std::string large = std::string(five_mib, 'a');
  const http::header mode{"x-amz-checksum-mode", "ENABLED"};
};

}  // namespace

TEST_F(StoredChecksums, AreToldToWhoAsksButNeverForARange) {
  write("k", "123456789", {{"x-amz-checksum-crc64nvme", "rosUhgp5mIg="}});
  EXPECT_EQ(root.head("/bucket/k", {mode}).header("x-amz-checksum-crc64nvme"), "rosUhgp5mIg=");
  EXPECT_EQ(root.get("/bucket/k", {mode}).header("x-amz-checksum-type"), "FULL_OBJECT");
  EXPECT_EQ(root.get("/bucket/k").header("x-amz-checksum-crc64nvme"), "");
  EXPECT_EQ(root.get("/bucket/k", {mode, {"Range", "bytes=1-"}}).header("x-amz-checksum-crc64nvme"),
            "");
  EXPECT_EQ(element(root.get("/bucket").body, "ChecksumAlgorithm"), "CRC64NVME");
  const http::header source{"x-amz-copy-source", "bucket/k"};
  EXPECT_EQ(element(root.put("/bucket/l", "", {source}).body, "ChecksumCRC64NVME"), "rosUhgp5mIg=");
  write("m", "", {source, {"x-amz-checksum-algorithm", "CRC32"}});
  EXPECT_EQ(root.head("/bucket/m", {mode}).header("x-amz-checksum-crc32"), "y/Q5Jg==");
}

TEST_F(StoredChecksums, CrcsOfPartsJoinToThatOfAllBytes) {
  for (const std::string name : {"CRC32", "CRC32C", "CRC64NVME"}) {
    const auto upload = begin_upload(
        "k", {{"x-amz-checksum-algorithm", name}, {"x-amz-checksum-type", "FULL_OBJECT"}});
    const auto parts = two_parts(upload, "");
    const auto header = "x-amz-checksum-" + lower(name), whole = sum_of(name, large + "end");
    EXPECT_EQ(complete(upload, parts, {{header, sum_of(name, "other")}}).code(), "BadDigest");
    EXPECT_EQ(complete(upload, parts, {{"x-amz-checksum-type", "COMPOSITE"}}).code(), "BadDigest");
    EXPECT_EQ(complete(upload, parts, {{"x-amz-mp-object-size", "3"}}).code(), "InvalidRequest");
    for (int again = 0; again < 2; ++again)
      EXPECT_EQ(element(complete(upload, parts, {{header, whole}}).body, "Checksum" + name), whole);
    EXPECT_EQ(root.head("/bucket/k", {mode}).header(header), whole);
  }
}

TEST_F(StoredChecksums, ACompositeOneIsOfThePartsChecksumsWhichMustAllBeNamed) {
  const auto upload = begin_upload("k", {{"x-amz-checksum-algorithm", "SHA256"}});
  EXPECT_EQ(complete(upload, two_parts(upload, "")).code(), "InvalidRequest");
  const auto parts = two_parts(upload, "SHA256");
  EXPECT_EQ(elements(root.get(upload).body, "ChecksumSHA256"),
            (texts{sum_of("SHA256", large), sum_of("SHA256", "end")}));
  auto wrong = parts;
  wrong.replace(wrong.find(sum_of("SHA256", "end")), 44, sum_of("SHA256", "other"));
  EXPECT_EQ(complete(upload, wrong).code(), "InvalidPart");
  EXPECT_EQ(root.put(upload + "&partNumber=3", "123456789", {{"x-amz-checksum-crc32", "y/Q5Jg=="}})
                .code(),
            "InvalidRequest");
  const auto whole = sum_of("SHA256", crypto::sha256::of(large) + crypto::sha256::of("end"));
  EXPECT_EQ(element(complete(upload, parts).body, "ChecksumSHA256"), whole + "-2");
  EXPECT_EQ(root.head("/bucket/k", {mode}).header("x-amz-checksum-sha256"), whole + "-2");
  EXPECT_EQ(root.get("/bucket/k?partNumber=2", {mode}).header("x-amz-checksum-sha256"),
            sum_of("SHA256", "end"));
  const auto said = root.get("/bucket/k?attributes",
                             {{"x-amz-object-attributes", "Checksum, ObjectParts,ObjectSize"},
                              {"x-amz-part-number-marker", "1"}})
                        .body;
  EXPECT_EQ(elements(said, "ChecksumSHA256"), (texts{whole, sum_of("SHA256", "end")})) << said;
  EXPECT_EQ(element(said, "ObjectSize"), std::to_string(five_mib + 3));
  EXPECT_EQ(element(said, "ETag"), "");
  EXPECT_EQ(root.get("/bucket/k?attributes").code(), "InvalidArgument");
}

TEST_F(StoredChecksums, AnAlgorithmComesWithATypeThatItCanHave) {
  for (const auto& [name, type] :
       {std::pair{"SHA1", "FULL_OBJECT"}, std::pair{"CRC64NVME", "COMPOSITE"}})
    EXPECT_EQ(root.post("/bucket/k?uploads", "",
                        {{"x-amz-checksum-algorithm", name}, {"x-amz-checksum-type", type}})
                  .code(),
              "InvalidRequest");
}

TEST_F(StoredChecksums, TenThousandPartsCompleteAndTheLastIsFoundAsSoonAsTheFirst) {
  const auto upload = begin_upload("k", {{"x-amz-checksum-algorithm", "SHA256"}});
  const auto first = put_part(upload, 1, large, {}, "SHA256");
  v1::PartitionQuery query;
  query.mutable_get_bucket()->set_name("bucket");
  // The parts between are rows without pages.
  v1::Command command;
  auto& put = *command.mutable_put_part();
  put.set_bucket_id(world.ask(to_root(), query).buckets(0).id());
  put.set_key("k");
  put.set_upload_id(*crypto::from_hex(upload.substr(upload.find('=') + 1)));
  auto& row = *put.mutable_record();
  row.set_size(five_mib);
  row.set_etag(crypto::hex(crypto::md5::of(large)));
  *row.mutable_checksum() = read_checksum(v1::Checksum::SHA256, element(first, "ChecksumSHA256"));
  auto& run = *row.mutable_layout()->add_runs();
  run.set_page_bytes(five_mib);
  run.set_length(five_mib);
  auto parts = first;
  for (std::uint32_t number = 2; number < 10'000; ++number) {
    row.set_number(number);
    run.set_first_page("no such page" + std::to_string(number).append(4, ' ').substr(0, 4));
    ASSERT_EQ(world.execute(to_bucket("any"), command).status(), v1::CommandReply::OK);
    parts += std::string(first).replace(first.find('1'), 1, std::to_string(number));
  }
  ASSERT_EQ(complete(upload, parts + put_part(upload, 10'000, "end", {}, "SHA256")).status, 200);
  world.queries = 0;
  EXPECT_EQ(root.get("/bucket/k", {{"Range", "bytes=-3"}}).body, "end");
  EXPECT_EQ(root.get("/bucket/k", {{"Range", "bytes=0-2"}}).body, "aaa");
  EXPECT_EQ(root.get("/bucket/k?partNumber=10000").header("Content-Range"),
            "bytes 52423557120-52423557122/52423557123");
  EXPECT_EQ(world.queries, 4);
}

}  // namespace dunlin::s3::test
