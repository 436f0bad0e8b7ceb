#include "apps/dunlin/sealing_view.hpp"

#include <fmt/chrono.h>
#include <fmt/ranges.h>

namespace dunlin::commands {

static std::string sealing_key_text(const sealing::SealingReport::Key& key) {
  const auto* state = key.seals()           ? "seals new data"
                      : key.can_retire()    ? "is not needed by the cluster, and can be retired"
                      : !key.uses().empty() ? "is still needed by"
                                            : "may still be needed";
  auto text = fmt::format("key {} {}\n", key.name(), state);
  for (const auto& use : key.uses()) {
    text += fmt::format("  {} {}", use.count(), use.what());
    if (use.until_ms() > 0)
      text += fmt::format(", until {:%Y-%m-%dT%H:%M:%SZ}", fmt::gmtime(use.until_ms() / 1000 + 1));
    text += '\n';
  }
  if (!key.lacking_nodes().empty())
    text += fmt::format("  not loaded by {}\n", fmt::join(key.lacking_nodes(), ", "));
  return text;
}

std::string sealing_text(const sealing::SealingReport& report) {
  std::string text;
  if (report.rewrapped() > 0) text += fmt::format("rewrapped {} rows\n", report.rewrapped());
  for (const auto& key : report.keys())
    text += sealing_key_text(key);
  if (report.scanned_partitions() > 0)
    text += fmt::format("checked {} nodes, and read {} partitions with their history\n",
                        report.nodes_size(), report.scanned_partitions());
  text += fmt::format("secret keys: {} sealed, {} in plain text\n", report.sealed_secrets(),
                      report.plain_secrets());
  if (!report.obstacle().empty()) text += "waiting, because " + report.obstacle() + '\n';
  if (report.lost_secrets() == 0) return text;
  text += fmt::format(
      "{} access keys do not work, because no node has their sealing key. Put that key back into "
      "the file sealing-keys, or delete them and create new ones:\n",
      report.lost_secrets());
  for (const auto& line : report.lost_access_keys())
    text += "  " + line + '\n';
  return text;
}

}  // namespace dunlin::commands
