#include "actors/s3_gateway/sigv4.hpp"
#include "runtime/crypto/hash.hpp"
#include "tests/unit/s3_gateway/bucket_fixture.hpp"

namespace dunlin::s3::test {

namespace {

class Form : public BucketTest {
protected:
  using fields = std::vector<parameter>;

  static std::string body_of(const fields& all, const std::string& file) {
    std::string body;
    for (const auto& [name, value] : all)
      body += "--edge\r\nContent-Disposition: form-data; name=\"" + name + "\"\r\n\r\n" + value +
              "\r\n";
    return body +
           "--edge\r\nContent-Disposition: form-data; name=\"file\"; "
           "filename=\"C:\\a;b\\cat.png\"\r\n"
           "Content-Type: image/png\r\n\r\n" +
           file +
           "\r\n--edge\r\nContent-Disposition: form-data; "
           "name=\"submit\"\r\n\r\nSend\r\n--edge--\r\n";
  }
  seen send(const std::string& body) {
    return anybody.post("/bucket", body, {{"Content-Type", "multipart/form-data; boundary=edge"}});
  }
  /// The fields, with a policy of these further conditions and its signature.
  static fields signed_for(fields all, const std::string& conditions,
                           const std::string& key = "ROOTKEY",
                           const std::string& secret = "rootsecret") {
    const auto policy = crypto::base64(
        R"({"expiration":"2015-08-30T13:00:00.000Z","conditions":[{"bucket":"bucket"},["starts-with","$key","up/"],)"
        R"(["starts-with","$x-amz-algorithm",""],["starts-with","$X-Amz-Credential",""],{"x-amz-date":"20150830T123600Z"},)" +
        conditions + "]}");
    const claim proof{
        .date = "20150830", .region = "us-east-1", .by = signed_by::form_v4, .form_policy = policy};
    all.insert(all.end(), {{"Policy", policy},
                           {"x-amz-algorithm", "AWS4-HMAC-SHA256"},
                           {"x-amz-credential", key + "/20150830/us-east-1/s3/aws4_request"},
                           {"x-amz-date", "20150830T123600Z"},
                           {"x-amz-signature", form_signature_of(proof, secret)}});
    return all;
  }
  seen upload(fields all, const std::string& conditions = "", const std::string& file = "bytes") {
    return send(body_of(signed_for(std::move(all), conditions), file));
  }
};

}  // namespace

TEST_F(Form, StoresItsFileWhereverThePiecesOfItsBodyEnd) {
  const std::string file = "a\r\n--edg\r\n--\r\n-- edge\r\nz\r";
  for (world.options.piece_bytes = 1; world.options.piece_bytes < 40; ++world.options.piece_bytes) {
    const auto got =
        upload({{"key", "up/${filename}"},
                {"Content-Type", "image/png"},
                {"x-amz-meta-a", "1"},
                {"x-ignore-me", "2"}},
               R"(["starts-with","$Content-Type","image/"],["eq","$x-amz-meta-a","1"])", file);
    ASSERT_EQ(got.status, 204) << got.body;
    EXPECT_EQ(got.header("Location"), "http://127.0.0.1:9000/bucket/up/cat.png");
    const auto read = root.get("/bucket/up/cat.png");
    EXPECT_EQ(read.body, file);
    EXPECT_EQ(read.header("Content-Type") + read.header("x-amz-meta-a"), "image/png1");
  }
}

TEST_F(Form, AnswersAsItWasAsked) {
  const auto with = [&](const std::string& name, const std::string& value) {
    return upload({{"key", "up/k"}, {name, value}}, R"(["starts-with","$)" + name + R"(",""])");
  };
  EXPECT_EQ(element(with("success_action_status", "201").body, "Key"), "up/k");
  EXPECT_EQ(with("success_action_status", "404").status, 204);
  const auto led = with("success_action_redirect", "https://a.example/done?x=1");
  EXPECT_EQ(led.status, 303);
  EXPECT_TRUE(led.header("Location")
                  .starts_with("https://a.example/done?x=1&bucket=bucket&key=up%2Fk&etag=%22"));
  EXPECT_EQ(with("success_action_redirect", "https://a\r\nSet-Cookie: b").status, 204);
  EXPECT_EQ(with("x-amz-meta-a", "1\r\nSet-Cookie: b").code(), "InvalidArgument");
  EXPECT_EQ(with("acl", "public-read").code(), "AccessControlListNotSupported");
  EXPECT_EQ(with("x-amz-checksum-crc32", "y/Q5Jg==").code(), "BadDigest");
  EXPECT_EQ(with("tagging", tagging_xml(tag_xml("a b", "1"))).status, 204);
  EXPECT_EQ(element(root.get("/bucket/up/k?tagging").body, "Key"), "a b");
}

TEST_F(Form, StoresNothingThatItsPolicyOrItsSignerDoesNotAllow) {
  const fields key{{"key", "up/k"}};
  EXPECT_NE(upload({{"key", "down/k"}}).body.find("Policy Condition failed"), std::string::npos);
  EXPECT_NE(upload({key[0], {"x-amz-meta-a", "1"}}).body.find("Extra input fields: x-amz-meta-a"),
            std::string::npos);
  EXPECT_EQ(upload({key[0], {"Content-Type", "image/png, text/html"}},
                   R"(["starts-with","$Content-Type","image/"])")
                .status,
            403);
  EXPECT_EQ(upload(key, R"({"x-amz-meta-a":"1"})").status, 403);
  EXPECT_EQ(upload(key, R"(["content-length-range",0,4])").code(), "EntityTooLarge");
  EXPECT_EQ(upload(key, R"(["content-length-range",6,9])").code(), "EntityTooSmall");
  EXPECT_EQ(upload(key, R"(["ends-with","$key","k"])").code(), "InvalidPolicyDocument");
  EXPECT_EQ(send(body_of(signed_for(key, "", "ROOTKEY", "wrong"), "x")).code(),
            "SignatureDoesNotMatch");
  EXPECT_EQ(send(body_of(signed_for(key, "", "AKEY", "asecret"), "x")).code(), "AccessDenied");
  EXPECT_EQ(send(body_of(key, "x")).code(), "AccessDenied");
  world.now_ms += 24 * 60'000;
  EXPECT_NE(upload(key).body.find("Policy expired"), std::string::npos);
  EXPECT_EQ(root.get("/bucket/up/k").status, 404);
}

TEST_F(Form, WithoutAPolicyIsAWriteOfNobody) {
  root.put(
      "/bucket?policy",
      policy_json(
          {R"("Effect":"Allow","Principal":"*","Action":"s3:PutObject","Resource":"arn:aws:s3:::bucket/up/*")"}));
  EXPECT_EQ(send(body_of({{"key", "up/k"}}, "")).status, 204);
  EXPECT_EQ(send(body_of({{"key", "down/k"}}, "x")).status, 403);
}

TEST_F(Form, ThatIsBrokenMakesNoObject) {
  const auto whole = body_of(signed_for({{"key", "up/k"}}, ""), "bytes");
  EXPECT_EQ(send(whole.substr(0, whole.find("bytes") + 5)).code(), "MalformedPOSTRequest");
  EXPECT_EQ(send("--edge--\r\n").code(), "InvalidArgument");
  EXPECT_EQ(upload({}).code(), "InvalidArgument");
  EXPECT_EQ(upload({{"key", "up/k"}, {"x-ignore-me", std::string(21'000, 'x')}}).code(),
            "MaxPostPreDataLengthExceededError");
  EXPECT_EQ(anybody.post("/bucket", whole).status, 412);
  world.client_sends_only = whole.size() - 1;
  EXPECT_EQ(send(whole).code(), "IncompleteBody");
  EXPECT_EQ(root.get("/bucket/up/k").status, 404);
}

}  // namespace dunlin::s3::test
