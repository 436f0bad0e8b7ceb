#include "tests/trials/page_ledger.hpp"

#include "actors/partition/machine/catalog.hpp"
#include "actors/partition/machine/page_run.hpp"
#include "messages/files/protocol.hpp"
#include "messages/page_id.hpp"
#include "messages/set_id.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace dunlin::testkit {

namespace {

void add(page_ledger& ledger, const v1::Layout& layout) {
  for (const auto& run : layout.runs())
    for (std::uint64_t i = 0; i < page_run::pages(run); ++i)
      ledger.named[run.replica_set()].insert(page_at(run.first_page(), i));
}

template <class Record>
void add_all(page_ledger& ledger, kv_store& state, table where) {
  state.scan(where, "", [&](std::string_view, std::string_view value) {
    Record record;
    record.ParseFromArray(value.data(), static_cast<int>(value.size()));
    if constexpr (requires { record.pages(); })
      add(ledger, record.pages());
    else
      add(ledger, record.layout());
    return true;
  });
}

std::shared_ptr<kv_store> any_state(virtual_cluster& cluster, partition_id id) {
  for (const auto& name : cluster.partition_nodes(id))
    if (auto state = cluster.state(name, id)) return state;
  return nullptr;
}

std::vector<std::string> unnamed_in_store(virtual_cluster& cluster, const page_ledger& ledger) {
  // A trial of `store add` that broke off leaves the page with the id zero.
  std::set named{std::string(2 * page_id_bytes, '0')};
  for (const auto& [set, pages] : ledger.named)
    if (classes::is_external(set))
      std::ranges::transform(pages, std::inserter(named, named.end()), page_text);
  std::vector<std::string> left;
  for (const auto& [key, bytes] : cluster.store().objects)
    if (key.find("/pages/") != std::string::npos && !named.contains(key.substr(key.rfind('/') + 1)))
      left.push_back("the store keeps " + key);
  return left;
}

/// Names the tables that have a run which begins with the page, to explain why it stays.
std::string tables_with(virtual_cluster& cluster, const std::string& page) {
  std::string text;
  for (const auto id : cluster.bucket_partitions())
    if (const auto state = any_state(cluster, id))
      for (const auto& spec : machine::catalog())
        state->scan(spec.id, "", [&](std::string_view row, std::string_view value) {
          if (row.find(page) == row.npos && value.find(page) == value.npos) return true;
          text += fmt::format("; in table {} of partition {}", spec.name, id);
          return false;
        });
  return text;
}

}  // namespace

page_ledger read_ledger(virtual_cluster& cluster) {
  page_ledger ledger;
  for (const auto id : cluster.bucket_partitions()) {
    const auto state = any_state(cluster, id);
    if (!state) continue;
    add_all<v1::ObjectRecord>(ledger, *state, table::objects);
    add_all<v1::PartRecord>(ledger, *state, table::parts);
    add_all<v1::ModuleRecord>(ledger, *state, table{files::segment_table});
    state->scan(table::garbage, "",
                [&](std::string_view, std::string_view) { return ++ledger.garbage_rows > 0; });
  }
  return ledger;
}

std::vector<held_page> unnamed_pages(virtual_cluster& cluster, const page_ledger& ledger) {
  std::vector<held_page> unnamed;
  const auto map = cluster.layout();
  for (const auto& record : map.replica_sets()) {
    const auto set = record.id();
    const auto known = ledger.named.find(classes::first_column(set));
    for (const auto& name : cluster.nodes()) {
      const auto pages = cluster.pages(name);
      if (!pages) continue;
      const auto held = pages->list(set, "", 100'000);
      if (!held) continue;
      for (const auto& one : *held)
        if (known == ledger.named.end() || !known->second.contains(one.page))
          unnamed.push_back({one.page, classes::first_column(set), name});
    }
  }
  return unnamed;
}

std::optional<std::string> whose(virtual_cluster& cluster, const held_page& page) {
  const auto pages = cluster.pages(page.node);
  if (!pages) return std::nullopt;
  const auto item = pages->item_of(page.page);
  if (!item && item.error() == ec::damaged) return std::nullopt;
  const auto owner = item ? item->key : std::string(to_string(item.error()));
  return fmt::format("page {} of set {} at {}: {}", page_text(page.page), page.replica_set,
                     page.node, owner);
}

std::vector<std::string> check_collected(virtual_cluster& cluster,
                                         std::chrono::milliseconds limit) {
  for (const auto end = cluster.time().now() + limit;;) {
    const auto ledger = read_ledger(cluster);
    auto left = unnamed_in_store(cluster, ledger);
    if (ledger.garbage_rows > 0)
      left.push_back(fmt::format("{} rows of garbage stay", ledger.garbage_rows));
    const auto is_over = cluster.time().now() >= end;
    for (const auto& page : unnamed_pages(cluster, ledger))
      if (const auto text = whose(cluster, page))
        left.push_back(*text + (is_over && left.size() < 3 ? tables_with(cluster, page.page) : ""));
    if (left.empty() || is_over) return left;
    cluster.time().run_for(std::chrono::seconds(5));
  }
}

}  // namespace dunlin::testkit
