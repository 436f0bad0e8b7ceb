#include "actors/nfs_gateway/nfs_gateway.hpp"

#include "actors/nfs_gateway/call_spreader.hpp"
#include "runtime/files/clients.hpp"
#include "runtime/jobs/context.hpp"
#include "runtime/nfs/wire.hpp"
#include "runtime/unix_users/directory.hpp"

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(dunlin::rpc::call)

namespace dunlin::nfs {

namespace {

using gateway_shell =
    callback_actor::extend<caf::reacts_to<rpc::call>, caf::reacts_to<errand_turn>>;

constexpr std::chrono::seconds chore_interval{2};

/// Each chore runs in one gateway of the node at a time.
struct gateway_pool {
  gateway_pool(const gateway_options& options, std::shared_ptr<hop_log> hops)
      : reports(std::move(hops), options.board, options.counts) {}

  std::shared_ptr<gateway_commons> commons = std::make_shared<gateway_commons>();
  reporter reports;
  std::atomic<bool> is_renewing = false, is_consolidating = false, is_troubled = false,
                    is_reporting = false, is_closing = false;
};

class gateway_actor final : public gateway_shell::base {
public:
  gateway_actor(caf::actor_config& config, gateway_options options,
                std::shared_ptr<const cluster_io::setup> cluster,
                std::shared_ptr<gateway_pool> pool)
      : gateway_shell::base(config),
        cluster_(std::move(cluster)),
        pool_(std::move(pool)),
        node_{std::move(options),
              [this] { return work_->now(); },
              [this](milliseconds span) { return work_->sleep(span); },
              [this] { return after_waiting_mail(); },
              [this](const std::function<void()>& step) {
                return [me = gateway_shell(this), step] { caf::anon_send(me, errand_turn{step}); };
              },
              pool_->commons,
              [this](const session_table::entry& session) { work_->start(call_back(session)); },
              [this] { start_closing(); }} {}

  const char* name() const override { return "nfs_gateway"; }

  void on_exit() override {
    work_.reset();
    cluster_.reset();
    // The writers that wait for a fold refer to their gateways.
    pool_.reset();
    node_.shared.reset();
  }

  behavior_type make_behavior() override {
    return {
        [this](rpc::call& request) {
          work_->start(answer(std::move(request)));
          work_->tidy();
        },
        [this](const files::Callback& callback) {
          take_callback(node_, callback);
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
    pool_->reports.finished(done.summary, request.peer, began, hop_time(this));
    start_chores();
  }

  task<void> call_back(session_table::entry session) {
    auto cluster = new_client();
    co_await send_callbacks(node_, cluster, session);
  }

  /// A chore calls this when it ends, because another gateway may have just found work for it.
  void start_chores() {
    if (!pool_->is_renewing && node_.shared->sessions.size() > 0)
      start_once(pool_->is_renewing, &gateway_actor::renew);
    if (!pool_->is_consolidating && has_fragments())
      start_once(pool_->is_consolidating, &gateway_actor::consolidate);
    if (has_trouble()) start_once(pool_->is_troubled, &gateway_actor::outlast_trouble);
    start_closing();
  }

  void start_closing() {
    if (!pool_->is_closing && node_.shared->unsent_closes > 0)
      start_once(pool_->is_closing, &gateway_actor::close_files);
    while (auto cell = node_.shared->crowded_cells.lock()->take())
      work_->start(pack(std::move(*cell)));
  }

  /// Writers may come to wait for it, so its reads do not yield to those of clients.
  task<void> pack(packing_queue::job cell) {
    auto cluster = new_client();
    auto packing = pack_in_background(node_, cluster, std::move(cell));
    co_await packing;
    start_chores();
  }

  using chore = task<void> (gateway_actor::*)();
  void start_once(std::atomic<bool>& is_running, chore work) {
    if (!is_running.exchange(true)) work_->start(run_chore(is_running, work));
  }
  task<void> run_chore(std::atomic<bool>& is_running, chore work) {
    auto running = (this->*work)();
    co_await running;
    is_running = false;
    start_chores();
  }

  /// Each close has its own task, because a partition that is down must not delay the others.
  task<void> close_files() {
    while (node_.shared->unsent_closes > 0) {
      const auto now = node_.now();
      const auto next = node_.shared->closes.lock()->next_due(now + files::close_delay);
      auto pausing = work_->sleep(std::max(next - now, milliseconds(0)));
      co_await pausing;
      auto due = node_.shared->closes.lock()->take_due(node_.now());
      for (auto& one : due)
        work_->start(close_file(std::move(one)));
    }
  }

  task<void> close_file(delayed_close close) {
    auto cluster = new_client();
    co_await send_close(node_, cluster, std::move(close));
  }

  bool has_fragments() const { return !node_.shared->fragments.lock()->empty(); }

  task<void> consolidate() {
    while (has_fragments()) {
      auto run = node_.shared->fragments.lock()->take(node_.now());
      if (run) {
        auto cluster = new_client();
        cluster.read_hint = background_hint();
        auto rewriting = consolidate_run(node_, cluster, std::move(*run));
        co_await rewriting;
      } else {
        auto pausing = work_->sleep(chore_interval);
        co_await pausing;
      }
    }
  }

  bool has_trouble() const {
    return pool_->reports.has_trouble() ||
           (node_.options.users && node_.options.users->is_failing());
  }

  task<void> outlast_trouble() {
    while (has_trouble()) {
      auto pausing = work_->sleep(chore_interval);
      co_await pausing;
      pool_->reports.withdraw_old_trouble(hop_time(this));
      if (node_.options.users) node_.options.users->recheck(node_.now());
    }
  }

  /// A node without sessions sets no timer.
  task<void> renew() {
    while (node_.shared->sessions.size() > 0) {
      auto pausing = work_->sleep(node_.options.lease / session_table::sweeps_per_lease);
      co_await pausing;
      auto cluster = new_client();
      co_await renew_leases(node_, cluster);
      const auto has_usage = !node_.shared->usage.lock()->empty();
      if (has_usage) start_once(pool_->is_reporting, &gateway_actor::report);
    }
  }

  /// It runs by itself, because a bucket that does not answer must not delay the leases.
  task<void> report() {
    auto cluster = new_client();
    co_await report_usage(node_, cluster);
  }

  std::shared_ptr<const cluster_io::setup> cluster_;
  std::shared_ptr<gateway_pool> pool_;
  gateway node_;
  std::optional<jobs::context> work_{std::in_place, this};
};

}  // namespace

running_gateways spawn_gateways(caf::actor_system& system, std::size_t count,
                                const gateway_options& options,
                                const std::shared_ptr<const cluster_io::setup>& cluster) {
  const auto pool = std::make_shared<gateway_pool>(options, cluster->hops);
  std::vector<caf::actor> actors(count);
  for (auto& one : actors)
    one = caf::actor_cast<caf::actor>(
        system.spawn<gateway_actor, caf::lazy_init>(options, cluster, pool));
  // The server copies this function for each call.
  const auto accept = [all = std::make_shared<const std::vector<caf::actor>>(actors),
                       spreader = std::make_shared<call_spreader>(count)](rpc::call request) {
    const auto& chosen = (*all)[spreader->choose(request.record.size() + request.reply_room)];
    caf::anon_send(chosen, std::move(request));
  };
  return {std::move(actors), {accept, bytes_to_read}, [weak = std::weak_ptr(pool->commons)] {
            const auto shared = weak.lock();
            if (!shared) return std::size_t{0};
            shared->is_draining = true;
            return shared->unsent_closes.load();
          }};
}

}  // namespace dunlin::nfs
