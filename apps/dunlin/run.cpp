#include "apps/dunlin/load.hpp"
#include "apps/dunlin/run_processes.hpp"
#include "apps/dunlin/spellings.hpp"
#include "apps/dunlin/worlds.hpp"
#include "runtime/observe/version.hpp"
#include "runtime/shell_word.hpp"
#include "runtime/text.hpp"

#include <fmt/format.h>
#include <CLI/CLI.hpp>

#include <algorithm>
#include <filesystem>
#include <iostream>
#include <thread>

namespace dunlin::commands {

namespace {

using scenario::ending;

constexpr std::uintmax_t scenario_bytes_max = 1u << 20;
constexpr std::size_t said_bytes_max = 64u << 20;

struct run_wishes : stage_wishes {
  std::string file, scenario;
  bool live = false, log = false;
  std::uint64_t seeds = 1;
  unsigned jobs = std::max(1u, std::thread::hardware_concurrency());
  unsigned cpu_seconds = 300;
};

/// None, with the reason told.
std::optional<std::string> read_scenario(const std::string& path) {
  std::error_code error;
  auto text = std::filesystem::is_regular_file(path, error)
                  ? plain_text::read_file(path, scenario_bytes_max)
                  : std::nullopt;
  if (!text) complain(fmt::format("{} is not a readable text file of at most 1 MiB", path));
  return text;
}

std::string replay_command(const run_wishes& wish, std::uint64_t seed) {
  const stage_wishes usual;
  auto line = fmt::format("dunlin run {} {} --seed {}", shell_word(wish.file),
                          shell_word(wish.scenario), seed);
  if (wish.unsafe) line += " --unsafe";
  if (wish.limit != usual.limit) line += " --limit " + wish.limit;
  if (wish.lease != usual.lease) line += " --lease " + wish.lease;
  return fmt::format("{}   # dunlin {}", line, version());
}

void say_line(const std::string& line) {
  static std::size_t said_bytes = 0;  // a loop that prints must not fill a disk
  if (said_bytes > said_bytes_max) return;
  said_bytes += line.size() + 1;
  std::cout << line << (said_bytes > said_bytes_max ? "\n(nothing more is printed)" : "")
            << std::endl;
}

void conclude(const std::string& line) { std::cout << line << std::endl; }

/// `where` tells how this run can be known again.
int perform(worlds::world& world, const run_wishes& wish, const std::string& script,
            std::uint64_t seed, const std::function<std::string()>& where) {
  auto options = wish.options(seed);
  options.say = say_line;
  options.folder = std::filesystem::absolute(wish.scenario).parent_path();
  scenario::stage stage{world, std::move(options)};
  if (const auto opened = stage.open(); opened.is != ending::kind::done)
    return complain(opened.words +
                    (wish.live ? "; see: dunlin status " + shell_word(wish.file) : ""));
  const auto played = stage.play(std::filesystem::path{wish.scenario}.filename(), script);
  const auto said = stage.close(interrupts() > 0 || played.is == ending::kind::unfit);
  if (played.is == ending::kind::unfit) {
    complain(played.words);
    return called_wrongly;
  }
  if (played.is != ending::kind::done) conclude("failed: " + played.words);
  say_all(said, conclude);
  if (played.is != ending::kind::done || !said.failures.empty() || !said.doubts.empty()) {
    conclude("not passed " + where());
    return failed;
  }
  if (!said.proved_something) {
    conclude(
        "undecided: it proved nothing; let it expect(…) something, or write a key that is "
        "judged (" +
        said.proof + ")");
    return failed;
  }
  conclude(fmt::format("passed: {} {}", said.proof, where()));
  return done;
}

/// In a process of its own, which ends without taking the world apart.
int run_once(const std::vector<topology::cluster>& cluster, const run_wishes& wish,
             const std::string& script, std::uint64_t seed) try {
  const auto seconds = [](const worlds::world& of) {
    return std::chrono::duration<double>{of.now()}.count();
  };
  if (wish.live) {
    const auto world = live_world_of(cluster);
    if (!world) return failed;
    return perform(*world, wish, script, seed, [&] {
      return fmt::format("({:.1f} s live, chance from seed {})", seconds(*world), seed);
    });
  }
  auto* world = simulated_world_of(cluster, seed).release();
  if (wish.log) world->on_log([](const std::string& line) { say_line(scenario::harmless(line)); });
  return perform(*world, wish, script, seed, [&] {
    return fmt::format("({:.1f} s simulated, seed {}, history {:016x})", seconds(*world), seed,
                       world->fingerprint());
  });
} catch (const worlds::impossible& why) {
  complain(why.what());
  return called_wrongly;
} catch (const std::exception& why) {
  return complain(why.what());
}

int run_scenario(const run_wishes& wish) {
  if (wish.file.ends_with(".lua")) {
    complain("the topology file comes first: dunlin run FILE SCENARIO.lua");
    return called_wrongly;
  }
  const auto cluster = load_world(wish.file);
  const auto script = !cluster.empty() ? read_scenario(wish.scenario) : std::nullopt;
  if (!script) return called_wrongly;
  count_interrupts();
  const seed_runs runs{wish.seed.value_or(fresh_seed()), wish.seeds, wish.jobs,
                       std::chrono::seconds{wish.cpu_seconds},
                       [&](std::uint64_t seed) { return run_once(cluster, wish, *script, seed); }};
  const auto outcome = run_in_processes(runs);
  const auto& failure = outcome.first_failure;
  if (failure) std::cout << failure->output;
  if (failure && failure->code == called_wrongly) return called_wrongly;
  if (runs.count > 1)
    conclude(fmt::format("{} of {} seeds from {} on have passed", outcome.passed, runs.count,
                         runs.first));
  if (failure && !wish.live && interrupts() == 0)
    conclude("replay: " + replay_command(wish, failure->seed));
  return outcome.passed == runs.count ? done : failed;
}

}  // namespace

void add_run(CLI::App& app, action& chosen) {
  auto* command = app.add_subcommand(
      "run", "Run a scenario on a simulated or live cluster. See docs/reference/scenarios.md.");
  command->footer("Exit codes: 0 passed, 1 failed or undecided, 2 wrong usage.");
  auto wish = std::make_shared<run_wishes>();
  const auto file = file_argument(*command);
  path_option(*command, "SCENARIO", wish->scenario, "Lua file")->required();
  wish->add_to(*command);
  auto* seeds =
      command
          ->add_option("--seeds", wish->seeds, "number of seeds to run; stops at the first failure")
          ->check(CLI::Range(1, 1'000'000'000).description(""));
  command
      ->add_option("--jobs", wish->jobs,
                   "number of seeds to run in parallel (default: one for each processor)")
      ->check(CLI::Range(1, 1024).description(""));
  auto* log = command->add_flag("--log", wish->log, "print the simulated nodes' log lines too");
  duration_option(*command, "--cpu", wish->cpu_seconds,
                  "seconds of processor time for one run (default 300)")
      ->check(CLI::Range(1, 1'000'000).description(""));
  command->add_flag("--live", wish->live, "run against the live cluster")
      ->excludes(seeds, log, command->get_option("--seed"));
  command->callback([&chosen, wish, file] {
    wish->file = *file;
    chosen = [wish] { return run_scenario(*wish); };
  });
}

}  // namespace dunlin::commands
