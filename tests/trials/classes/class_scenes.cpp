#include "tests/trials/classes/class_scenes.hpp"

#include <fmt/format.h>

#include "messages/classes/classes.hpp"
#include "tests/trials/classes/class_world.hpp"

namespace dunlin::testkit {
namespace {

using namespace std::chrono_literals;

/// Two nodes die silently, so the writer still takes them for reachable.
void write_beside_dead_nodes(std::uint64_t seed, findings& found) {
  class_world world(seed, {.racks = "1234"});
  world.use(adding_class("coded", "data: 2 parity: 2"));
  for (const auto step : {0, 1})
    world.cluster.crash(fmt::format("s{}", 1 + ((seed / class_scenes + step) % 4)), true);
  world.cluster.call("a1", "PUT", "/data/late", "", world.random_bytes(50'000));
  found.add_all("pages", check_class_pages(world.cluster, 1));
}

void rebuild_and_sweep(std::uint64_t seed, findings& found) {
  class_world world(seed, {.racks = "1234"});
  world.use(adding_class("coded", "data: 2 parity: 2"));
  for (const auto* key : {"a", "b", "c"})
    world.put(key, 40'000 + (seed % 30'000));
  for (const auto step : {0, 1})
    world.cluster.replace_disk(fmt::format("s{}", 1 + ((seed / class_scenes + step) % 4)));
  found.add_all("answers", world.unreadable());
  world.cluster.start_all();
  world.cluster.time().run_for(40s);
  found.add_all("pages", check_class_pages(world.cluster, 2));
}

/// s1 has a neighbour in its rack that can succeed it, and s5 has none.
void lose_nodes_of_racks(std::uint64_t seed, findings& found) {
  class_world world(seed, {.racks = "11223", .cluster_keys = "lost_after = '3s'"});
  world.use(adding_class("coded", "data: 2 parity: 1 domain: RACK"));
  for (int i = 0; i < 12; ++i)
    world.put(std::to_string(i), 20'000);
  world.cluster.crash("s1");
  world.await("the successor", [&] {
    const auto map = world.cluster.layout();
    found.add_all("layout", check_domains(map));
    return std::ranges::none_of(map.replica_sets(), [](const auto& set) {
      return classes::is_coded(set.id()) && set.nodes(0) == "s1";
    });
  });
  found.add_all("pages", check_class_pages(world.cluster, 1));
  world.cluster.crash("s5");
  world.cluster.time().run_for(10s);
  found.add_all("layout", check_domains(world.cluster.layout()));
  found.add_all("answers", world.unreadable());
}

void overtake_the_recoder(std::uint64_t seed, findings& found) {
  class_world world(seed, {.racks = "123"});
  auto& store = world.cluster.store();
  world.use(adding_store("far"));
  world.put("raced", 30'000);
  store.trouble = virtual_store::fault::applies_late;
  world.cluster.call("a1", "PUT", "/data/refused", "", world.random_bytes(30'000));
  store.trouble = virtual_store::fault::none;
  store.latency = 3s;
  world.order(moving_to("data", "base"));
  world.cluster.time().run_for(1500ms);
  store.latency = 3ms;
  world.put("raced", 30'000);
  world.cluster.time().run_for(3s);
  found.add_all("answers", world.unreadable());
  found.add_all("leaks", check_collected(world.cluster, 30s));
}

}  // namespace

void run_class_scene(std::uint64_t seed, findings& found) {
  constexpr std::array scenes{write_beside_dead_nodes, rebuild_and_sweep, lose_nodes_of_racks,
                              overtake_the_recoder};
  static_assert(scenes.size() == class_scenes);
  try {
    scenes.at(seed % class_scenes)(seed, found);
  } catch (const std::runtime_error& unmet) {
    found.add("class scene", unmet.what());
  }
}

}  // namespace dunlin::testkit
