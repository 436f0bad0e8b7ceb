#include "actors/class_manager/class_manager.hpp"

#include "actors/class_manager/orders.hpp"
#include "actors/class_manager/reclaimer.hpp"
#include "actors/class_manager/recoder.hpp"

namespace dunlin::classes {
namespace {

constexpr std::chrono::milliseconds round_pause_min{250}, order_patience{20'000};

class class_manager final : public manager_shell::base {
public:
  class_manager(caf::actor_config& config, manager_options options)
      : manager_shell::base(config), at_(std::in_place, this, std::move(options)) {}

  const char* name() const override { return "class_manager"; }

  void on_exit() override { at_.reset(); }

  behavior_type make_behavior() override {
    if (runs_jobs()) add_jobs();
    return {
        [this](const ClassOrder& order) { return at_->work.respond(answer(order)); },
        [this](const RecodeRange& range) { return at_->work.respond(recoder_.help(range)); },
        [this](caf::update_atom) {
          if (runs_jobs() && recoder_.has_new_orders()) at_->work.wake("recode");
          // The reclaimer probes the stores, so the status follows a new URL at once.
          if (const auto before = std::exchange(store_urls_, store_urls());
              runs_jobs() && !before.empty() && before != store_urls_)
            at_->work.wake("reclaim");
        },
        [this](const errand_turn& turn) { at_->work.take(turn); },
    };
  }

private:
  bool runs_jobs() const { return static_cast<bool>(at_->options.cluster->coordinator); }

  std::vector<std::string> store_urls() const {
    std::vector<std::string> all;
    if (const auto map = at_->options.cluster->map->get())
      for (const auto& one : map->classes().all())
        if (one.has_store()) all.push_back(one.store().url());
    return all;
  }

  void add_jobs() {
    const auto interval = at_->options.interval;
    at_->work.add({.name = "recode",
                   .pace = {.interval = interval,
                            .first_pause = recoder_.has_new_orders() ? round_pause_min : interval,
                            .busy_pause = round_pause_min,
                            .retry = {std::chrono::seconds(1), recoder::retry_interval}},
                   .step = std::bind_front(&recoder::run_round, &recoder_)});
    // The first round tells at once whether the stores belong to this cluster.
    store_urls_ = store_urls();
    at_->work.add({.name = "reclaim",
                   .pace = {.interval = interval,
                            .first_pause = store_urls_.empty() ? interval : round_pause_min},
                   .step = std::bind_front(&reclaimer::run_round, &reclaimer_)});
  }

  task<ClassReport> answer(const ClassOrder& order) {
    if (!reads_all_rows(*at_, order)) return carry_out(*at_, order);
    ClassReport running;
    running.set_next("running");
    return at_->work.run_long(
        {.key = fmt::format("{} {} {}", ClassOrder::Action_Name(order.action()), order.name(),
                            order.definition().store().url()),
         .patience = order_patience,
         .is_repeated = !order.after().empty()},
        carry_out(*at_, order), running);
  }

  std::optional<office> at_;
  std::vector<std::string> store_urls_;
  recoder recoder_{*at_};
  reclaimer reclaimer_{*at_};
};

}  // namespace

manager_handles spawn_manager(caf::actor_system& system, manager_options options) {
  const auto made = system.spawn<class_manager>(std::move(options));
  return {made, made};
}

}  // namespace dunlin::classes
