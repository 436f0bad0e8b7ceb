/// PERFORMER: how an actor does what its core has decided: in the order in which it was decided.
/// Performing an effect may tell the core something at once, that a peer is not there for instance.
/// What follows from that waits for the effects before it, which were decided in an earlier state.
#pragma once

#include <algorithm>
#include <functional>
#include <iterator>
#include <utility>
#include <variant>
#include <vector>

namespace dunlin {

template <class Effect>
class performer {
public:
  /// Before the first run(). `perform` takes every kind of effect; `afterwards` is called whenever
  /// none is left, also if there was none.
  template <class Perform>
  void start(Perform perform, std::function<void()> afterwards = {}) {
    perform_ = [perform](Effect& one) { std::visit(perform, std::move(one)); };
    afterwards_ = std::move(afterwards);
  }

  void run(std::vector<Effect> all) {
    if (std::exchange(running_, true)) {
      std::move(all.begin(), all.end(), std::back_inserter(waiting_));
      return;
    }
    for (; !all.empty(); all = std::exchange(waiting_, {}))
      for (auto& one : all)
        perform_(one);
    running_ = false;
    if (afterwards_) afterwards_();
  }

private:
  std::function<void(Effect&)> perform_;
  std::function<void()> afterwards_;
  std::vector<Effect> waiting_;
  bool running_ = false;
};

/// For an actor whose state has a performer called `effects`.
template <class Self, class Effect>
void perform_all(Self* self, std::vector<Effect> all) {
  self->state.effects.run(std::move(all));
}

}  // namespace dunlin
