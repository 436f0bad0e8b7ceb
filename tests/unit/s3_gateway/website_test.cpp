// U2: website configurations, and what the website endpoint serves.
#include "tests/unit/s3_gateway/bucket_fixture.hpp"

namespace dunlin::s3::test {

namespace {

class Website : public BucketTest {
protected:
  Website() {
    world.options.names = {{"example"}, {}, {"web.example"}};
    root.put(
        "/bucket?policy",
        policy_json(
            {R"("Effect":"Allow","Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::bucket/*html")"}));
    for (const auto* key :
         {"index.html", "docs/index.html", "/evil.test/index.html", "error.html", "secret"})
      write(key, key);
  }
  seen configure(const std::string& elements) {
    return root.put("/bucket?website", in("WebsiteConfiguration", elements));
  }
  /// The root user signs it, which must make no difference.
  seen visit(const std::string& target, headers with = {}, const std::string& method = "GET") {
    return root.send({.method = method,
                      .target = target,
                      .headers = std::move(with),
                      .host = "bucket.web.example"});
  }
  std::string moved(const std::string& target) {
    const auto got = visit(target);
    return std::to_string(got.status) + " " + got.header("Location");
  }
  static std::string rule(const std::string& condition, const std::string& redirect) {
    return in("RoutingRule", in("Condition", condition) + in("Redirect", redirect));
  }
  const std::string index = in("IndexDocument", in("Suffix", "index.html"));
};

}  // namespace

TEST_F(Website, ServesIndexDocumentsAndOnlyWhatIsPublic) {
  ASSERT_EQ(configure(index).status, 200);
  EXPECT_EQ(visit("/?acl&versionId=1").body, "index.html");
  EXPECT_EQ(visit("/docs/").body, "docs/index.html");
  EXPECT_EQ(visit("/", {{"Range", "bytes=0-4"}}).body, "index");
  EXPECT_EQ(moved("/docs"), "302 /docs/");
  EXPECT_EQ(moved("//evil.test"), "302 /%2Fevil.test/");
  EXPECT_EQ(visit("/secret").status, 403);
  EXPECT_EQ(visit("/index.html", {}, "DELETE").status, 405);
  const auto missing = visit("/%3Cscript%3E.html");
  EXPECT_EQ(missing.status, 404);
  EXPECT_EQ(missing.body.find("script"), std::string::npos);
  EXPECT_EQ(root.remove("/bucket?website").status, 204);
  EXPECT_EQ(visit("/").header("x-amz-error-code"), "NoSuchWebsiteConfiguration");
}

TEST_F(Website, TheErrorDocumentKeepsTheStatusAndMustBePublic) {
  configure(index + in("ErrorDocument", in("Key", "error.html")));
  for (const auto& [target, status] : {std::pair{"/none.html", 404}, std::pair{"/secret", 403}}) {
    const auto got = visit(target, {{"Range", "bytes=0-1"}});
    EXPECT_EQ(got.status, status);
    EXPECT_EQ(got.body, "error.html");
  }
  configure(index + in("ErrorDocument", in("Key", "secret")));
  EXPECT_EQ(visit("/none.html").header("x-amz-error-code"), "NoSuchKey");
}

TEST_F(Website, RedirectsByRuleByObjectOrAltogether) {
  const auto rules =
      in("RoutingRules", rule(in("KeyPrefixEquals", "old/"), in("ReplaceKeyPrefixWith", "docs/")) +
                             rule(in("HttpErrorCodeReturnedEquals", "404"),
                                  in("HostName", "other") + in("HttpRedirectCode", "307")));
  configure(index + rules);
  EXPECT_NE(root.get("/bucket?website").body.find(index + rules), std::string::npos);
  EXPECT_EQ(moved("/old/a%0Ab?q=1"), "301 http://bucket.web.example/docs/a%0Ab?q=1");
  EXPECT_EQ(moved("/none.html"), "307 http://other/none.html");
  write("link.html", "", {{"x-amz-website-redirect-location", "/docs/"}});
  write("copy.html", "", {{"x-amz-copy-source", "bucket/link.html"}});
  EXPECT_EQ(moved("/link.html"), "301 /docs/");
  EXPECT_EQ(visit("/copy.html").status, 200);
  EXPECT_EQ(root.get("/bucket/link.html").header("x-amz-website-redirect-location"), "/docs/");
  configure(in("RedirectAllRequestsTo", in("HostName", "other") + in("Protocol", "https")));
  EXPECT_EQ(moved("/a"), "301 https://other/a");
}

TEST_F(Website, WrongConfigurationsAreRefused) {
  const auto redirecting = [&](const std::string& to) {
    return index + in("RoutingRules", rule(in("KeyPrefixEquals", "a"), to));
  };
  for (const auto& wrong :
       {std::string(), in("IndexDocument", in("Suffix", "a/b")),
        index + in("RedirectAllRequestsTo", in("HostName", "h")), redirecting(""),
        redirecting(in("HostName", "a&#10;Set-Cookie: b")), redirecting(in("Protocol", "ftp")),
        redirecting(in("HttpRedirectCode", "200"))})
    EXPECT_EQ(configure(wrong).status, 400) << wrong;
  EXPECT_EQ(root.put("/bucket/k", "", {{"x-amz-website-redirect-location", "javascript:x"}}).code(),
            "InvalidRedirectLocation");
}

TEST_F(Website, AnotherRegionReadsTheHostAsTheEntranceDid) {
  for (const auto* host : {"bucket.web.example", "bucket.example"}) {
    const auto there = read_forwarded_host(forwarded_text(read_host(host, world.options.names)));
    EXPECT_EQ(there.bucket, "bucket");
    EXPECT_EQ(there.website, std::string_view(host).ends_with("web.example"));
  }
}

}  // namespace dunlin::s3::test
