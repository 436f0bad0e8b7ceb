#include "runtime/links/link_directory.hpp"

#include "runtime/links/link.hpp"

#include <mutex>
#include <utility>

namespace dunlin::links {

link_directory::entry link_directory::open(caf::actor_system& system,
                                           const std::shared_ptr<link_context>& shared,
                                           const node_id& peer) {
  if (auto known = find(peer)) return known;
  if (!shared->table->knows(peer)) return {};
  const auto lock = std::unique_lock{guard_};
  if (stopped_) return {};
  auto& made = entries_[peer];
  if (made) return made;
  made.lane =
      std::make_shared<note_lane>(shared->options.self, peer, shared->table, shared->figures);
  // The actor does nothing until its first message, so it cannot dial before the links start.
  made.link = system.spawn<caf::lazy_init>(link, shared, peer, made.lane);
  return made;
}

link_directory::entry link_directory::find(const node_id& peer) const {
  const auto lock = std::shared_lock{guard_};
  const auto found = entries_.find(peer);
  return found == entries_.end() ? entry{} : found->second;
}

std::vector<link_actor> link_directory::all() const {
  const auto lock = std::shared_lock{guard_};
  std::vector<link_actor> links;
  links.reserve(entries_.size());
  for (const auto& [peer, one] : entries_)
    links.push_back(one.link);
  return links;
}

std::vector<link_actor> link_directory::stop() {
  const auto lock = std::unique_lock{guard_};
  stopped_ = true;
  std::vector<link_actor> links;
  for (auto& [peer, one] : std::exchange(entries_, {}))
    links.push_back(std::move(one.link));
  return links;
}

}  // namespace dunlin::links
