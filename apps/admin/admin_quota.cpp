#include "apps/admin/admin_quota.hpp"

#include "apps/admin/admin_http.hpp"
#include "apps/assembly/quota_status.hpp"
#include "messages/bucket_settings.hpp"
#include "messages/error.hpp"
#include "runtime/ask.hpp"
#include "runtime/observe/log.hpp"

#include <caf/event_based_actor.hpp>

namespace dunlin::assembly {

namespace {

constexpr std::chrono::milliseconds quota_step_time{5000};

/// One request on its way: the bucket, its quota, the mark on the bucket, the answer.
struct quota_errand {
  caf::event_based_actor* self = nullptr;
  http::exchange_ptr exchange;
  partition_router_actor router;
  node_id node;
  quota_wish wish;
  classes::manager_actor classes;
  v1::BucketRecord bucket{};
};

void refuse_status(const quota_errand& of, v1::CommandReply::Status status) {
  if (status == v1::CommandReply::NO_SUCH_BUCKET || status == v1::CommandReply::SEALED)
    return refuse(of.exchange, 404, "there is no bucket '" + of.wish.bucket + "'");
  if (status == v1::CommandReply::IN_PIECES)
    return refuse(of.exchange, 409,
                  "bucket '" + of.wish.bucket +
                      "' lies in several partitions, so its quota needs release 20 on all nodes: "
                      "finish the upgrade");
  refuse(of.exchange, 503, "the partition answers " + v1::CommandReply::Status_Name(status));
}

template <class Reply, class Routed>
void take_step(const quota_errand& of, Routed step, void (*next)(quota_errand, const Reply&)) {
  step.set_timeout_ms(static_cast<std::uint32_t>(quota_step_time.count()));
  of.self->request(of.router, 2 * quota_step_time, std::move(step))
      .then(
          [of, next](const Reply& reply) {
            const auto status = reply.status();
            if (status != v1::CommandReply::OK && status != v1::CommandReply::TOO_MUCH_AT_ONCE)
              return refuse_status(of, status);
            next(of, reply);
          },
          [exchange = of.exchange](const caf::error& error) {
            if (code_of(error) != ec::unsupported)
              return refuse(exchange, 503, dunlin::render(error));
            refuse(exchange, 501,
                   "quotas need release 3 on all database nodes: finish the upgrade");
          });
}

void answer_quota(quota_errand of, const v1::QueryReply& reply) {
  if (of.wish.action != quota_action::show &&
      reply.rules().has_quota() != (of.wish.action == quota_action::set))
    return refuse(of.exchange, 503, "the bucket's size is still being counted: try again");
  quota_status status{of.node, of.wish.bucket, {}};
  if (reply.rules().has_quota()) status.quota = reply.rules().quota();
  const auto text = to_json(status);
  if (of.wish.action != quota_action::show && !reply.rules().quota().has_uncounted())
    log::info("bucket.quota_changed", {{"bucket", of.wish.bucket}, {"now", text}});
  respond_json(of.exchange, text);
}

void read_quota(quota_errand of, const v1::CommandReply&) {
  v1::RoutedQuery step;
  step.mutable_route()->set_bucket_id(of.bucket.id());
  step.mutable_query()->mutable_get_bucket_rules()->set_bucket_id(of.bucket.id());
  take_step(of, std::move(step), answer_quota);
}

/// Access nodes that see the mark ask the partition before they take a body.
void mark_bucket(quota_errand of, const v1::CommandReply& reply) {
  const bool wanted = of.wish.action == quota_action::set;
  if (wanted == (find_setting(of.bucket, v1::BucketSetting::QUOTA) != nullptr))
    return read_quota(std::move(of), reply);
  v1::RoutedCommand step;
  step.mutable_route()->set_partition(0);
  auto& change = *step.mutable_command()->mutable_change_bucket();
  change.set_name(of.bucket.name());
  change.set_id(of.bucket.id());
  if (wanted)
    change.add_set()->set_kind(v1::BucketSetting::QUOTA);
  else
    change.add_unset(v1::BucketSetting::QUOTA);
  take_step(of, std::move(step), read_quota);
}

void change_quota(quota_errand of, const v1::QueryReply& found) {
  if (found.buckets().empty()) return refuse_status(of, v1::CommandReply::NO_SUCH_BUCKET);
  of.bucket = found.buckets(0);
  if (of.wish.action == quota_action::show) return read_quota(std::move(of), {});
  v1::RoutedCommand step;
  step.mutable_route()->set_bucket_id(of.bucket.id());
  auto& set = *step.mutable_command()->mutable_set_quota();
  set.set_bucket_id(of.bucket.id());
  *set.mutable_limits() = of.wish.limits;
  set.set_remove(of.wish.action == quota_action::reset);
  take_step(of, std::move(step), mark_bucket);
}

void admit_quota(quota_errand of, const v1::QueryReply& found) {
  if (!of.classes || of.wish.action != quota_action::set || !of.wish.limits.has_bytes())
    return change_quota(std::move(of), found);
  classes::ClassOrder order;
  order.set_action(classes::ClassOrder::ADMIT_QUOTA);
  order.set_bucket(of.wish.bucket);
  order.set_quota_bytes(of.wish.limits.bytes());
  ask(
      of.self, of.classes, 2 * quota_step_time, order,
      [of, found](const classes::ClassReport& report) {
        if (report.refusal().empty()) return change_quota(of, found);
        refuse(of.exchange, report.for_now() ? 503 : 409, report.refusal());
      },
      [of](const caf::error& why) { refuse(of.exchange, 503, dunlin::render(why)); });
}

}  // namespace

void serve_quota(caf::actor_system& system, const node_id& self,
                 const partition_router_actor& router, const http::exchange_ptr& exchange,
                 const std::string& body, const classes::manager_actor& classes) {
  const auto wish = parse_quota_wish(body);
  if (!wish)
    return refuse(exchange, 400,
                  R"(send {"bucket": NAME, "action": "show", "set" or "reset"}; )"
                  R"(to set, "bytes_max" or "objects_max" too)");
  if (!router) return refuse(exchange, 503, "this node cannot reach the partitions");
  system.spawn([exchange, router, self, classes, wish = *wish](caf::event_based_actor* asker) {
    v1::RoutedQuery step;
    step.mutable_route()->set_partition(0);
    step.mutable_query()->mutable_get_bucket()->set_name(wish.bucket);
    take_step({asker, exchange, router, self, wish, classes}, std::move(step), admit_quota);
  });
}

}  // namespace dunlin::assembly
