#include "actors/collector/brake_notice.hpp"
#include "actors/collector/collector_jobs.hpp"
#include "actors/collector/collector_plan.hpp"
#include "actors/collector/garbage_cursor.hpp"
#include "messages/classes/protocol.hpp"
#include "messages/clock_jump.hpp"
#include "messages/majority.hpp"
#include "runtime/observe/log.hpp"
#include "runtime/observe/reached.hpp"

#include <ranges>
#include <span>

namespace dunlin::collector {
namespace {

class garbage_collector {
public:
  garbage_collector(jobs::context& work, const collector_options& options)
      : work_(work), options_(options) {}

  task<void> operator()(jobs::progress& run) {
    const auto map = co_await known_map(work_, options_);
    // Rows may lie elsewhere now, or have a place for the first time.
    if (std::exchange(epoch_, map->epoch()) != map->epoch()) {
      cursors_.clear();
      away_.clear();
      returned_.clear();
      failed_.clear();
    }
    auto partitions = turn(*map, options_.self, round_++);
    std::erase(partitions, 0U);  // the root partition holds no pages
    std::ranges::reverse(partitions);
    // The turn passes on, so without this the next run would hide a partition that always fails.
    for (const auto id : std::exchange(failed_, {}))
      if (std::ranges::count(partitions, id) == 0) partitions.push_back(id);
    run.idle = partitions.empty();
    co_await probe_away();
    for (const auto id : partitions) {
      auto collecting = run.attempt("", collect(*map, id, run));
      const auto is_collected = co_await collecting;
      if (!is_collected) failed_.push_back(id);
    }
  }

private:
  /// Whoever answers is back: what waits for it is worked on again.
  task<void> probe_away() {
    const std::vector<node_id> nodes(away_.rbegin(), away_.rend());
    for (const auto& node : nodes) {
      const auto replica = options_.storage_at(node);
      if (!replica) continue;
      auto asking = work_.request<v1::FreePagesReply>(replica, options_.timeout, v1::FreePages());
      const auto reply = co_await asking;
      if (!reply) continue;
      DUNLIN_REACHED("collector.replica_came_back");
      away_.erase(node);
      returned_.insert(node);
    }
  }

  /// A failure leaves what the partition still has for a later round.
  task<void> collect(const v1::ClusterMap& map, partition_id id, const jobs::progress& run) {
    auto& cursor = cursors_[id];
    cursor.begin(away_);
    for (auto has_more = true; has_more;) {
      auto plan = co_await plan_next(map, id, cursor.after());
      if (plan.unplaced > 0)
        log::warn("collector.garbage_unplaced", {{"partition", id}, {"rows", plan.unplaced}});
      co_await return_debts(std::move(plan.debts));
      const auto freed = co_await free_planned(plan);
      auto forgetting = forget(id, plan.forget(freed), run);
      co_await forgetting;
      has_more = cursor.pass(plan, freed, away_);
    }
    for (const auto& node : away_)
      if (returned_.erase(node) > 0) throw jobs::failure{node + " answers, but frees no pages"};
  }

  /// Plans the next rows that are due, as far as a majority of the replicas confirms them.
  task<garbage_plan> plan_next(const v1::ClusterMap& map, partition_id id, std::uint64_t after) {
    v1::PartitionQuery query;
    query.mutable_list_garbage()->set_after(after);
    query.mutable_list_garbage()->set_items_max(options_.garbage_rows);
    auto listing = work_.ask(jobs::to_partition(id), query);
    const auto listed = co_await listing;
    const auto now_ms = options_.clock->now_ms();
    const auto due_ms = now_ms - options_.grace.count();
    if (listed.garbage().empty() || listed.garbage(0).since_ms() > due_ms ||
        !may_delete_by_age(listed, now_ms))
      co_return plan_garbage({}, map, due_ms, options_.garbage_ranges);
    auto confirming = work_.ask(jobs::to_partition(id), majority::about_garbage(listed));
    const auto all = co_await confirming;
    auto confirmed = listed;
    // Followers may not have the youngest rows yet, but those are not due.
    if (majority::keep_confirmed_garbage(confirmed, all) &&
        listed.garbage(confirmed.garbage_size()).since_ms() <= due_ms)
      count_unconfirmed(options_, "garbage");
    co_return plan_garbage(confirmed, map, due_ms, options_.garbage_ranges);
  }

