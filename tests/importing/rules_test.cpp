// The pure parts of an import: what it does to a key, and what becomes of a policy.
#include "apps/importing/identities.hpp"
#include "apps/importing/transfer.hpp"
#include "runtime/policy/read_document.hpp"

#include <gmock/gmock.h>

#include <random>

namespace dunlin::importing {
namespace {

using testing::HasSubstr;

version placed(version one, std::uint64_t place) {
  one.place = place;
  one.own_id = one.is_null() ? 0 : place;
  return one;
}

/// Carries out a last pass on a list of versions, unless it is interrupted after `steps` copies.
void carry_out(const key_plan& plan, std::size_t steps, std::vector<version>& held) {
  for (const auto& step : plan.copies) {
    if (steps-- == 0) break;
    std::erase_if(held, [&](const version& one) { return one.id == step.wanted.id; });
    ASSERT_EQ(std::ranges::count(held, step.place, &version::place), 0);
    held.push_back(placed(step.wanted, step.place));
  }
  for (const auto& gone : plan.deleted)
    std::erase_if(held, [&](const version& one) { return one.id == gone.id; });
  std::ranges::sort(held, std::greater{}, &version::place);
}

TEST(ImportOfAKey, InterruptedPassesEndInTheOrderOfTheSource) {
  for (unsigned seed = 0; seed < 300; ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937 draw(seed);
    std::vector<version> source, held;
    std::int64_t now = 1'000'000;
    for (int turn = 0; turn < 30; ++turn) {
      // Times tie, and sometimes run backwards.
      now += static_cast<std::int64_t>(draw() % 4) * 1000 - 1000;
      const auto id = draw() % 5 == 0 ? "null" : std::to_string(turn);
      std::erase_if(source, [&](const version& one) { return one.id == id || draw() % 15 == 0; });
      source.insert(source.begin(), {id, std::to_string(turn), 1, now});
      if (draw() % 3 == 0) carry_out(plan_key(source, held), draw() % 4, held);
    }
    carry_out(plan_key(source, held), source.size(), held);
    EXPECT_TRUE(std::ranges::equal(source, held, {}, &version::etag, &version::etag));
    EXPECT_TRUE(plan_key(source, held).is_empty());
  }
}

TEST(ImportOfAKey, AClientsVersionStaysOnTopWhateverTheClocksSay) {
  const auto plan = plan_key({{"b", "2", 1, 9000}, {"a", "1", 1, 8000}}, {placed({""}, 5000)});
  ASSERT_EQ(plan.copies.size(), 2U);
  EXPECT_LT(plan.copies[0].place, plan.copies[1].place);
  EXPECT_LT(plan.copies[1].place, 5000U);
  EXPECT_TRUE(plan.deleted.empty());
  EXPECT_EQ(plan.conflicts.size(), 1U);
}

TEST(ImportOfAKey, AClientsNullVersionIsNotReplaced) {
  const auto plan = plan_key({{"null", "1", 1, 9000}}, {{.id = "", .place = 7}});
  EXPECT_TRUE(plan.copies.empty());
  EXPECT_EQ(plan.conflicts.size(), 1U);
}

TEST(ImportListing, KeepsVersionsAndMarkersInTheOrderOfTheDocument) {
  const std::string time = "<LastModified>2030-01-01T00:00:00.123Z</LastModified>";
  const auto page = parse_page(
      listing_kind::versions,
      "<ListVersionsResult><IsTruncated>true</IsTruncated><NextKeyMarker>a+b%5Bc</NextKeyMarker>"
      "<Version><Key>a+b</Key><VersionId>3</VersionId><Size>1</Size>" +
          time + "</Version><DeleteMarker><Key>a+b</Key><VersionId>2</VersionId>" + time +
          "</DeleteMarker><Version><Key>a+b</Key><Size>1</Size>" + time +
          "</Version><EncodingType>url</EncodingType></ListVersionsResult>");
  ASSERT_EQ(page.keys.size(), 1U);
  EXPECT_EQ(page.keys[0].key, "a b");
  ASSERT_EQ(page.keys[0].all.size(), 3U);
  EXPECT_TRUE(page.keys[0].all[1].is_marker);
  EXPECT_TRUE(page.keys[0].all[2].is_null());
  EXPECT_EQ(page.next_query, "encoding-type=url&key-marker=a%20b%5Bc&versions=");
  // An empty bucket in its place would make a last pass look for deletions.
  EXPECT_THROW(parse_page(listing_kind::versions, "<ListBucketResult/>"), obstacle);
  EXPECT_THROW(parse_page(listing_kind::versions, "<ListVersionsResult><IsTruncated>false"),
               obstacle);
}

TEST(ImportLimit, SpreadsReadsAndSavesNoCredit) {
  pacer limit(1000);
  EXPECT_EQ(limit.delay(500, 0).count(), 0);
  EXPECT_EQ(limit.delay(2000, 100).count(), 400);
  EXPECT_EQ(limit.delay(1000, 60'000).count(), 0);
  EXPECT_EQ(limit.delay(1, 60'000).count(), 1000);
}

std::string with_statements(const std::string& all) {
  return R"({"Version": "2012-10-17", "Statement": [)" + all + "]}";
}

policy::verdict verdict_on(const std::string& statements, std::string_view action,
                           const std::string& resource) {
  const auto made = policy::translate_policy(with_statements(statements), {});
  EXPECT_EQ(made.refusal, "");
  if (made.document.empty()) return policy::verdict::silent;
  return judge(policy::read_user_document(made.document).read.value(), {"bob", action, resource});
}

TEST(ImportOfPolicies, ADenyCoversVersionsAndTheBucketAsInMinio) {
  const std::string deny =
      R"({"Effect": "Deny", "Action": ["s3:GetObject", "s3:ListBucket", "admin:*"], "Resource": "arn:aws:s3:::docs/*"})";
  EXPECT_EQ(verdict_on(deny, "s3:GetObjectVersion", "arn:aws:s3:::docs/a"),
            policy::verdict::denied);
  EXPECT_EQ(verdict_on(deny, "s3:ListBucketVersions", "arn:aws:s3:::docs"),
            policy::verdict::denied);
  EXPECT_EQ(verdict_on(deny, "s3:ListBucket", "arn:aws:s3:::other"), policy::verdict::silent);
}

TEST(ImportOfPolicies, ADenyOfAllButDeleteObjectStillProtectsVersions) {
  const std::string deny =
      R"({"Effect": "Deny", "NotAction": "s3:DeleteObject", "Resource": "arn:aws:s3:::docs/*"})";
  EXPECT_EQ(verdict_on(deny, "s3:DeleteObject", "arn:aws:s3:::docs/a"), policy::verdict::silent);
  EXPECT_EQ(verdict_on(deny, "s3:DeleteObjectVersion", "arn:aws:s3:::docs/a"),
            policy::verdict::denied);
}

TEST(ImportOfPolicies, TheOrderOfAListDoesNotChangeTheResult) {
  const auto translated = [](const std::string& actions, const std::string& agents) {
    const auto statement = R"({"Effect": "Allow", "Resource": "*", "Action": )" + actions +
                           R"(, "Condition": {"StringEquals": {"aws:UserAgent": )" + agents + "}}}";
    return policy::translate_policy(with_statements(statement), {}).document;
  };
  const auto first = translated(R"(["s3:GetObject", "s3:PutObject"])", R"(["a", "b"])");
  EXPECT_THAT(first, HasSubstr("s3:PutObject"));
  EXPECT_EQ(first, translated(R"(["s3:PutObject", "s3:GetObject"])", R"(["b", "a"])"));
}

TEST(ImportOfPolicies, NoWildcardReachesIam) {
  for (const auto* actions : {R"("Action": "*")", R"("NotAction": "s3:PutObject")",
                              R"("NotAction": "admin:*")", R"("Action": ["s3:*", "iam:*"])"}) {
    const auto allow = std::string(R"({"Effect": "Allow", "Resource": "*", )") + actions + "}";
    EXPECT_EQ(verdict_on(allow, "s3:GetObject", "arn:aws:s3:::docs/a"), policy::verdict::allowed);
    EXPECT_EQ(verdict_on(allow, "iam:CreateAccessKey", policy::user_arn("bob")),
              policy::verdict::silent);
  }
}

TEST(ImportOfPolicies, WhatCannotBeTranslatedIsLostFromAnAllowAndStopsADeny) {
  for (const auto* rest :
       {R"("Action": "s3:GetObject", "Resource": "arn:aws:s3:::docs/${jwt:sub}")",
        R"("Action": "s3:*", "Resource": "*", "Condition": {"StringEquals": {"aws:groups": "a"}})",
        R"("Action": "s3:*", "Resource": "arn:aws:s3:::team-*/")",
        R"("Action": 5, "Resource": "*")"}) {
    const auto allow = policy::translate_policy(
        with_statements(std::string(R"({"Effect": "Allow", )") + rest + "}"), {});
    EXPECT_EQ(allow.document + allow.refusal, "") << rest;
    EXPECT_EQ(allow.losses.size(), 1U) << rest;
    EXPECT_THAT(policy::translate_policy(
                    with_statements(std::string(R"({"Effect": "Deny", )") + rest + "}"), {})
                    .refusal,
                HasSubstr("the Deny in statement 1"));
  }
  EXPECT_NE(
      policy::translate_policy(
          with_statements(R"({"Effect": "Deny", "Action": "s3:HeadBucket", "Resource": "*"})"), {})
          .refusal,
      "");
}

TEST(ImportOfUsers, AUserIsLeftOutWithAGroupThatCouldDenyItSomething) {
  minio_identities given;
  given.users = {{"ann", {"ann-secret", true}}, {"bob", {"bob-secret", false}}};
  given.groups[std::string(200, 'g')] = {{"ann"}, true};
  given.service_accounts = {{"of-ann", {"ann", "a-secret", true}},
                            {"of-bob", {"bob", "a-secret", true, with_statements(""), 77}},
                            {"of-ldap", {"uid=eve", "a-secret", true}}};
  report said([](const std::string&) {});
  policy_review review(said, false, {});
  const auto plan = plan_identities(given, "admin", review, said);
  EXPECT_EQ(said.left_out(), 4U);
  ASSERT_EQ(plan.users.size(), 1U);
  const auto& key = plan.users.at("bob").keys.at("of-bob");
  EXPECT_TRUE(plan.users.at("bob").is_disabled);
  EXPECT_EQ(key.expires_ms, 77);
  EXPECT_THAT(key.policy, HasSubstr("Deny"));
}

TEST(ImportOfUsers, NamesAreFittedUnlessTwoWouldBecomeOne) {
  minio_identities given;
  given.users = {
      {"ann", {"secret-1", true}}, {"bob", {"secret-2", true}}, {"Bob", {"secret-3", true}}};
  given.groups["night shift"] = {{"ann"}, true};
  report lines([](const std::string&) {});
  policy_review review(lines, false, {});
  const auto plan = plan_identities(given, "admin", review, lines);
  EXPECT_EQ(lines.left_out(), 2U);
  ASSERT_EQ(plan.users.size(), 1U);
  EXPECT_THAT(plan.users.at("ann").groups, testing::ElementsAre("night_shift"));
}

TEST(ImportOfUsers, ADisabledGroupTakesAllRightsFromItsMembers) {
  minio_identities given;
  given.users = {{"ann", {"ann-secret", true}}, {"bob", {"bob-secret", true}}};
  given.groups["former"] = {{"ann"}, false};
  given.service_accounts = {{"of-ann", {"ann", "a-secret", true}}};
  report said([](const std::string&) {});
  policy_review review(said, false, {});
  const auto plan = plan_identities(given, "admin", review, said);
  EXPECT_TRUE(plan.groups.at("former").is_disabled);
  EXPECT_THAT(plan.users.at("ann").groups, testing::ElementsAre("former"));
  EXPECT_THAT(plan.users.at("bob").groups, testing::IsEmpty());
}

}  // namespace
}  // namespace dunlin::importing
