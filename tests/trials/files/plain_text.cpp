#include "tests/trials/files/plain_text.hpp"

#include "apps/testkit/virtual_cluster.hpp"
#include "tests/trials/state_checks.hpp"

#include <fmt/format.h>

namespace dunlin::testkit {

static void search_replica(kv_store& state, const std::string& whose,
                           std::vector<std::string>& found) try {
  const auto rows = rows_of(state);
  const auto has_mark = [](const auto& row) {
    return row.second.find(plain_mark) != std::string::npos;
  };
  for (const auto& [where, all] : rows.tables)
    if (std::ranges::any_of(all, has_mark))
      found.push_back(fmt::format("table {} of {} has plain text", static_cast<int>(where), whose));
} catch (const store_error&) {
  return;  // The files of a replica that cannot be read have been searched as bytes.
}

std::vector<std::string> find_plain_text(virtual_cluster& cluster, const std::string& region) {
  std::vector<std::string> found;
  for (const auto& name : region.empty() ? cluster.nodes() : cluster.nodes_of(region)) {
    for (const auto& path : cluster.disk(name).files_with(plain_mark))
      found.push_back(fmt::format("the file {} of {} has plain text", path, name));
    for (const auto partition : cluster.partitions())
      if (const auto state = cluster.disk_may_fail(name) ? nullptr : cluster.state(name, partition))
        search_replica(*state, fmt::format("partition {} on {}", partition, name), found);
  }
  for (const auto& [key, bytes] : cluster.store().objects)
    if (bytes.find(plain_mark) != std::string::npos)
      found.push_back(fmt::format("the external object {} has plain text", key));
  return found;
}

}  // namespace dunlin::testkit
