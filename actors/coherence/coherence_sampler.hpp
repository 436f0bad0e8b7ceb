/// COHERENCE SAMPLER: handle in messages/coherence.hpp, decisions in sampler_core. Asks leaders
/// through the node's router; says loudly what was staler than its bound.
#pragma once

#include "actors/coherence/sampler_core.hpp"
#include "messages/coherence.hpp"
#include "messages/lease_holder.hpp"
#include "messages/partition.hpp"
#include "runtime/observe/notices.hpp"

#include <caf/typed_event_based_actor.hpp>

#include <chrono>
#include <functional>
#include <memory>
#include <optional>

namespace dunlin {

struct coherence_sampler_options {
  partition_router_actor router;
  std::shared_ptr<notices> board = std::make_shared<notices>();
  sampler_core::limits limits;
  std::chrono::milliseconds ask_timeout{2'000};
  /// Hears of each that was judged; for simulation. Empty: nobody.
  std::function<void(const sample_judged&)> watch;

  // These are for leased items.
  lease_check_actor lease_holder;
  std::function<v1::RoutedQuery(const leased_item&)> query_for;
  /// Returns whether the reply has the item's value, or nothing if it has none.
  std::function<std::optional<bool>(const leased_item&, const v1::QueryReply&)> is_unchanged;
};

struct coherence_sampler_state {
  coherence_sampler_options options;
  std::unique_ptr<sampler_core> core;
  std::optional<sampler_core::time> trouble_ends;
  static inline const char* name = "coherence_sampler";
};

coherence_sampler_actor::behavior_type coherence_sampler(
    coherence_sampler_actor::stateful_pointer<coherence_sampler_state> self,
    coherence_sampler_options options);

}  // namespace dunlin
