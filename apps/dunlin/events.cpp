// dunlin events (docs/events.md).
#include <fmt/format.h>
#include <CLI/CLI.hpp>

#include <iostream>

#include "apps/assembly/proto_json.hpp"
#include "apps/dunlin/load.hpp"
#include "apps/dunlin/order_client.hpp"
#include "messages/events/targets.pb.h"

namespace dunlin::commands {
namespace {

using events::TargetOrder;
using events::TargetReport;

struct event_words {
  std::shared_ptr<std::string> file;
  TargetOrder order;
  bool as_json = false;
};

std::string target_table(const TargetReport& report) {
  if (report.targets().empty())
    return report.refusal().empty() ? "the topology has no [[target]]: see docs/events.md\n" : "";
  std::size_t width = sizeof("TARGET");
  for (const auto& one : report.targets())
    width = std::max(width, one.name().size());
  constexpr auto row = "{:<{}} {:>9} {:>6} {:>9} {:>8}  {}\n";
  auto text = fmt::format(row, "TARGET", width, "BACKLOG", "FULL", "OLDEST", "DROPPED", "ADDRESS");
  for (const auto& one : report.targets()) {
    text +=
        fmt::format(row, one.name(), width, one.events(), fmt::format("{} %", one.full_percent()),
                    one.events() > 0 ? fmt::format("{} s", one.oldest_age_ms() / 1000) : "-",
                    one.dropped(), one.address().empty() ? "not in the topology" : one.address());
    if (!one.last_error().empty())
      text += fmt::format("  last error, {} s ago on {}\n", one.error_age_ms() / 1000,
                          one.last_error());
    if (!one.warning().empty()) text += "  warning: " + one.warning() + "\n";
  }
  const auto& arn = report.targets(0).arn();
  return text + "a bucket names a target as " + arn.substr(0, arn.rfind(':')) + ":TARGET\n";
}

int run_event_order(const event_words& words, const order_client& client) {
  const auto& order = words.order;
  const auto call_after = [&](const std::string&) {
    return order.action() == TargetOrder::LIST ? http::call{"GET", "/v1/events"}
                                               : order_call("/v1/events", order);
  };
  TargetReport report;
  client.each_page<TargetReport>(call_after, {}, [&](TargetReport& page) {
    page.set_purged(report.purged() + page.purged());
    report = std::move(page);
  });
  if (words.as_json)
    std::cout << boost::json::serialize(assembly::to_object(report)) << '\n';
  else if (order.action() == TargetOrder::LIST)
    std::cout << target_table(report);
  else if (order.action() == TargetOrder::PURGE)
    std::cout << "events purged: " << report.purged() << '\n';
  else if (report.refusal().empty())
    std::cout << order.target() << " took the test event\n";
  if (!report.warning().empty()) std::cerr << "warning: " << report.warning() << '\n';
  return report.refusal().empty() ? done : complain(report.refusal());
}

void take_event_order(CLI::App& command, action& chosen, TargetOrder::Action what) {
  const auto words = std::make_shared<event_words>();
  words->order.set_action(what);
  words->file = file_argument(command);
  if (what != TargetOrder::LIST)
    command.add_option("TARGET", *words->order.mutable_target(), "its name")->required();
  command.add_flag("--json", words->as_json, "print one JSON object");
  command.callback([&chosen, &command, words] {
    if (command.get_subcommands().empty())
      chosen = [words] {
        return with_client(*words->file, std::bind_front(run_event_order, *words));
      };
  });
}

}  // namespace

void add_events(CLI::App& app, action& chosen) {
  auto& list = *app.add_subcommand(
      "events", "Show the backlog and the last error of each event target (docs/events.md).");
  take_event_order(list, chosen, TargetOrder::LIST);
  take_event_order(*list.add_subcommand("test", "Send a test event to a target."), chosen,
                   TargetOrder::TEST);
  take_event_order(
      *list.add_subcommand("purge",
                           "Delete the events that wait for a target. They are never delivered."),
      chosen, TargetOrder::PURGE);
}

}  // namespace dunlin::commands
