#include "actors/scrub/scrub_manager.hpp"

#include "actors/scrub/bucket_scrub.hpp"
#include "actors/scrub/damage_orders.hpp"
#include "actors/scrub/loss_watch.hpp"

#include <fmt/format.h>

namespace dunlin::damage {
namespace {

using scrub_shell =
    desk_actor::extend<caf::reacts_to<errand_turn>, caf::reacts_to<caf::update_atom>>;

constexpr std::chrono::milliseconds busy_pause{50}, check_patience{20'000};

/// During an upgrade there is nothing to do yet, which is no failure.
task<void> unless_too_early(task<void> round, jobs::progress& run) {
  try {
    co_await round;
  } catch (const jobs::failure& met) {
    if (!is_too_early(met)) throw;
    run.idle = true;
    run.more = false;
  }
}

class scrub_manager final : public scrub_shell::base {
public:
  scrub_manager(caf::actor_config& config, scrub_options options)
      : scrub_shell::base(config), at_(std::in_place, this, std::move(options)) {}

  const char* name() const override { return "scrub_manager"; }

  void on_exit() override {
    at_->options.cluster->suspects->listen(nullptr);
    at_.reset();
  }

  behavior_type make_behavior() override {
    if (at_->reads_pages() || at_->options.stores_pages) add_jobs();
    return {
        [this](const DamageOrder& order) { return at_->work.respond(answer(order)); },
        [this](const errand_turn& turn) { at_->work.take(turn); },
        [this](caf::update_atom) { at_->work.wake("check_damage"); },
    };
  }

private:
  void add_jobs() {
    const jobs::pacing pace{.interval = at_->options.interval, .busy_pause = busy_pause};
    at_->work.add({.name = "check_damage", .pace = pace, .step = [this](jobs::progress& run) {
                     return unless_too_early(watch_.run_round(run), run);
                   }});
    if (at_->reads_pages())
      at_->work.add({.name = "scrub", .pace = pace, .step = [this](jobs::progress& run) {
                       return unless_too_early(scrubber_.run_round(run), run);
                     }});
    at_->options.cluster->suspects->listen(
        [me = caf::actor_cast<caf::actor>(this)] { caf::anon_send(me, caf::update_atom::value); });
  }

  void run_own_scrub() {
    scrubber_.note_own_scrub();
    at_->work.wake("scrub");
  }

  task<DamageReport> answer(DamageOrder order) {
    if (order.action() == DamageOrder::CHECK) {
      DamageReport unfinished;
      unfinished.set_running(true);
      auto checking = at_->work.run_long(
          {.key = fmt::format("{} {} {}", order.request(), order.bucket(), order.after()),
           .patience = check_patience},
          carry_out(*at_, order), unfinished);
      co_return co_await checking;
    }
    auto report = co_await carry_out(*at_, order);
    if (order.action() == DamageOrder::SCRUB && at_->reads_pages()) run_own_scrub();
    co_return report;
  }

  std::optional<scrub_calls> at_;
  bucket_scrubber scrubber_{*at_};
  loss_watch watch_{*at_, [this] { run_own_scrub(); }};
};

}  // namespace

desk_actor spawn_scrub_manager(caf::actor_system& system, scrub_options options) {
  return system.spawn<scrub_manager>(std::move(options));
}

}  // namespace dunlin::damage
