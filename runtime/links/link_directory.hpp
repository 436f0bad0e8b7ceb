/// LINK DIRECTORY: the link actor and the lane of each peer. In a large cluster they are made when
/// they are first needed. Thread safe.
#pragma once

#include "runtime/links/link_messages.hpp"
#include "runtime/links/note_lane.hpp"

#include <caf/actor_system.hpp>

#include <map>
#include <memory>
#include <shared_mutex>
#include <vector>

namespace dunlin::links {

struct link_context;

class link_directory {
public:
  struct entry {
    link_actor link;
    std::shared_ptr<note_lane> lane;
    explicit operator bool() const { return lane != nullptr; }
  };

  /// Makes the entry if it is missing. Empty: there is no such peer, or the links have stopped.
  entry open(caf::actor_system& system, const std::shared_ptr<link_context>& shared,
             const node_id& peer);
  entry find(const node_id& peer) const;
  std::vector<link_actor> all() const;
  /// Forgets all links, and returns them.
  std::vector<link_actor> stop();

private:
  mutable std::shared_mutex guard_;
  std::map<node_id, entry> entries_;
  bool stopped_ = false;
};

}  // namespace dunlin::links
