#include "actors/s3_gateway/request_facts.hpp"

#include "actors/s3_gateway/object_lock.hpp"
#include "actors/s3_gateway/tags.hpp"
#include "actors/s3_gateway/times.hpp"
#include "actors/s3_gateway/trusted_proxies.hpp"
#include "runtime/crypto/hash.hpp"
#include "runtime/lifecycle/due.hpp"
#include "runtime/policy/arn.hpp"

#include <algorithm>

namespace dunlin::s3 {

namespace {

using values = std::vector<std::string>;

values value_if(const std::string* text) { return text ? values{*text} : values(); }

values header_if(const http::request& request, std::string_view name) {
  return find_header(request, name) ? values{std::string(header_text(request, name))} : values();
}

values tags_named(const stored_headers& tags, std::string_view key) {
  values found;
  for (const auto& tag : tags)
    if (lower(tag.name()) == key.substr(key.find('/') + 1)) found.push_back(tag.value());
  return found;
}

values among(const further_facts& all, std::string_view key) {
  values found;
  for (const auto& [name, value] : all)
    if (name == key) found.push_back(value);
  return found;
}

values of_the_caller(const context& c, std::string_view key) {
  if (key == "aws:userid") return {c.anonymous() ? "anonymous" : caller_id(c)};
  if (c.anonymous()) return key == "aws:principaltype" ? values{"Anonymous"} : values();
  const auto& user = c.signed_in.record->user().user();
  const bool role = policy::kind_of(c.user) == policy::holder::role;
  if (key == "aws:username" && !role) return {std::string(policy::plain_name(c.user))};
  if (key == "aws:principalarn")
    return {c.root_user ? policy::root_arn(c.account())
                        : policy::user_arn(c.user, user.particulars().path())};
  if (key == "aws:principalaccount") return {std::string(c.account())};
  if (key == "aws:principaltype") return {c.root_user ? "Account" : role ? "AssumedRole" : "User"};
  if (key == "aws:principalisawsservice" || key == "aws:viaawsservice") return {"false"};
  if (key == "aws:multifactorauthpresent" && c.session) return {"false"};
  if (key == "aws:tokenissuetime" && c.session) return {exact_iso_time(c.session->issued_ms())};
  if (key.starts_with("aws:principaltag/")) return tags_named(user.particulars().tags(), key);
  return {};
}

values of_the_signature(const context& c, std::string_view key) {
  if (c.anonymous()) return {};
  const auto by = c.proof.by;
  const bool v2 = by == signed_by::header_v2 || by == signed_by::url_v2 || by == signed_by::form_v2;
  if (key == "s3:signatureversion") return {v2 ? "AWS" : "AWS4-HMAC-SHA256"};
  if (key == "s3:authtype")
    return {c.proof.by_header() ? "REST-HEADER" : c.proof.by_form() ? "POST" : "REST-QUERY-STRING"};
  // A link or form of version 2 does not say when it was signed, so it is older than any limit.
  return {std::to_string(c.world.now_ms() - parse_amz_time(c.proof.time).value_or(0))};
}

/// A write has this key only if the header protects the object. With an ETag in place of the star
/// it overwrites any other content.
values of_if_none_match(const http::request& request) {
  const auto reads = request.method == "GET" || request.method == "HEAD";
  const auto given = header_if(request, "if-none-match");
  return reads || given == values{"*"} ? given : values();
}

/// A header that cannot be read says nothing: its verb refuses it.
further_facts of_new_object(const context& c) try {
  if (!c.what->describes_object()) return {};
  auto all = facts_of_tags(tags_in(c.request()));
  if (const auto retention = retention_in(c.request(), c.world.now_ms()))
    for (auto& one : facts_of_retention(*retention, c.world.now_ms()))
      all.push_back(std::move(one));
  return all;
} catch (const failure&) {
  return {};
}

values account_of_resource(const context& c) {
  return {std::string(c.what->on_a_bucket() ? c.bucket_account() : c.account())};
}

values of_s3(const context& c, std::string_view key) {
  const auto name = key.substr(3);
  if (name == "prefix" || name == "delimiter" || name == "max-keys")
    return contains(c.what->parameters, name) ? value_if(c.where.find(name)) : values();
  if (name == "versionid") return value_if(c.where.find("versionId"));
  if (name == "authtype" || name.starts_with("signature")) return of_the_signature(c, key);
  if (name == "resourceaccount") return account_of_resource(c);
  if (name == "x-amz-content-sha256") return {c.proof.payload_hash};
  if (name == "if-none-match") return of_if_none_match(c.request());
  if (name == "x-amz-object-ownership" && c.what->name != "CreateBucket") return {};
  if (name.starts_with("x-amz-") || name == "if-match") return header_if(c.request(), name);
  if (name == "object-lock-legal-hold")
    return header_if(c.request(), "x-amz-object-lock-legal-hold");
  if (name == "objectcreationoperation")
    return {c.where.find("uploads") || c.where.find("partNumber") ? "false" : "true"};
  if (!name.starts_with("existingobjecttag/")) return among(of_new_object(c), key);
  return c.judged && c.judged->record ? tags_named(c.judged->record->object().tags(), key)
                                      : values();
}

values of_request(const context& c, std::string_view key) {
  const auto& sent = c.world.request();
  if (key.starts_with("s3:")) return of_s3(c, key);
  if (key == "aws:sourceip") return {address_of(sent.peer)};
  if (key == "aws:securetransport") return {sent.secure ? "true" : "false"};
  if (key == "aws:currenttime") return {iso_time(c.world.now_ms())};
  if (key == "aws:epochtime") return {std::to_string(c.world.now_ms() / 1000)};
  if (key == "aws:referer") return header_if(sent, "referer");
  if (key == "aws:useragent") return header_if(sent, "user-agent");
  if (key == "aws:requestedregion") return {c.world.options().region};
  if (key == "aws:resourceaccount") return account_of_resource(c);
  if (key == "aws:sourcevpce" && !sent.endpoint.empty())
    return {std::string(accounts::local_name(sent.endpoint))};
  return of_the_caller(c, key);
}

}  // namespace

policy::facts facts_of(const context& c, const further_facts& further) {
  return [&c, &further](std::string_view key) {
    auto found = among(further, key);
    return found.empty() ? of_request(c, key) : found;
  };
}

further_facts facts_of_tags(const stored_headers& tags) {
  further_facts all;
  for (const auto& tag : tags) {
    all.push_back({"s3:requestobjecttagkeys", tag.name()});
    all.push_back({"s3:requestobjecttag/" + lower(tag.name()), tag.value()});
  }
  return all;
}

further_facts facts_of_retention(const v1::Retention& wanted, std::int64_t now_ms) {
  if (wanted.mode() == v1::Retention::NONE) return {};
  using lifecycle::day_ms;
  return {{"s3:object-lock-mode", v1::Retention::Mode_Name(wanted.mode())},
          {"s3:object-lock-retain-until-date", iso_time(wanted.until_ms())},
          {"s3:object-lock-remaining-retention-days",
           std::to_string((wanted.until_ms() - now_ms + day_ms - 1) / day_ms)}};
}

std::string unique_id(std::string_view prefix, std::string_view name, std::int64_t created_ms) {
  const auto text = std::string(name) + " " + std::to_string(created_ms);
  auto digits = crypto::hex(crypto::sha256::of(text)).substr(0, 17);
  std::transform(digits.begin(), digits.end(), digits.begin(),
                 [](char c) { return c >= 'a' ? static_cast<char>(c - 'a' + 'A') : c; });
  return std::string(prefix) + digits;
}

std::string unique_id(const v1::UserRecord& of) {
  const auto kind = policy::kind_of(of.name());
  return unique_id(kind == policy::holder::user    ? "AIDA"
                   : kind == policy::holder::group ? "AGPA"
                                                   : "AROA",
                   of.name(), of.created_ms());
}

std::string caller_arn(const context& c) {
  if (policy::kind_of(c.user) == policy::holder::role)
    return policy::session_arn(c.user, c.session->name());
  return policy::user_arn(c.user, c.signed_in.record->user().user().particulars().path());
}

std::string caller_id(const context& c) {
  const auto id = unique_id(c.signed_in.record->user().user());
  return policy::kind_of(c.user) == policy::holder::role ? id + ":" + c.session->name() : id;
}

}  // namespace dunlin::s3
