#include "runtime/topology/cluster_keys.hpp"

#include "runtime/topology/file_reader.hpp"
#include "runtime/topology/healing.hpp"
#include "runtime/topology/node_keys.hpp"

namespace dunlin::topology {

static constexpr std::size_t nodes_max = 1024;

void read_cluster_section(file_reader& file) {
  auto from = file.section("cluster");
  auto& to = file.options();
  if (from.text("name", to.name)) {
    if (!good_name(to.name))
      from.refuse("name", fmt::format("'{}' is not a valid name", to.name),
                  "use at most 63 lower-case letters, digits and inner dashes");
  } else if (!from.has("name") && !file.into.torn) {
    file.mistakes.add(file.root.has("cluster") ? file.root.where("cluster") : place{1, 1},
                      "missing key 'cluster.name'", "add name = \"laptop\" under [cluster]");
  }
  auto folder = fmt::format(".dunlin/{}", to.name);
  if (from.text("folder", folder) && folder.empty())
    from.refuse("folder", "is empty", "name a folder, absolute or relative to this file");
  to.folder = absolute_path(file.folder, folder);
  file.note(from, "cluster", "plain_transport", from.flag("plain_transport", to.plain_transport));
  from.flag("allow_wildcard", file.into.allow_wildcard);
  if (auto span = recommended_healing.lost_after;
      from.duration("lost_after", span, std::chrono::milliseconds{0}, std::chrono::hours(24 * 365)))
    to.sections.edit<healing_keys>().lost_after = span;
  from.finish();
}

void read_discovery_section(file_reader& file) {
  auto from = file.section("discovery");
  from.flag("join", file.options().joins_by_seed);
  from.finish();
}

void read_region_section(file_reader& file) {
  auto from = file.section("region");
  auto& to = file.options().among_regions;
  if (std::string how; from.text("redirect", how)) {
    to.forwards_at_once = how == "proxy";
    if (how != "proxy" && how != "permanent")
      from.refuse("redirect", fmt::format("'{}' is not a redirect mode", how),
                  "give \"permanent\" or \"proxy\"");
  }
  from.size("replication_per_second", to.replication_per_second, 64U << 10U,
            std::uint64_t(1) << 40U);
  from.duration("offline_max", to.offline_max, std::chrono::milliseconds{0},
                std::chrono::hours(24 * 365));
  if (from.text("endpoint", to.endpoint) && !parse_url(to.endpoint))
    from.refuse("endpoint", fmt::format("'{}' is not an S3 URL", to.endpoint),
                "give for example \"https://s3.eu.example.org\"");
  from.finish();
}

void read_nodes(file_reader& file) {
  const auto* value = file.root.take("node", toml::node_type::array, "[[node]] once for each node");
  const auto* list = value ? value->as_array() : nullptr;
  if (!list) {
    if (!file.root.has("node") && !file.into.torn)
      file.mistakes.add({1, 1}, "the file names no node", "add a [[node]] for each node");
    return;
  }
  if (list->size() > nodes_max)
    return file.mistakes.add(at((*list)[nodes_max].source()), "too many nodes",
                             fmt::format("a cluster has at most {}", nodes_max));
  for (const auto& entry : *list) {
    if (const auto* table = entry.as_table())
      read_node(*table, file.into, file.mistakes);
    else
      file.mistakes.add(at(entry.source()), "a node is a table", "write [[node]]");
  }
}

}  // namespace dunlin::topology
