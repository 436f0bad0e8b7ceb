#include "actors/walk_manager/walk_manager.hpp"

#include "actors/walk_manager/order_work.hpp"
#include "messages/walks/protocol.hpp"
#include "runtime/observe/log.hpp"
#include "runtime/side_by_side.hpp"

namespace dunlin::walks {
namespace {

constexpr auto walk_job = "walk_buckets";
/// A node that is connected, but has saved nothing for so long, loses its order.
constexpr std::int64_t silence_ms_max = 60'000;

class walk_manager final
    : public jobs::manager<manager_actor, jobs::manager_state<manager_options>> {
public:
  using manager::manager;

  const char* name() const override { return "walk_manager"; }

  behavior_type make_behavior() override {
    work().add({.name = walk_job,
                .pace = {.interval = std::chrono::seconds(10)},
                .step = [this](jobs::progress& run) { return run_round(run); }});
    return handle([this](caf::update_atom) { work().wake(walk_job); });
  }

private:
  bool is_own(const Order& order, std::int64_t now_ms) const {
    if (order.node() == options().cluster->node) return true;
    auto others = options().workers();
    const auto is_connected = std::erase(others, order.node()) > 0;
    return (!is_connected || now_ms - order.saved_ms() > silence_ms_max) &&
           jobs::is_owner(options().cluster->node, others, order.bucket_id());
  }

  /// Gives each order a short turn, so that a new one never waits for a long one.
  task<void> run_round(jobs::progress& run) {
    const auto listed = co_await work().try_ask(cluster_io::to_root(), finding({}));
    if (!listed) throw jobs::failed_call("the root partition does not answer", listed.error());
    // The partition refuses the query until all its nodes are upgraded.
    Reply all;
    if (listed->status() == v1::CommandReply::OK) all = jobs::module_reply<Reply>(*listed);
    std::vector<Order> own(all.orders().begin(), all.orders().end());
    std::erase_if(own, [&](const Order& one) { return !is_own(one, all.now_ms()); });
    co_await coro::side_by_side(own.size(), [&](std::size_t index) -> task<void> {
      if (co_await run.attempt("bucket " + own[index].bucket(), take_turn(own[index], run)))
        run.next_pause = milliseconds(1);
    });
  }

  task<void> take_turn(const Order& named, jobs::progress& run) {
    const auto found = co_await work().call<Reply>(cluster_io::to_root(), finding(named));
    if (found.orders().empty() || found.orders(0).step() != named.step()) co_return;
    auto order = found.orders(0);
    order.set_node(options().cluster->node);
    const auto before = order.progress();
    std::optional<jobs::failure> met;
    try {
      if (!order.is_stopping()) {
        order_work turn(work(), options(), order);
        co_await turn.begin();
        co_await (order.has_rewind() ? rewind_some : empty_some)(turn);
      }
    } catch (const jobs::failure& why) {
      met = why;
    }
    auto& progress = *order.mutable_progress();
    progress.set_failure(met ? met->why : "");
    if (met && !met->retryable) progress.set_state(Progress::FAILED);
    run.add(progress.removed() + progress.restored() - before.removed() - before.restored(),
            progress.bytes() - before.bytes());
    const auto saved =
        co_await work().execute(cluster_io::to_root(), changing(Command::SAVE, order));
    if (saved.status() == v1::CommandReply::PRECONDITION_FAILED) co_return;
    jobs::module_reply<Reply>(saved);
    if (met && met->retryable) throw std::move(*met);
    if (met) log::warn("bucket.walk_failed", {{"bucket", order.bucket()}, {"why", met->why}});
    if (progress.state() == Progress::DONE)
      log::info("bucket.walked", {{"bucket", order.bucket()},
                                  {"order", order.has_rewind() ? "rewind" : "empty"},
                                  {"restored", progress.restored()},
                                  {"removed", progress.removed()},
                                  {"left", progress.left()}});
  }
};

}  // namespace

manager_actor spawn_walk_manager(caf::actor_system& system, manager_options options) {
  return system.spawn<walk_manager>(std::move(options));
}

}  // namespace dunlin::walks
