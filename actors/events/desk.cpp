#include "actors/events/desk.hpp"

#include "actors/events/records.hpp"
#include "runtime/jobs/metadata.hpp"
#include "runtime/observe/log.hpp"
#include "runtime/policy/arn.hpp"

#include <fmt/format.h>

#include <caf/typed_event_based_actor.hpp>

namespace dunlin::events {
namespace {

using coro::task;
using desk_shell = desk_actor::extend<caf::reacts_to<errand_turn>>;

constexpr std::chrono::seconds courier_timeout{2}, purge_turn{10};

class event_desk final : public desk_shell::base {
public:
  event_desk(caf::actor_config& config, shared_setup with, courier_finder couriers)
      : desk_shell::base(config), with_(std::move(with)), couriers_(std::move(couriers)) {}

  const char* name() const override { return "event_desk"; }
  void on_exit() override {
    work_.reset();
    with_.reset();
    couriers_ = nullptr;
  }

  behavior_type make_behavior() override {
    return {
        [this](const TargetOrder& order) { return work_->respond(answer(order)); },
        [this](const errand_turn& turn) { work_->take(turn); },
    };
  }

private:
  struct backlog {
    partition_id partition;
    std::uint64_t tick;
    BacklogReply::Figures figures;
  };

  task<TargetReport> answer(TargetOrder order) {
    TargetReport report;
    if (order.action() == TargetOrder::TEST)
      co_await test(order, report);
    else if (order.action() == TargetOrder::PURGE)
      co_await purge(order.target(), report);
    else
      co_await list(report);
    co_return report;
  }

  static std::string unknown_target(const std::string& name) {
    return fmt::format("the running nodes have no event target {:?}", name);
  }

  task<void> test(const TargetOrder& order, TargetReport& report) {
    const auto& name = order.target();
    if (!with_->targets.contains(name)) co_return report.set_refusal(unknown_target(name));
    auto message =
        test_message(order.bucket(), order.request(), with_->node, with_->clock->now_ms());
    message.topic = with_->targets.at(name).topic;
    auto sending = work_->outside<outlets::outcome>(
        [&](auto done) { with_->port->publish(name, message, done); });
    const auto said = co_await sending;
    if (said.is == outlets::verdict::taken) {
      with_->errors->note_delivery(name, said.warning, *with_->board);
      co_return report.set_warning(said.warning.empty() ? said.why : said.warning);
    }
    with_->errors->note(name, said.why, with_->clock->now_ms());
    report.set_refusal(
        fmt::format("{} did not take the test event from {}: {}", name, with_->node, said.why));
  }

  task<std::vector<backlog>> find_backlogs(TargetReport& report) {
    std::vector<backlog> all;
    v1::ClusterMap map;
    try {
      map = co_await jobs::read_map(*work_);
    } catch (const jobs::failure&) {
      report.set_refusal("the root partition does not answer, so the backlogs are left out");
      co_return all;
    }
    std::map<partition_id, std::pair<partition_router_actor, v1::RoutedQuery>> questions;
    for (const auto& one : map.partitions())
      if (!one.founding())
        questions[one.id()] = {with_->router, routed(one.id(), protocol.query("", "", {}))};
    auto asking = work_->request_all<v1::QueryReply>(questions, partition_timeout);
    const auto answers = co_await asking;
    for (const auto& [id, said] : answers) {
      BacklogReply reply;
      reply.ParseFromString(said.payload());
      for (const auto& one : reply.figures())
        all.push_back({id, said.tick(), one});
    }
    if (answers.size() < questions.size())
      report.set_refusal(
          fmt::format("only {} of {} partitions answer, so some backlogs are left out",
                      answers.size(), questions.size()));
    co_return all;
  }

  static void add_health(TargetReport::Target& sum, const TargetReport::Target& one,
                         const node_id& node) {
    if (!one.warning().empty()) sum.set_warning(one.warning());
    if (one.last_error().empty() ||
        (!sum.last_error().empty() && sum.error_age_ms() <= one.error_age_ms()))
      return;
    sum.set_last_error(node + ": " + one.last_error());
    sum.set_error_age_ms(one.error_age_ms());
  }

  task<void> list(TargetReport& report) {
    std::map<std::string, TargetReport::Target> sums;
    std::map<node_id, std::pair<courier_actor, GetFailures>> questions;
    for (const auto& [node, courier] : couriers_())
      questions[node].first = courier;
    auto asking = work_->request_all<TargetReport>(questions, courier_timeout);
    const auto failures = co_await asking;
    for (const auto& [node, said] : failures)
      for (const auto& one : said.targets())
        add_health(sums[one.name()], one, node);
    const auto backlogs = co_await find_backlogs(report);
    for (const auto& one : backlogs)
      add_backlog(sums[one.figures.backlog().target()], one.figures, with_->clock->now_ms());
    for (const auto& [name, target] : with_->targets)
      sums[name].set_address(target.origin);
    for (auto& [name, sum] : sums) {
      sum.set_name(name);
      sum.set_arn(fmt::format("arn:aws:sqs:{}:{}:{}", with_->region, policy::account, name));
      if (!sum.address().empty() || sum.events() > 0) *report.add_targets() = sum;
    }
  }

  task<void> purge(const std::string& name, TargetReport& report) {
    auto backlogs = co_await find_backlogs(report);
    std::erase_if(backlogs,
                  [&](const backlog& one) { return one.figures.backlog().target() != name; });
    if (backlogs.empty() && report.refusal().empty() && !with_->targets.contains(name))
      report.set_refusal(unknown_target(name));
    for (const auto end = work_->now() + purge_turn; !backlogs.empty() && work_->now() < end;) {
      const auto has_more = co_await purge_some(backlogs.back(), report);
      if (!has_more) backlogs.pop_back();
    }
    report.set_more(!backlogs.empty());
    if (report.purged() > 0)
      log::warn("events.purged", {{"target", name}, {"events", report.purged()}});
  }

  task<bool> purge_some(const backlog& of, TargetReport& report) {
    if (of.figures.backlog().rows() == 0) co_return false;
    BacklogCommand command;
    command.set_target(of.figures.backlog().target());
    command.set_purge_through(of.tick);
    v1::RoutedCommand wish;
    wish.mutable_route()->set_partition(of.partition);
    *wish.mutable_command() = protocol.command("", "", command);
    auto running = work_->request<v1::CommandReply>(with_->router, partition_timeout, wish);
    const auto said = co_await running;
    BacklogReply reply;
    if (!said || said->status() != v1::CommandReply::OK || !reply.ParseFromString(said->payload()))
      report.set_refusal(
          fmt::format("partition {} did not confirm the purge: repeat it", of.partition));
    report.set_purged(report.purged() + reply.purged());
    co_return reply.more();
  }

  shared_setup with_;
  courier_finder couriers_;
  std::optional<jobs::context> work_{std::in_place, this,
                                     jobs::cluster_access(with_->router, partition_timeout / 2)};
};

}  // namespace

desk_actor spawn_desk(caf::actor_system& system, shared_setup with, courier_finder couriers) {
  return system.spawn<event_desk, caf::lazy_init>(std::move(with), std::move(couriers));
}

}  // namespace dunlin::events
