#include "actors/nfs_gateway/nfs_gateway.hpp"

#include "runtime/jobs/context.hpp"
#include "runtime/nfs/wire.hpp"

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(dunlin::rpc::call)

namespace dunlin::nfs {

namespace {

using gateway_shell = caf::typed_actor<caf::reacts_to<rpc::call>, caf::reacts_to<errand_turn>>;

constexpr int renewals_per_lease = 9;
constexpr std::chrono::seconds chore_interval{2};

class gateway_actor final : public gateway_shell::base {
public:
  gateway_actor(caf::actor_config& config, gateway_options options,
                std::shared_ptr<const cluster_io::setup> cluster)
      : gateway_shell::base(config),
        cluster_(std::move(cluster)),
        node_{std::move(options), [this] { return work_->now(); },
              [this](milliseconds span) { return work_->sleep(span); },
              [this] { return after_waiting_mail(); },
              [this](const std::function<void()>& step) {
                return [me = gateway_shell(this), step] { caf::anon_send(me, errand_turn{step}); };
              }} {}

  const char* name() const override { return "nfs_gateway"; }

  void on_exit() override {
    work_.reset();
    cluster_.reset();
  }

  behavior_type make_behavior() override {
    return {
        [this](rpc::call& request) {
          work_->start(answer(std::move(request)));
          work_->tidy();
        },
        [this](const errand_turn& turn) { work_->take(turn); },
    };
  }

private:
  cluster_io::actor_client new_client(std::string trace_id = {}) {
    return {this, cluster_, std::move(trace_id), [this] { work_->tidy(); }};
  }

  coro::async<bool> after_waiting_mail() {
    return coro::async<bool>{
        [this](auto done) { send(this, errand_turn{[done] { done(true); }}); }};
  }

  task<void> answer(rpc::call request) {
    const auto began = hop_time(this);
    auto cluster =
        new_client(request.record.size() < 4 ? "" : request_id(rpc::reader(request.record).u32()));
    auto done = co_await serve(node_, cluster, request);
    request.respond(std::move(done.reply));
    reporter_.finished(done.summary, request.peer, began, hop_time(this));
    if (node_.sessions.size() > 0 && !std::exchange(is_renewing_, true)) work_->start(renew());
    if (!node_.fragments.empty() && !std::exchange(is_consolidating_, true))
      work_->start(consolidate());
    if (reporter_.has_trouble() && !std::exchange(is_troubled_, true))
      work_->start(outlast_trouble());
  }

  task<void> consolidate() {
    while (!node_.fragments.empty()) {
      if (auto run = node_.fragments.take(node_.now())) {
        auto cluster = new_client();
        cluster.read_hint = background_hint();
        auto rewriting = consolidate_run(node_, cluster, std::move(*run));
        co_await rewriting;
      } else {
        auto pausing = work_->sleep(chore_interval);
        co_await pausing;
      }
    }
    is_consolidating_ = false;
  }

  task<void> outlast_trouble() {
    while (reporter_.has_trouble()) {
      auto pausing = work_->sleep(chore_interval);
      co_await pausing;
      reporter_.withdraw_old_trouble(hop_time(this));
    }
    is_troubled_ = false;
  }

  /// A node without sessions sets no timer.
  task<void> renew() {
    while (node_.sessions.size() > 0) {
      auto pausing = work_->sleep(node_.options.lease / renewals_per_lease);
      co_await pausing;
      auto cluster = new_client();
      co_await renew_leases(node_, cluster);
      if (!node_.usage.empty() && !std::exchange(is_reporting_, true)) work_->start(report());
    }
    is_renewing_ = false;
  }

  /// It runs by itself, because a bucket that does not answer must not delay the leases.
  task<void> report() {
    auto cluster = new_client();
    co_await report_usage(node_, cluster);
    is_reporting_ = false;
  }

  std::shared_ptr<const cluster_io::setup> cluster_;
  gateway node_;
  reporter reporter_{cluster_->hops, node_.options.board, node_.options.counts};
  std::optional<jobs::context> work_{std::in_place, this};
  bool is_renewing_ = false, is_consolidating_ = false, is_troubled_ = false, is_reporting_ = false;
};

}  // namespace

running_gateway spawn_gateway(caf::actor_system& system, gateway_options options,
                              std::shared_ptr<const cluster_io::setup> cluster) {
  const gateway_shell actor =
      system.spawn<gateway_actor, caf::lazy_init>(std::move(options), std::move(cluster));
  return {
      caf::actor_cast<caf::actor>(actor),
      {[actor](rpc::call request) { caf::anon_send(actor, std::move(request)); }, bytes_to_read}};
}

}  // namespace dunlin::nfs
