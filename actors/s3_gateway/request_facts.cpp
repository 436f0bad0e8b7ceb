#include "actors/s3_gateway/request_facts.hpp"

#include "actors/s3_gateway/encryption.hpp"
#include "actors/s3_gateway/object_lock.hpp"
#include "actors/s3_gateway/tags.hpp"
#include "actors/s3_gateway/times.hpp"
#include "actors/s3_gateway/trusted_proxies.hpp"
#include "runtime/policy/arn.hpp"

namespace dunlin::s3 {

namespace {

std::optional<std::string> header_if(const http::request& request, std::string_view name) {
  if (!find_header(request, name)) return {};
  return std::string(header_text(request, name));
}

std::optional<std::string> obeyed_header(const context& c, std::string_view name) {
  if (name == "x-amz-object-ownership" && c.what->name != "CreateBucket") return {};
  return header_if(c.request(), name);
}

std::optional<std::string> obeyed_parameter(const context& c, std::string_view name) {
  const auto* value =
      contains(c.what->parameters, name) || name == "versionId" ? c.where.find(name) : nullptr;
  return value ? std::optional(*value) : std::nullopt;
}

policy::circumstances::signature signature_in(const claim& proof) {
  const auto by = proof.by;
  const auto* kind = proof.by_form() ? "POST" : "REST-QUERY-STRING";
  // A link or form of version 2 does not say when it was signed, so it is older than any limit.
  return {proof.by_header() ? "REST-HEADER" : kind,
          by == signed_by::header_v2 || by == signed_by::url_v2 || by == signed_by::form_v2,
          parse_amz_time(proof.time).value_or(0)};
}

policy::circumstances circumstances_of(const context& c) {
  const auto& sent = c.world.request();
  policy::circumstances of{c.world.now_ms(), c.world.options().region,
                           c.what->on_a_bucket() ? c.bucket_account() : c.account()};
  if (!c.anonymous()) {
    of.principal = &c.signed_in.record->user().user();
    of.signed_with = signature_in(c.proof);
  }
  if (c.session) of.session = &*c.session;
  of.client = {sent.hides_client ? std::string(policy::unknown_address) : address_of(sent.peer),
               sent.secure, sent.endpoint,
               [&sent](std::string_view name) { return header_if(sent, name); }};
  of.payload_hash = c.proof.payload_hash;
  of.header = [&c](std::string_view name) { return obeyed_header(c, name); };
  of.parameter = [&c](std::string_view name) { return obeyed_parameter(c, name); };
  of.reads = c.request().method == "GET" || c.request().method == "HEAD";
  of.only_prepares = c.where.find("uploads") || c.where.find("partNumber") ||
                     contains(c.what->selectors, "dunlin-plan");
  if (c.judged && c.judged->record) of.existing_tags = &c.judged->record->object().tags();
  if (!continues_upload(c)) of.new_object = [&c] { return facts_of_new_object(c); };
  return of;
}

further_facts facts_of_own_headers(const context& c) {
  return policy::facts_of_headers([&c](std::string_view name) {
    auto value = header_if(c.request(), name);
    // A client must not evade a condition by naming the same key in another way.
    if (value && name.ends_with("-aws-kms-key-id")) value = kms_arn_for_policy(c, *value);
    return value;
  });
}

}  // namespace

policy::facts facts_of(const context& c, const further_facts& further) {
  return [&c, &further](std::string_view key) {
    auto found = policy::values_of(circumstances_of(c), further, key);
    if (found.empty() && c.session && c.session->lacks_claims() &&
        key.starts_with(lower(c.session->provider()) + ":"))
      throw error("AccessDenied", "A policy depends on " + std::string(key) +
                                      ", but that claim was too large for the token or session.");
    if (c.session && c.session->account_provider() &&
        key.starts_with(lower(c.session->provider()) + ":") &&
        policy::values_of(circumstances_of(c), further, "aws:resourceaccount").at(0) != c.account())
      throw error("AccessDenied", "A policy depends on " + std::string(key) +
                                      ", but the claims of an account's own provider count only "
                                      "in that account.");
    return found;
  };
}

bool continues_upload(const context& c) {
  return c.what->action == "s3:PutObject" && !c.what->describes_object();
}

further_facts facts_of_new_object(const context& c) {
  auto all = facts_of_own_headers(c);
  if (!c.what->describes_object()) return all;
  const auto copies_tags = find_header(c.request(), "x-amz-copy-source") &&
                           header_text(c.request(), "x-amz-tagging-directive") != "REPLACE";
  // A header that cannot be read says nothing: its verb refuses it.
  try {
    if (!copies_tags) policy::append(all, policy::facts_of_tags(tags_in(c.request())));
    if (const auto retention = retention_in(c.request(), c.world.now_ms()))
      policy::append(all, policy::facts_of_retention(*retention, c.world.now_ms()));
  } catch (const failure&) {}
  return all;
}

further_facts facts_of_upload(const context& c, const v1::UploadRecord& upload) {
  further_facts all;
  for (const auto& one : upload.request_facts())
    all.push_back({one.name(), one.value()});
  if (!all.empty() || !upload.has_encryption()) return all;
  // An earlier release has recorded nothing, but clients may repeat the encryption with each part.
  all = facts_of_own_headers(c);
  std::erase_if(all, [](const policy::fact& one) {
    return !one.key.starts_with("s3:x-amz-server-side-encryption");
  });
  return all;
}

std::string caller_arn(const context& c) {
  if (policy::kind_of(c.user) == policy::holder::role)
    return policy::session_arn(c.user, c.session->name());
  return policy::principal_arn(c.signed_in.record->user().user());
}

std::string caller_id(const context& c) {
  return policy::principal_id(c.signed_in.record->user().user(), c.session ? &*c.session : nullptr);
}

}  // namespace dunlin::s3
