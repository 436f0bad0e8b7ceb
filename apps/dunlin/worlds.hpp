/// The world of a topology file, for `run`, `shell` and `explain`.
#pragma once

#include "apps/scenario/stage.hpp"
#include "apps/worlds/virtual_world.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

namespace CLI {
class App;
}

namespace dunlin::commands {

/// Reads a topology file or a file of regions. Prints the mistakes and returns nothing if it has
/// any.
std::vector<topology::cluster> load_world(const std::string& file);

/// The cluster that runs. Null, with the reason told on stderr, if there is no token for it.
std::unique_ptr<worlds::world> live_world_of(const std::vector<topology::cluster>& regions);
/// Throws worlds::impossible.
std::unique_ptr<worlds::virtual_world> simulated_world_of(
    const std::vector<topology::cluster>& regions, std::uint64_t seed);

/// Short enough to be typed.
std::uint64_t fresh_seed();

/// From now on SIGINT, SIGTERM and SIGHUP do nothing but count, and a closed pipe is an error of
/// write: whoever holds faults heals them before it ends.
void count_interrupts();
int interrupts();
/// It was SIGTERM or SIGHUP: nobody is there to go on.
bool told_to_end();
void forget_interrupts();

/// What `run` and `shell` both take.
struct stage_wishes {
  std::optional<std::uint64_t> seed;
  bool unsafe = false;
  std::string lease = "30s", limit = "10m";

  void add_to(CLI::App& command);
  /// Without `say`.
  scenario::stage_options options(std::uint64_t seed_of_run) const;
};

/// A line each.
void say_all(const scenario::verdict& said, const std::function<void(const std::string&)>& say);

}  // namespace dunlin::commands
