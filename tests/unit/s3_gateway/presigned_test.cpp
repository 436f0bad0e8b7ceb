#include "actors/s3_gateway/sigv2.hpp"
#include "actors/s3_gateway/times.hpp"
#include "tests/unit/s3_gateway/fake_world.hpp"

#include <gtest/gtest.h>

namespace dunlin::s3::test {

namespace {

class Presigned : public testing::Test {
protected:
  Presigned() {
    EXPECT_EQ(root.put("/bucket").status, 200);
    EXPECT_EQ(root.put("/bucket/k", "shared").status, 200);
  }

  /// For a minute. `start` ends with ? or &.
  http::request link(signed_by by, const std::string& method, const std::string& start,
                     const std::string& key = "ROOTKEY",
                     const std::string& secret = "rootsecret") const {
    http::request out{.method = method, .target = start, .headers = {{"Host", "127.0.0.1:9000"}}};
    if (by == signed_by::url_v2) {
      out.target +=
          "AWSAccessKeyId=" + key + "&Expires=" + std::to_string(world.now_ms / 1000 + 60);
      out.target += "&Signature=" +
                    percent_encode(v2_signature_of(out, parse_target(out.target), secret), false);
      return out;
    }
    const auto time = amz_time(world.now_ms);
    const claim proof{.date = time.substr(0, 8),
                      .region = "us-east-1",
                      .signed_headers = {"host"},
                      .time = time,
                      .payload_hash = std::string(unsigned_payload)};
    out.target += "X-Amz-Algorithm=AWS4-HMAC-SHA256&X-Amz-Credential=" + key + "/" + proof.date +
                  "/us-east-1/s3/aws4_request&X-Amz-Date=" + time +
                  "&X-Amz-Expires=60&X-Amz-SignedHeaders=host";
    out.target += "&X-Amz-Signature=" + signature_of(out, parse_target(out.target), proof, secret);
    return out;
  }
  seen follow(http::request request, const std::string& body = "") {
    request.content_length = body.size();
    request.headers.push_back({"Content-Length", std::to_string(body.size())});
    return root.send_raw(request, body);
  }
  seen follow_changed(http::request request, std::string_view from, std::string_view to) {
    request.target.replace(request.target.find(from), from.size(), to);
    return follow(request);
  }

  const std::vector<signed_by> versions{signed_by::url_v4, signed_by::url_v2};
  cluster world;
  client root{world};
};

}  // namespace

TEST_F(Presigned, WorksUntilItExpires) {
  for (const auto by : versions) {
    const auto get = link(by, "GET", "/bucket/k?");
    world.now_ms += 59'000;
    EXPECT_EQ(follow(get).body, "shared");
    world.now_ms += 1000;
    EXPECT_EQ(element(follow(get).body, "Message"), "Request has expired");
  }
  const auto early = link(signed_by::url_v4, "GET", "/bucket/k?");
  world.now_ms -= skew_ms_max + 1;
  EXPECT_EQ(follow(early).code(), "AccessDenied");
}

TEST_F(Presigned, CannotBeTurnedIntoAnythingElse) {
  for (const auto by : versions) {
    auto put = link(by, "PUT", "/bucket/new?");
    for (const auto& [from, to] :
         std::multimap<std::string, std::string>{{"/new", "/k"},
                                                 {"Expires=", "Expires=9"},
                                                 {"?", "?x-amz-copy-source=bucket/k&"},
                                                 {"?", "?X-Amz-Meta-A=b&"},
                                                 {"?", "?uploadId=1&"},
                                                 {"?", "?acl&"}})
      EXPECT_EQ(follow_changed(put, from, to).code(), "SignatureDoesNotMatch") << to;
    auto remove = put;
    remove.method = "DELETE";
    EXPECT_EQ(follow(remove).code(), "SignatureDoesNotMatch");
    EXPECT_EQ(follow(put).status, 200);
    put.headers.push_back({"x-amz-copy-source", "bucket/k"});
    EXPECT_EQ(follow(put).status, 403);
  }
}

TEST_F(Presigned, OfVersion2IsRefusedWhereItsHolderCouldChangeTheScope) {
  for (const auto& [method, start] :
       std::multimap<std::string, std::string>{{"GET", "/?"},
                                               {"GET", "/bucket?"},
                                               {"GET", "/bucket?versions&"},
                                               {"GET", "/bucket?uploads&"},
                                               {"GET", "/bucket?watch&"},
                                               {"PUT", "/other?"},
                                               {"DELETE", "/bucket?"}})
    EXPECT_EQ(follow(link(signed_by::url_v2, method, start)).code(), "AccessDenied") << start;
  EXPECT_EQ(follow(link(signed_by::url_v2, "GET", "/bucket?location&")).status, 200);
}

TEST_F(Presigned, AHeaderDoesNotReplaceASignedParameter) {
  auto put = link(signed_by::url_v4, "PUT", "/bucket/k?Content-Type=text%2Fplain&");
  put.headers.push_back({"Content-Type", "text/html"});
  EXPECT_EQ(follow(put, "new").status, 200);
  EXPECT_EQ(root.get("/bucket/k").header("Content-Type"), "text/plain");
}

TEST_F(Presigned, HasTheRightsThatItsMakerHasNow) {
  world.set_mode(cache_mode::bounded);
  world.add_user("ann", "ANNKEY", "annsecret");
  for (const auto by : versions)
    EXPECT_EQ(follow(link(by, "GET", "/bucket/k?", "ANNKEY", "annsecret")).code(), "AccessDenied");
  world.put_policy("ann", "reads",
                   R"({"Statement":{"Effect":"Allow","Action":"s3:GetObject","Resource":"*"}})");
  for (const auto by : versions)
    EXPECT_EQ(follow(link(by, "GET", "/bucket/k?", "ANNKEY", "annsecret")).body, "shared");
}

TEST_F(Presigned, ParametersAreObeyedAndGuardedAsHeaders) {
  const auto put = [&](const std::string& query) {
    return follow(link(signed_by::url_v4, "PUT", "/bucket/k?" + query + "&"), "new");
  };
  EXPECT_EQ(put("x-amz-meta-colour=blue").status, 200);
  EXPECT_EQ(root.get("/bucket/k").header("x-amz-meta-colour"), "blue");
  EXPECT_EQ(put("x-amz-acl=public-read").code(), "AccessControlListNotSupported");
  EXPECT_EQ(put("x-amz-checksum-crc32=NhCmhg==").code(), "BadDigest");
  EXPECT_EQ(put("x-amz-checksum-crc32=AAAAAA==&x-amz-sdk-checksum-algorithm=CRC32").status, 200);
  for (const auto* query :
       {"x-amz-meta-a=b%0D%0Ac:d", "x-amz-meta-a%0Ab=c", "x-amz-meta-a=b&x-amz-meta-a=c"})
    EXPECT_EQ(put(query).code(), "InvalidArgument") << query;
}

TEST_F(Presigned, ThatIsMalformedSaysSo) {
  const auto get = link(signed_by::url_v4, "GET", "/bucket/k?");
  for (const auto& [from, to] :
       std::multimap<std::string, std::string>{{"Expires=60", "Expires=604801"},
                                               {"Expires=60", "Expires=-1"},
                                               {"Date=2015", "Date=2016"},
                                               {"SHA256", "SHA512"},
                                               {"X-Amz-Signature", "Other"}})
    EXPECT_EQ(follow_changed(get, from, to).code(), "AuthorizationQueryParametersError") << to;
}

}  // namespace dunlin::s3::test
