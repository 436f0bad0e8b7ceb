#include "apps/dunlin/moves_view.hpp"

#include "apps/backup/progress.hpp"
#include "apps/cluster_view/room_view.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <vector>

namespace dunlin::commands {

namespace {

std::string member_state(const v1::MemberReport& of) {
  if (of.state() == "removed" || of.answers()) return of.state();
  return of.state() + (of.lost() ? ", lost" : ", silent");
}

std::string member_table(const v1::LayoutReport& report) {
  constexpr auto line = "{:<12} {:<18} {:>10} {:>5} {:>10} {:>10} {:>10}\n";
  const auto or_dash = [](std::uint64_t bytes) { return bytes > 0 ? amount(bytes) : "-"; };
  auto text = fmt::format(line, "node", "state", "partitions", "sets", "holds", "to come", "to go");
  for (const auto& one : report.members())
    text += fmt::format(line, one.name(), member_state(one), one.partitions(), one.sets(),
                        or_dash(one.bytes()), or_dash(one.bytes_in()), or_dash(one.bytes_out()));
  return text;
}

std::string missing_copies(const v1::LayoutReport& report) {
  std::string text;
  const auto all = report.bytes_by_copies_size() - 1;
  for (int copies = 0; copies < all; ++copies)
    if (report.bytes_by_copies(copies) > 0)
      text += fmt::format("{} with {} of {} copies reachable\n",
                          amount(report.bytes_by_copies(copies)), copies, all);
  return text;
}

bool is_leaving(const v1::MemberReport& one) {
  return one.state() == "leaving" || one.state() == "draining";
}

}  // namespace

bool is_moving(const v1::LayoutReport& report) {
  return report.sets_to_move() + report.partitions_to_move() > 0 || !report.handover().empty() ||
         std::ranges::any_of(report.members(), is_leaving);
}

std::string progress_line(const v1::LayoutReport& report) {
  std::vector<std::string> parts;
  if (report.sets_to_move() + report.partitions_to_move() > 0)
    parts.push_back(fmt::format(
        "to move: replica sets {}, partitions {}; {}, {} at the configured rate",
        report.sets_to_move(), report.partitions_to_move(), amount(report.bytes_to_move()),
        backup::time_left(std::chrono::seconds(report.seconds()))));
  if (!report.handover().empty()) parts.push_back(report.handover());
  if (parts.empty())
    return is_moving(report) ? "a node is about to finish draining\n" : "nothing moves\n";
  return fmt::format("{}\n", fmt::join(parts, "; "));
}

std::string moves_text(const v1::LayoutReport& report) {
  std::string text;
  for (const auto& one : report.changes())
    text += one + "\n";
  if (!text.empty()) text += "\n";
  text += member_table(report) + "\n" + missing_copies(report) + progress_line(report);
  for (const auto& one : report.troubles())
    text += "trouble: " + one + "\n";
  return text;
}

}  // namespace dunlin::commands
