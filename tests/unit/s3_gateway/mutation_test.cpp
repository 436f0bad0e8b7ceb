// Good requests with some bytes changed, through every reader that the gateway has: each is
// answered in S3's words, and none as a fault of the server. DUNLIN_SEED and DUNLIN_MUTATIONS
// choose others, and more.
#include "actors/s3_gateway/sigv4.hpp"
#include "runtime/crypto/hash.hpp"
#include "tests/unit/s3_gateway/bucket_fixture.hpp"

#include <cstdlib>
#include <iostream>
#include <random>

namespace dunlin::s3::test {

namespace {

std::uint64_t wished(const char* name, std::uint64_t otherwise) {
  const auto* text = std::getenv(name);
  return text ? std::strtoull(text, nullptr, 10) : otherwise;
}

std::vector<call> good_requests() {
  const auto rule = in("ID", "a") +
                    in("Filter", in("And", in("Prefix", "k") + tag_xml("a", "1") +
                                               in("ObjectSizeLessThan", "90"))) +
                    in("Status", "Enabled") + in("Expiration", in("Days", "3")) +
                    in("NoncurrentVersionExpiration", in("NoncurrentDays", "2"));
  const auto conditions = policy_json(
      {R"("Effect":"Allow","Principal":"*","Action":"s3:*","Resource":"arn:aws:s3:::bucket/${aws:userid, 'k'}*",)"
       R"("Condition":{"NotIpAddress":{"aws:SourceIp":["10.0.0.0/8","fe80::/10"]},"DateLessThan":{"aws:CurrentTime":"2030-01-31T01:02:03.4+01:00"},)"
       R"("ForAllValues:StringLike":{"s3:RequestObjectTagKeys":"a*"},"NumericLessThanIfExists":{"s3:max-keys":10}})"});
  return {
      {"PUT",
       "/bucket/k",
       "123456789",
       {{"x-amz-tagging", "a=1&b=%20"},
        {"x-amz-checksum-crc32", "y/Q5Jg=="},
        {"x-amz-object-lock-mode", "GOVERNANCE"},
        {"x-amz-object-lock-retain-until-date", "2030-01-31T00:00:00.5Z"},
        {"x-amz-server-side-encryption", "AES256"}}},
      {"GET",
       "/bucket/k?versionId=0000000000000003&response-expires=1",
       "",
       {{"Range", "bytes=2-7"}, {"If-Match", "*"}, {"Origin", "https://a.example"}}},
      {"GET",
       "/bucket/k?attributes",
       "",
       {{"x-amz-object-attributes", "ETag,ObjectParts"}, {"x-amz-max-parts", "2"}}},
      {"PUT",
       "/bucket/l",
       "",
       {{"x-amz-copy-source", "bucket/k?versionId=0000000000000003"},
        {"x-amz-checksum-algorithm", "SHA1"}}},
      {"GET",
       "/bucket?versions&prefix=k&delimiter=%2F&key-marker=k&version-id-marker=null&max-keys=2&"
       "encoding-type=url"},
      {"PUT", "/bucket?lifecycle", in("LifecycleConfiguration", in("Rule", rule))},
      {"PUT", "/bucket?cors",
       in("CORSConfiguration",
          in("CORSRule", in("AllowedMethod", "GET") + in("AllowedOrigin", "https://*.example") +
                             in("MaxAgeSeconds", "5")))},
      {"PUT", "/bucket?object-lock",
       in("ObjectLockConfiguration",
          in("ObjectLockEnabled", "Enabled") +
              in("Rule", in("DefaultRetention", in("Mode", "GOVERNANCE") + in("Years", "9"))))},
      {"PUT", "/bucket/k?tagging", tagging_xml(tag_xml("a", "&#x31;"))},
      {"PUT", "/bucket?policy", conditions},
      {"POST", "/bucket?delete",
       in("Delete", in("Object", in("Key", "l") + in("VersionId", "null") + in("ETag", "*")))},
      {"OPTIONS",
       "/bucket/k",
       "",
       {{"Origin", "https://a.example"}, {"Access-Control-Request-Method", "GET"}}},
      {.method = "PUT",
       .target = "/bucket/m",
       .body = "5\r\nhello\r\n0\r\nx-amz-checksum-crc32:NhCmhg==\r\n\r\n",
       .headers = {{"x-amz-decoded-content-length", "5"},
                   {"x-amz-trailer", "x-amz-checksum-crc32"}},
       .chunks = unsigned_chunks},
      {"POST",
       "/bucket",
       "--e\r\nContent-Disposition: form-data; "
       "name=key\r\n\r\n${filename}\r\n--e\r\nContent-Disposition: form-data; name=\"file\"; "
       "filename=\"a/b\"\r\n\r\nx\r\n--e--",
       {{"Content-Type", "multipart/form-data; boundary=\"e\""}}},
  };
}

class Mutations : public BucketTest {
protected:
  Mutations() {
    std::cout << "DUNLIN_SEED=" << seed << "\n";
    set_versioning("Enabled");
    root.put("/bucket?object-lock",
             in("ObjectLockConfiguration", in("ObjectLockEnabled", "Enabled")));
  }
  std::size_t below(std::size_t bound) { return random() % std::max<std::size_t>(bound, 1); }
  void mutate(std::string& text) {
    const auto at = below(text.size());
    switch (text.empty() ? 4 : below(5)) {
      case 0: text[at] = static_cast<char>(random()); break;
      case 1: text.erase(at, 1 + below(12)); break;
      case 2: text.insert(at, text.substr(below(text.size()), below(40))); break;
      case 3: text.insert(at, below(20), '9'); break;
      default: text.insert(at, 1, "<>/&;\"=-%${}*,\r\n"[below(16)]);
    }
  }
  static void expect_s3s_words(const seen& got, const call& what) {
    ASSERT_FALSE(got.cut) << what.target;
    ASSERT_TRUE(got.status < 500 || got.status == 501 || got.code() == "SlowDown")
        << what.target << what.body << got.body;
    ASSERT_TRUE(got.status < 400 || !got.code().empty()) << what.target;
    for (const auto& header : got.headers)
      ASSERT_TRUE(fits_a_header(header.value)) << header.name;
  }

