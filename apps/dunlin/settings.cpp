// dunlin settings (docs/settings.md).
#include "apps/assembly/proto_json.hpp"
#include "apps/dunlin/load.hpp"
#include "apps/dunlin/settings_client.hpp"
#include "messages/cluster_settings/cluster_settings.pb.h"
#include "runtime/topology/known_keys.hpp"
#include "runtime/topology/shared_keys.hpp"

#include <fmt/chrono.h>
#include <fmt/format.h>
#include <CLI/CLI.hpp>

#include <iostream>

namespace dunlin::commands {
namespace {

using cluster_settings::Setting;
using cluster_settings::SettingsOrder;
using cluster_settings::SettingsReport;

constexpr auto settings_route = "/v1/settings";
constexpr std::chrono::seconds settings_patience{5};

struct settings_options {
  std::shared_ptr<std::string> file;
  SettingsOrder order;
  bool as_json = false, with_defaults = false;
};

std::string origin_text(const Setting& one) {
  constexpr std::string_view file = "file:";
  auto text = one.origin().starts_with(file)
                  ? "the file or variables of " + one.origin().substr(file.size())
                  : one.origin();
  if (one.time_ms() > 0)
    text += fmt::format(", {:%Y-%m-%d %H:%M} UTC",
                        fmt::gmtime(static_cast<std::time_t>(one.time_ms() / 1000)));
  return text.empty() ? "default" : text;
}

void add_default_settings(SettingsReport& report) {
  auto& all = *report.mutable_settings();
  for (const auto& [key, about] : topology::list_cluster_keys()) {
    if (about.otherwise.empty() || std::ranges::count(all, key, &Setting::key) > 0) continue;
    auto& line = *all.Add();
    line.set_key(key);
    line.set_value(about.otherwise);
  }
  std::sort(all.begin(), all.end(), [](const auto& a, const auto& b) { return a.key() < b.key(); });
}

void print_setting(const Setting& one) {
  const auto line = one.key() + (one.value().empty() ? " is unset" : " = " + one.value());
  std::cout << fmt::format("{:<44} # {}{}\n", line, one.is_disputed() ? "DISPUTED; " : "",
                           origin_text(one));
  for (const auto& note : one.notes())
    std::cout << "    " << note << '\n';
}

void print_settings_troubles(const SettingsReport& report) {
  for (const auto& node : report.nodes()) {
    if (!node.is_current())
      std::cout << fmt::format("warning: {} has not confirmed these settings\n", node.name());
    for (const auto& one : node.troubles())
      std::cout << fmt::format("warning: {}: {}\n", node.name(), one);
  }
}

/// The notes show a node on which the change is overridden.
void print_settings_changes(const SettingsOrder& order, const SettingsReport& report) {
  for (const auto& one : report.changes())
    std::cout << one << '\n';
  if (report.changes().empty()) std::cout << "the cluster's values are unchanged\n";
  for (const auto& one : report.settings())
    if (!one.notes().empty() && std::ranges::any_of(order.set(), [&](const auto& given) {
          return topology::is_within(given.first, one.key());
        }))
      print_setting(one);
}

int run_settings_order(const settings_options& options, const order_client& client) {
  const auto shows = options.order.set().empty() && options.order.unset().empty();
  auto report = client.send<SettingsReport>(
      shows ? http::call{"GET", settings_route} : order_call(settings_route, options.order),
      settings_patience);
  if (options.with_defaults && report.refusal().empty()) add_default_settings(report);
  if (options.as_json) std::cout << boost::json::serialize(assembly::to_object(report)) << '\n';
  if (!report.refusal().empty()) {
    complain(report.refusal());
    return report.is_invalid() ? called_wrongly : failed;
  }
  if (options.as_json) return done;
  if (!shows)
    print_settings_changes(options.order, report);
  else if (report.settings().empty())
    std::cout << "all settings have their defaults; --all lists them\n";
  else
    std::ranges::for_each(report.settings(), print_setting);
  print_settings_troubles(report);
  return done;
}

const std::string& text_of_topology(const order_client& client) {
  return *client.of.options.sections.get<topology::file_source>().text;
}

/// The file that `dunlin serve` writes has only the settings of one node.
bool has_served_file(const order_client& client) {
  return text_of_topology(client).starts_with("# `dunlin serve` writes this file");
}

SettingsReport send_topology(const order_client& client, bool only_plan) {
  SettingsOrder order;
  order.set_file(text_of_topology(client));
  order.set_only_plan(only_plan);
  return client.send<SettingsReport>(order_call(settings_route, order));
}

/// The options live as long as the command.
settings_options& add_settings_command(CLI::App& command, action& chosen) {
  const auto options = std::make_shared<settings_options>();
  options->file = file_argument(command);
  command.add_flag("--json", options->as_json, "print one JSON object");
  command.callback([&command, &chosen, options] {
    if (!command.get_subcommands().empty()) return;
    chosen = [options] {
      return with_client(*options->file, std::bind_front(run_settings_order, *options));
    };
  });
  return *options;
}

}  // namespace

std::optional<std::vector<std::string>> plan_settings(const order_client& client) {
  if (has_served_file(client)) return std::vector<std::string>();
  const auto report = send_topology(client, true);
  if (report.is_invalid()) return std::vector{"the settings are refused: " + report.refusal()};
  if (!report.refusal().empty()) return {};
  return std::vector(report.changes().begin(), report.changes().end());
}

int apply_settings(const order_client& client) {
  if (has_served_file(client)) return done;
  const auto report = send_topology(client, false);
  if (!report.refusal().empty())
    return complain("the settings are not applied: " + report.refusal());
  print_settings_troubles(report);
  return done;
}

void add_settings(CLI::App& app, action& chosen) {
  auto& show = *app.add_subcommand(
      "settings",
      "Show the cluster's settings and where each comes from, or change them (docs/settings.md).");
  for (auto* command : {&show, show.add_subcommand("show", "The same as `dunlin settings`.")})
    command->add_flag("--all", add_settings_command(*command, chosen).with_defaults,
                      "also list the keys that have their defaults");

  auto& set = *show.add_subcommand("set", "Change settings on all nodes, as one change.");
  auto& setting = add_settings_command(set, chosen).order;
  const auto take = [&setting](const std::vector<std::string>& all) {
    for (const auto& one : all) {
      const auto equals = one.find('=');
      if (equals == std::string::npos || equals == 0 || equals + 1 == one.size())
        throw CLI::ValidationError("SETTING", "write KEY=VALUE, such as audit.requests=writes");
      (*setting.mutable_set())[one.substr(0, equals)] = one.substr(equals + 1);
    }
  };
  set.add_option_function<std::vector<std::string>>("SETTING", take,
                                                    "KEY=VALUE; a value that is not TOML is text")
      ->required();

  auto& unset = *show.add_subcommand("unset", "Return settings to their defaults on all nodes.");
  auto& unsetting = add_settings_command(unset, chosen).order;
  unset
      .add_option_function<std::vector<std::string>>(
          "KEY",
          [&unsetting](const auto& all) {
            *unsetting.mutable_unset() = {all.begin(), all.end()};
          },
          "a key, a table, or a table of a list such as target.NAME")
      ->required();
}

}  // namespace dunlin::commands
