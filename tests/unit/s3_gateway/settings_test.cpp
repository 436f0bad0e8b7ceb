// Tags, CORS, lifecycle rules, ownership.
#include "tests/unit/s3_gateway/bucket_fixture.hpp"

namespace dunlin::s3::test {

namespace {

class Settings : public BucketTest {
protected:
  texts tags_of(const std::string& target) {
    return elements(root.get(target + "?tagging").body, "Tag");
  }
  static std::string tag(const std::string& key, const std::string& value) {
    return in("Key", key) + in("Value", value);
  }
  seen put_cors(const std::string& rules) {
    return root.put("/bucket?cors", in("CORSConfiguration", rules));
  }
  seen preflight(const std::string& origin, const std::string& method,
                 const std::string& asked = "") {
    return anybody.send({"OPTIONS",
                         "/bucket/k?X-Amz-Signature=unread",
                         "",
                         {{"Origin", origin},
                          {"Access-Control-Request-Method", method},
                          {"Access-Control-Request-Headers", asked}}});
  }
  seen put_rule(const std::string& rule) {
    return root.put("/bucket?lifecycle", in("LifecycleConfiguration", in("Rule", rule)));
  }
  const std::string enabled = in("Status", "Enabled");
};

}  // namespace

TEST_F(Settings, TagsOfAnObjectAreSetReadCopiedAndRemoved) {
  world.set_mode(cache_mode::bounded);
  write("k", "x", {{"x-amz-tagging", "b=%C3%BC+2&a"}});
  EXPECT_EQ(tags_of("/bucket/k"), (texts{tag("a", ""), tag("b", "\xc3\xbc 2")}));
  EXPECT_EQ(root.head("/bucket/k").header("x-amz-tagging-count"), "2");
  EXPECT_EQ(root.put("/bucket/k?tagging", tagging_xml(tag_xml("c", "3"))).status, 200);
  write("copy", "", {{"x-amz-copy-source", "bucket/k"}});
  write("other", "",
        {{"x-amz-copy-source", "bucket/k"},
         {"x-amz-tagging-directive", "REPLACE"},
         {"x-amz-tagging", "d=4"}});
  const auto upload = begin_upload("parts", {{"x-amz-tagging", "e=5"}});
  complete(upload, put_part(upload, 1, "x"));
  EXPECT_EQ(tags_of("/bucket/copy"), texts{tag("c", "3")});
  EXPECT_EQ(tags_of("/bucket/other"), texts{tag("d", "4")});
  EXPECT_EQ(tags_of("/bucket/parts"), texts{tag("e", "5")});
  EXPECT_EQ(root.remove("/bucket/k?tagging").status, 204);
  EXPECT_EQ(tags_of("/bucket/k"), texts{});
  EXPECT_EQ(root.get("/bucket/k").body, "x");
  EXPECT_EQ(root.put("/bucket/none?tagging", tagging_xml("")).code(), "NoSuchKey");
}

TEST_F(Settings, TagsThatS3DoesNotTakeAreRefused) {
  write("k", "x");
  std::string eleven;
  for (int i = 0; i < 11; ++i)
    eleven += tag_xml(std::to_string(i), "");
  EXPECT_EQ(root.put("/bucket/k?tagging", tagging_xml(eleven)).code(), "BadRequest");
  for (const auto& tags : {tag_xml("a", "1") + tag_xml("a", "2"), tag_xml("", "1"),
                           tag_xml("aws:a", "1"), tag_xml(std::string(129, 'k'), ""),
                           tag_xml("a", std::string(257, 'v')), tag_xml("a", "&#10;")})
    EXPECT_EQ(root.put("/bucket/k?tagging", tagging_xml(tags)).code(), "InvalidTag") << tags;
  for (const auto* header : {"a=1&a=2", "a=%zz"})
    EXPECT_EQ(root.put("/bucket/k", "y", {{"x-amz-tagging", header}}).code(), "InvalidArgument");
}

TEST_F(Settings, TagsOfABucketAreTheSameByS3AndByS3Control) {
  EXPECT_EQ(root.get("/bucket?tagging").code(), "NoSuchTagSet");
  EXPECT_EQ(root.put("/bucket?tagging", tagging_xml(tag_xml("a", "1") + tag_xml("b", "2"))).status,
            204);
  const std::string resource = "/v20180820/tags/arn%3Aaws%3As3%3A%3A%3Abucket";
  const headers account{{"x-amz-account-id", "000000000000"}};
  EXPECT_EQ(root.post(resource,
                      in("TagResourceRequest", in("Tags", tag_xml("b", "3") + tag_xml("c", "4"))),
                      account)
                .status,
            204);
  EXPECT_EQ(root.remove(resource + "?tagKeys=a&tagKeys=z", account).status, 204);
  EXPECT_EQ(elements(root.get(resource, account).body, "Tag"),
            (texts{tag("b", "3"), tag("c", "4")}));
  EXPECT_EQ(tags_of("/bucket"), (texts{tag("b", "3"), tag("c", "4")}));
  EXPECT_EQ(root.remove("/bucket?tagging").status, 204);
  EXPECT_EQ(root.get("/bucket?tagging").code(), "NoSuchTagSet");
  EXPECT_EQ(
      root.put("/tagged", in("CreateBucketConfiguration", in("Tags", tag_xml("d", "5")))).status,
      200);
  EXPECT_EQ(tags_of("/tagged"), texts{tag("d", "5")});
}

TEST_F(Settings, APreflightIsAnsweredByTheFirstRuleThatFits) {
  EXPECT_EQ(preflight("https://a.example", "PUT").status, 403);
  const auto rules = in("CORSRule", in("AllowedHeader", "x-amz-*") + in("AllowedMethod", "PUT") +
                                        in("AllowedOrigin", "https://*.example") +
                                        in("ExposeHeader", "ETag") + in("MaxAgeSeconds", "60")) +
                     in("CORSRule", in("AllowedMethod", "GET") + in("AllowedOrigin", "*"));
  EXPECT_EQ(put_cors(rules).status, 200);
  EXPECT_NE(root.get("/bucket?cors").body.find(rules), std::string::npos);
  const auto put = preflight("https://a.example", "PUT", "X-Amz-Date, x-amz-meta-a");
  EXPECT_EQ(put.header("Access-Control-Allow-Origin"), "https://a.example");
  EXPECT_EQ(put.header("Access-Control-Allow-Headers"), "x-amz-date, x-amz-meta-a");
  EXPECT_EQ(put.header("Access-Control-Max-Age"), "60");
  EXPECT_EQ(preflight("http://other", "GET").header("Access-Control-Allow-Origin"), "*");
  EXPECT_EQ(preflight("http://other", "GET").header("Access-Control-Allow-Credentials"), "");
  EXPECT_EQ(preflight("http://a.example", "PUT").status, 403);
  EXPECT_EQ(preflight("https://a.example", "PUT", "authorization").status, 403);
  EXPECT_EQ(preflight("https://a.example", "DELETE").status, 403);
  EXPECT_EQ(preflight("", "GET").status, 400);
  EXPECT_EQ(root.remove("/bucket?cors").status, 204);
  EXPECT_EQ(preflight("http://other", "GET").status, 403);
}

TEST_F(Settings, AnswersAndErrorsCarryWhatCorsAllows) {
  const auto any = in("AllowedMethod", "GET") + in("AllowedOrigin", "*");
  put_cors(in("CORSRule", any + in("ExposeHeader", "ETag")));
  write("k", "x");
  const headers origin{{"Origin", "https://a.example"}};
  for (const auto& got : {root.get("/bucket/k", origin), root.get("/bucket/none", origin),
                          client(world, "ROOTKEY", "wrong").get("/bucket/k", origin)}) {
    EXPECT_EQ(got.header("Access-Control-Expose-Headers"), "ETag") << got.status;
    EXPECT_TRUE(got.header("Vary").starts_with("Origin"));
  }
  EXPECT_EQ(root.put("/bucket/k", "x", origin).header("Access-Control-Allow-Origin"), "");
  for (const auto& wrong : {any + in("ExposeHeader", "a&#13;&#10;b: c"),
                            any + in("AllowedOrigin", "*.*"), any + in("AllowedMethod", "PATCH")})
    EXPECT_EQ(put_cors(in("CORSRule", wrong)).code(), "InvalidRequest") << wrong;
  EXPECT_EQ(put_cors("").code(), "MalformedXML");
}

TEST_F(Settings, LifecycleRulesAreReadAsTheyWereWritten) {
  const auto days = in("Expiration", in("Days", "3"));
  for (const auto& rule : {
           in("Prefix", "a/") + enabled + days,
           in("Filter", "") + in("Status", "Disabled") +
               in("Expiration", in("Date", "2030-01-31T00:00:00.000Z")),
           in("Filter",
              in("And", in("Prefix", "") + tag_xml("a", "1") + in("ObjectSizeLessThan", "9"))) +
               enabled + days,
           in("Filter", in("Prefix", "b")) + enabled +
               in("Expiration", in("ExpiredObjectDeleteMarker", "true")) +
               in("NoncurrentVersionExpiration",
                  in("NoncurrentDays", "2") + in("NewerNoncurrentVersions", "5")) +
               in("AbortIncompleteMultipartUpload", in("DaysAfterInitiation", "1")),
       }) {
    EXPECT_EQ(put_rule(in("ID", "one") + rule).status, 200) << rule;
    EXPECT_EQ(element(root.get("/bucket?lifecycle").body, "Rule"), in("ID", "one") + rule);
  }
  put_rule("<Filter/>" + enabled + days);
  EXPECT_NE(element(root.get("/bucket?lifecycle").body, "ID"), "");
  EXPECT_EQ(root.remove("/bucket?lifecycle").status, 204);
  EXPECT_EQ(root.get("/bucket?lifecycle").code(), "NoSuchLifecycleConfiguration");
}

TEST_F(Settings, ALifecycleRuleThatCouldEndMoreThanIsMeantIsRefused) {
  const auto days = in("Expiration", in("Days", "3"));
  for (const auto& [rule, code] : std::vector<std::pair<std::string, std::string>>{
           {enabled + days, "MalformedXML"},
           {in("Filter", in("Prefx", "a")) + enabled + days, "MalformedXML"},
           {in("Filter", "logs/") + enabled + days, "MalformedXML"},
           {in("Filter", in("Prefix", "a") + tag_xml("a", "1")) + enabled + days, "MalformedXML"},
           {"<Filter/>" + in("Status", "enabled") + days, "MalformedXML"},
           {"<Filter/>" + enabled + in("Expiration", in("Days", "0")), "InvalidArgument"},
           {"<Filter/>" + enabled + in("Expiration", in("Date", "2030-01-31T01:00:00Z")),
            "InvalidArgument"},
           {"<Filter/>" + enabled, "InvalidRequest"},
           {in("Filter", tag_xml("a", "1")) + enabled +
                in("AbortIncompleteMultipartUpload", in("DaysAfterInitiation", "1")),
            "InvalidRequest"},
           {"<Filter/>" + enabled + days +
                in("Transition", in("Days", "1") + in("StorageClass", "FROZEN")),
            "MalformedXML"},
       })
    EXPECT_EQ(put_rule(rule).code(), code) << rule;
}

TEST_F(Settings, AnswersSayOnWhichMidnightARuleEndsTheirObject) {
  put_rule(in("ID", "a b") + in("Filter", in("Prefix", "logs/")) + enabled +
           in("Expiration", in("Days", "3")) +
           in("AbortIncompleteMultipartUpload", in("DaysAfterInitiation", "1")));
  const auto expiry = R"(expiry-date="Thu, 03 Sep 2015 00:00:00 GMT", rule-id="a%20b")";
  EXPECT_EQ(root.put("/bucket/logs/1", "x").header("x-amz-expiration"), expiry);
  EXPECT_EQ(root.head("/bucket/logs/1").header("x-amz-expiration"), expiry);
  EXPECT_EQ(root.put("/bucket/other", "x").header("x-amz-expiration"), "");
  EXPECT_EQ(root.post("/bucket/logs/2?uploads").header("x-amz-abort-date"),
            "Tue, 01 Sep 2015 00:00:00 GMT");
}

TEST_F(Settings, AnAclIsTakenOnlyIfItSaysWhatIsSo) {
  write("k", "x");
  for (const std::string target : {"/bucket?acl", "/bucket/k?acl"}) {
    auto acl = root.get(target).body;
    EXPECT_EQ(root.put(target, acl).status, 200);
    EXPECT_EQ(root.put(target, "", {{"x-amz-acl", "private"}}).status, 200);
    EXPECT_EQ(root.put(target, "", {{"x-amz-acl", "public-read"}}).code(),
              "AccessControlListNotSupported");
    EXPECT_EQ(root.put(target, acl.replace(acl.find("FULL_CONTROL"), 12, "READ")).code(),
              "AccessControlListNotSupported");
    EXPECT_EQ(root.put(target, "").code(), "MissingSecurityHeader");
  }
  const auto controls = [](const std::string& mode) {
    return in("OwnershipControls", in("Rule", in("ObjectOwnership", mode)));
  };
  EXPECT_EQ(root.put("/bucket?ownershipControls", controls("ObjectWriter")).status, 200);
  EXPECT_EQ(root.remove("/bucket?ownershipControls").status, 204);
  EXPECT_EQ(root.get("/bucket?ownershipControls").code(), "OwnershipControlsNotFoundError");
  EXPECT_EQ(root.put("/bucket?ownershipControls", controls("BucketOwnerEnforced")).status, 200);
  EXPECT_EQ(root.get("/bucket?ownershipControls").status, 200);
}

TEST_F(Settings, WhatCannotBeSetIsReadAsNotSet) {
  for (const std::string what : {"analytics", "intelligent-tiering", "inventory", "metrics"}) {
    EXPECT_EQ(element(root.get("/bucket?" + what).body, "IsTruncated"), "false");
    EXPECT_EQ(root.get("/bucket?" + what + "&id=a").code(), "NoSuchConfiguration");
    EXPECT_EQ(root.put("/bucket?" + what + "&id=a").status, 501);
  }
}

TEST_F(Settings, ACopyOntoItselfMovesNoBytesAndKeepsEtagAndTags) {
  const auto upload = begin_upload("k", {{"x-amz-tagging", "a=1"}});
  const auto etag = element(complete(upload, put_part(upload, 1, "bytes")).body, "ETag");
  const headers retime{{"x-amz-copy-source", "bucket/k"},
                       {"x-amz-metadata-directive", "REPLACE"},
                       {"x-amz-meta-mtime", "7"}};
  world.finished_writes = 0;
  EXPECT_EQ(element(root.put("/bucket/k", "", retime).body, "ETag"), etag);
  EXPECT_EQ(world.finished_writes, 0);
  EXPECT_EQ(root.get("/bucket/k").header("x-amz-meta-mtime"), "7");
  EXPECT_EQ(root.get("/bucket/k").body, "bytes");
  EXPECT_EQ(tags_of("/bucket/k"), texts{tag("a", "1")});
  world.before_execute = [&] { root.remove("/bucket/k?tagging"); };
  EXPECT_EQ(root.put("/bucket/k", "", retime).status, 503) << "it would bring the tags back";
}

}  // namespace dunlin::s3::test
