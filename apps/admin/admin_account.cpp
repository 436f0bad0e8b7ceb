#include "apps/admin/handlers.hpp"

#include "actors/s3_gateway/error.hpp"
#include "actors/s3_gateway/target.hpp"
#include "runtime/crypto/random.hpp"
#include "runtime/observe/log.hpp"
#include "runtime/policy/grant.hpp"
#include "runtime/root_calls/root_calls.hpp"
#include "runtime/topology/declared_keys.hpp"

#include <fmt/format.h>
#include <caf/stateful_actor.hpp>

namespace dunlin::assembly {
namespace {

using tenants::AccountOrder;
using tenants::AccountReport;

/// Returns the refusal of an order that would change declared access, which the nodes would undo.
std::string refusal_to_change(const AccountOrder& order,
                              const topology::declarations& declared) try {
  std::map<std::string, std::string> form;
  if (order.action() == AccountOrder::IAM)
    for (auto& one : s3::parse_parameters(order.form()))
      form[one.name] = std::move(one.value);
  const auto user = std::ranges::find_if(declared.users, [&](const auto& one) {
    return one.name == form["UserName"] && one.tenant == order.tenant();
  });
  if (user == declared.users.end()) return {};
  const auto has_policy_name = [&](const topology::declared_grant& one) {
    return std::string(policy::grant_mark) + one.bucket == form["PolicyName"];
  };
  const auto& action = form["Action"];
  const auto changes_key =
      action == "DeleteAccessKey" || (action == "ImportAccessKey" && !form.contains("Keep"));
  const auto changes_grant = action == "DeleteUserPolicy" || action == "PutUserPolicy";
  std::string what;
  if (action == "DeleteUser")
    what = "user";
  else if (changes_key && form["AccessKeyId"] == user->access_key)
    what = "key";
  else if (changes_grant && std::ranges::any_of(user->grants, has_policy_name))
    what = "grant";
  else
    return {};
  return fmt::format(
      "the settings declare this {}, so it would come back: {}change or unset user.{}{} with "
      "`dunlin settings`, or in the file that declares it",
      what, changes_key ? "write a new secret into its file, or " : "",
      user->tenant.empty() ? "" : user->tenant + "/", user->name);
} catch (const s3::failure&) {  // the gateway refuses the form
  return {};
}

coro::task<void> pass_to_s3(jobs::context& work, root_calls::gateway through, AccountOrder order,
                            root_calls::origin from, http::exchange_ptr exchange) {
  try {
    const auto account = co_await root_calls::account_named(work, order.tenant());
    log::info(
        "admin.acted_as_root",
        {{"account", account},
         {"call", AccountOrder::Action_Name(order.action()) + " /" + order.bucket()},
         {"action", order.form().substr(0, std::min<std::size_t>(order.form().find('&'), 64))}});
    const auto report = co_await root_calls::send(work, through, order, from);
    respond_message(exchange, report);
  } catch (const jobs::failure& met) {
    AccountReport report;
    report.set_refusal(met.why);
    report.set_for_now(met.retryable);
    respond_message(exchange, report);
  }
  work.actor()->quit();
}

struct root_errand_state {
  std::optional<jobs::context> work;
};

}  // namespace

void act_as_root(const admin_call& call) {
  AccountOrder order;
  if (!read_request(call, order)) return;
  if (!AccountOrder::Action_IsValid(order.action()))
    return refuse(call.exchange, 400, "this node does not know that action");
  if (order.action() != AccountOrder::IAM && !s3::valid_bucket_name(order.bucket()))
    return refuse(call.exchange, 400, fmt::format("{:?} is not a bucket name", order.bucket()));
  if (order.action() >= AccountOrder::GET_BUCKET &&
      std::ranges::none_of(order.query(),
                           [](auto& one) { return one.first.starts_with("dunlin-"); }))
    return refuse(call.exchange, 400, "the query must name one of Dunlin's own requests");
  const auto cluster = call.options.in_force();
  if (const auto why =
          refusal_to_change(order, cluster.options.sections.get<topology::declarations>());
      !why.empty())
    return refuse(call.exchange, 409, why);
  const auto entry = call.options.roles.find<http::acceptor>("s3 entry");
  const auto& router = call.options.balance.router;
  const auto secrets =
      call.options.roles.find<std::shared_ptr<const crypto::secret_sealer>>("secret sealer");
  if (!entry || !router || !secrets)
    return refuse(call.exchange, 503, "this node does not serve S3");
  const auto& clock = call.options.clock;
  const auto now_ms = clock ? clock->now_ms() : crypto::system_wall_clock().now_ms();
  const root_calls::gateway through{entry, secrets, call.options.topology.options.region};
  const auto& outer = call.exchange->request();
  const root_calls::origin from{audit_name_of(call.caller), outer.peer, outer.id, now_ms};
  call.system.spawn([order, through, from, router, exchange = call.exchange](
                        caf::stateful_actor<root_errand_state>* self) -> caf::behavior {
    auto* work =
        &self->state.work.emplace(self, jobs::cluster_access{router, admin_answer_timeout});
    work->start(pass_to_s3(*work, through, order, from, exchange));
    return {[work](const errand_turn& turn) { work->take(turn); }};
  });
}

}  // namespace dunlin::assembly
