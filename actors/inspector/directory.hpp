/// DIRECTORY: the actors of one node by name (U8). Who spawns one adds it; it leaves when it ends.
/// Keeps no actor alive. Thread safe.
#pragma once

#include "actors/inspector/named_actor.hpp"
#include "actors/inspector/watch_board.hpp"

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

namespace dunlin::inspection {

class directory : public std::enable_shared_from_this<directory> {
public:
  using entries = std::map<std::string, named_actor, std::less<>>;

  explicit directory(caf::actor_clock& clock) : board_{clock} {}

  /// Takes the name from whoever has it.
  void add(const std::string& name, named_actor one);
  /// Those that come and go too often to be added: `list` is asked whenever somebody looks.
  void set_passing(std::function<entries()> list);

  entries all() const;
  std::optional<named_actor> find(std::string_view name) const;

  // As watch_board has them.
  result<void> watch(const v1::WatchActors& wish, v1::Inspected& answer);
  void expire_watches();
  bool watched() const { return watched_.load(std::memory_order_relaxed); }
  bool watches_some(std::string_view family) const;
  void heard(v1::ActorEvent event);

private:
  void remove(const std::string& name, caf::actor_id id, const std::string& reason);
  entries passing() const;

  mutable std::mutex guard_;
  entries entries_;
  std::function<entries()> passing_;
  watch_board board_;
  std::atomic<bool> watched_{false};
};

}  // namespace dunlin::inspection
