#include "runtime/crypto/hash.hpp"
#include "tests/unit/s3_gateway/bucket_fixture.hpp"

#include <algorithm>

namespace dunlin::s3::test {

namespace {

class Encryption : public BucketTest {
protected:
  static headers own_key(char letter, const std::string& prefix = "x-amz-") {
    const std::string key(32, letter), name = prefix + "server-side-encryption-customer-";
    return {{name + "algorithm", "AES256"},
            {name + "key", crypto::base64(key)},
            {name + "key-MD5", crypto::base64(crypto::md5::of(key))}};
  }
  static headers plus(headers all, http::header more) {
    all.push_back(std::move(more));
    return all;
  }
  bool lies_open(const std::string& text) const {
    return std::ranges::any_of(
        world.pages, [&](const auto& run) { return run.second.find(text) != std::string::npos; });
  }
  seen set_default(const std::string& rule) {
    return root.put("/bucket?encryption",
                    in("ServerSideEncryptionConfiguration", in("Rule", rule)));
  }
  const headers sealed{{"x-amz-server-side-encryption", "AES256"}};
  const std::string secret = "what nobody may read from a disk, in several pieces";
};

}  // namespace

TEST_F(Encryption, SealedObjectsAreReadByEveryRangeAndLieOnNoDiskAsTheyAre) {
  world.options.piece_bytes = 7;
  const auto put = root.put("/bucket/k", secret, sealed);
  EXPECT_EQ(put.header("x-amz-server-side-encryption"), "AES256");
  EXPECT_EQ(put.header("ETag"), "\"" + crypto::hex(crypto::md5::of(secret)) + "\"");
  EXPECT_FALSE(lies_open("nobody"));
  for (std::size_t from = 0; from < secret.size(); ++from)
    EXPECT_EQ(root.get("/bucket/k", {{"Range", "bytes=" + std::to_string(from) + "-"}}).body,
              secret.substr(from));
  write("l", secret, sealed);
  EXPECT_NE(world.pages.begin()->second, world.pages.rbegin()->second);
  EXPECT_EQ(root.get("/bucket/k", sealed).status, 400);
}

TEST_F(Encryption, ANodeWithoutTheKeySaysSoAndANewKeyLeavesOlderObjectsReadable) {
  write("k", secret, sealed);
  const auto first = world.options.sealing_keys.front();
  world.options.sealing_keys = {};
  EXPECT_EQ(root.put("/bucket/l", secret, sealed).status, 501);
  world.options.sealing_keys = {std::string(32, 'n')};
  const auto refused = root.get("/bucket/k");
  EXPECT_EQ(refused.status, 503);
  EXPECT_NE(refused.body.find("sealing-keys"), std::string::npos);
  world.options.sealing_keys.push_back(first);
  EXPECT_EQ(root.get("/bucket/k").body, secret);
  write("k", "", plus(sealed, {"x-amz-copy-source", "bucket/k"}));
  world.options.sealing_keys.pop_back();
  EXPECT_EQ(root.get("/bucket/k").body, secret) << "a copy onto itself is sealed by the newest key";
}

TEST_F(Encryption, WhatHasAKeyOfTheClientIsReadWithThatKeyAlone) {
  const auto put = root.put("/bucket/k", secret, own_key('a'));
  EXPECT_EQ(put.header("x-amz-server-side-encryption-customer-key-MD5"), own_key('a')[2].value);
  EXPECT_NE(put.header("ETag"), "\"" + crypto::hex(crypto::md5::of(secret)) + "\"");
  EXPECT_FALSE(lies_open("nobody"));
  EXPECT_EQ(root.get("/bucket/k", own_key('a')).body, secret);
  EXPECT_EQ(root.head("/bucket/k").status, 400);
  EXPECT_EQ(root.get("/bucket/k", own_key('b')).code(), "AccessDenied");
  write("plain", "x");
  EXPECT_EQ(root.get("/bucket/plain", own_key('a')).code(), "InvalidRequest");
  auto wrong_md5 = own_key('a');
  wrong_md5[2] = own_key('b')[2];
  for (const auto& with : {wrong_md5, headers{own_key('a')[0]}, plus(own_key('a'), sealed[0])})
    EXPECT_EQ(root.put("/bucket/l", "x", with).code(), "InvalidArgument");
}

TEST_F(Encryption, PartsHaveNoncesOfTheirOwnAndNeedTheUploadsKey) {
  const auto upload = begin_upload("k", own_key('a'));
  EXPECT_EQ(root.put(upload + "&partNumber=1", "x").status, 400);
  EXPECT_EQ(root.put(upload + "&partNumber=1", "x", own_key('b')).status, 400);
  put_part(upload, 2, secret, own_key('a'));
  const auto last = put_part(upload, 2, secret, own_key('a'));
  EXPECT_NE(world.pages.begin()->second, world.pages.rbegin()->second);
  EXPECT_EQ(
      complete(upload, put_part(upload, 1, std::string(five_mib + 1, 'a'), own_key('a')) + last)
          .status,
      200);
  const http::header across{"Range", "bytes=" + std::to_string(five_mib - 2) + "-"};
  EXPECT_EQ(root.get("/bucket/k", plus(own_key('a'), across)).body, "aaa" + secret);
}

TEST_F(Encryption, ACopyIsEncryptedAsItsOwnRequestSays) {
  write("k", secret, own_key('a'));
  const http::header source{"x-amz-copy-source", "bucket/k"};
  EXPECT_EQ(root.put("/bucket/l", "", {source}).status, 400);
  const auto opening = plus(own_key('a', "x-amz-copy-source-"), source);
  write("l", "", plus(opening, sealed[0]));
  EXPECT_FALSE(lies_open("nobody"));
  EXPECT_EQ(root.get("/bucket/l").body, secret);
  write("m", "", opening);
  EXPECT_TRUE(lies_open(secret));
}

TEST_F(Encryption, TheBucketsRuleSealsWhatNamesNothingAndMayBlockKeysOfClients) {
  const auto by_default = [](const std::string& name) {
    return in("ApplyServerSideEncryptionByDefault", in("SSEAlgorithm", name));
  };
  EXPECT_EQ(set_default(by_default("aws:kms:dsse")).status, 501);
  EXPECT_EQ(root.put("/bucket/k", "x", {{"x-amz-server-side-encryption", "aws:kms:dsse"}}).status,
            501);
  EXPECT_EQ(root.put("/bucket/k", "x", {{"x-amz-server-side-encryption", "DES"}}).code(),
            "InvalidArgument");
  const auto rule =
      by_default("AES256") + in("BlockedEncryptionTypes", in("EncryptionType", "SSE-C"));
  EXPECT_EQ(set_default(rule).status, 200);
  EXPECT_EQ(element(root.get("/bucket?encryption").body, "Rule"), rule);
  write("k", secret);
  EXPECT_FALSE(lies_open("nobody"));
  EXPECT_EQ(root.put("/bucket/l", "x", own_key('a')).status, 403);
  EXPECT_EQ(root.remove("/bucket?encryption").status, 204);
  EXPECT_EQ(root.get("/bucket/k").body, secret);
}

}  // namespace dunlin::s3::test
