#include "apps/assembly/cache_instruction.hpp"

#include "runtime/topology/cache_change.hpp"

namespace dunlin::assembly {

namespace {

using cache_words = std::map<std::string, std::map<std::string, std::string>>;  // by type

set_cache to_set(const topology::cache_change& from) {
  set_cache made;
  made.validated = from.validated;
  made.time_to_live = from.time_to_live;
  made.staleness_max = from.staleness_max;
  made.invalidation_interval = from.invalidation_interval;
  if (from.items_max) made.items_max = *from.items_max;
  if (from.bytes_max) made.bytes_max = *from.bytes_max;
  made.carry_values = from.values;
  return made;
}

cache_words cache_words_of(const v1::Faults& held) {
  cache_words all;
  for (const auto& one : held.caches())
    all[one.type()][one.key()] = one.value();
  return all;
}

/// What `was` has set, and `now` has not, as it is in the file.
void fall_back(set_cache& now, const set_cache& was, const topology::cache_settings& file) {
  const auto keep = [](auto& into, const auto& before, const auto& filed) {
    if (before && !into) into = filed;
  };
  keep(now.validated, was.validated, file.validated);
  keep(now.time_to_live, was.time_to_live, file.time_to_live);
  keep(now.staleness_max, was.staleness_max, file.staleness_max);
  keep(now.invalidation_interval, was.invalidation_interval, file.invalidation_interval);
  keep(now.items_max, was.items_max, file.items_max);
  keep(now.bytes_max, was.bytes_max, file.bytes_max);
  keep(now.carry_values, was.carry_values, file.values);
}

}  // namespace

std::variant<set_cache, std::string> read_cache_words(
    const topology::cluster& of, const std::string& type,
    const std::map<std::string, std::string>& words) {
  const auto outcome = topology::read_cache_change(of, type, words);
  if (!outcome.read) return topology::without_positions(outcome.mistakes);
  return to_set(*outcome.read);
}

std::variant<std::vector<change_caches>, std::string> cache_instructions(
    const topology::cluster& of, const v1::Faults& before, const v1::Faults& after) {
  const auto old_words = cache_words_of(before), new_words = cache_words_of(after);
  std::map<std::string, set_cache> changes;
  if (old_words == new_words) return std::vector<change_caches>{};
  for (const auto& [type, words] : new_words) {
    const auto read = read_cache_words(of, type, words);
    if (const auto* mistakes = std::get_if<std::string>(&read)) return *mistakes;
    changes[type] = std::get<set_cache>(read);
  }
  for (const auto& [type, words] : old_words)  // they were read without a mistake before
    fall_back(changes[type], std::get<set_cache>(read_cache_words(of, type, words)),
              of.options.caches.at(type));
  std::vector<change_caches> all;
  for (const auto& [type, set] : changes)
    all.push_back({type, {}, set});
  return all;
}

}  // namespace dunlin::assembly
