#include "actors/class_manager/class_manager.hpp"

#include "actors/class_manager/orders.hpp"
#include "actors/class_manager/reclaimer.hpp"
#include "actors/class_manager/recoder.hpp"
#include "runtime/observe/log.hpp"

namespace dunlin::classes {
namespace {

constexpr std::chrono::milliseconds round_pause_min{250}, order_patience{20'000};

class class_manager final : public manager_shell::base {
public:
  class_manager(caf::actor_config& config, manager_options options)
      : manager_shell::base(config), at_(std::in_place, this, std::move(options)) {}

  const char* name() const override { return "class_manager"; }

  void on_exit() override {
    long_orders_.clear();
    at_.reset();
  }

  behavior_type make_behavior() override {
    if (at_->options.cluster->coordinator) {
      at_->work.start(recode());
      at_->work.start(reclaim());
    }
    return {
        [this](const ClassOrder& order) {
          auto promise = make_response_promise<ClassReport>();
          const auto reads_all_rows =
              order.action() == ClassOrder::AUDIT || order.action() == ClassOrder::REMOVE;
          at_->work.start(reads_all_rows ? answer_in_time(order, promise) : answer(order, promise));
          at_->work.tidy();
          return promise;
        },
        [this](caf::update_atom) {
          if (revision() != revision_ && wake_) std::exchange(wake_, nullptr)(true);
        },
        [this](const errand_turn& turn) { at_->work.take(turn); },
    };
  }

private:
  using report_promise = caf::typed_response_promise<ClassReport>;
  using later_report = std::shared_ptr<std::optional<ClassReport>>;

  task<void> answer(ClassOrder order, report_promise promise) {
    auto report = co_await carry_out(*at_, order);
    promise.deliver(std::move(report));
  }

  task<void> run_long(ClassOrder order, later_report into) {
    *into = co_await carry_out(*at_, order);
  }

  /// An order that takes long goes on in the background, and the caller asks again.
  task<void> answer_in_time(ClassOrder order, report_promise promise) {
    const std::pair key(order.action(), order.name());
    if (auto& known = long_orders_[key]; !known || (known->has_value() && order.after().empty()))
      at_->work.start(run_long(order, known = std::make_shared<std::optional<ClassReport>>()));
    const auto outcome = long_orders_[key];
    for (const auto end = at_->work.now() + order_patience; !*outcome && at_->work.now() < end;) {
      auto pausing = at_->work.sleep(round_pause_min);
      co_await pausing;
    }
    ClassReport running;
    running.set_next("running");
    promise.deliver(outcome->value_or(running));
    if (*outcome) long_orders_.erase(key);
  }

  std::uint64_t revision() const {
    const auto map = at_->options.cluster->map->get();
    return map ? map->classes().revision() : 0;
  }

  task<void> recode() {
    recoder walks(*at_);
    for (auto pause = at_->options.interval;;) {
      coro::async<bool> waiting([&](auto done) {
        wake_ = done;
        delayed_send(this, revision() != revision_ ? round_pause_min : pause,
                     errand_turn{[done] { done(true); }});
      });
      co_await waiting;
      auto is_busy = std::exchange(revision_, revision()) != revision();
      try {
        const auto has_more = co_await walks.run_round();
        is_busy = is_busy || has_more;
      } catch (const declined& no) {
        log::debug("classes.recoding_delayed", {{"reason", no.why}});
      }
      pause = is_busy ? round_pause_min : std::min(2 * pause, at_->options.interval);
      if (walks.is_hindered()) pause = std::min(pause, recoder::retry_interval);
    }
  }

  task<void> reclaim() {
    for (reclaimer stores(*at_);;) {
      auto pausing = at_->work.sleep(at_->options.interval);
      co_await pausing;
      try {
        co_await stores.run_round();
      } catch (const declined& no) {
        log::debug("classes.garbage_left", {{"reason", no.why}});
      }
    }
  }

  std::optional<office> at_;
  std::map<std::pair<ClassOrder::Action, std::string>, later_report> long_orders_;
  std::uint64_t revision_ = 0;  ///< of the class table, when the last round began
  coro::async<bool>::resume wake_;
};

}  // namespace

manager_actor spawn_manager(caf::actor_system& system, manager_options options) {
  return system.spawn<class_manager>(std::move(options));
}

}  // namespace dunlin::classes
