/// EMBASSY: what the envoy's tasks share, and the three things that they can do: ask their own root
/// partition, tell it something, call another region. Internal to this folder.
#pragma once

#include "actors/region/envoy.hpp"

namespace dunlin::region {

using coro::task;

inline constexpr std::string_view call_target = "/v1/directory";
inline constexpr std::chrono::milliseconds follow_wait_max{1000};

/// Thrown by whatever cannot go on.
struct setback {
  ec why = ec::unavailable;
  std::string sentence;
};

class embassy {
public:
  embassy(envoy_shell::pointer self, envoy_options given) : options{std::move(given)}, work{self} {}

  /// Brings the board up to date, too.
  task<v1::WorldReply> ask(v1::WorldQuery query = {});
  task<v1::WorldState> look();
  task<v1::CommandReply::Status> tell(v1::WorldCommand command);
  /// A refusal is thrown.
  task<v1::GateReply> call(v1::Region whom, v1::GateCall what);
  task<v1::GateReply> call_home(v1::WorldState state, v1::GateCall what);

  /// Whether that cluster answers anything at one of its gates.
  task<bool> reaches(v1::Region whom);

  const envoy_options options;
  bool leads = false;
  std::uint64_t root_tick = 0;  ///< the newest that was seen

private:
  coro::async<result<http::whole_answer>> post(const v1::Region& whom, const v1::GateCall& what);

public:
  errands<envoy_shell> work;  ///< last: its tasks use the rest
};

// follower.cpp
/// Until the copy has all that the home has now.
task<void> catch_up(embassy& at);
task<bool> claim_name(embassy& at, v1::BucketRecord bucket);
task<void> release_name(embassy& at, v1::BucketRecord bucket);
/// These never end.
task<void> keep_looking(embassy& at);
task<void> keep_following(embassy& at);
task<void> keep_names_right(embassy& at);
/// All that the cluster has of its own, a page at a time; `place` moves on, and lists no more at
/// the end.
task<v1::WorldQuery::Items> own_items(embassy& at, v1::DirectoryPlace& place);

// desk.cpp
task<void> answer_call(embassy& at, http::exchange_ptr exchange);
/// Reports, at the home's root leader, the joined regions whose gates do not answer. Never ends.
task<void> keep_probing(embassy& at);

// orders.cpp
task<v1::RegionReport> carry_out(embassy& at, v1::RegionOrder order);

}  // namespace dunlin::region
