// dunlin console: prints a link that signs the operator in.
#include "apps/dunlin/card.hpp"
#include "apps/dunlin/load.hpp"
#include "apps/dunlin/poll.hpp"

#include <CLI/CLI.hpp>

#include <iostream>

namespace dunlin::commands {

static int print_console_link(const std::string& file, const std::string& node, bool only_reads) {
  auto cluster = load(file);
  if (cluster) cluster = narrowed(std::move(*cluster), node);
  if (!cluster) return called_wrongly;
  std::erase_if(cluster->nodes, [](const auto& one) { return !one.console; });
  if (cluster->nodes.empty())
    return complain(
        R"(there is no console: give an access node an address such as console = "127.0.0.1:7118", and restart it)");
  const auto token = load_token(*cluster, file);
  if (!token) return failed;
  if (assembly::is_reading_token(*token))
    return complain("a link needs the admin token; paste the reading token at " +
                    console_url(*cluster, cluster->nodes.front()));
  const auto answers = ask_topology(*cluster, *token, std::chrono::seconds(1));
  for (std::size_t i = 0; i < answers.size(); ++i) {
    if (!answers[i].status) continue;
    std::cout << console_link(*cluster, cluster->nodes[i], *token, !only_reads) << "\n";
    return done;
  }
  return complain("no node with a console answers: " + answers.front().error);
}

void add_console(CLI::App& app, action& chosen) {
  auto* command =
      app.add_subcommand("console", "Print a link that signs you in to the web console.");
  const auto file = optional_file(*command), node = node_option(*command);
  const auto only_reads = std::make_shared<bool>(false);
  command->add_flag("--reading", *only_reads, "the session may not change anything");
  command->callback(
      [=, &chosen] { chosen = [=] { return print_console_link(*file, *node, *only_reads); }; });
}

}  // namespace dunlin::commands