  const std::uint64_t seed = wished("DUNLIN_SEED", 4711);
  const std::uint64_t rounds = wished("DUNLIN_MUTATIONS", 20'000);
  std::mt19937_64 random{seed};
};

}  // namespace

TEST_F(Mutations, OfTargetsHeadersAndBodies) {
  const auto all = good_requests();
  for (const auto& good : all)
    ASSERT_LT(root.send(good).status, 300) << good.target << root.send(good).body;
  std::uint64_t served = 0;
  for (std::uint64_t round = 0; round < rounds && !HasFatalFailure(); ++round, world.now_ms += 7) {
    auto what = all[below(all.size())];
    for (auto changes = 1 + below(3); changes > 0; --changes) {
      const auto where = below(3);
      if (where == 0 && !what.headers.empty())
        mutate(what.headers[below(what.headers.size())].value);
      else
        mutate(where == 1 || what.body.empty() ? what.target : what.body);
    }
    // The HTTP entry lets no others through.
    if (!std::ranges::all_of(what.headers,
                             [](const auto& one) { return fits_a_header(one.value); }))
      continue;
    const auto got = (below(4) == 0 ? anybody : root).send(what);
    expect_s3s_words(got, what);
    served += got.status < 300;
  }
  EXPECT_GT(served, rounds / 50);
}

TEST_F(Mutations, OfSignaturesAndFormPolicies) {
  write("k", "x");
  const call get{"GET", "/bucket/k"};
  const std::string policy =
      R"({"expiration":"2030-01-31T00:00:00Z","conditions":[{"bucket":"bucket"},["eq","$key","k"],["content-length-range",0,9]]})";
  for (std::uint64_t round = 0; round < rounds / 4 && !HasFatalFailure();
       ++round, world.now_ms += 50) {
    auto request = alice.sign(get);
    mutate(request.headers[below(request.headers.size())].value);
    const auto got = root.send_raw(request, "");
    expect_s3s_words(got, get);
    ASSERT_NE(got.status, 200);
    claim proof{.by = signed_by::form_v2, .form_policy = policy};
    mutate(proof.form_policy);
    proof.form_policy = crypto::base64(proof.form_policy);
    call form{"POST", "/bucket", "", {{"Content-Type", "multipart/form-data; boundary=e"}}};
    for (const auto& [name, value] :
         std::vector<parameter>{{"key", "k"},
                                {"AWSAccessKeyId", "ROOTKEY"},
                                {"policy", proof.form_policy},
                                {"signature", form_signature_of(proof, "rootsecret")},
                                {"file", "x"}})
      form.body +=
          "--e\r\nContent-Disposition: form-data; name=" + name + "\r\n\r\n" + value + "\r\n";
    form.body += "--e--";
    expect_s3s_words(anybody.send(form), form);
  }
}

}  // namespace dunlin::s3::test
