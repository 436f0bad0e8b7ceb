#include "tests/trials/class_checks.hpp"

#include <fmt/ranges.h>

#include "messages/page_id.hpp"
#include "runtime/coding/stripe_fetch.hpp"
#include "runtime/extents/page_store.hpp"

namespace dunlin::testkit {

static bool encodes_to(const coding::code& code, const coding::fragment_map& held) {
  std::string stripe;
  for (std::size_t column = 0; column < code.data; ++column) {
    const auto one = held.contains(column) ? held.at(column) : code.rebuild(column, held);
    if (!one) return false;
    stripe.append(*one, 0, one->size() - code.trailer_bytes());
  }
  const auto right = code.encode(stripe);
  return std::ranges::all_of(held,
                             [&](const auto& one) { return *one.second == *right[one.first]; });
}

std::string check_class_page(virtual_cluster& cluster, const v1::ClusterMap& map, std::uint32_t set,
                             const std::string& page, std::size_t spare) {
  const auto name = fmt::format("page {} of set {}", page_text(page), set);
  if (classes::is_external(set)) {
    const auto folder = classes::find_class(map, classes::class_of(set))->store().folder();
    return cluster.store().objects.contains("prefix/" + folder + "/pages/" + page_text(page))
               ? ""
               : name + " is not in its store";
  }
  const auto nodes = classes::nodes_of(map, set);
  coding::fragment_map held;
  std::string lacking;
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    const auto pages = cluster.pages(nodes[i]);
    const auto read = pages ? pages->read(page, 0, 0) : ec::closed;
    if (read && (!classes::is_coded(set) || read->replica_set == set + i))
      held[i] = read->bytes;
    else
      lacking +=
          fmt::format(" {} ({})", nodes[i], read ? "another column" : to_string(read.error()));
  }
  const auto shape = classes::shape_of(map, set);
  if (held.size() < std::min<std::size_t>(shape.needed + spare, shape.width))
    return fmt::format("{} on {} is missing at{}", name, fmt::join(nodes, " "), lacking);
  return !classes::is_coded(set) || encodes_to(coding::code_of_set(map, set), held)
             ? ""
             : name + " has a wrong fragment";
}

std::vector<std::string> check_class_pages(virtual_cluster& cluster, std::size_t spare) {
  const auto map = cluster.layout();
  std::vector<std::string> wrong;
  for (const auto& [set, pages] : read_ledger(cluster).named)
    for (const auto& page : pages)
      if (auto text =
              classes::class_of(set) == 0 ? "" : check_class_page(cluster, map, set, page, spare);
          !text.empty())
        wrong.push_back(std::move(text));
  return wrong;
}

std::vector<std::string> check_domains(const v1::ClusterMap& map) {
  std::vector<std::string> wrong;
  for (const auto& set : map.replica_sets()) {
    const auto* of = classes::find_class(map, classes::class_of(set.id()));
    if (!of || classes::column_of(set.id()) != 0) continue;
    std::map<std::string, std::uint32_t> counts;
    const auto nodes = classes::nodes_of(map, set.id());
    for (const auto& name : nodes)
      if (const auto& node = *maps::find_member(map, name);
          ++counts[classes::domain_of(*of, node)] > classes::shape_of(map, set.id()).per_domain ||
          !classes::has_labels(*of, node) || std::ranges::count(nodes, name) > 1)
        wrong.push_back(fmt::format("at epoch {} set {} lies on {}", map.epoch(), set.id(),
                                    fmt::join(nodes, " ")));
  }
  return wrong;
}

}  // namespace dunlin::testkit
