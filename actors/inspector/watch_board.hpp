/// WATCH BOARD: who watches which actors of a node, and what each has not fetched yet. All is
/// bounded, so a watch cannot endanger the node: what does not fit is counted.
#pragma once

#include "messages/dunlin/v1/inspect.pb.h"
#include "messages/vocabulary.hpp"

#include <caf/actor_addr.hpp>
#include <caf/actor_clock.hpp>

#include <chrono>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace dunlin::inspection {

/// "partition" covers "partition/1"; "" covers all.
bool covers(std::string_view pattern, std::string_view name);

/// Used by one thread at a time; what it sees comes on any.
class watch_board {
public:
  static constexpr std::size_t watchers_max = 8;
  static constexpr std::size_t patterns_max = 64;  ///< of one watcher, as are the next two
  static constexpr std::size_t actors_max = 256;
  static constexpr std::size_t events_max = 1024;  ///< between two fetches
  static constexpr std::chrono::seconds lease{30};

  using actors = std::map<std::string, caf::actor_addr, std::less<>>;

  explicit watch_board(caf::actor_clock& clock);
  ~watch_board();

  /// Takes the place of the watcher's patterns, and moves what it has seen into `answer`.
  /// ec::overloaded: beyond a bound.
  result<void> watch(const v1::WatchActors& wish, const actors& all, v1::Inspected& answer);
  /// Ends watches whose lease is over.
  void expire();
  bool empty() const { return watchers_.empty(); }
  /// Some watcher may want an actor whose name is below this one.
  bool wants_some(std::string_view family) const;

  void began(const std::string& name, const caf::actor_addr& address);
  void ended(const std::string& name, const std::string& reason);
  /// Of what has no mailbox.
  void heard(v1::ActorEvent event);

private:
  struct watcher;
  caf::actor_clock& clock_;
  std::map<std::uint64_t, std::unique_ptr<watcher>> watchers_;
};

}  // namespace dunlin::inspection
