#include "apps/dunlin/commands.hpp"
#include "apps/dunlin/completion.hpp"

#include "apps/dunlin/help.hpp"
#include "runtime/observe/version.hpp"

#include <fmt/format.h>
#include <CLI/CLI.hpp>

#include <algorithm>
#include <exception>
#include <iostream>
#include <iterator>

namespace dunlin::commands {

int dispatch(int argc, char** argv, node_runner run,
             std::initializer_list<void (*)(CLI::App&, action&)> more) {
  CLI::App app{
      "Dunlin is a distributed, S3-compatible object store.\nFILE is a topology file, for example "
      "tools/topologies/laptop.toml (docs/topology.md).",
      "dunlin"};
  app.set_version_flag("--version", fmt::format("dunlin {}", version()));
  app.require_subcommand(1);
  app.footer("Exit codes: 0 success, 1 failure, 2 wrong usage or a mistake in FILE.");
  action chosen;
  add_up(app, chosen);
  add_down(app, chosen);
  add_status(app, chosen);
  for (const auto add : more)
    add(app, chosen);
  add_coherence(app, chosen);
  add_cache(app, chosen);
  add_faults(app, chosen);
  add_balance(app, chosen);
  add_admin(app, chosen);
  add_bucket(app, chosen);
  add_classes(app, chosen);
  add_events(app, chosen);
  add_replication(app, chosen);
  add_tenant(app, chosen);
  add_usage(app, chosen);
  add_pool(app, chosen);
  add_console(app, chosen);
  add_apply(app, chosen);
  add_moves(app, chosen);
  add_disks(app, chosen);
  add_partition(app, chosen);
  add_members(app, chosen);
  add_register(app, chosen);
  add_region(app, chosen);
  add_env(app, chosen);
  add_check(app, chosen);
  add_init(app, chosen);
  add_node(app, chosen, std::move(run));
  const std::vector<std::string> words(argv + std::min(argc, 1), argv + argc);
  if (!words.empty() && words.front() == "complete") {
    for (const auto& word : completions(app, {std::next(words.begin()), words.end()}))
      std::cout << word << "\n";
    return done;
  }
  group_commands(app);
  if (const auto code = offer_help(app, words)) return *code;

  try {
    app.parse(argc, argv);
    return chosen();
  } catch (const CLI::ParseError& error) {
    return app.exit(error) == 0 ? done : called_wrongly;
  } catch (const std::exception& error) {
    std::cerr << "dunlin: " << error.what() << "\n";
    return failed;
  }
}

}  // namespace dunlin::commands
