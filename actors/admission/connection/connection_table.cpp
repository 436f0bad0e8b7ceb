#include "actors/admission/connection/connection_table.hpp"

#include <utility>

namespace dunlin {

void connection_table::add_balanced(std::uint64_t number, balanced_connection actor) {
  const std::scoped_lock held{guard_};
  if (!closed_) balanced_[number] = std::move(actor);
}

void connection_table::remove_balanced(std::uint64_t number) {
  const std::scoped_lock held{guard_};
  balanced_.erase(number);
}

balanced_connection connection_table::find_balanced(std::uint64_t number) const {
  const std::scoped_lock held{guard_};
  const auto found = balanced_.find(number);
  return found == balanced_.end() ? balanced_connection{} : found->second;
}

std::shared_ptr<void> connection_table::add_direct(caf::actor_system& system,
                                                   const std::string& client,
                                                   std::function<http::leg_counts()> counts) {
  std::unique_lock held{guard_};
  if (closed_) return nullptr;
  const auto number = ++last_direct_;
  direct_[number] = {client, spawn_direct_connection(system, number, client, std::move(counts))};
  held.unlock();
  return {nullptr, [table = shared_from_this(), number](void*) {
            const std::scoped_lock removing{table->guard_};
            table->direct_.erase(number);
          }};
}

std::vector<connection_table::entry> connection_table::open(const leg_table* legs) const {
  std::vector<entry> all;
  if (legs != nullptr)
    for (const auto& leg : legs->open())
      if (const auto actor = find_balanced(leg.connection))
        all.push_back({"connection/" + std::to_string(leg.connection), leg.client, actor});
  const std::scoped_lock held{guard_};
  for (const auto& [number, one] : direct_)
    all.push_back({"connection/direct/" + std::to_string(number), one.first, one.second});
  return all;
}

void connection_table::close() {
  const std::scoped_lock held{guard_};
  closed_ = true;
  balanced_.clear();
  direct_.clear();
}

}  // namespace dunlin
