// Conditions and variables, as IAM's reference describes them.
#include "runtime/policy/condition.hpp"

#include "runtime/policy/mistake.hpp"
#include "runtime/policy/read_document.hpp"

#include <gtest/gtest.h>

#include <map>

using namespace dunlin::policy;

namespace {

using texts = std::vector<std::string>;

facts knowing(std::map<std::string, texts, std::less<>> all) {
  return [all = std::move(all)](std::string_view key) {
    const auto found = all.find(key);
    return found == all.end() ? texts() : found->second;
  };
}

bool holds(const std::string& name, const texts& wanted, const texts& given) {
  return condition(name, "A:Key", wanted).holds(knowing({{"a:key", given}}));
}

document allowing_reads(const std::string& members) {
  auto got = read_bucket_document(
      R"({"Version":"2012-10-17","Statement":{"Effect":"Allow","Principal":"*","Action":"s3:GetObject",)" +
          members + "}}",
      "b");
  EXPECT_TRUE(got.read) << got.mistake;
  return got.read.value_or(document{});
}

}  // namespace

TEST(Condition, EachOperatorTakesOneValueAndRefusesAnother) {
  struct row {
    std::string name, wanted, fits, fails;
  };
  for (const auto& [name, wanted, fits, fails] : std::initializer_list<row>{
           {"StringEquals", "a*", "a*", "ab"},
           {"StringNotEquals", "a", "A", "a"},
           {"StringEqualsIgnoreCase", "a", "A", "b"},
           {"StringNotEqualsIgnoreCase", "a", "b", "A"},
           {"StringLike", "a?c*", "abcde", "ac"},
           {"StringLike", "a${*}", "a*", "ab"},
           {"StringNotLike", "a*", "ba", "ab"},
           {"ArnLike", "arn:aws:iam::*:user/a*", "arn:aws:iam::1:user/ab",
            "arn:aws:iam::1:x:user/a"},
           {"ArnNotEquals", "arn:aws:s3:::b", "arn:aws:s3:::c", "arn:aws:s3:::b"},
           {"NumericEquals", "10", "10.0", "ten"},
           {"NumericNotEquals", "10", "9", "10"},
           {"NumericLessThan", "10", "9", "10"},
           {"NumericLessThanEquals", "10", "10", "11"},
           {"NumericGreaterThan", "9", "10", "9"},
           {"NumericGreaterThanEquals", "1.2", "1.2", "1.1"},
           {"DateEquals", "2030-01-01T01:00:00+01:00", "2030-01-01T00:00:00Z",
            "2030-01-01T01:00:00Z"},
           {"DateLessThan", "2030-01-01", "2029-12-31T23:59:59Z", "2030-01-01T00:00:00Z"},
           {"DateGreaterThan", "1893456000", "2030-01-01T00:00:01Z", "2030-01-01T00:00:00Z"},
           {"Bool", "True", "true", "false"},
           {"IpAddress", "10.1.0.0/17", "10.1.127.255", "10.1.128.0"},
           {"IpAddress", "10.0.0.1", "::ffff:10.0.0.1", "10.0.0.2"},
           {"IpAddress", "::/0", "2001:db8::1", "10.0.0.1"},
           {"NotIpAddress", "2001:db8::/32", "2001:db9::1", "2001:db8::1"}}) {
    EXPECT_TRUE(holds(name, {wanted}, {fits})) << name << " " << wanted;
    EXPECT_FALSE(holds(name, {wanted}, {fails})) << name << " " << wanted;
  }
}

TEST(Condition, AKeyThatIsMissingFitsOnlyNegationsAndWhatAllowsForIt) {
  EXPECT_FALSE(holds("StringEquals", {"a"}, {}));
  EXPECT_FALSE(holds("ForAnyValue:StringNotEquals", {"a"}, {}));
  EXPECT_FALSE(holds("Null", {"false"}, {}));
  for (const auto* name : {"StringNotEquals", "StringEqualsIfExists", "ForAllValues:StringEquals"})
    EXPECT_TRUE(holds(name, {"a"}, {})) << name;
  EXPECT_TRUE(holds("Null", {"true"}, {}));
  EXPECT_FALSE(holds("StringEqualsIfExists", {"a"}, {"b"}));
}

TEST(Condition, SetsOfValues) {
  EXPECT_TRUE(holds("StringEquals", {"a", "b"}, {"b"}));
  EXPECT_FALSE(holds("StringNotEquals", {"a", "b"}, {"b"}));
  EXPECT_TRUE(holds("ForAllValues:StringEquals", {"a", "b"}, {"b", "a"}));
  EXPECT_FALSE(holds("ForAllValues:StringEquals", {"a", "b"}, {"b", "c"}));
  EXPECT_TRUE(holds("ForAnyValue:StringEquals", {"a", "b"}, {"c", "b"}));
}

TEST(Condition, WhatCannotBeJudgedIsRefusedWhenItIsWritten) {
  for (const auto& [name, value] : std::initializer_list<std::pair<std::string, std::string>>{
           {"StringEqual", "a"},
           {"NullIfExists", "true"},
           {"Bool", "yes"},
           {"NumericEquals", "nan"},
           {"DateEquals", "2030-02-30T00:00:00Z"},
           {"IpAddress", "10.0.0.0/33"},
           {"IpAddress", "10.0.0"},
           {"StringLike", "${aws:username"}})
    EXPECT_THROW(condition(name, "a:key", {value}), mistake) << name << " " << value;
}

TEST(Condition, HeadersThatPoliciesCommonlyAskAboutAreKeys) {
  for (const auto* header : {"acl", "metadata-directive", "storage-class", "server-side-encryption",
                             "server-side-encryption-aws-kms-key-id"})
    allowing_reads(R"("Resource":"arn:aws:s3:::b/*","Condition":{"Null":{"s3:x-amz-)" +
                   std::string(header) + R"(":"true"}})");
}

TEST(Condition, AVariableStandsForItsTextAndNeverForAPattern) {
  const auto home = allowing_reads(R"("Resource":"arn:aws:s3:::b/${aws:PrincipalTag/team}/*")");
  const auto may_read = [&](const texts& team, const std::string& key) {
    return judge(home, {asker{"alice"}, "s3:GetObject", object_arn("b", key),
                        knowing({{"aws:principaltag/team", team}})}) == verdict::allowed;
  };
  EXPECT_TRUE(may_read({"red"}, "red/k"));
  EXPECT_FALSE(may_read({"red"}, "blue/k"));
  EXPECT_FALSE(may_read({"*"}, "blue/k"));
  EXPECT_FALSE(may_read({}, "/k"));
}

TEST(Condition, APolicyIsPublicUnlessItPinsTheCaller) {
  const auto is_public_with = [](const std::string& members) {
    return is_public(
        allowing_reads(R"("Resource":"arn:aws:s3:::b/*","Condition":{)" + members + "}"));
  };
  EXPECT_FALSE(is_public_with(R"("IpAddress":{"aws:SourceIp":"10.0.0.0/8"})"));
  EXPECT_TRUE(is_public_with(R"("IpAddress":{"aws:SourceIp":"0.0.0.0/1"})"));
  EXPECT_TRUE(is_public_with(R"("NotIpAddress":{"aws:SourceIp":"10.0.0.0/8"})"));
  EXPECT_TRUE(is_public_with(R"("StringLike":{"aws:username":"a*"})"));
  EXPECT_TRUE(is_public_with(R"("StringEquals":{"aws:Referer":"https://example.org/"})"));
}
