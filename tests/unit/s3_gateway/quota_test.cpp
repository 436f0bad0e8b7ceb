// What clients hear of a bucket's quota.
#include "tests/unit/s3_gateway/bucket_fixture.hpp"

namespace dunlin::s3::test {

namespace {

class Quota : public BucketTest {
protected:
  void limit(std::uint64_t bytes, bool marked) {
    v1::PartitionQuery query;
    query.mutable_get_bucket()->set_name("bucket");
    const auto id = world.ask(to_root(), query).buckets(0).id();
    v1::Command command;
    command.mutable_set_quota()->set_bucket_id(id);
    command.mutable_set_quota()->mutable_limits()->set_bytes(bytes);
    ASSERT_EQ(world.execute(to_bucket(id), command).status(), v1::CommandReply::OK);
    if (!marked) return;
    world.at_root([&](v1::Command& mark) {
      mark.mutable_change_bucket()->set_name("bucket");
      mark.mutable_change_bucket()->set_id(id);
      mark.mutable_change_bucket()->add_set()->set_kind(v1::BucketSetting::QUOTA);
    });
  }
};

}  // namespace

TEST_F(Quota, RefusesEveryKindOfWriteBeforeItsBytesAreStored) {
  const std::string large(50'000, 'x');
  write("k", large);
  const auto upload = begin_upload("parts");
  limit(60'000, true);
  const auto form =
      "--e\r\nContent-Disposition: form-data; name=key\r\n\r\nl\r\n"
      "--e\r\nContent-Disposition: form-data; name=file\r\n\r\n" +
      large + "\r\n--e--";
  const headers copy{{"x-amz-copy-source", "bucket/k"}};
  for (const auto& got :
       {root.put("/bucket/l", large), root.put("/bucket/l", "", copy),
        root.put(upload + "&partNumber=1", large), root.put(upload + "&partNumber=1", "", copy),
        root.post("/bucket", form, {{"Content-Type", "multipart/form-data; boundary=e"}})}) {
    EXPECT_EQ(got.status, 403);
    EXPECT_EQ(got.code(), "QuotaExceeded");
  }
  EXPECT_EQ(world.finished_writes, 1);
  write("k", large);
  put_part(upload, 1, std::string(10'000, 'p'));
  put_part(upload, 1, std::string(10'000, 'q'));
}

TEST_F(Quota, HoldsThroughANodeThatHasNotHeardOfIt) {
  limit(3, false);
  EXPECT_EQ(root.put("/bucket/k", "four").code(), "QuotaExceeded");
  EXPECT_EQ(root.get("/bucket/k").status, 404);
}

}  // namespace dunlin::s3::test
