#include "actors/nfs_gateway/nfs_gateway.hpp"

#include "runtime/errands.hpp"

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(dunlin::rpc::call)

namespace dunlin::nfs {

namespace {

using gateway_shell = caf::typed_actor<caf::reacts_to<rpc::call>, caf::reacts_to<errand_turn>>;

constexpr int renewals_per_lease = 9;

class gateway_actor final : public gateway_shell::base {
public:
  gateway_actor(caf::actor_config& config, gateway_options options,
                std::shared_ptr<const cluster_io::setup> cluster)
      : gateway_shell::base(config),
        cluster_(std::move(cluster)),
        node_{std::move(options), [this] { return work_->now(); },
              [this](milliseconds span) { return work_->sleep(span); }} {}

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
  cluster_io::actor_client new_client() {
    return {this, cluster_, "", [this] { work_->tidy(); }};
  }

  task<void> answer(rpc::call request) {
    auto cluster = new_client();
    auto reply = co_await serve(node_, cluster, request);
    request.respond(std::move(reply));
    if (node_.sessions.size() > 0 && !std::exchange(is_renewing_, true)) work_->start(renew());
  }

  /// A node without sessions sets no timer.
  task<void> renew() {
    while (node_.sessions.size() > 0) {
      auto pausing = work_->sleep(node_.options.lease / renewals_per_lease);
      co_await pausing;
      auto cluster = new_client();
      co_await renew_leases(node_, cluster);
    }
    is_renewing_ = false;
  }

  std::shared_ptr<const cluster_io::setup> cluster_;
  gateway node_;
  std::optional<errands<gateway_shell>> work_{std::in_place, this};
  bool is_renewing_ = false;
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
