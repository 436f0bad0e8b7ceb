// STS: who has signed, and temporary keys.
#include "actors/management/actions.hpp"
#include "actors/management/providers.hpp"
#include "actors/management/session_contents.hpp"
#include "actors/s3_gateway/access.hpp"
#include "actors/s3_gateway/regions.hpp"
#include "actors/s3_gateway/session.hpp"
#include "actors/s3_gateway/sign_in.hpp"
#include "actors/s3_gateway/tenancy.hpp"
#include "actors/s3_gateway/times.hpp"
#include "actors/s3_gateway/trusted_proxies.hpp"
#include "runtime/identity/current_service.hpp"
#include "runtime/policy/read_document.hpp"

#include <fmt/format.h>

#include <utility>

namespace dunlin::iam {

namespace {

constexpr std::uint32_t session_seconds_min = 900, hour_seconds = 3600;
constexpr std::uint32_t user_seconds_max = 36 * hour_seconds, user_seconds = 12 * hour_seconds;
constexpr std::size_t session_policy_bytes_max = 2048;
constexpr std::size_t session_policies_max = 10, federated_name_bytes_max = 32;
constexpr auto policy_of_no_rights =
    R"({"Version":"2012-10-17","Statement":{"Effect":"Deny","Action":"*","Resource":"*"}})";

std::string federated_arn(const call& at, const std::string& name) {
  return fmt::format("arn:aws:sts::{}:federated-user/{}", at.account, name);
}

bool is_federated(const call& at) { return at.c.session && at.c.session->federated(); }

std::uint32_t seconds_of_user(const call& at) {
  const auto seconds =
      number(at, "DurationSeconds", session_seconds_min, user_seconds_max).value_or(user_seconds);
  return at.c.root_user ? std::min(seconds, hour_seconds) : seconds;
}

/// Returns the condition keys of the claims that do not fit into the token.
std::set<std::string> complete_session(call& at, v1::Session& session,
                                       const v1::AccessKeyRecord& parent, std::uint32_t seconds) {
  session.set_access_key(new_access_key(at.c.world, "ASIA"));
  session.set_parent(parent.access_key());
  session.set_issued_ms(at.c.world.now_ms());
  session.set_end_ms((at.c.world.now_ms() / 1000 + seconds) * 1000);
  return fit_into_token(session);
}

void write_credentials(call& at, const v1::Session& session, const v1::AccessKeyRecord& parent) {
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
  policy::add_former_names(who, at.c.signed_in.record->user().user(), role.trust_tick());
  if (who.foreign) who.settled.clear();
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

/// Reads the policies of the role and of the session. A request is refused if another policy
/// depends on a dropped claim.
task<void> settle_for_role(call& at, const v1::UserRecord& role, v1::Session& session,
                           std::set<std::string> dropped) {
  policy::circumstances of;
  of.session = &*at.c.session;
  const auto prefix = s3::lower(session.provider()) + ":";
  const policy::facts claims = [&](std::string_view key) {
    return key.starts_with(prefix) ? policy::values_of(of, {}, key) : std::vector<std::string>();
  };
  const auto settle = [&](const std::string& text) {
    if (const auto got = policy::read_user_document(text); got.read)
      settle_conditions(session, *got.read, dropped, claims);
  };
  std::vector<std::pair<std::string, std::string>> stored;
  for (const auto& name : role.inline_policies())
    stored.emplace_back(role.name(), name);
  for (const auto* managed : {&role.attached(), &session.managed_policies()})
    for (const auto& name : *managed)
      stored.emplace_back("", name);
  for (const auto& one : stored) {
    const auto found = co_await get_policy(at, one.first, one.second);
    settle(found.document());
  }
  settle(session.policy());
}

task<void> grant_role(call& at, const v1::QueryReply& found, v1::Session session) {
  const auto& role = found.user();
  at.account = accounts::of(role.name());
  if (session.name().empty()) session.set_name(*at.find("RoleSessionName"));
  const bool chained = policy::kind_of(at.c.user) == policy::holder::role;
  const auto most = chained ? hour_seconds : role.particulars().session_seconds_max();
  const auto seconds =
      number(at, "DurationSeconds", session_seconds_min, most).value_or(hour_seconds);
  co_await limit_session(at, session);
  const auto dropped = complete_session(at, session, found.access_keys(0), seconds);
  if (!dropped.empty()) co_await settle_for_role(at, role, session, dropped);
  write_credentials(at, session, found.access_keys(0));
  at.xml.open("AssumedRoleUser");
  at.xml.text("AssumedRoleId", policy::principal_id(role, &session));
  at.xml.text("Arn", policy::session_arn(role.name(), session.name()));
  at.xml.close();
}

std::shared_ptr<identity::service> sign_in_service(const call& at) {
  const auto& service = at.c.world.options().sign_in;
  if (!service) throw error("NotImplemented", "This endpoint has no identity providers.");
  return service->get();
}

/// Only the operator's providers and those of the role's own account can vouch for the token.
task<oidc::verdict> verified_identity(call& at, std::string role_arn) {
  using oidc::verdict;
  constexpr int polls_max = 160;
  auto token = text(at, "WebIdentityToken", 20'000);
  token.erase(token.find_last_not_of(" \r\n") + 1);  // clients send a token file as it is
  const auto service = sign_in_service(at);
  const std::string account(accounts::of(policy::holder_of_arn(policy::holder::role, role_arn)));
  const auto issuer = oidc::claimed_issuer(token);
  std::optional<oidc::account_provider> own;
  if (service->takes_account_providers() && issuer.starts_with("https://")) {
    co_await s3::ask_home(at.c);
    const auto tenant = co_await s3::active_tenant(at.c, account);
    if (tenant && s3::is_reachable(at.c, account)) own = co_await provider_of(at, account, issuer);
  }
  const auto check = [&] {
    return service->tokens().check(token, at.c.world.now_ms(), own ? &*own : nullptr);
  };
  auto said = check();
  for (int polls = 0; said.is == verdict::pending && polls < polls_max; ++polls) {
    auto pausing = at.c.world.pause(std::chrono::milliseconds(50));
    co_await pausing;
    said = check();
  }
  if (said.is == verdict::invalid) throw error("InvalidIdentityToken", said.reason);
  if (said.is == verdict::expired) throw error("ExpiredTokenException", said.reason);
  if (said.is != verdict::valid) throw error("IDPCommunicationError", said.reason);
  at.c.audit_caller = identity::caller_of(said.claims, issuer);
  const auto* named = service->provider(issuer);
  if (named && identity::entitlement_of(named->grants, said.claims).withholds(role_arn))
    throw error("AccessDenied", "No grant gives this role to this identity.");
  co_return said;
}

task<identity::outcome> verified_password(call& at) {
  using identity::outcome;
  constexpr int polls_max = 3000;
  const auto service = sign_in_service(at);
  auto checking =
      service->start_password_check({text(at, "LDAPUsername", 2048), text(at, "LDAPPassword", 2048),
                                     s3::address_of(at.c.request().peer)});
  if (!checking.valid()) throw error("Throttling", "Too many people are signing in. Try again.");
  for (int polls = 0; !call_threads::is_ready(checking); ++polls) {
    if (polls == polls_max) throw error("IDPCommunicationError", "The directory does not answer.");
    auto pausing = at.c.world.pause(std::chrono::milliseconds(15));
    co_await pausing;
  }
  auto said = checking.get();
  if (!said.name.empty()) at.c.audit_details.emplace_back("ldap_user", said.name);
  if (said.is == outcome::refused) throw error("AccessDenied", said.reason);
  if (said.is == outcome::throttled) throw error("Throttling", said.reason);
  if (said.is == outcome::unavailable) throw error("IDPCommunicationError", said.reason);
  co_return said;
}

/// MinIO has no roles. Its clients send no RoleArn, or a placeholder if their SDK insists on one.
/// What may be the mistyped ARN of a role must not give the caller's own rights.
bool names_no_role(const call& at) {
  const auto* given = at.find("RoleArn");
  const auto arn = given ? s3::lower(*given) : "";
  return arn.empty() ||
         (arn.starts_with("arn:") && !arn.contains(":iam:") && !arn.contains("role"));
}

task<void> assume_own_rights(call& at) {
  if (at.c.session) throw error("AccessDenied", "AssumeRole without a role needs a long-term key.");
  if (!tags_given(at).empty()) throw error("ValidationError", "Tags need a RoleArn.");
  std::vector<s3::permission> wanted(1, s3::permission{"sts:AssumeRole", s3::caller_arn(at.c)});
  co_await s3::expect_rights(at.c, std::move(wanted), true);
  v1::Session session;
  co_await limit_session(at, session);
  // Only a federated session of the root user is bound by its policies.
  session.set_federated(!session.policy().empty() || !session.managed_policies().empty());
  if (session.federated())
    session.set_name(
        std::string(policy::plain_name(at.c.user).substr(0, federated_name_bytes_max)));
  const auto& key = at.c.signed_in.record->user().key();
  complete_session(at, session, key,
                   at.find("DurationSeconds") ? seconds_of_user(at) : hour_seconds);
  write_credentials(at, session, key);
}

}  // namespace

task<void> get_caller_identity(call& at) {
  const auto name = is_federated(at) ? at.c.session->name() : "";
  at.xml.text("Arn", name.empty() ? s3::caller_arn(at.c) : federated_arn(at, name));
  at.xml.text("UserId", name.empty() ? s3::caller_id(at.c) : at.account + ":" + name);
  at.xml.text("Account", at.account);
  co_return;
}

task<void> get_session_token(call& at) {
  if (at.c.session) throw error("AccessDenied", "GetSessionToken needs a long-term access key.");
  v1::Session session;
  complete_session(at, session, at.c.signed_in.record->user().key(), seconds_of_user(at));
  write_credentials(at, session, at.c.signed_in.record->user().key());
  co_return;
}

// A user can seal sessions of its own under any name. Policies and audit records therefore see the
// user, and the name only labels the session.
task<void> get_federation_token(call& at) {
  if (at.c.session) throw error("AccessDenied", "GetFederationToken needs a long-term access key.");
  v1::Session session;
  session.set_federated(true);
  session.set_name(checked_name(at, "Name", federated_name_bytes_max));
  if (session.name().size() < 2) throw error("ValidationError", "Name needs 2 letters or more.");
  const auto seconds = seconds_of_user(at);
  const auto arn = federated_arn(at, session.name());
  std::vector<s3::permission> wanted(1, s3::permission{"sts:GetFederationToken", arn});
  co_await s3::expect_rights(at.c, std::move(wanted), false);
  co_await limit_session(at, session);
  if (session.policy().empty() && session.managed_policies().empty())
    session.set_policy(policy_of_no_rights);
  complete_session(at, session, at.c.signed_in.record->user().key(), seconds);
  write_credentials(at, session, at.c.signed_in.record->user().key());
  at.xml.open("FederatedUser");
  at.xml.text("FederatedUserId", at.account + ":" + session.name());
  at.xml.text("Arn", arn);
  at.xml.close();
}

task<void> assume_role(call& at) {
  if (names_no_role(at)) co_return co_await assume_own_rights(at);
  if (is_federated(at))
    throw error("AccessDenied", "Keys from GetFederationToken cannot assume a role.");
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
  const auto identity = co_await verified_identity(at, wanted.resource);
  policy::named_values tags;
  for (const auto& [key, value] : identity.tags) {
    auto& tag = *tags.Add();
    tag.set_name(key);
    tag.set_value(value);
  }
  // The trust policy finds the claims where the role's policies will find them.
  auto& session = at.c.session.emplace();
  add_claims(session, identity.provider, identity.claims);
  session.set_lacks_claims(identity.lacks_claims);
  policy::append(wanted.facts, add_tags(session, tags, identity.transitive_keys, nullptr));
  const auto found = co_await find_role(at, wanted);
  if (!trusts_identity(at, found, wanted))
    throw error("AccessDenied", "The role does not exist, or does not trust this identity.");
  wanted.action = "sts:TagSession";
  if (!tags.empty() && !trusts_identity(at, found, wanted))
    throw error("AccessDenied",
                "The token has session tags, so the role's trust policy must also allow "
                "sts:TagSession to this identity.");
  session.set_account_provider(identity.is_of_account);
  co_await grant_role(at, found, session);
  at.xml.text("SubjectFromWebIdentityToken", identity.subject);
  at.xml.text("Provider", identity.claims.find("iss")->second);
  at.xml.text("Audience", identity.audience);
}

task<void> assume_role_with_ldap_identity(call& at) {
  const std::string directory(topology::directory_name);
  const auto person = co_await verified_password(at);
  at.c.audit_caller = identity::caller_of(person.claims, directory);
  // MinIO's clients name no role.
  const auto* named = at.find("RoleArn");
  if (named ? !person.granted.has(*named) : person.granted.roles.empty())
    throw error("AccessDenied",
                named ? "No grant gives you this role." : "No grant gives you a role.");
  s3::permission wanted{"sts:AssumeRoleWithLDAPIdentity",
                        named ? *named : person.granted.roles.front()};
  auto& session = at.c.session.emplace();
  session.set_name(identity::session_name_of(person.name));
  wanted.facts.push_back({"sts:rolesessionname", session.name()});
  at.c.audit_account = accounts::of(policy::holder_of_arn(policy::holder::role, wanted.resource));
  add_claims(session, directory, person.claims);
  const auto found = co_await find_role(at, wanted);
  if (!trusts_identity(at, found, wanted))
    throw error("AccessDenied", "The role " + wanted.resource +
                                    " does not exist, or its trust policy does not allow you "
                                    "sts:AssumeRoleWithLDAPIdentity.");
  co_await grant_role(at, found, session);
}

}  // namespace dunlin::iam
