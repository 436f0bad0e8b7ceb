/// PREPARER: carries out a preparation on a thread of its own. Every step may be repeated, so the
/// next start finishes what a crash has interrupted.
#pragma once

#include "apps/assembly/node.hpp"
#include "apps/process/preparation.hpp"

#include <atomic>

namespace dunlin::assembly {

/// It must live until the process ends, and so must what it is given.
class preparer {
public:
  using on_failure = std::function<void(const std::string& what, const std::string& reason)>;

  preparer(caf::actor_system& system, const topology::cluster& of, preparation steps,
           on_failure fail);

  void use(const node& running) { running_ = &running; }

  /// Begins the work, unless it has begun, and returns whether it is done. The node calls this when
  /// it is otherwise ready.
  bool advance();
  bool is_done() const { return is_done_; }

private:
  void work();

  caf::actor_system& system_;
  const topology::cluster& of_;
  preparation steps_;
  on_failure fail_;
  std::atomic<const node*> running_ = nullptr;
  std::atomic<bool> has_begun_ = false, is_done_ = false;
};

}  // namespace dunlin::assembly
