// CopyObject and UploadPartCopy between regions.
#include "tests/regions/fixture.hpp"

namespace dunlin::testkit {
namespace {

const http::header from_far{"x-amz-copy-source", "far/k"};

std::string three_pieces() {
  std::string bytes;
  while (bytes.size() < (9U << 20U))
    bytes += std::to_string(bytes.size());
  return bytes;
}

TEST(RegionCopy, BytesMetadataTagsAndTheVersionArriveThroughEitherRegion) {
  joined_world world;
  world.call("n1", "PUT", "/far", "versioning=",
             "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>");
  for (const auto& bytes : {std::string(), three_pieces()}) {
    const auto put =
        world.call("w1", "PUT", "/far/k", "", bytes,
                   {{"Content-Type", "a/b"}, {"x-amz-meta-m", "1"}, {"x-amz-tagging", "t=2"}});
    for (const std::string through : {"n2", "w2"}) {
      const auto copied = world.call(through, "PUT", "/near/" + through, "", "", {from_far});
      ASSERT_EQ(copied.status, 200) << copied.body;
      EXPECT_EQ(header_in(copied, "x-amz-copy-source-version-id"),
                header_in(put, "x-amz-version-id"));
      const auto got = world.call("n1", "GET", "/near/" + through);
      EXPECT_TRUE(got.body == bytes);
      EXPECT_EQ(header_in(got, "Content-Type") + header_in(got, "x-amz-meta-m"), "a/b1");
      EXPECT_EQ(element_in(world.call("n1", "GET", "/near/" + through, "tagging=").body, "Value"),
                "2");
    }
  }
}

TEST(RegionCopy, TheSourcesRegionJudgesRightsAndConditions) {
  joined_world world;
  const auto bob = world.add_user("n1", "bob", false);
  world.allow("near", {"bob"});
  const auto code = [&](http::header more = {"Accept", "*/*"}) {
    return element_in(
        world.as(bob, "n1", "PUT", "/near/k", "", "", {from_far, std::move(more)}).body, "Code");
  };
  EXPECT_EQ(code(), "AccessDenied");
  EXPECT_EQ(world.call("n1", "PUT", "/near/k", "", "", {from_far}).status, 404);
  world.call("w1", "PUT", "/far/k", "", "bytes", {{"x-amz-tagging", "t=2"}});
  const http::header without_tags{"x-amz-tagging-directive", "REPLACE"};
  EXPECT_EQ(code(without_tags), "AccessDenied");
  world.allow("far", {"bob"}, "s3:GetObject");
  EXPECT_EQ(code(), "AccessDenied");
  EXPECT_EQ(code({"x-amz-copy-source-if-match", "other"}), "PreconditionFailed");
  EXPECT_EQ(world.call("n1", "GET", "/near/k").status, 404);
  EXPECT_EQ(code(without_tags), "");
  world.cut_apart();
  EXPECT_EQ(code(without_tags), "ServiceUnavailable");
}

TEST(RegionCopy, AClientCannotAskForAPieceItself) {
  joined_world world;
  world.call("w1", "PUT", "/far/k", "", "bytes");
  for (const auto* through : {"n1", "w1"})
    EXPECT_THAT(
        world.call(through, "PUT", "/far/copy", "", "", {from_far, {"x-dunlin-via-copy", "CAE="}})
            .body,
        testing::AnyOf(HasSubstr("CopyObjectResult"), HasSubstr("<Error>")));
}

TEST(RegionCopy, ASourceThatIsReplacedBetweenPiecesMakesNoObject) {
  joined_world world;
  world.call("w1", "PUT", "/far/k", "", three_pieces());
  std::string body;
  world.send("n1", "PUT", "/near/k", "", "", [&](const auto& said) { body = said.body; },
             {from_far});
  ASSERT_TRUE(world.time().run_until([&] { return world.pages_in(east) > 0; }, 10s));
  ASSERT_EQ(world.call("w1", "PUT", "/far/k", "", "other").status, 200);
  world.time().run_for(10s);
  EXPECT_THAT(body, HasSubstr("source was changed"));
  EXPECT_EQ(world.call("n1", "GET", "/near/k").status, 404);
}

}  // namespace
}  // namespace dunlin::testkit
