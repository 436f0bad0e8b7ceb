#include "runtime/topology/pool_keys.hpp"

#include "runtime/topology/file_reader.hpp"

namespace dunlin::topology {

namespace {

constexpr std::size_t pools_max = 3;

pool_settings read_pool(table_reader& from) {
  constexpr std::chrono::milliseconds shortest{1000}, longest = std::chrono::days(365);
  pool_settings to;
  if (!from.text("name", to.name) || !good_name(to.name))
    from.refuse("name", "is missing or invalid", "use lower-case letters, digits and inner dashes");
  std::string kind, mode = "advise";
  from.text("role", kind);
  if (kind == "storage" || kind == "database") {
    to.kind = kind == "storage" ? role::storage : role::database;
    to.shrink_after = std::chrono::days(1);
  } else if (kind != "access") {
    from.refuse("role", "is missing or unknown", R"(give "access", "storage" or "database")");
  }
  from.text("mode", mode);
  to.acts = mode == "act";
  if (!to.acts && mode != "advise") from.refuse("mode", "is unknown", R"(give "advise" or "act")");
  from.number("min", to.min, 0, 1000);
  from.real("grow_above", to.grow_above, 0.01, 1);
  from.real("shrink_below", to.shrink_below, 0, 1);
  if (to.shrink_below >= to.grow_above)
    from.refuse("shrink_below", "is not below grow_above", "lower it");
  from.duration("grow_after", to.grow_after, shortest, longest);
  from.duration("shrink_after", to.shrink_after, shortest, longest);
  from.number("node_rate", to.node_rate, 1, 10'000'000);
  return to;
}

void check_spare(const draft& file, const draft_node& spare, report& mistakes) {
  const auto& node = spare.value;
  const auto& pools = file.value.options.sections.get<pool_list>();
  const auto pool = std::ranges::find(pools, node.pool, &pool_settings::name);
  const auto where = spare.places.at("pool");
  if (pool == pools.end())
    mistakes.add(where, fmt::format("there is no pool {:?}", node.pool),
                 "add a [[pool]] with this name");
  else if (spare.roles_known && node.roles != std::set{pool->kind})
    mistakes.add(where,
                 fmt::format("a node of pool {} has no other role than {}", node.pool,
                             to_string(pool->kind)),
                 "change its roles");
  else if (pool->kind == role::access &&
           (!node.leg || node.s3 || node.nfs || node.gate || node.console || node.seed))
    mistakes.add(where, "an access node of a pool takes clients only from balancers",
                 "give it a leg, and no s3, nfs, gate, console or seed");
}

}  // namespace

void read_pools(file_reader& file) {
  auto& all = file.options().sections.edit<pool_list>();
  file.root.each_table("pool", pools_max, [&](table_reader& from) {
    const auto& one = all.emplace_back(read_pool(from));
    if (std::ranges::count(all, one.name, &pool_settings::name) > 1 ||
        std::ranges::count(all, one.kind, &pool_settings::kind) > 1)
      from.refuse("name", "or its role is that of another pool", "define one pool for each role");
  });
}

void check_pools(const draft& file, report& mistakes) {
  for (const auto& node : file.nodes)
    if (node.places.contains("pool")) check_spare(file, node, mistakes);
}

void describe_pools(const settings& what, std::map<std::string, std::string>& into) {
  for (const auto& one : what.sections.get<pool_list>())
    into["pool." + one.name] = fmt::format(
        "{}, {}, min {}, above {} for {}, below {} for {}, rate {}", to_string(one.kind),
        one.acts ? "act" : "advise", one.min, one.grow_above, show_duration(one.grow_after),
        one.shrink_below, show_duration(one.shrink_after), one.node_rate);
}

}  // namespace dunlin::topology
