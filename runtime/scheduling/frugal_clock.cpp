#include "runtime/scheduling/frugal_clock.hpp"

#include "runtime/thread_name.hpp"

#include <caf/actor_cast.hpp>

#include <utility>

namespace dunlin::scheduling {

void frugal_clock::start(std::size_t lists) {
  for (std::size_t number = 1; number <= lists; ++number) {
    auto* list = &lists_.emplace_back();
    list->thread = std::thread{[this, list, number] {
      name_this_thread("clock " + std::to_string(number));
      run(*list);
    }};
  }
}

void frugal_clock::stop() {
  for (auto& list : lists_) {
    {
      const auto lock = std::scoped_lock{list.guard};
      list.stopped = true;
    }
    list.changed.notify_all();
    if (list.thread.joinable()) list.thread.join();
  }
}

void frugal_clock::run(timer_list& list) {
  auto lock = std::unique_lock{list.guard};
  while (!list.stopped) {
    list.waits_until = time_point::min();
    auto due = list.take_due(now());
    if (!due.empty()) {
      lock.unlock();
      for (auto& one : due)
        ship(*one);
      due.clear();  // the last reference to an actor may go with it
      lock.lock();
      continue;
    }
    if (list.all.empty()) {
      list.waits_until = time_point::max();
      list.changed.wait(lock);
    } else {
      list.waits_until = list.all.begin()->first;
      list.changed.wait_until(lock, list.waits_until);
    }
  }
}

std::vector<frugal_clock::unique_delayed_event_ptr> frugal_clock::timer_list::take_due(
    time_point now) {
  std::vector<unique_delayed_event_ptr> due;
  while (!all.empty() && all.begin()->first <= now) {
    auto& first = all.begin()->second;
    if (first.has_key) timeouts.erase(first.key);
    due.push_back(std::move(first.what));
    all.erase(all.begin());
  }
  return due;
}

frugal_clock::timeout_key frugal_clock::key_of(caf::abstract_actor* self, kind what,
                                               std::uint64_t id) {
  return {self->id(), what, id};
}

void frugal_clock::timer_list::add(unique_delayed_event_ptr what, const timeout_key* key) {
  const auto due = what->due;
  bool sooner = false;
  unique_delayed_event_ptr replaced;
  {
    const auto lock = std::scoped_lock{guard};
    if (key != nullptr) replaced = cancel(*key);
    const auto at = all.emplace(due, entry{std::move(what), {}, false});
    if (key != nullptr) {
      at->second.key = *key;
      at->second.has_key = true;
      timeouts.emplace(*key, at);
    }
    sooner = due < waits_until;
    if (sooner) waits_until = time_point::min();  // one notification is enough
  }
  if (sooner) changed.notify_one();
}

frugal_clock::unique_delayed_event_ptr frugal_clock::timer_list::cancel(const timeout_key& key) {
  const auto found = timeouts.find(key);
  if (found == timeouts.end()) return nullptr;
  auto what = std::move(found->second->second.what);
  all.erase(found->second);
  timeouts.erase(found);
  return what;
}

void frugal_clock::set_ordinary_timeout(time_point due, caf::abstract_actor* self,
                                        caf::atom_value type, std::uint64_t id) {
  const auto key = key_of(self, kind::ordinary, static_cast<std::uint64_t>(type));
  list_of(self->id())
      .add(std::make_unique<ordinary_timeout>(due, caf::actor_cast<caf::strong_actor_ptr>(self),
                                              type, id),
           &key);
}

void frugal_clock::set_multi_timeout(time_point due, caf::abstract_actor* self,
                                     caf::atom_value type, std::uint64_t id) {
  const auto key = key_of(self, kind::multi, id);
  list_of(self->id())
      .add(std::make_unique<multi_timeout>(due, caf::actor_cast<caf::strong_actor_ptr>(self), type,
                                           id),
           &key);
}

void frugal_clock::set_request_timeout(time_point due, caf::abstract_actor* self,
                                       caf::message_id id) {
  const auto key = key_of(self, kind::request, id.integer_value());
  list_of(self->id())
      .add(std::make_unique<request_timeout>(due, caf::actor_cast<caf::strong_actor_ptr>(self), id),
           &key);
}

void frugal_clock::cancel(const timeout_key& key) {
  auto& list = list_of(std::get<0>(key));
  unique_delayed_event_ptr cancelled;
  const auto lock = std::scoped_lock{list.guard};
  cancelled = list.cancel(key);
}

void frugal_clock::cancel_ordinary_timeout(caf::abstract_actor* self, caf::atom_value type) {
  cancel(key_of(self, kind::ordinary, static_cast<std::uint64_t>(type)));
}

void frugal_clock::cancel_request_timeout(caf::abstract_actor* self, caf::message_id id) {
  cancel(key_of(self, kind::request, id.integer_value()));
}

void frugal_clock::cancel_timeouts(caf::abstract_actor* self) {
  auto& list = list_of(self->id());
  std::vector<unique_delayed_event_ptr> cancelled;  // dropped after the lock
  const auto lock = std::scoped_lock{list.guard};
  auto at = list.timeouts.lower_bound(key_of(self, kind::ordinary, 0));
  while (at != list.timeouts.end() && std::get<0>(at->first) == self->id()) {
    cancelled.push_back(std::move(at->second->second.what));
    list.all.erase(at->second);
    at = list.timeouts.erase(at);
  }
}

void frugal_clock::schedule_message(time_point due, caf::strong_actor_ptr receiver,
                                    caf::mailbox_element_ptr content) {
  auto& list = list_of(receiver ? receiver->id() : 0);
  list.add(std::make_unique<actor_msg>(due, std::move(receiver), std::move(content)), nullptr);
}

void frugal_clock::schedule_message(time_point due, caf::group target, caf::strong_actor_ptr sender,
                                    caf::message content) {
  list_of(0).add(
      std::make_unique<group_msg>(due, std::move(target), std::move(sender), std::move(content)),
      nullptr);
}

void frugal_clock::cancel_all() {
  for (auto& list : lists_) {
    entries cancelled;
    const auto lock = std::scoped_lock{list.guard};
    list.timeouts.clear();
    cancelled.swap(list.all);
  }
}

std::size_t frugal_clock::pending() const {
  std::size_t count = 0;
  for (const auto& list : lists_) {
    const auto lock = std::scoped_lock{list.guard};
    count += list.all.size();
  }
  return count;
}

}  // namespace dunlin::scheduling
