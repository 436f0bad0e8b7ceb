/// Inside ADMISSION: its state, and what its files tell each other. Nobody else includes it.
#pragma once

#include "actors/admission/admission.hpp"
#include "actors/admission/admission_core.hpp"
#include "actors/admission/connection/connection_table.hpp"
#include "runtime/wake_timer.hpp"

#include <map>
#include <set>
#include <string>
#include <vector>

namespace dunlin {

struct admission_figures {
  std::uint64_t accepted = 0, refused = 0, last_resorts = 0, absurd = 0;
  std::uint64_t moves_offered = 0, moved_away = 0, declined = 0, moved_here = 0;
  struct row {
    std::uint64_t accepted = 0, refused = 0;
  };
  std::map<std::uint32_t, row> attempts;  ///< the last one: that and all above
};

struct admission_state {
  using time = std::chrono::milliseconds;
  /// One connection on its way to another node.
  struct move {
    admission_core::origin from;
    /// The connection has stopped at a request boundary, and will not continue here.
    std::shared_ptr<std::atomic<bool>> left = std::make_shared<std::atomic<bool>>(false);
  };

  admission_options options;
  std::optional<admission_core> core;
  std::shared_ptr<connection_context> for_connections;
  std::shared_ptr<const balance::settings> shared_settings;
  admission_figures figures;
  wake_timer timer;

  std::optional<time> sampled;
  time next_sample{}, next_exchange{}, next_account{}, next_drain{};
  std::map<std::uint64_t, move> moves;
  std::set<std::uint64_t> moved_away;  ///< until their legs have ended
  std::set<std::uint64_t> throttled;

  time drain_until{};
  std::map<std::uint64_t, time> drain_after;  ///< not before
  std::vector<caf::typed_response_promise<legs_drained>> drained;
  static inline const char* name = "admission";
};

namespace admitting {

using self_pointer = admission_shell::stateful_pointer<admission_state>;
using time = admission_state::time;

time now(self_pointer self);
/// Who rests between two requests at the entry does not fill it: it gives way.
admission_core::occupancy occupancy(const admission_state& state);
/// Whether this node serves the clients of `balancer` without a relay.
bool is_own_balancer(const admission_state& state, const node_id& balancer);
void tell_peers(self_pointer self);

// ---- admission_offers.cpp ----
caf::result<v1::OfferReply> answer(self_pointer self, const v1::OfferConnection& offer);
/// Makes `actor` the actor of the connection with this number.
void adopt(self_pointer self, std::uint64_t connection, const balanced_connection& actor);

// ---- admission_moves.cpp ----
void rebalance(self_pointer self);
void begin_move(self_pointer self, std::uint64_t connection, move_connection::purpose why);
caf::result<legs_drained> drain(self_pointer self, std::chrono::milliseconds within);
void drain_on(self_pointer self);
void end_drain(self_pointer self);

// ---- admission_words.cpp ----
v1::NodeLevel to_message(const peer_level& of, time now);
v1::AdmissionStatus status(self_pointer self);
void record_settings(self_pointer self);
void record_load(self_pointer self);
void record_offer(self_pointer self, const v1::OfferConnection& asked,
                  const balance::offer& weighed, const v1::OfferReply& said);
void record_leg(self_pointer self, std::uint64_t connection, const expected_leg& agreed,
                bool ended);
void count_offer(self_pointer self, bool accepted);
void show_levels(self_pointer self);

}  // namespace admitting

}  // namespace dunlin
