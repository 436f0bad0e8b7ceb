#include "actors/s3_gateway/access.hpp"

#include "actors/s3_gateway/acl/requests.hpp"
#include "actors/s3_gateway/acl/rights.hpp"
#include "actors/s3_gateway/grounds.hpp"
#include "actors/s3_gateway/listing.hpp"
#include "actors/s3_gateway/object_read.hpp"
#include "runtime/observe/planted.hpp"
#include "runtime/observe/reached.hpp"

#include <algorithm>
#include <utility>

namespace dunlin::s3 {

namespace {

/// S3 knows an object's tags when it is read or described, not when it is replaced or deleted.
bool needs_tags(const context& c, const gathered& on, const std::vector<permission>& wanted) {
  const auto asks = [](const std::vector<policy::document_ptr>& all) {
    return std::ranges::any_of(all, [](const auto& one) { return one->asks_object_tags; });
  };
  if (c.judged || c.where.key.empty()) return false;
  if (!asks(on.grounds.policies) && !asks(on.grounds.denials) && !asks(on.grounds.foreign) &&
      !(on.grounds.limits && asks(*on.grounds.limits)))
    return false;
  return std::ranges::any_of(wanted, [](const permission& one) {
    return one.action.starts_with("s3:GetObject") || one.action.ends_with("Tagging") ||
           one.action.ends_with("Acl");
  });
}

struct judgement {
  std::vector<bool> may;
  bool sure = true;
  bool all() const { return std::find(may.begin(), may.end(), false) == may.end(); }
};

task<judgement> judge_each(context& c, const std::vector<permission>& wanted, bool own, bool sure) {
  auto on = co_await gather(c, sure);
  if (own) on.grounds.owner = true;
  if (needs_tags(c, on, wanted)) co_await pin_object(c);
  judgement out;
  out.sure = on.sure;
  auto who = asker_of(c, c.bucket.policy_tick());
  if (std::ranges::count(c.bucket.reused_names(), who.name) > 0) who.newer = true;
  for (const auto& each : wanted) {
    const policy::question asked{who, each.action, each.resource, facts_of(c, each.facts)};
    bool may = policy::may(on.grounds, asked);
    if (!may && !policy::forbids(on.grounds, asked)) {
      may = co_await acls_allow(c, each, sure);
      if (c.judged && c.judged->record && !c.judged->confirmed) out.sure = false;
    }
    out.may.push_back(may);
  }
  co_return out;
}

task<bool> began_the_upload(context& c) {
  if (c.anonymous() || c.root_user || c.is_foreign()) co_return false;
  std::optional<std::string> id;
  try {
    id = read_upload_id(c.where);
  } catch (const failure&) {}
  if (!id) co_return false;
  const auto found = co_await ask_upload(c, *id);
  const auto& upload = found.upload();
  const bool since_made = upload.initiated_ms() >= c.signed_in.record->user().user().created_ms();
  co_return since_made && (upload.owner() == c.user);
}

}  // namespace

policy::asker asker_of(const context& c, std::uint64_t policy_tick) {
  if (c.anonymous()) return {};
  return {c.user,      c.session ? c.session->name() : std::string(),
          c.root_user, c.signed_in.record->user().user().born() > policy_tick,
          "",          c.is_foreign()};
}

permission permission_for(std::string_view action, const target& where) {
  if (where.bucket.empty()) return {action, policy::bucket_arn("*")};
  if (where.key.empty()) return {action, policy::bucket_arn(where.bucket)};
  return {action, policy::object_arn(where.bucket, where.key)};
}

permission permission_of(const operation& what, const target& where) {
  const bool of_version = !what.version_action.empty() && where.find("versionId");
  return permission_for(of_version ? what.version_action : what.action, where);
}

std::vector<permission> permissions_of(const context& c) {
  std::vector<permission> all{permission_of(*c.what, c.where)};
  if (c.what->reads()) return all;
  const auto with = [&](std::string_view header, std::string_view action) {
    if (!header_text(c.request(), header).empty()) all.push_back(permission_for(action, c.where));
  };
  if (c.what->describes_object()) {
    with("x-amz-tagging", "s3:PutObjectTagging");
    with("x-amz-object-lock-mode", "s3:PutObjectRetention");
    with("x-amz-object-lock-legal-hold", "s3:PutObjectLegalHold");
    if (asks_for_grants(c.request())) all.push_back(permission_for("s3:PutObjectAcl", c.where));
  }
  // It would let the client test guesses of an ETag.
  if (header_text(c.request(), "if-match") != "*") with("if-match", "s3:GetObject");
  return all;
}

task<std::vector<bool>> may_each(context& c, std::vector<permission> wanted, bool own) {
  const auto judged_before = c.judged;
  auto said = co_await judge_each(c, wanted, own, false);
  if (!said.all() && !said.sure && !planted(bug::denied_by_a_cache)) {
    DUNLIN_REACHED("gateway.access_confirmed_before_a_no");
    if (!planted(bug::acl_denied_by_a_cache)) c.judged = judged_before;
    said = co_await judge_each(c, wanted, own, true);
  }
  co_return std::move(said.may);
}

task<void> expect_rights(context& c, std::vector<permission> wanted, bool own) {
  const auto may = co_await may_each(c, wanted, own);
  for (std::size_t i = 0; i < wanted.size(); ++i)
    if (!may[i]) throw denied(c, wanted[i]);
}

task<bool> may_as_known(context& c, permission wanted) {
  const std::vector<permission> one(1, std::move(wanted));
  const auto said = co_await judge_each(c, one, false, false);
  co_return said.all();
}

task<void> authorize(context& c) {
  c.judged.reset();
  if (c.what->rights == rights_check::by_verb) co_return;
  if (c.what->rights == rights_check::spares_root && c.root_user && !c.is_foreign()) co_return;
  auto wanted = permissions_of(c);
  bool own = false;
  if (c.what->rights == rights_check::or_who_began) {
    const bool may = co_await may_as_known(c, wanted.front());
    if (!may) own = co_await began_the_upload(c);
  }
  co_await expect_rights(c, std::move(wanted), own);
}

bool asks_to_bypass(const http::request& request) {
  return lower(header_text(request, "x-amz-bypass-governance-retention")) == "true";
}

task<bool> bypasses_governance(context& c) {
  if (!asks_to_bypass(c.request())) co_return false;
  std::vector<permission> wanted(1, permission_for("s3:BypassGovernanceRetention", c.where));
  const auto may = co_await may_each(c, std::move(wanted));
  co_return static_cast<bool>(may.front());
}

task<failure> hiding_absence(context& c, failure met) {
  if (met.code != "NoSuchKey" && met.code != "NoSuchVersion") co_return met;
  permission listing{"s3:ListBucket", policy::bucket_arn(c.where.bucket)};
  listing.facts.push_back({"s3:prefix", c.where.key});
  std::vector<permission> wanted(1, listing);
  try {
    const auto may = co_await may_each(c, std::move(wanted));
    if (may.front()) co_return met;
  } catch (const failure& why) {
    // Either answer is a no: a site with broken links is not told to slow down.
    if (why.code != "SlowDown") throw;
  }
  co_return denied(c, listing);
}

failure denied(const context& c, const permission& wanted) {
  if (c.anonymous() || c.is_foreign()) return error("AccessDenied");
  return error("AccessDenied", "User: " + caller_arn(c) +
                                   " is not authorized to perform: " + std::string(wanted.action) +
                                   " on resource: \"" + wanted.resource + "\"");
}

}  // namespace dunlin::s3