  /// After a split, their lenders may lie in any partition of their buckets.
  task<void> return_debts(std::vector<v1::Layout> debts) {
    constexpr std::size_t debts_at_once = 128;
    std::ranges::stable_sort(debts, {}, [](const v1::Layout& one) {
      const auto& lender = one.loan().lender();
      return std::tie(lender.bucket_id(), lender.key(), lender.upload_id());
    });
    for (std::span rest(debts); !rest.empty();) {
      const auto some = rest.first(std::min(rest.size(), debts_at_once));
      classes::PageCommand command;
      command.mutable_debts()->Assign(some.begin(), some.end());
      const auto& first = some.front().loan().lender();
      const auto reply = co_await work_.call<classes::PageReply>(
          cluster_io::to_bucket(first.bucket_id()),
          classes::debt_protocol.command(first.bucket_id(), first.key(), command));
      if (reply.returned() == 0) throw jobs::failure{"a partition takes no borrowed pages back"};
      DUNLIN_REACHED("collector.debt_returned");
      rest = rest.subspan(std::min<std::size_t>(reply.returned(), some.size()));
    }
  }

  /// Returns the replicas that are done with the plan.
  task<std::set<node_id>> free_planned(garbage_plan& plan) {
    std::erase_if(plan.by_node, [this](const auto& one) { return away_.contains(one.first); });
    std::map<node_id, std::pair<storage_node_actor, v1::FreePages>> requests;
    for (auto& [node, pages] : plan.by_node)
      if (const auto replica = options_.storage_at(node))
        requests.try_emplace(node, replica, std::move(pages));
    auto freeing = work_.request_all<v1::FreePagesReply>(std::move(requests), options_.timeout);
    const auto replies = co_await freeing;
    std::set<node_id> freed;
    for (const auto& node : std::views::keys(plan.by_node))
      if (replies.contains(node)) {
        DUNLIN_REACHED("collector.garbage_freed");
        freed.insert(node);
        returned_.erase(node);
      } else {
        DUNLIN_REACHED("collector.garbage_left_for_later");
        log::debug("collector.replica_not_freed", {{"peer", node}});
        away_.insert(node);
      }
    co_return freed;
  }

  task<void> forget(partition_id id, v1::ForgetGarbage rows, const jobs::progress& run) {
    if (rows.ticks().empty()) co_return;
    v1::Command command;
    *command.mutable_forget_garbage() = rows;
    auto forgetting = work_.execute(jobs::to_partition(id), command);
    const auto reply = co_await forgetting;
    if (reply.status() != v1::CommandReply::OK)
      throw jobs::failure{"partition " + std::to_string(id) + " answers " +
                          v1::CommandReply::Status_Name(reply.status())};
    run.add(static_cast<std::uint64_t>(rows.ticks_size()));
  }

  jobs::context& work_;
  const collector_options& options_;
  std::uint64_t round_ = 0;
  std::uint64_t epoch_ = 0;  ///< of the last round's map
  std::map<partition_id, garbage_cursor> cursors_;
  std::set<node_id> away_;            ///< did not answer when they were asked last
  std::set<node_id> returned_;        ///< were away, and have answered but freed nothing since
  std::vector<partition_id> failed_;  ///< in the last run
};

}  // namespace

jobs::job garbage_job(jobs::context& work, const collector_options& options) {
  return {.name = "collect_garbage",
          .pace = {.interval = options.interval, .jitter = true},
          .step = garbage_collector(work, options)};
}

}  // namespace dunlin::collector
