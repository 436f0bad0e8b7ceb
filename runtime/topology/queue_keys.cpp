#include "runtime/topology/queue_keys.hpp"

#include "runtime/topology/cache_keys.hpp"
#include "runtime/topology/event_keys.hpp"
#include "runtime/topology/file_reader.hpp"

namespace dunlin::topology {

static void read_cache_type(file_reader& file, table_reader& caches, const std::string& type,
                            cache_settings& to) {
  const auto name = "cache." + type;
  const auto* value = caches.take(type, toml::node_type::table, fmt::format("[{}]", name));
  table_reader from{value ? value->as_table() : nullptr, name + ".", file.mistakes};
  read_cache_keys(from, type, to, file.into);
}

void read_queue_section(file_reader& file) {
  using namespace std::chrono_literals;
  auto from = file.section("queue");
  auto& to = file.options().queue;
  if (file.root.has("queue")) file.into.places["queue"] = file.root.where("queue");
  file.into.places["feed"] = file.root.where("feed");
  from.duration("window", to.window, 1ms, 1s);
  from.number("attempts", to.attempts, 1, 100);
  from.duration("time_to_live", to.time_to_live, 1s, 10min);
  file.note(from, "queue", "news_interval",
            from.duration("news_interval", to.news_interval, 50ms, 10s));
  if (from.text("selection", to.selection) && to.selection != "random" &&
      to.selection != "round_robin" && to.selection != "rendezvous" && to.selection != "nearest")
    from.refuse("selection", "is not known", "write random, round_robin, rendezvous or nearest");
  read_carrier(from, file.options());
  from.finish();
}

void read_faults_section(file_reader& file) {
  auto from = file.section("faults");
  from.fraction("cache_update_loss", file.options().faults.cache_update_loss);
  from.finish();
}

void read_cache_sections(file_reader& file) {
  auto& to = file.options();
  std::string wanted;
  for (const auto& [type, cache] : to.caches)
    wanted += fmt::format("{}[cache.{}]", wanted.empty() ? "" : ", ", type);
  const auto* value = file.root.take("cache", toml::node_type::table, wanted);
  table_reader caches{value ? value->as_table() : nullptr, "cache.", file.mistakes};
  caches.flag("shared", to.caches_shared);
  caches.number("samples_per_second", to.cache_samples_a_second, 0, 1000);
  for (auto& [type, cache] : to.caches)
    read_cache_type(file, caches, type, cache);
  caches.finish();
}

}  // namespace dunlin::topology
