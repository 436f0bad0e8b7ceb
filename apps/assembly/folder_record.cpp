#include "apps/assembly/folder_record.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace dunlin::assembly {

static constexpr int folder_runs_max = 128;

std::string owner_of(const v1::FolderRecord& folder) {
  auto text = fmt::format("node {} of cluster '{}'", folder.node(), folder.cluster());
  if (folder.founding() != 0) text += fmt::format(" (founding {:016x})", folder.founding());
  return text;
}

bool is_behind(const v1::FolderRecord& folder, const v1::FolderProgress& seen) {
  if (seen.incarnation() == 0 || !folder.has_since() || seen.incarnation() < folder.since())
    return false;
  return std::ranges::none_of(folder.runs(), [&](const v1::FolderProgress& own) {
    return own.run() == seen.run() && own.count() >= seen.count();
  });
}

void add_run(v1::FolderRecord& folder, std::uint64_t incarnation, std::uint64_t run) {
  if (!folder.has_since()) folder.set_since(incarnation);
  auto& added = *folder.add_runs();
  added.set_incarnation(incarnation);
  added.set_run(run);
  if (folder.runs_size() <= folder_runs_max) return;
  folder.set_since(folder.runs(0).incarnation() + 1);
  folder.mutable_runs()->DeleteSubrange(0, 1);
}

v1::FolderProgress progress_of(const v1::FolderRecord& folder) {
  return folder.runs().empty() ? v1::FolderProgress{} : *folder.runs().rbegin();
}

v1::FolderRecord summary_of(v1::FolderRecord folder) {
  folder.clear_peers();
  folder.mutable_runs()->DeleteSubrange(0, std::max(folder.runs_size() - 1, 0));
  return folder;
}

}  // namespace dunlin::assembly
