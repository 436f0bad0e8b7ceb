#include "tests/trials/growth_workload.hpp"

#include "tests/trials/layout_check.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

namespace dunlin::testkit {

using namespace std::chrono_literals;

bool grows(const virtual_cluster& cluster) {
  return cluster.topology().options.object_replicas == 1;
}

std::vector<fault> faults_for(const virtual_cluster& cluster) {
  // An older release refuses to grow. The others destroy or outvote what one node has stored.
  constexpr std::array left_out{fault::old_release,  fault::flip_bits,  fault::flip_metadata,
                                fault::emptied_disk, fault::old_folder, fault::missing_mount,
                                fault::clock_year};
  auto all = all_faults();
  if (grows(cluster))
    std::erase_if(all, [&](fault one) { return std::ranges::count(left_out, one) > 0; });
  return all;
}

void growth_workload::work(std::uint32_t second) {
  constexpr std::uint64_t latest_second = 29;
  if (grows(cluster_) && !has_begun() && second > cluster_.seed() % latest_second) give_order();
}

std::vector<std::string> growth_workload::finish() {
  if (!grows(cluster_)) return {};
  for (auto waited = 0s; !has_begun(); waited += 1s) {
    if (waited >= 60s) return {"the order to grow is not accepted within a minute"};
    give_order();
    cluster_.time().run_for(1s);
  }
  cluster_.time().run_for(3s);
  if (auto wrong = check_layout(cluster_, 240s); !wrong.empty()) return wrong;
  const auto report = cluster_.order(cluster_.nodes().front(), {});
  if (report.fewest_voters() == copies && report.fewest_copies() == copies) return {};
  return {fmt::format("the metadata have {} copies, and the pages {}; {}", report.fewest_voters(),
                      report.fewest_copies(), report.refusal())};
}

void growth_workload::give_order() {
  v1::LayoutOrder what;
  what.set_action(v1::LayoutOrder::GROW);
  what.set_copies(copies);
  const auto nodes = cluster_.nodes();
  cluster_.tell("ORDER grow");
  cluster_.give_order(nodes[orders_++ % nodes.size()], what,
                      [is_accepted = is_accepted_](const v1::LayoutReport& report) {
                        *is_accepted = *is_accepted || report.refusal().empty();
                      });
}

}  // namespace dunlin::testkit
