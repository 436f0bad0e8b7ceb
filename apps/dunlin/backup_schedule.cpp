// `backup status` and `backup run`: the backups that the cluster takes by itself.
#include "apps/assembly/proto_json.hpp"
#include "apps/cluster_view/room_view.hpp"
#include "apps/dunlin/archive_access.hpp"
#include "apps/dunlin/follow.hpp"
#include "apps/dunlin/json_output.hpp"
#include "apps/dunlin/load.hpp"
#include "apps/dunlin/order_client.hpp"
#include "messages/backup_job/backup_job.pb.h"
#include "runtime/topology/values.hpp"

#include <fmt/format.h>
#include <CLI/CLI.hpp>

#include <iostream>

namespace dunlin::commands {

namespace {

backup_job::Report ask_scheduler(const order_client& client, const backup_job::Order& order = {}) {
  constexpr std::chrono::seconds patience{20};
  const auto call = order.run() ? order_call("/v1/backups", order)
                                : http::call{.method = "GET", .target = "/v1/backups"};
  auto report = client.send<backup_job::Report>(call, patience);
  if (!report.refusal().empty()) throw std::runtime_error{report.refusal()};
  return report;
}

std::string in_largest_unit(std::int64_t ms) {
  for (const auto& [unit, length] : {std::pair{'d', 86'400'000}, {'h', 3'600'000}, {'m', 60'000}})
    if (ms % length == 0) return fmt::format("{}{}", ms / length, unit);
  return topology::show_duration(std::chrono::milliseconds(ms));
}

std::string schedule_text(const backup_job::Report& of) {
  if (of.to().empty()) return "no backups are scheduled: set backup.to\n";
  const auto time = [](auto ms) { return time_of_backup(backup::name_of_backup(ms)); };
  const auto& state = of.state();
  const auto& last = state.verified();
  auto text = fmt::format("archive   {}\nschedule  every {}, kept {}\n", of.to(),
                          in_largest_unit(of.every_ms()),
                          of.keep_ms() == 0 ? "for ever" : "for " + in_largest_unit(of.keep_ms()));
  text += !state.has_verified()
              ? "verified  none\n"
              : fmt::format("verified  {} by {}: {} versions, {}; {} new in the archive\n",
                            last.at(), last.node(), last.versions(), amount(last.bytes()),
                            amount(last.new_bytes()));
  if (state.has_lease())
    return text + fmt::format("running   on {} since {}\n", state.node(), time(state.begun_ms()));
  return text + fmt::format("next      {}\n", of.next_ms() == 0 ? "now" : time(of.next_ms()));
}

int show_schedule(const backup_job::Report& report, boost::json::object& document) {
  const auto& state = report.state();
  document = {
      {"to", report.to()},
      {"every_ms", report.every_ms()},
      {"keep_ms", report.keep_ms()},
      {"next_ms", report.next_ms()},
      {"running_on", state.has_lease() ? boost::json::value(state.node()) : nullptr},
      {"verified",
       state.has_verified() ? boost::json::value(assembly::to_object(state.verified())) : nullptr},
      {"trouble", report.trouble()}};
  std::cout << schedule_text(report);
  return report.trouble().empty() ? done : complain(report.trouble());
}

int run_scheduled_backup(const std::string& file, bool adopts, boost::json::object& document) {
  const auto client = open_client(file);
  backup_job::Order order;
  order.set_run(true);
  order.set_adopt(adopts);
  auto report = ask_scheduler(client, order);
  const auto earlier_runs = report.state().begun_runs();
  const auto obstacle = follow([&]() -> waiting_for {
    report = ask_scheduler(client);
    const auto& state = report.state();
    if (report.to().empty()) throw std::runtime_error{"backup.to has been removed"};
    // A run that was interrupted has no error, and is repeated.
    if (state.ended_run() > earlier_runs && (state.failures() == 0 || !state.error().empty()))
      return {};
    if (!state.has_lease()) return {"waiting for an access node to begin", true};
    return {fmt::format("a backup is running on {}", state.node())};
  });
  return obstacle.empty() ? show_schedule(report, document)
                          : complain("no access node has begun the backup: see dunlin status");
}

}  // namespace

void add_backup_schedule(CLI::App& backup, action& chosen) {
  auto* status =
      backup.add_subcommand("status", "Show the schedule of backups and its last results.");
  auto file = file_argument(*status);
  on_command(*status, chosen, with_json_flag(*status, [file](auto& document) {
    return show_schedule(ask_scheduler(open_client(*file)), document);
  }));

  auto* run = backup.add_subcommand(
      "run", "Let the cluster take its scheduled backup now, and wait for it.");
  file = file_argument(*run);
  auto adopts = std::make_shared<bool>(false);
  run->add_flag("--adopt", *adopts,
                "use the archive although it is another cluster's, or lacks the last backup");
  on_command(*run, chosen, with_json_flag(*run, [=](auto& document) {
    return run_scheduled_backup(*file, *adopts, document);
  }));
}

}  // namespace dunlin::commands
