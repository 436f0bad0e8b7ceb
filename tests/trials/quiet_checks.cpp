#include "tests/trials/quiet_checks.hpp"

#include "messages/classes/classes.hpp"
#include "messages/files/protocol.hpp"
#include "messages/page_id.hpp"
#include "runtime/disk/crc32c.hpp"
#include "tests/trials/class_checks.hpp"
#include "tests/trials/state_checks.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace dunlin::testkit {

namespace {

using rows = std::map<std::string, std::string>;

rows rows_in(kv_store& store, table where) {
  rows all;
  store.scan(where, "", [&](std::string_view key, std::string_view value) {
    all.emplace(key, value);
    return true;
  });
  return all;
}

/// A partition's members that run, with what they have applied.
std::map<node_id, std::uint64_t> applied(virtual_cluster& cluster, partition_id partition) {
  std::map<node_id, std::uint64_t> all;
  for (const auto& name : cluster.partition_nodes(partition)) {
    const auto status = cluster.status(name);
    for (const auto& replica : status.replicas())
      if (replica.partition() == partition) all[name] = replica.applied();
  }
  return all;
}

bool agree(const std::map<node_id, std::uint64_t>& indexes) {
  return std::all_of(indexes.begin(), indexes.end(),
                     [&](const auto& one) { return one.second == indexes.begin()->second; });
}

std::string difference(const rows& a, const rows& b) {
  std::size_t only_a = 0, only_b = 0, unequal = 0;
  for (const auto& [key, value] : a) {
    const auto found = b.find(key);
    if (found == b.end())
      ++only_a;
    else if (found->second != value)
      ++unequal;
  }
  for (const auto& [key, value] : b)
    only_b += a.contains(key) ? 0 : 1;
  return fmt::format("{} rows only here, {} only there, {} unequal", only_a, only_b, unequal);
}

void compare(virtual_cluster& cluster, partition_id partition, const node_id& a, const node_id& b,
             std::vector<std::string>& wrong) {
  const auto one = cluster.state(a, partition), other = cluster.state(b, partition);
  if (!one || !other) return wrong.push_back(fmt::format("no state of partition {}", partition));
  for (int number = 0; number < tables_max; ++number) {
    const auto where = static_cast<table>(number);
    if (where == table::bodies) continue;  // may be damaged until they are read: check_body()
    const auto here = rows_in(*one, where), there = rows_in(*other, where);
    if (here != there)
      wrong.push_back(fmt::format("partition {}, table {}, {} and {}: {}", partition, number, a, b,
                                  difference(here, there)));
  }
}

std::string strays_of(virtual_cluster& cluster, const std::string& page,
                      const std::vector<node_id>& of_set) {
  std::string text;
  for (const auto& name : cluster.nodes())
    if (const auto pages = cluster.pages(name);
        std::ranges::count(of_set, name) == 0 && pages && pages->read(page, 0, 0))
      text += "; also at " + name;
  return text;
}

void check_run(virtual_cluster& cluster, const v1::PageRun& run, std::size_t quorum,
               std::vector<std::string>& wrong) {
  const auto nodes = cluster.replica_set_nodes(run.replica_set());
  const auto count = (run.length() + run.page_bytes() - 1) / run.page_bytes();
  for (std::uint64_t i = 0; i < count; ++i) {
    const auto page = page_at(run.first_page(), i);
    std::string whole;
    std::size_t found = 0;
    for (const auto& name : nodes)
      if (const auto pages = cluster.pages(name); pages && pages->read(page, 0, 0)) {
        whole += " " + name;
        ++found;
      }
    if (found < quorum)
      wrong.push_back(fmt::format("page {} of set {} is only at{}, of {}{}", page_text(page),
                                  run.replica_set(), whole.empty() ? " no node" : whole,
                                  fmt::join(nodes, " "), strays_of(cluster, page, nodes)));
  }
}

/// With one parity fragment, damage that no read has met yet takes the only spare.
void check_class_run(virtual_cluster& cluster, const v1::ClusterMap& map, const v1::PageRun& run,
                     bool may_be_damaged, std::vector<std::string>& wrong) {
  const auto spare =
      may_be_damaged && classes::shape_of(map, run.replica_set()).tolerates() == 1 ? 0 : 1;
  for (std::uint64_t i = 0; i * run.page_bytes() < run.length(); ++i)
    if (auto text =
            check_class_page(cluster, map, run.replica_set(), page_at(run.first_page(), i), spare);
        !text.empty())
      wrong.push_back(std::move(text));
}

void check_body(virtual_cluster& cluster, partition_id partition, const std::string& row,
                const v1::ObjectRecord& object, std::size_t quorum,
                std::vector<std::string>& wrong) {
  const auto nodes = cluster.partition_nodes(partition);
  const auto whole = std::ranges::count_if(nodes, [&](const node_id& name) {
    const auto state = cluster.state(name, partition);
    const auto bytes = state ? state->get(table::bodies, row) : std::nullopt;
    return bytes && crc32c(*bytes) == object.body().crc32c();
  });
  if (static_cast<std::size_t>(whole) < std::min(quorum, nodes.size() - 1))
    wrong.push_back(fmt::format("the body of tick {} of partition {} is whole at {} nodes only",
                                object.tick(), partition, whole));
}

}  // namespace

std::vector<std::string> check_states(virtual_cluster& cluster, std::chrono::seconds limit) {
  std::vector<std::string> wrong;
  const auto end = cluster.time().now() + limit;
  for (const auto id : cluster.partitions()) {
    auto indexes = applied(cluster, id);
    while (!agree(indexes) && cluster.time().now() < end) {
      cluster.time().run_for(std::chrono::milliseconds(100));
      indexes = applied(cluster, id);
    }
    if (cluster.partition_nodes(id).empty()) continue;  // merged meanwhile
    if (!agree(indexes) || indexes.empty()) {
      wrong.push_back(fmt::format("partition {}: its replicas do not catch up", id));
      continue;
    }
    for (const auto& [name, index] : indexes)
      if (name != indexes.begin()->first) compare(cluster, id, indexes.begin()->first, name, wrong);
  }
  return wrong;
}

std::vector<std::string> check_pages(virtual_cluster& cluster, std::size_t quorum,
                                     bool may_be_damaged) {
  const auto map = cluster.layout();
  std::vector<std::string> wrong;
  for (const auto id : cluster.bucket_partitions()) {
    const auto state = cluster.state(cluster.partition_nodes(id).front(), id);
    if (!state) return {"no state of partition " + std::to_string(id)};
    const auto check = [&](const v1::Layout& layout) {
      for (const auto& run : layout.runs())
        if (classes::class_of(run.replica_set()) == 0)
          check_run(cluster, run, quorum, wrong);
        else
          check_class_run(cluster, map, run, may_be_damaged, wrong);
    };
    const auto served = served_rows(*state);
    for (const auto& [key, value] : served.of(table::objects)) {
      v1::ObjectRecord object;
      object.ParseFromString(value);
      check(object.layout());
      if (object.has_body()) check_body(cluster, id, key, object, quorum, wrong);
    }
    for (const auto& [key, value] : served.of(table::parts)) {
      v1::PartRecord part;
      part.ParseFromString(value);
      check(part.layout());
    }
    for (const auto& [key, value] : served.of(table{files::segment_table}))
      if (v1::ModuleRecord segment; segment.ParseFromString(value)) check(segment.pages());
  }
  return wrong;
}

}  // namespace dunlin::testkit
