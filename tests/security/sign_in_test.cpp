// The rules of sign-in that need no server. Nothing here opens a connection.
#include "runtime/call_threads.hpp"
#include "runtime/identity/attempt_limit.hpp"
#include "runtime/identity/grants.hpp"
#include "runtime/ldap/directory.hpp"
#include "runtime/oidc/networks.hpp"

#include <gmock/gmock.h>

namespace dunlin::identity {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

topology::outcome read_with(const std::string& tables) {
  return topology::read_text(
      "[cluster]\nname = 'test'\nfolder = 'data'\n[metadata]\nreplicas = 1\n[objects]\nreplicas = "
      "1\n" +
          tables +
          "\n[[node]]\nname = 'n1'\nroles = ['database', 'storage', 'access']\n"
          "control = '127.0.0.1:1'\nbulk = '127.0.0.1:2'\nadmin = '127.0.0.1:3'\n"
          "s3 = '127.0.0.1:4'\n",
      "/test.toml");
}

std::string mistakes_in(const std::string& tables) {
  std::string all;
  for (const auto& one : read_with(tables).mistakes)
    all += one.text + "\n";
  return all;
}

const std::string provider = "[[oidc]]\nissuer = 'https://login.invalid'\nconsole_client = 'c'\n";
const std::string roles = "arn:aws:iam::000000000000:role/";

TEST(Grants, TheHighestRightWinsAndARoleIsWithheldOnlyIfNoGrantMatches) {
  const auto file = read_with(provider + R"(grant = [
      {value = "a", operator = "change", role = "first"}, {value = "b", operator = "read"},
      {value = "c", role = "first"}, {value = "c", role = "arn:aws:iam::111122223333:role/first"},
      {claim = "email", value = "me@example.org", role = "mine"}])");
  ASSERT_TRUE(file.read);
  const auto& grants = file.read->options.oidc.front().grants;
  const auto both = entitlement_of(grants, {{"groups", "b"}, {"groups", "a"}, {"other", "c"}});
  EXPECT_EQ(both.as_operator, operator_right::change);
  EXPECT_THAT(both.roles, ElementsAre(roles + "first"));
  EXPECT_FALSE(both.withholds(roles + "first"));
  EXPECT_FALSE(both.withholds(roles + "unnamed"));
  for (const auto* arn : {"arn:aws:iam::111122223333:role/first", "arn:aws:iam::dunlin:role/mine",
                          "arn:aws:iam::000000000000:role/some/path/MINE"})
    EXPECT_TRUE(both.withholds(arn)) << arn;
  EXPECT_EQ(entitlement_of(grants, {{"groups", "A"}}).as_operator, operator_right::none);

  claim_values claims{{"sub", "17"}, {"email", "me@example.org"}};
  EXPECT_TRUE(entitlement_of(grants, claims).has(roles + "mine"));
  EXPECT_EQ(name_in(claims, "email"), "me@example.org");
  claims.emplace("email_verified", "false");
  EXPECT_FALSE(entitlement_of(grants, claims).has(roles + "mine"));
  EXPECT_EQ(name_in(claims, "email"), "17");
}

TEST(SignInKeys, EachMistakeIsNamed) {
  const auto directory = [](const std::string& keys) {
    return "[ldap]\nuser_base = 'dc=a'\ngrant = [{group = 'cn=a', role = 'a'}]\n" + keys;
  };
  const std::string urls = "urls = 'ldaps://ldap.invalid'\n";
  EXPECT_EQ(mistakes_in(directory(urls)), "");
  const std::vector<std::pair<std::string, std::string>> cases{
      {directory(""), "ldap.urls"},
      {directory("urls = 'ldap://ldap.invalid/dc=a'"), "ldap.urls"},
      {directory("urls = 'ldapi:///'"), "ldap.urls"},
      {directory("urls = 'ldap://ldap.invalid'\nstart_tls = false"), "ldap.start_tls"},
      {directory(urls + "bind_dn = 'cn=a'"), "ldap.bind_password_file"},
      {directory(urls + "user_filter = '(uid=alice)'"), "ldap.user_filter"},
      {directory(urls + "group_filter = '(member=%d)'"), "ldap.group_base"},
      {"[ldap]\n" + urls + "user_base = 'dc=a'", "ldap.grant"},
      {"[[ldap.grant]]\ngroup = 'staff'\nrole = 'a'", "ldap.grant.group"},
      {provider + "grant = [{value = 'a'}]", "oidc.grant.role"},
      {provider + "grant = [{value = 'a', role = 'a/b'}]", "oidc.grant.role"},
      {provider + "grant = [{value = 'a', operator = 'admin'}]", "oidc.grant.operator"},
      {provider + "grant = [{operator = 'read'}]", "oidc.grant.value"},
      {provider + "console_scopes = ['email']", "oidc.console_scopes"},
      {"[sign_in]\nprovider_networks = ['private']", "sign_in.provider_networks"}};
  for (const auto& [text, key] : cases)
    EXPECT_THAT(mistakes_in(text), HasSubstr(key)) << text;
}

