// The limits on personal tokens.
#include "messages/operators/rules.hpp"

#include <gmock/gmock.h>

namespace dunlin::operators {
namespace {

using testing::HasSubstr;

constexpr std::int64_t noon_ms = 1000 * token_day_ms;

Operator person_from(const std::string& source) {
  Operator made;
  made.set_name("carol");
  made.set_may_change(true);
  made.set_source(source);
  return made;
}

outcome issue_own(const Operator& held, std::uint32_t days, const std::string& by_token = {},
                  std::int64_t now_ms = noon_ms) {
  OperatorChange change;
  change.mutable_order()->set_action(OperatorOrder::ISSUE_TOKEN);
  change.mutable_order()->set_lifetime_s(days * 86'400);
  change.mutable_by()->set_name(held.name());
  change.mutable_by()->set_may_change(true);
  change.mutable_by()->set_token_id(by_token);
  change.mutable_token()->set_id(std::to_string(held.tokens_size()));
  return apply_change(change, {&held, &held, now_ms, 1});
}

TEST(OperatorRules, APersonFromAProviderMustSignInAgainWithinThirtyDays) {
  const auto carol = person_from("ldap");
  EXPECT_THAT(issue_own(carol, 31).refusal, HasSubstr("30 days"));
  const auto holder = issue_own(carol, 0).record.value();
  EXPECT_EQ(holder.tokens(0).end_ms(), noon_ms + (30 * token_day_ms));
  EXPECT_TRUE(issue_own(holder, 1, holder.tokens(0).id()).is_denied);
}

TEST(OperatorRules, ExpiredTokensMakeRoom) {
  auto carol = person_from("");
  for (int count = 0; count < tokens_max; ++count)
    carol = issue_own(carol, 1).record.value();
  EXPECT_THAT(issue_own(carol, 1).refusal, HasSubstr("16 tokens"));
  EXPECT_EQ(issue_own(carol, 1, "", noon_ms + token_day_ms).record.value().tokens_size(), 1);
}

TEST(OperatorRules, ANameIsPrintableUtf8) {
  EXPECT_TRUE(is_valid_name("zoë <z@example.org>"));
  for (const auto* name : {"", "a\x1b[2J", "\xff"})
    EXPECT_FALSE(is_valid_name(name)) << name;
}

}  // namespace
}  // namespace dunlin::operators
