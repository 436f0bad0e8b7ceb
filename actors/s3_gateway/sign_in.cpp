#include "actors/s3_gateway/sign_in.hpp"

#include "actors/s3_gateway/console_keys.hpp"
#include "actors/s3_gateway/regions.hpp"
#include "actors/s3_gateway/remote_source.hpp"
#include "actors/s3_gateway/session.hpp"
#include "actors/s3_gateway/sigv2.hpp"
#include "actors/s3_gateway/tenancy.hpp"
#include "messages/cache_types.hpp"
#include "messages/key_limits.hpp"
#include "runtime/crypto/hash.hpp"
#include "runtime/observe/planted.hpp"
#include "runtime/observe/reached.hpp"
#include "runtime/policy/arn.hpp"

#include <optional>
#include <tuple>
#include <utility>

namespace dunlin::s3 {

namespace {

failure unknown_key(const context& c) {
  auto unknown = error("InvalidAccessKeyId");
  unknown.details.emplace_back("AWSAccessKeyId", c.proof.access_key);
  return unknown;
}

/// With version 2, clients disagree about the sub-resources that are signed.
failure wrong_signature(const context& c) {
  if (c.proof.by == signed_by::header || c.proof.by == signed_by::url_v4)
    return signature_mismatch(c.world.request(), c.as_signed, c.proof);
  auto wrong = error("SignatureDoesNotMatch");
  if (c.proof.by == signed_by::url_v2)
    wrong.message += " Signature version 2 suits only URLs that read, write or delete an object. " +
                     std::string(advice_for_v2);
  return wrong;
}

/// Under which caches hold who has signed.
const std::string& held_key(const context& c) {
  return c.session ? c.session->parent() : c.proof.access_key;
}

bool is_claimed(const context& c, const std::string& signature) {
  return crypto::constant_time_equal(signature, c.proof.signature);
}

bool v2_signature_fits(const context& c, const std::string& secret) {
  if (is_claimed(c, v2_signature_of(c.world.request(), c.as_signed, secret))) return true;
  if (c.as_signed.bucket.empty() || !c.as_signed.key.empty()) return false;
  // botocore signs /bucket/ and sends /bucket.
  auto with_slash = c.world.request();
  with_slash.target = c.host.bucket.empty() ? "/" + c.as_signed.bucket + "/" : "/";
  return is_claimed(c, v2_signature_of(with_slash, c.as_signed, secret));
}

/// A client that sends a plus sign in the path and signs it as %2B means the plus sign.
bool v4_signature_fits(context& c, const std::string& secret) {
  const auto& sent = c.world.request();
  if (is_claimed(c, signature_of(sent, c.as_signed, c.proof, secret))) return true;
  if (sent.target.find('+') >= sent.target.find('?')) return false;
  auto literal = parse_target(sent.target, c.host.bucket, plus_in_path::literal);
  if (!is_claimed(c, signature_of(sent, literal, c.proof, secret))) return false;
  c.as_signed = std::move(literal);
  return true;
}

bool signature_fits(context& c, const std::string& secret) {
  if (c.proof.by_form()) return is_claimed(c, form_signature_of(c.proof, secret));
  const bool v2 = c.proof.by == signed_by::url_v2 || c.proof.by == signed_by::header_v2;
  return v2 ? v2_signature_fits(c, secret) : v4_signature_fits(c, secret);
}

/// A user knows the secret that seals its own sessions, so it could make up any of these.
bool has_fields_of_roles(const v1::Session& session) {
  return !session.tags().empty() || !session.provider().empty() ||
         !session.via_accounts().empty() || !session.packed_claims().empty() ||
         !session.settled_conditions().empty();
}

/// Signs the client in, or says why not.
std::optional<failure> sign_in(context& c, const cache_answer& said) {
  if (!said.record) return unknown_key(c);
  const auto& [user, key] = std::tie(said.record->user().user(), said.record->user().key());
  // The key of a role signs nothing itself; it seals sessions.
  const bool of_role = c.session && policy::kind_of(key.user()) == policy::holder::role;
  if ((!is_active(key) && !of_role) || has_expired(key, c.world.now_ms()) || key.secret().empty() ||
      !is_reachable(c, accounts::of(key.user())))
    return unknown_key(c);
  if (c.session && !of_role && has_fields_of_roles(*c.session)) return error("InvalidToken");
  try {
    auto secret = secret_of(c, key);
    if (c.session)
      secret = open_session(*c.session, session_token_in(c.proof.token), secret, c.world.now_ms());
    secret = bound_secret(c.proof.token, std::move(secret));
    if (!signature_fits(c, secret)) return wrong_signature(c);
    if (c.session) unpack_claims(*c.session);
    c.secret = std::move(secret);
  } catch (const failure& why) {
    return why;
  }
  c.signed_in = said;
  c.user = key.user();
  // Federated keys get none of the root user's exemptions from policies.
  c.root_user = user.root() && !(c.session && c.session->federated());
  return {};
}

claim claim_of(const context& c) {
  const auto by = how_signed(c.request(), c.where);
  if (by == signed_by::nobody) return read_anonymous_claim(c.request());
  const auto copy = copy_read_of(c.request());
  const auto arrived_ms = copy ? copy->begun_ms() : c.world.now_ms();
  if (by == signed_by::url_v2) return read_v2_claim(c.where, arrived_ms);
  if (by == signed_by::header_v2 && c.world.options().signature_v2)
    return read_v2_header_claim(c.request(), arrived_ms);
  const auto read = by == signed_by::url_v4 ? read_url_claim : read_claim;
  return read(c.request(), c.where, regions_taken(c), arrived_ms);
}

}  // namespace

std::string secret_of(const context& c, const v1::AccessKeyRecord& key) {
  auto secret = c.world.options().secrets.open(key.access_key(), key.secret());
  if (!secret)
    throw error("ServiceUnavailable",
                "This node lacks the sealing key for the secret of this access key. Its operator "
                "must put that key back into the file sealing-keys, or give you a new access key.");
  return std::move(*secret);
}

task<void> prove(context& c) {
  expect_fresh_users(c);
  c.as_signed = c.where;
  if (!c.proof.by_form()) c.proof.token = header_text(c.request(), "x-amz-security-token");
  c.session.reset();
  if (const auto token = session_token_in(c.proof.token); !token.empty())
    c.session = read_session(token, c.proof.access_key);
  auto said = co_await look_up(c, cached::user, held_key(c));
  auto refused = sign_in(c, said);
  if (refused && !said.confirmed && !planted(bug::no_from_a_cache)) {
    DUNLIN_REACHED("gateway.user_confirmed_before_a_no");
    said = co_await confirm(c, cached::user, held_key(c));
    refused = sign_in(c, said);
  }
  if (refused) throw std::move(*refused);
  if (is_bound(c.proof.token)) co_await expect_binding(c);
  auto finding = active_tenant(c, std::string(c.account()));
  c.tenant = co_await finding;
  if (!c.tenant) throw error("AccessDenied", "Your account is suspended.");
  for (int index = 0; c.session && index < c.session->via_accounts_size(); ++index) {
    auto checking = active_tenant(c, c.session->via_accounts(index));
    const auto origin = co_await checking;
    if (!origin) throw error("AccessDenied", "The account that assumed this role is suspended.");
  }
}

task<void> authenticate(context& c) {
  c.proof = claim_of(c);
  if (has_query_headers(c.where)) c.meant = with_query_headers(c.request(), c.where);
  if (c.proof.by != signed_by::nobody) {
    co_await prove(c);
    c.where = c.as_signed;
  }
  c.where = without_presigning(std::move(c.where));
}

task<void> confirm_user(context& c) {
  if (c.anonymous() || c.signed_in.confirmed) co_return;
  const auto said = co_await confirm(c, cached::user, held_key(c));
  if (auto refused = sign_in(c, said)) throw std::move(*refused);
}

}  // namespace dunlin::s3
