#include "actors/s3_gateway/sign_in.hpp"

#include "actors/s3_gateway/sigv2.hpp"
#include "messages/cache_types.hpp"
#include "runtime/observe/planted.hpp"
#include "runtime/observe/reached.hpp"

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

/// Signs the client in, or says why not.
std::optional<failure> sign_in(context& c, const cache_answer& said) {
  if (!said.record) return unknown_key(c);
  const auto& [user, key] = std::tie(said.record->user().user(), said.record->user().key());
  if (key.revoked() || key.secret().empty()) return unknown_key(c);
  try {
    if (c.proof.by == signed_by::url_v2)
      expect_signature(v2_signature_of(c.world.request(), c.as_signed, key.secret()),
                       c.proof.signature);
    else
      verify(c.world.request(), c.as_signed, c.proof, key.secret());
  } catch (const failure& why) {
    return why;
  }
  c.signed_in = said;
  c.user = key.user();
  c.root_user = user.root();
  return {};
}

claim claim_of(const context& c) {
  const auto by = how_signed(c.request(), c.where);
  if (by == signed_by::url_v2) return read_v2_claim(c.where, c.world.now_ms());
  const auto read = by == signed_by::url_v4 ? read_url_claim : read_claim;
  return read(c.request(), c.where, c.world.options().region, c.world.now_ms());
}

}  // namespace

task<void> prove(context& c) {
  c.as_signed = c.where;
  auto said = co_await look_up(c, cached::user, c.proof.access_key);
  auto refused = sign_in(c, said);
  if (refused && !said.confirmed && !planted(bug::no_from_a_cache)) {
    DUNLIN_REACHED("gateway.user_confirmed_before_a_no");
    said = co_await confirm(c, cached::user, c.proof.access_key);
    refused = sign_in(c, said);
  }
  if (refused) throw std::move(*refused);
}

task<void> authenticate(context& c) {
  c.proof = claim_of(c);
  co_await prove(c);
  if (c.proof.by == signed_by::header) co_return;
  c.meant = with_query_headers(c.request(), c.as_signed);
  c.where = without_presigning(c.as_signed);
}

task<void> confirm_user(context& c) {
  if (c.signed_in.confirmed) co_return;
  const auto said = co_await confirm(c, cached::user, c.proof.access_key);
  if (auto refused = sign_in(c, said)) throw std::move(*refused);
}

}  // namespace dunlin::s3
