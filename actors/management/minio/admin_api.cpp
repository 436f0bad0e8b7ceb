#include "actors/management/minio/admin_api.hpp"

#include "actors/management/minio/admin_call.hpp"
#include "actors/s3_gateway/audit/recording.hpp"
#include "actors/s3_gateway/body.hpp"
#include "actors/s3_gateway/ending.hpp"
#include "actors/s3_gateway/regions.hpp"
#include "actors/s3_gateway/sign_in.hpp"
#include "actors/s3_gateway/tenancy.hpp"
#include "runtime/call_threads.hpp"
#include "runtime/crypto/minio_envelope.hpp"

#include <array>

namespace dunlin::iam::minio {

namespace {

constexpr std::uint64_t admin_body_bytes_max = 64U << 10U;
constexpr std::string_view admin_prefix = "/minio/admin/v3/";
constexpr std::string_view no_user = "XMinioAdminNoSuchUser", no_group = "XMinioAdminNoSuchGroup",
                           no_policy = "XMinioAdminNoSuchPolicy",
                           no_key = "XMinioInvalidIAMCredentials";

enum sealing : std::uint8_t { in_plain = 0, sealed_request = 1, sealed_reply = 2, both_sealed = 3 };

struct admin_route {
  std::string_view method, path;
  reply (*handler)(admin_call&);
  std::string_view code_if_missing{};  ///< replaces NoSuchEntity
  sealing sealed = in_plain;
  int status = 200;
};

constexpr auto admin_routes = std::to_array<admin_route>({
    {"PUT", "add-user", add_user, no_user, sealed_request},
    {"DELETE", "remove-user", remove_user, no_user},
    {"GET", "list-users", list_users, no_user, sealed_reply},
    {"GET", "user-info", user_info, no_user},
    {"PUT", "set-user-status", set_user_status, no_user},
    {"PUT", "update-group-members", update_group_members, no_user},
    {"GET", "groups", list_groups},
    {"GET", "group", group_info, no_group},
    {"PUT", "set-group-status", set_group_status, no_group},
    {"PUT", "add-canned-policy", add_policy, no_policy},
    {"DELETE", "remove-canned-policy", remove_policy, no_policy},
    {"GET", "list-canned-policies", list_policies, no_policy},
    {"GET", "info-canned-policy", policy_info, no_policy},
    {"POST", "idp/builtin/policy/attach", attach_policies, no_policy, both_sealed},
    {"POST", "idp/builtin/policy/detach", detach_policies, no_policy, both_sealed},
    {"PUT", "set-user-or-group-policy", set_policies, no_policy},
    {"GET", "idp/builtin/policy-entities", policy_entities, no_policy, sealed_reply},
    {"PUT", "add-service-account", add_service_account, no_user, both_sealed},
    {"POST", "update-service-account", update_service_account, no_key, sealed_request, 204},
    {"DELETE", "delete-service-account", delete_service_account, no_key, in_plain, 204},
    {"GET", "info-service-account", service_account_info, no_key, sealed_reply},
    {"GET", "info-access-key", service_account_info, no_key, sealed_reply},
    {"GET", "list-service-accounts", list_service_accounts, no_user, sealed_reply},
    {"GET", "list-access-keys-bulk", list_keys_of_users, no_user, sealed_reply},
    {"GET", "info", server_info},
    {"GET", "get-bucket-quota", get_quota},
    {"PUT", "set-bucket-quota", set_quota},
});

const admin_route& route_of(const s3::context& c) {
  const auto& path = c.where.path;
  for (const auto& one : admin_routes)
    if (one.method == c.request().method && path == std::string(admin_prefix).append(one.path))
      return one;
  // This status makes newer clients repeat the call with version 3.
  if (path.starts_with("/minio/admin/v4/"))
    throw failure{426, "XMinioAdminVersionMismatch", "Only version 3 is supported.", {}, {}};
  throw error("NotImplemented",
              "This call of MinIO's admin API is not supported. Dunlin supports users, groups, "
              "policies, access keys, quotas and info. For the rest, use the dunlin command");
}

/// Argon2 needs much memory and time, so the process runs two at once, and one for each user.
task<std::optional<std::string>> off_the_actors(s3::context& c,
                                                std::function<std::optional<std::string>()> work) {
  static call_threads threads(2, 1);
  constexpr int waits_max = 2000;
  std::future<std::optional<std::string>> running;
  for (int waits = 0; !call_threads::is_ready(running); ++waits) {
    if (!running.valid()) running = threads.start(c.user, work);
    if (!running.valid() && waits == waits_max)
      throw error("ServiceUnavailable", "Too many admin calls are running. Try again.");
    co_await c.world.pause(std::chrono::milliseconds(10));
  }
  co_return running.get();
}

task<void> read_admin_body(admin_call& at, const admin_route& route) {
  auto& c = at.c;
  if (c.request().content_length.value_or(0) == 0) co_return;
  at.body = co_await s3::read_all(c, admin_body_bytes_max);
  if ((route.sealed & sealed_request) != 0) {
    auto plain = co_await off_the_actors(c, [secret = c.secret, sealed = at.body] {
      return crypto::minio::open_body(secret, sealed);
    });
    if (!plain) throw error("InvalidInput", "The body is not encrypted with the caller's secret.");
    at.body = std::move(*plain);
  }
  at.body = plain_text::decoded(at.body).value_or("");
  boost::system::error_code failed;
  auto parsed = json::parse(at.body, failed);
  if (!parsed.is_object()) throw error("InvalidInput", "The body is not a JSON object.");
  at.fields = std::move(parsed.get_object());
}

task<void> serve_admin(admin_call& at, s3::recorded_call& recorded) {
  auto& c = at.c;
  co_await s3::find_regions(c);
  c.where = s3::parse_target(c.request().target);
  c.proof = s3::read_claim(c.request(), c.where, "", c.world.now_ms());
  auto met = co_await s3::failure_of(s3::prove(c));
  c.where.bucket = c.where.key = "";
  if (met) throw std::move(*met);
  co_await s3::await_turn(c);
  const auto& route = route_of(c);
  // A quota belongs to the bucket's region, and IAM to the home.
  if (route.handler == get_quota) recorded = {"s3", "GetBucketQuota", audit::category::read};
  if (route.handler == set_quota) recorded = {"s3", "PutBucketQuota", audit::category::change};
  if (recorded.service == "iam" && s3::has_a_home(c))
    throw s3::elsewhere(c.regions->world().home());
  co_await read_admin_body(at, route);
  json::value result;
  try {
    result = co_await route.handler(at);
  } catch (failure& why) {
    if (why.code == "NoSuchEntity" && !route.code_if_missing.empty())
      why.code = route.code_if_missing;
    throw;
  }
  std::optional body = result.is_null() ? std::string() : json::serialize(result);
  if ((route.sealed & sealed_reply) != 0)
    body = co_await off_the_actors(
        c, [secret = c.secret, plain = *body,
            random = c.world.random_bytes(crypto::minio::envelope_random_bytes)] {
          return crypto::minio::seal_body(secret, plain, random);
        });
  if (!body) throw error("ServiceFailure", "The call has run, but its reply cannot be encrypted.");
  co_await s3::answer(c, route.status, {{"Content-Type", "application/json"}}, std::move(*body));
}

s3::refusal json_error(const failure& what, const http::request& request) {
  // mc adds a full stop.
  auto message = what.message;
  if (message != plain_denial && message.ends_with('.')) message.pop_back();
  auto body = std::make_shared<const std::string>(json::serialize(
      json::object{{"Code", what.code}, {"Message", message}, {"RequestId", request.id}}));
  http::response head;
  head.status = what.status;
  head.headers = {{"Content-Type", "application/json"}, {"x-amz-request-id", request.id}};
  head.content_length = body->size();
  return {std::move(head), std::move(body)};
}

}  // namespace

bool is_admin_request(const http::request& request) {
  return request.target.starts_with("/minio/") &&
         s3::header_text(request, "authorization").contains("//s3/aws4_request");
}

task<s3::outcome> administer(s3::services& world) {
  s3::context c{world};
  admin_call at{c};
  s3::recorded_call recorded{"iam", s3::no_operation.name, audit::category::read};
  auto met = co_await s3::failure_of(serve_admin(at, recorded));
  if (met) met = co_await s3::pass_on(c, std::move(met));
  s3::outcome out;
  if (met) out = co_await s3::end_failed(c, *met, json_error(*met, c.request()));
  if (!at.is_recorded) s3::record_request(c, out, recorded);
  co_return out;
}

}  // namespace dunlin::iam::minio
