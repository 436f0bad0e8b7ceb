#include "actors/management/manage.hpp"

#include "actors/management/actions.hpp"
#include "actors/management/key_use.hpp"
#include "actors/management/limited_keys.hpp"
#include "actors/management/minio/admin_api.hpp"
#include "actors/management/recording.hpp"
#include "actors/s3_gateway/access.hpp"
#include "actors/s3_gateway/audit/recording.hpp"
#include "actors/s3_gateway/body.hpp"
#include "actors/s3_gateway/console_keys.hpp"
#include "actors/s3_gateway/ending.hpp"
#include "actors/s3_gateway/regions.hpp"
#include "actors/s3_gateway/sign_in.hpp"
#include "actors/s3_gateway/tenancy.hpp"
#include "actors/s3_gateway/trusted_proxies.hpp"
#include "runtime/policy/arn.hpp"

#include <algorithm>
#include <memory>
#include <utility>

namespace dunlin::iam {

namespace {

constexpr std::uint64_t body_bytes_max = 128 * 1024;
constexpr std::size_t parameters_max = 256;

struct service {
  std::string_view name, version, name_space;
};
constexpr service of_iam{"iam", "2010-05-08", name_space};
constexpr service of_sts{"sts", "2011-06-15", "https://sts.amazonaws.com/doc/2011-06-15/"};

/// What is not understood would be a wish that nobody grants, such as a boundary.
void check_parameters(const call& at, const action& chosen) {
  std::vector<std::string_view> seen;
  for (const auto& [name, value] : at.parameters) {
    if (std::find(seen.begin(), seen.end(), name) != seen.end())
      throw error("ValidationError", "The parameter " + name + " is given twice");
    seen.push_back(name);
    if (name == "Action" || name == "Version") continue;
    const auto& known = chosen.parameters;
    if (std::find(known.begin(), known.end(), name.substr(0, name.find(".member."))) == known.end())
      throw error("ValidationError", "The parameter " + name + " of " + std::string(chosen.name) +
                                         " is not implemented");
  }
}

const action* find_action(const call& at) {
  const auto* name = at.find("Action");
  return name ? action_named(*name) : nullptr;
}

const action& action_of(const call& at, const service& at_service) {
  const auto* name = at.find("Action");
  const auto* version = at.find("Version");
  if (version && *version != at_service.version)
    throw error("NoSuchVersion", "The version must be " + std::string(at_service.version));
  if (const auto* found = find_action(at)) return *found;
  throw error("InvalidAction",
              name ? "The action " + *name + " is not implemented" : "The request has no Action");
}

/// Of the holder or policy that is there under the name; its path is part of its ARN.
task<v1::Particulars> particulars_of(call& at, std::string name, bool of_policy) {
  v1::PartitionQuery query;
  if (of_policy)
    query.mutable_get_policy()->set_name(std::move(name));
  else
    query.mutable_get_user()->set_name(std::move(name));
  const auto found = co_await ask_root(at, std::move(query));
  co_return found.policies().empty() ? found.user().particulars() : found.policies(0).particulars();
}

/// The ARN that the action is about, and what conditions may ask of it.
task<s3::permission> subject_of(call& at, about what) {
  s3::permission out;
  if (what == about::new_provider || what == about::provider)
    out = co_await provider_subject(at, what == about::new_provider);
  if (what == about::holders)
    out.resource = policy::user_arn(policy::stored_name(at.kind, "", at.account));
  if (what == about::policies)
    out.resource = policy::policy_arn(accounts::qualified(at.account, ""));
  if (what == about::new_holder) out.resource = policy::user_arn(user_name(at), new_path(at));
  if (what == about::new_policy)
    out.resource = policy::policy_arn(new_policy_name(at), new_path(at));
  if (!out.resource.empty()) co_return out;
  const bool of_policy = what == about::policy;
  std::string name;
  if (what == about::access_key)
    name = co_await owner_of_key(at);
  else
    name = of_policy ? policy_of_arn(at) : user_name(at, what != about::holder);
  const auto has = co_await particulars_of(at, name, of_policy);
  out.resource =
      of_policy ? policy::policy_arn(name, has.path()) : policy::user_arn(name, has.path());
  out.facts = policy::facts_of_resource(has);
  if (!of_policy) policy::append(out.facts, policy::former_arns(name, has));
  if (of_policy || !at.find("PolicyArn")) co_return out;
  // As the policy is, however the client has spelt its ARN.
  const auto attached = policy_of_arn(at);
  const auto its = co_await particulars_of(at, attached, true);
  out.facts.push_back({"iam:policyarn", policy::policy_arn(attached, its.path())});
  co_return out;
}

task<void> authorize(call& at, const action& chosen) {
  expect_open_to_key(at, chosen);
  if (chosen.name == "AssumeRoleWithLDAPIdentity" && !s3::is_confidential(at.c.request()))
    throw error("AccessDenied", s3::plain_http_refusal("A password"));
  if (chosen.what == about::session && s3::is_bound(at.c.proof.token) &&
      chosen.name != "GetCallerIdentity")
    throw error("AccessDenied", "A session of the console cannot obtain temporary keys.");
  if (chosen.what == about::session) co_return;
  if (at.c.session && policy::kind_of(at.c.user) == policy::holder::user)
    throw error("AccessDenied",
                "Keys from GetSessionToken or GetFederationToken cannot be used with IAM.");
  if (at.c.root_user) co_return;  // it has no policies
  // A limited key needs the same right as any other, so that a Deny of that right holds.
  const auto name =
      "iam:" + (chosen.name == "CreateLimitedAccessKey" ? "CreateAccessKey" : chosen.name);
  auto wanted = co_await subject_of(at, chosen.what);
  wanted.action = name;
  policy::append(wanted.facts, policy::facts_of_request_tags(tags_given(at)));
  for (const auto& key : members(at, "TagKeys"))
    wanted.facts.push_back({"aws:tagkeys", key});
  bool own = chosen.what == about::own_user && user_name(at, true) == at.c.user;
  if (chosen.what == about::access_key) {
    const auto owner = co_await owner_of_key(at);
    own = owner == at.c.user;
  }
  std::vector<s3::permission> all(1, wanted);
  if (chosen.name == "ImportAccessKey") all.emplace_back(wanted).action = "iam:CreateAccessKey";
  if (chosen.name == "ImportAccessKey" && !flag(at, "Keep"))
    all.emplace_back(wanted).action = "iam:DeleteAccessKey";
  // Tags may decide rights, so who makes something needs the right to tag it.
  const auto tagging = "iam:Tag" + chosen.name.substr(std::string_view("Create").size());
  if (chosen.name.starts_with("Create") && !tags_given(at).empty())
    all.emplace_back(wanted).action = tagging;
  co_await s3::expect_rights(at.c, std::move(all), own);
}

/// The body is signed by its hash alone, so it has to be there first.
task<std::string> read_request(call& at) {
  auto& c = at.c;
  c.where = s3::parse_target(c.request().target);
  if (c.request().method == "POST") s3::expect_length(c.request());
  c.proof.payload_hash = s3::unsigned_payload;
  auto body = co_await s3::read_all(c, body_bytes_max);
  at.parameters = c.where.parameters;
  for (auto& one : s3::parse_parameters(body))
    at.parameters.push_back(std::move(one));
  if (at.parameters.size() > parameters_max) throw error("ValidationError", "Too many parameters");
  co_return body;
}

/// Of an action that is not known, the one that it is signed for: so it hears just that.
const service& service_of(const call& at) {
  if (const auto* known = find_action(at)) return known->what == about::session ? of_sts : of_iam;
  const auto signature = s3::header_text(at.c.request(), "authorization");
  return signature.find("/sts/aws4_request") == signature.npos ? of_iam : of_sts;
}

task<void> serve(s3::context& c, s3::recorded_call& recorded) {
  call at{c};
  co_await s3::find_regions(c);
  const auto body = co_await read_request(at);
  const auto& at_service = service_of(at);
  recorded.service = at_service.name;
  if (const auto* known = find_action(at)) {
    recorded = {at_service.name, known->name, category_of(*known)};
    note_parameters(at, *known);
  }
  if (const auto* known = find_action(at); known && is_unsigned(*known)) {
    s3::expect_fresh_users(c);
  } else {
    c.proof = s3::read_iam_claim(c.request(), c.where, s3::regions_taken(c), c.world.now_ms(), body,
                                 at_service.name);
    co_await s3::prove(c);
    co_await s3::await_turn(c);
  }
  at.account = c.account();
  // Sessions are stored nowhere, so any region makes them, also one that is cut off.
  if (&at_service == &of_iam && s3::has_a_home(c)) throw s3::elsewhere(c.regions->world().home());
  auto document = co_await perform(at, action_of(at, at_service));
  co_await s3::answer(c, 200, {{"Content-Type", "text/xml"}}, std::move(document));
}

s3::refusal error_answer(const failure& what, const std::string& request_id, const service& from) {
  auto body =
      std::make_shared<const std::string>(iam::error_body(what, request_id, from.name_space));
  http::response head;
  head.status = what.status;
  head.headers.push_back({"Content-Type", "text/xml"});
  if (what.status == 503) head.headers.push_back({"Retry-After", "1"});
  head.headers.push_back({"x-amz-request-id", request_id});
  head.content_length = body->size();
  return {std::move(head), std::move(body)};
}

}  // namespace

task<std::string> perform(call& at, const action& chosen) {
  at.kind = chosen.kind;
  check_parameters(at, chosen);
  co_await use_stored_names(at, chosen.what == about::new_holder);
  co_await authorize(at, chosen);
  at.xml.open_root(chosen.name + "Response",
                   (chosen.what == about::session ? of_sts : of_iam).name_space);
  if (chosen.has_result) at.xml.open(chosen.name + "Result");
  co_await chosen.run(at);
  if (chosen.has_result) at.xml.close();
  at.xml.open("ResponseMetadata");
  at.xml.text("RequestId", at.c.request().id);
  at.xml.close();
  at.xml.close();
  auto document = at.xml.take();
  note_granted_key(at, document);
  co_return document;
}

bool is_management_request(const http::request& request) {
  if (minio::is_admin_request(request)) return true;
  // A bucket that the Host names is listed at the same path.
  if (request.target.starts_with("/?") && (request.method == "GET" || request.method == "POST")) {
    const auto signature = s3::header_text(request, "authorization");
    return request.target.find("Action=AssumeRoleWith") != std::string::npos ||
           signature.find("/iam/aws4_request") != signature.npos ||
           signature.find("/sts/aws4_request") != signature.npos;
  }
  if (request.method != "POST" || request.target != "/") return false;
  const auto* type = s3::find_header(request, "content-type");
  constexpr std::string_view form = "application/x-www-form-urlencoded";
  return type && s3::lower(s3::trimmed(*type)).starts_with(form);
}

task<s3::outcome> manage(s3::services& world) {
  if (minio::is_admin_request(world.request())) co_return co_await minio::administer(world);
  s3::context c{world};
  s3::recorded_call recorded{of_iam.name, s3::no_operation.name, audit::category::read};
  auto served = serve(c, recorded);
  auto met = co_await s3::failure_of(std::move(served));
  if (met) met = co_await s3::pass_on(c, std::move(met));
  if (!met) {
    s3::record_request(c, {}, recorded);
    co_return s3::outcome();
  }
  const auto why = to_iam(std::move(*met));
  auto said = error_answer(why, c.request().id, recorded.service == of_sts.name ? of_sts : of_iam);
  auto out = co_await s3::end_failed(c, why, std::move(said));
  s3::record_request(c, out, recorded);
  co_return out;
}

}  // namespace dunlin::iam