TEST(ProviderNetworks, PublicMeansOnlyWhatTheInternetRoutes) {
  for (const auto* address :
       {"0.0.0.0",    "10.1.2.3",        "100.64.0.1", "127.0.0.2",       "169.254.1.1",
        "172.31.0.1", "192.168.0.1",     "239.1.1.1",  "255.255.255.255", "::",
        "::1",        "::ffff:10.0.0.1", "::10.0.0.1", "64:ff9b::a00:1",  "2002:a00:1::",
        "2001::1",    "fd00::1",         "fe80::1",    "fe80::1%eth0",    "name"})
    EXPECT_FALSE(oidc::is_within({"public"}, address)) << address;
  for (const auto* address : {"172.32.0.1", "::ffff:172.32.0.1", "2a00::1"}) {
    EXPECT_TRUE(oidc::is_within({"public"}, address)) << address;
    EXPECT_FALSE(oidc::is_within({"10.1.2.0/24"}, address)) << address;
  }
  EXPECT_TRUE(oidc::is_within({"public", "10.1.2.0/24"}, "10.1.2.3"));
}

TEST(Ldap, NamesStayValuesInAFilterAndDnsHaveOneSpelling) {
  EXPECT_EQ(ldap::filled_filter("(|(uid=%s)(member=%d))", "*)(%d\\", "cn=a\\,b"),
            "(|(uid=\\2A\\29\\28%d\\5C)(member=cn=a\\5C,b))");
  EXPECT_EQ(ldap::normal_dn("CN=A\\2Cb, DC=Org"), ldap::normal_dn("cn=a\\,b,dc=org"));
  EXPECT_NE(ldap::normal_dn("cn=a\\,dc=org"), ldap::normal_dn("cn=a,dc=org"));
  EXPECT_EQ(ldap::normal_dn("staff"), "");
}

TEST(AttemptLimit, ItBarsOneNameFromOneAddressForAMinuteEvenAmongManyOthers) {
  attempt_limit limit;
  for (int count = 0; count < attempt_limit::failures_max; ++count) {
    EXPECT_TRUE(limit.allows("alice", "here", count));
    limit.count_failure("alice", "here", count);
  }
  for (std::size_t count = 0; count < attempt_limit::entries_max + 10; ++count)
    limit.count_failure("other" + std::to_string(count), "here", 100);
  EXPECT_FALSE(limit.allows(" Alice", "here", attempt_limit::window_ms - 1));
  EXPECT_TRUE(limit.allows("alice", "there", 100));
  EXPECT_TRUE(limit.allows("alice", "here", attempt_limit::window_ms));
}

TEST(CallThreads, OneCallerCannotTakeAllOfThem) {
  call_threads threads(3, 2);
  std::promise<void> release;
  const auto starts = [&, released = release.get_future().share()](const std::string& caller) {
    return threads.start(caller, [released] { released.wait(); }).valid();
  };
  const std::vector started{starts("a"), starts("a"), starts("a"), starts("b"), starts("c")};
  release.set_value();
  EXPECT_THAT(started, ElementsAre(true, true, false, true, false));
}

}  // namespace
}  // namespace dunlin::identity
