#include "runtime/client/recent_hits.hpp"

#include <utility>

namespace dunlin::cluster_io {

void recent_hits::table::forget() {
  ++generation;
  hits.clear();
}

void recent_hits::add(cache_id cache, watcher watch) {
  (*tables_.lock())[cache].watch = std::move(watch);
}

void recent_hits::forget(cache_id cache) { tables_.lock()->at(cache).forget(); }

void recent_hits::forget_all() {
  const auto all = tables_.lock();
  for (auto& one : *all)
    one.second.forget();
}

std::map<recent_hits::time, std::uint64_t> recent_hits::take_ages(cache_id cache) {
  return std::exchange(tables_.lock()->at(cache).ages, {});
}

std::optional<cache_answer> recent_hits::find(cache_id cache, std::string_view key, time now) {
  std::optional<cache_answer> answer;
  watcher watch;
  {
    const auto all = tables_.lock();
    const auto of_cache = all->find(cache);
    if (of_cache == all->end()) return answer;
    auto& held = of_cache->second;
    const auto found = held.hits.find(key);
    if (found == held.hits.end()) return answer;
    const auto& said = found->second.answer;
    const auto passed = now - found->second.asked_at;
    if (passed < time() || passed >= lifetime || said.age + passed > said.age_max) return answer;
    answer = said;
    answer->age += passed;
    ++held.ages[answer->age];
    watch = held.watch;
  }
  if (watch) watch(key, *answer);
  return answer;
}

std::optional<recent_hits::question> recent_hits::begin(cache_id cache, time now) {
  const auto all = tables_.lock();
  const auto found = all->find(cache);
  if (found == all->end()) return std::nullopt;
  return question{cache, found->second.generation, now};
}

void recent_hits::keep(const question& asked, const std::string& key, const cache_answer& answer) {
  if (!answer.from_cache || !answer.record || answer.age_max == time()) return;
  const auto all = tables_.lock();
  auto& held = all->at(asked.cache);
  if (held.generation != asked.generation) return;
  if (held.hits.size() >= answers_max) held.hits.clear();
  held.hits.insert_or_assign(key, hit{answer, asked.asked_at});
}

}  // namespace dunlin::cluster_io
