#include "actors/inspector/directory.hpp"

#include <utility>

namespace dunlin::inspection {

void directory::add(const std::string& name, named_actor one) {
  const auto alive = caf::actor_cast<caf::strong_actor_ptr>(one.address);
  if (!alive) return;
  {
    const std::scoped_lock held{guard_};
    if (entries_.contains(name)) board_.ended(name, "another takes its place");
    board_.began(name, one.address);
    entries_.insert_or_assign(name, std::move(one));
  }
  // Without the lock: of an actor that has ended already it is called at once.
  alive->get()->attach_functor(
      [weak = weak_from_this(), name, id = alive->id()](const caf::error& why) {
        if (const auto self = weak.lock()) self->remove(name, id, why ? render(why) : "");
      });
}

void directory::remove(const std::string& name, caf::actor_id id, const std::string& reason) {
  const std::scoped_lock held{guard_};
  const auto found = entries_.find(name);
  if (found == entries_.end() || found->second.address.id() != id) return;
  board_.ended(name, reason);
  entries_.erase(found);
}

void directory::set_passing(std::function<entries()> list) {
  const std::scoped_lock held{guard_};
  passing_ = std::move(list);
}

directory::entries directory::passing() const {
  std::unique_lock held{guard_};
  const auto list = passing_;
  held.unlock();
  return list ? list() : entries{};
}

directory::entries directory::all() const {
  auto found = passing();
  const std::scoped_lock held{guard_};
  found.insert(entries_.begin(), entries_.end());
  return found;
}

std::optional<named_actor> directory::find(std::string_view name) const {
  {
    const std::scoped_lock held{guard_};
    if (const auto found = entries_.find(name); found != entries_.end()) return found->second;
  }
  const auto others = passing();
  const auto found = others.find(name);
  return found == others.end() ? std::nullopt : std::optional{found->second};
}

result<void> directory::watch(const v1::WatchActors& wish, v1::Inspected& answer) {
  const std::scoped_lock held{guard_};
  watch_board::actors addresses;
  for (const auto& [name, one] : entries_)
    addresses.emplace(name, one.address);
  const auto done = board_.watch(wish, addresses, answer);
  watched_ = !board_.empty();
  return done;
}

void directory::expire_watches() {
  const std::scoped_lock held{guard_};
  board_.expire();
  watched_ = !board_.empty();
}

bool directory::watches_some(std::string_view family) const {
  if (!watched()) return false;
  const std::scoped_lock held{guard_};
  return board_.wants_some(family);
}

void directory::heard(v1::ActorEvent event) {
  const std::scoped_lock held{guard_};
  board_.heard(std::move(event));
}

}  // namespace dunlin::inspection
