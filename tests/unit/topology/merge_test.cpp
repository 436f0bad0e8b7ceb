#include "actors/cluster_settings/merge.hpp"

#include <gmock/gmock.h>

namespace dunlin::cluster_settings {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using topology::edited;
using topology::invalid_settings;
using topology::shared_keys_in;

const std::string audited = "audit.requests";
const key_values audit_all{{audited, "\"all\""}}, audit_writes{{audited, "\"writes\""}};

key_values hook_with(const std::string& file, const std::string& url = "https://h/token") {
  return edited({}, {{"target.hook.url", url}, {"target.hook.secret_file", file}}, {});
}

setting_table founded_with(const key_values& file) {
  setting_table all;
  apply_file(all, file);
  return all;
}

TEST(SharedKeys, LeaveOutWhatStaysWithANodeAndIgnoreTheLayoutOfTheFile) {
  EXPECT_EQ(shared_keys_in("[cluster]\nname = 'c'\n[s3]\nregion = 'r'\ndomain = [ 'a',\n'b' ]\n"
                           "[[node]]\nname = 'n1'\n[[user]]\ntenant = 't'\nname = 'a.b'\n"),
            (key_values{{"s3.domain", R"(["a", "b"])"},
                        {"user.t/a.b", R"({name = "a.b", tenant = "t"})"}}));
}

TEST(SharedKeys, AnEditNamesAKeyATableOrAMemberOfAList) {
  const auto hook = hook_with("a");
  EXPECT_EQ(hook.at("target.hook"),
            R"({name = "hook", secret_file = "a", url = "https://h/token"})");
  EXPECT_EQ(edited(hook, {{"target.hook.secret_file", "b"}}, {}), hook_with("b"));
  EXPECT_THAT(edited(hook, {}, {"target.hook"}), IsEmpty());
  EXPECT_EQ(edited({}, {{"audit", "{requests = 'all'}"}}, {}), audit_all);
  EXPECT_THAT(edited(audit_all, {}, {"audit"}), IsEmpty());
}

TEST(SharedKeys, AWrongEditIsRefused) {
  for (const auto& set : std::vector<key_values>{{{"node.rack", "r"}},
                                                 {{"s3", "{region = 'r'}"}},
                                                 {{"target.hook", "text"}},
                                                 {{"target.hook", "{name = 'other'}"}},
                                                 {{audited, ""}}})
    EXPECT_THROW(edited({}, set, {}), invalid_settings) << set.begin()->first;
  EXPECT_THROW(edited({}, {}, {"audit.reqests"}), invalid_settings);
}

TEST(SettingsMerge, OnlyAChangeOfAFileOverridesACommand) {
  auto all = founded_with(audit_writes);
  set_keys(all, {{audited, "changes"}}, {});
  const auto commanded = keys_for(all);
  merge_file(all, "n1", audit_writes, audit_writes);
  apply_file(all, audit_writes);
  introduce(all, "n2", audit_writes);
  EXPECT_EQ(keys_for(all, "n2"), commanded);
  merge_file(all, "n1", audit_writes, audit_all);
  EXPECT_EQ(keys_for(all), audit_all);
}

TEST(SettingsMerge, AFileChangesOnlyTheMembersOfATableThatWereEdited) {
  const auto user_with = [](const std::string& members) {
    return shared_keys_in("[[user]]\nname = 'shop'\n" + members);
  };
  const auto file = user_with("grants = ['write']\npolicies = ['lister']\naccess_key = 'a'");
  auto all = founded_with(file);
  set_keys(all, {{"user.shop.grants", "['read']"}}, {});
  merge_file(all, "n1", file, user_with("grants = ['write']\npolicies = []"));
  EXPECT_EQ(keys_for(all), user_with("grants = ['read']\npolicies = []"));
  apply_file(all, user_with("grants = []\npolicies = []"));
  EXPECT_EQ(keys_for(all), user_with("grants = []\npolicies = []"));
}

TEST(SettingsMerge, TheSameChangeOfASecondFileUndoesNothing) {
  auto all = founded_with({});
  merge_file(all, "n1", {}, audit_all);
  set_keys(all, {}, {audited});
  merge_file(all, "n2", {}, audit_all);
  EXPECT_THAT(keys_for(all), IsEmpty());
}

TEST(SettingsMerge, ARemovedLineRemovesOnlyItsOwnValue) {
  auto all = founded_with(audit_writes), commanded = all, newer = all;
  set_keys(commanded, audit_all, {});
  merge_file(newer, "n2", audit_writes, audit_all);
  for (auto* one : {&all, &commanded, &newer})
    merge_file(*one, "n1", audit_writes, {});
  EXPECT_THAT(all, IsEmpty());
  EXPECT_EQ(keys_for(commanded), audit_all);
  EXPECT_EQ(keys_for(newer), audit_all);
}

TEST(SettingsMerge, ANodeKeepsItsValueUntilAnOperatorChoosesAndTheChoiceIsAChange) {
  auto all = founded_with({});
  introduce(all, "n2", audit_all);
  EXPECT_EQ(keys_for(all, "n2"), audit_all);
  EXPECT_THAT(keys_for(all, "n1"), IsEmpty());
  EXPECT_THAT(changes_between({}, all), IsEmpty());
  const auto disputed = all;
  set_keys(all, {}, {audited});
  EXPECT_THAT(all, IsEmpty());
  EXPECT_THAT(changes_between(disputed, all),
              ElementsAre(setting_change{audited, "\"all\"", "unset", "n2"}));
}

TEST(SettingsMerge, MachinesMayDifferInTheirPaths) {
  auto all = founded_with(hook_with("a"));
  introduce(all, "n2", hook_with("b"));
  EXPECT_THAT(all.at("target.hook").kept, IsEmpty());
  EXPECT_EQ(keys_for(all, "n2", hook_with("b")), hook_with("b"));
}

TEST(SettingsMerge, APathThatACommandHasSetHoldsOnAllNodes) {
  auto all = founded_with(hook_with("a"));
  set_keys(all, {{"target.hook.url", "https://other"}}, {});
  EXPECT_EQ(keys_for(all, "n2", hook_with("b")), hook_with("b", "https://other"));
  set_keys(all, {{"target.hook.secret_file", "new"}}, {});
  for (const auto* own : {"a", "b"})
    EXPECT_EQ(keys_for(all, "n2", hook_with(own)), hook_with("new", "https://other"));
  merge_file(all, "n1", hook_with("a"), hook_with("c"));
  for (const auto* own : {"c", "b"})
    EXPECT_EQ(keys_for(all, "n2", hook_with(own)), hook_with(own, "https://other"));
}

TEST(SharedKeys, AMistypedMemberOfAListIsUnknown) {
  const auto is_unknown =
      testing::ThrowsMessage<invalid_settings>(testing::HasSubstr("unknown key"));
  EXPECT_THAT([] { edited(hook_with("a"), {{"target.hook.ulr", "https://h"}}, {}); }, is_unknown);
  EXPECT_THAT([] { edited(hook_with("a"), {}, {"target.hook.ulr"}); }, is_unknown);
}

TEST(SettingsMerge, ATableSurvivesItsRows) {
  auto all = founded_with(audit_writes);
  set_keys(all, {}, {audited});
  introduce(all, "n2", hook_with("a"));
  Stored stored;
  *stored.mutable_rows() = replacement({}, all).rows();
  EXPECT_EQ(table_of(stored), all);
}

TEST(SettingsMerge, OnlyARemovalThatWouldUnsetAKeyWaitsForTheOtherNodes) {
  auto all = founded_with(audit_writes);
  EXPECT_EQ(removals(all, "n1", audit_writes, {}), audit_writes);
  set_keys(all, {}, {audited});
  EXPECT_THAT(removals(all, "n1", audit_writes, {}), IsEmpty());
}

TEST(SettingsMerge, ThePathOfAUrlIsSealedAndSurvivesAMissingKey) {
  const crypto::secret_sealer sealer({std::string(32, 'a')}), other({std::string(32, 'b')});
  for (const auto* url : {"https://h/token", "https://h?token", R"(https://h/"token\)"}) {
    auto all = founded_with(hook_with("a", url));
    set_keys(all, {{"target.hook.url", "https://h/next-token"}}, {});
    introduce(all, "n2", hook_with("a", "https://h/own-token"));
    Stored plain;
    *plain.mutable_rows() = replacement({}, all).rows();
    const auto sealed = with(url_paths::sealed, sealer, plain);
    EXPECT_THAT(sealed.SerializeAsString(), testing::Not(testing::HasSubstr("token")));
    EXPECT_TRUE(has_sealed_path("target.hook", sealed.rows(0).value()));
    EXPECT_EQ(table_of(with(url_paths::sealed, other, sealed)), table_of(sealed));
    EXPECT_EQ(table_of(with(url_paths::opened, sealer, sealed)), all);
  }
}

TEST(SettingsMerge, AChangeShowsNoTokenOfAUrl) {
  EXPECT_THAT(changes_between({}, founded_with(hook_with("a"))).at(0).value,
              testing::EndsWith(R"(url = "https://h/..."})"));
}

TEST(SettingsMerge, NoOrderSendsOutASecretThatItsTokenDoesNotOpen) {
  for (const auto* file : {"/d/sealing-keys", "admin-token.former", "/d/tls/n1/../ca/key.pem",
                           "../../proc/self/environ"})
    EXPECT_THROW(expect_no_leak({}, hook_with(file), false), invalid_settings) << file;
  const auto hook = hook_with("/run/secrets/key.pem");
  expect_no_leak({}, hook, false);
  expect_no_leak(hook, audit_all, true);
  EXPECT_THROW(expect_no_leak({}, hook, true), invalid_settings);
  EXPECT_THROW(expect_no_leak(hook, hook_with("/run/secrets/key.pem", "https://other"), true),
               invalid_settings);
  EXPECT_THROW(expect_no_leak({}, {{"kms.address", "\"https://other\""}}, true), invalid_settings);
  EXPECT_THROW(expect_no_leak({}, {{"backup.to", "\"https://other/b\""}}, true), invalid_settings);
  EXPECT_THROW(expect_no_leak({{"backup.key_file", "\"k\""}}, {}, true), invalid_settings);
}

}  // namespace
}  // namespace dunlin::cluster_settings
