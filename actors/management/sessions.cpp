// STS: who has signed, and temporary keys.
#include "actors/management/actions.hpp"
#include "actors/management/session_contents.hpp"
#include "actors/s3_gateway/access.hpp"
#include "actors/s3_gateway/regions.hpp"
#include "actors/s3_gateway/session.hpp"
#include "actors/s3_gateway/sign_in.hpp"
#include "actors/s3_gateway/tenancy.hpp"
#include "actors/s3_gateway/times.hpp"
#include "runtime/oidc/verifier.hpp"
#include "runtime/policy/read_document.hpp"

#include <utility>

namespace dunlin::iam {

namespace {

constexpr std::uint32_t session_seconds_min = 900, hour_seconds = 3600;
constexpr std::uint32_t user_seconds_max = 36 * hour_seconds, user_seconds = 12 * hour_seconds;
constexpr std::size_t session_policy_bytes_max = 2048;
constexpr std::size_t session_policies_max = 10;

void write_credentials(call& at, v1::Session session, const v1::AccessKeyRecord& parent,
                       std::uint32_t seconds) {
  session.set_access_key(new_access_key(at.c.world, "ASIA"));
  session.set_parent(parent.access_key());
  session.set_issued_ms(at.c.world.now_ms());
  session.set_end_ms((at.c.world.now_ms() / 1000 + seconds) * 1000);
  fit_into_token(session);
  const auto keys = s3::seal_session(session, s3::secret_of(at.c, parent));
  at.xml.open("Credentials");
  at.xml.text("AccessKeyId", session.access_key());
  at.xml.text("SecretAccessKey", keys.secret);
  at.xml.text("SessionToken", keys.token);
  at.xml.text("Expiration", s3::iso_time(session.end_ms()));
  at.xml.close();
}

/// The role's trust names the user; or it names the account, and the user's policies allow it. A
/// user of another account always needs both.
task<bool> is_trusted(call& at, const v1::UserRecord& role, s3::permission wanted) {
  const auto trust = policy::read_trust_document_of(role.name(), role.particulars().trust());
  auto who = s3::asker_of(at.c, role.trust_tick());
  who.foreign = accounts::of(role.name()) != at.c.account();
  // Of a copy, trust_tick is the home's.
  if (const auto& user = at.c.signed_in.record->user().user(); user.has_home_born())
    who.newer = user.home_born() > role.trust_tick();
  auto said = policy::verdict::silent;
  if (trust.read)
    said = policy::judge(*trust.read,
                         {who, wanted.action, wanted.resource, s3::facts_of(at.c, wanted.facts)});
  if (said == policy::verdict::silent || said == policy::verdict::denied) co_return false;
  std::vector<s3::permission> one(1, std::move(wanted));
  const auto may =
      co_await s3::may_each(at.c, std::move(one), said == policy::verdict::allowed && !who.foreign);
  co_return static_cast<bool>(may.front());
}

bool trusts_identity(const call& at, const v1::QueryReply& role, const s3::permission& wanted) {
  const auto trust =
      policy::read_trust_document_of(role.user().name(), role.user().particulars().trust());
  const policy::question asked(policy::asker{.name = "", .provider = at.c.session->provider()},
                               wanted.action, wanted.resource, s3::facts_of(at.c, wanted.facts));
  return !role.access_keys().empty() && trust.read &&
         policy::judge(*trust.read, asked) == policy::verdict::allowed;
}

task<void> limit_session(call& at, v1::Session& session) {
  if (at.find("Policy"))
    session.set_policy(policy::within(session_policy_bytes_max,
                                      policy_document(at, "Policy", policy::read_user_document)));
  const auto arns = members(at, "PolicyArns", ".arn");
  if (session.policy().size() > session_policy_bytes_max || arns.size() > session_policies_max)
    throw error("PackedPolicyTooLarge", "A session takes 2048 bytes of Policy, and 10 PolicyArns.");
  for (const auto& arn : arns) {
    const auto name = policy_named_by(at, arn);
    co_await store_if_of_aws(at, name);
    co_await get_policy(at, std::string(), name);
    session.add_managed_policies(name);
  }
}

s3::permission role_wish(call& at, std::string_view action) {
  s3::permission wanted{action, text(at, "RoleArn", 2048)};
  const auto name = checked_name(at, "RoleSessionName", user_name_bytes_max);
  if (!policy::split_arn(wanted.resource) || name.size() < 2)
    throw error("ValidationError",
                "Give the ARN of a role, and a RoleSessionName of 2 letters or more.");
  wanted.facts.push_back({"sts:rolesessionname", name});
  return wanted;
}

/// Also gives the wish the role's true ARN. A role that exists has an access key.
task<v1::QueryReply> find_role(call& at, s3::permission& wanted) {
  co_await s3::ask_home(at.c);  // else the role is as last known
  v1::PartitionQuery query;
  query.mutable_get_user()->set_name(policy::holder_of_arn(policy::holder::role, wanted.resource));
  auto found = co_await ask_root(at, std::move(query));
  const std::string account(accounts::of(found.user().name()));
  const auto tenant = co_await s3::active_tenant(at.c, account);
  if (!tenant || !s3::is_reachable(at.c, account)) found.Clear();
  wanted.facts.push_back({"aws:resourceaccount", account});
  policy::append(wanted.facts, policy::facts_of_resource(found.user().particulars()));
  if (!found.access_keys().empty()) wanted.resource = policy::principal_arn(found.user());
  co_return found;
}

task<void> grant_role(call& at, const v1::QueryReply& found, v1::Session session) {
  const auto& role = found.user();
  at.account = accounts::of(role.name());
  session.set_name(*at.find("RoleSessionName"));
  const bool chained = policy::kind_of(at.c.user) == policy::holder::role;
  const auto most = chained ? hour_seconds : role.particulars().session_seconds_max();
  const auto seconds =
      number(at, "DurationSeconds", session_seconds_min, most).value_or(hour_seconds);
  co_await limit_session(at, session);
  write_credentials(at, session, found.access_keys(0), seconds);
  at.xml.open("AssumedRoleUser");
  at.xml.text("AssumedRoleId", policy::principal_id(role, &session));
  at.xml.text("Arn", policy::session_arn(role.name(), session.name()));
  at.xml.close();
}

task<oidc::verdict> verified_identity(call& at) {
  using oidc::verdict;
  constexpr int polls_max = 160;
  auto token = text(at, "WebIdentityToken", 20'000);
  token.erase(token.find_last_not_of(" \r\n") + 1);  // clients send a token file as it is
  const auto& providers = at.c.world.options().web_identities;
  if (!providers) throw error("InvalidIdentityToken", "The topology file has no [[oidc]] table.");
  auto said = providers->check(token, at.c.world.now_ms());
  for (int polls = 0; said.is == verdict::pending && polls < polls_max; ++polls) {
    auto pausing = at.c.world.pause(std::chrono::milliseconds(50));
    co_await pausing;
    said = providers->check(token, at.c.world.now_ms());
  }
  if (said.is == verdict::invalid) throw error("InvalidIdentityToken", said.reason);
  if (said.is == verdict::expired) throw error("ExpiredTokenException", said.reason);
  if (said.is != verdict::valid) throw error("IDPCommunicationError", said.reason);
  co_return said;
}

}  // namespace

task<void> get_caller_identity(call& at) {
  at.xml.text("Arn", s3::caller_arn(at.c));
  at.xml.text("UserId", s3::caller_id(at.c));
  at.xml.text("Account", at.account);
  co_return;
}

task<void> get_session_token(call& at) {
  if (at.c.session) throw error("AccessDenied", "GetSessionToken needs a long-term access key.");
  const auto seconds =
      number(at, "DurationSeconds", session_seconds_min, user_seconds_max).value_or(user_seconds);
  write_credentials(at, {}, at.c.signed_in.record->user().key(),
                    at.c.root_user ? std::min(seconds, hour_seconds) : seconds);
  co_return;
}

task<void> assume_role(call& at) {
  auto wanted = role_wish(at, "sts:AssumeRole");
  if (const auto* id = at.find("ExternalId")) wanted.facts.push_back({"sts:externalid", *id});
  const auto* before = at.c.session ? &*at.c.session : nullptr;
  v1::Session session;
  policy::append(wanted.facts,
                 add_tags(session, tags_given(at), members(at, "TransitiveTagKeys"), before));
  // Nobody learns which roles there are, or their paths.
  auto shown = wanted;
  const auto found = co_await find_role(at, wanted);
  auto may = !found.access_keys().empty();
  if (may) may = co_await is_trusted(at, found.user(), wanted);
  if (may && !session.tags().empty()) {
    shown.action = wanted.action = "sts:TagSession";
    may = co_await is_trusted(at, found.user(), wanted);
  }
  if (!may) throw s3::denied(at.c, shown);
  add_origin(session, accounts::of(found.user().name()), at.c.account(), before);
  co_await grant_role(at, found, session);
}

task<void> assume_role_with_web_identity(call& at) {
  auto wanted = role_wish(at, "sts:AssumeRoleWithWebIdentity");
  const auto identity = co_await verified_identity(at);
  policy::named_values tags;
  for (const auto& [key, value] : identity.tags) {
    auto& tag = *tags.Add();
    tag.set_name(key);
    tag.set_value(value);
  }
  // The trust policy finds the claims where the role's policies will find them.
  auto& session = at.c.session.emplace();
  add_claims(session, identity.provider, identity.claims);
  policy::append(wanted.facts, add_tags(session, tags, identity.transitive_keys, nullptr));
  const auto found = co_await find_role(at, wanted);
  if (!trusts_identity(at, found, wanted))
    throw error("AccessDenied", "The role does not exist, or does not trust this identity.");
  wanted.action = "sts:TagSession";
  if (!tags.empty() && !trusts_identity(at, found, wanted))
    throw error("AccessDenied",
                "The token has session tags, so the role's trust policy must also allow "
                "sts:TagSession to this identity.");
  co_await grant_role(at, found, session);
  at.xml.text("SubjectFromWebIdentityToken", identity.subject);
  at.xml.text("Provider", identity.claims.find("iss")->second);
  at.xml.text("Audience", identity.audience);
}

}  // namespace dunlin::iam
