#include "tests/trials/classes/class_workload.hpp"

#include <fmt/format.h>

#include "tests/trials/class_checks.hpp"

namespace dunlin::testkit {

using namespace std::chrono_literals;

static constexpr std::array moved_buckets{"mix", "work", "kept", "files"};

class_workload::class_workload(virtual_cluster& cluster)
    : cluster_(cluster), random_((cluster.seed() * 7907) + 3) {
  constexpr std::array codes{"data: 2 parity: 1", "data: 2 parity: 2", "data: 3 parity: 2"};
  const auto fitting =
      std::min(codes.size(), cluster.topology().nodes_with(topology::role::storage).size() - 2);
  // All nodes have the label, so a pin splits partitions, but forbids no change of nodes.
  const auto pins = cluster.shape().reshaped && cluster.seed() % 2 == 0;
  additions_ = {adding_class("coded", codes.at(std::min(random_() % 4, fitting - 1))),
                adding_store("far"),
                adding_class("thrice", pins ? "copies: 3 labels: 'any'" : "copies: 3")};
}

classes::ClassOrder class_workload::any_move(const std::string& bucket) {
  constexpr std::array names{"coded", "coded", "coded", "far", "far", "thrice", "base"};
  auto order = moving_to(bucket, names.at(random_() % names.size()));
  order.mutable_policy()->set_page_bytes(random_() % 2 == 0 ? 0 : 64U << 10U);
  order.mutable_policy()->set_spills(random_() % 2 == 0);
  order.mutable_policy()->set_read_goal_ms(order.policy().spills() ? 20 : 0);
  order.mutable_policy()->set_write_goal_ms(order.policy().page_bytes() > 0 ? 50 : 0);
  // The checks of other seeds expect partitions to stay where they are.
  if (cluster_.shape().reshaped)
    order.mutable_policy()->set_metadata_copies(random_() % 5 == 0 ? 5 : 0);
  return order;
}

void class_workload::add_all() {
  for (const auto& order : std::exchange(additions_, {}))
    if (const auto why = order_class(cluster_, order).refusal();
        !why.empty() && why.find("storage nodes") == std::string::npos)
      mistakes_.push_back(why);
}

void class_workload::begin() {
  if (random_() % 4 == 0) {
    next_order_ = cluster_.time().now() + 30s;
    return;
  }
  add_all();
  for (const auto* bucket : moved_buckets)
    order_class(cluster_, any_move(bucket));
}

void class_workload::work() {
  std::ranges::move(check_domains(cluster_.layout()), std::back_inserter(mistakes_));
  if (random_() % 4 == 0) stop();
  if (random_() % 60 == 0)
    cluster_.store().trouble = static_cast<virtual_store::fault>(1 + (random_() % 3));
  if (cluster_.time().now() < next_order_ || std::exchange(is_asking_, true)) return;
  const auto order = additions_.empty()
                         ? any_move(moved_buckets.at(random_() % moved_buckets.size()))
                         : additions_.front();
  give_class_order(cluster_, cluster_.any_access_node(random_), order,
                   [this](const classes::ClassReport& report) {
                     is_asking_ = false;
                     if (!report.refusal().empty()) return;
                     if (additions_.empty())
                       next_order_ =
                           cluster_.time().now() + std::chrono::milliseconds(random_() % 10'000);
                     else
                       additions_.pop_front();
                   });
}

std::vector<std::string> class_workload::finish() {
  cluster_.time().run_until([this] { return !is_asking_; }, 60s);
  add_all();
  // Each order starts a new walk, which some seeds would otherwise begin only in an hour.
  for (const auto* bucket : moved_buckets) {
    auto order = class_order(classes::ClassOrder::SET, bucket);

    order.mutable_policy()->set_metadata_copies(0);
    if (!order_class(cluster_, order).refusal().empty()) continue;
    const auto is_moving = [&] {
      return bytes_to_recode(cluster_, bucket) > 0 ||
             order_class(cluster_, class_order(classes::ClassOrder::SHOW, bucket)).pinning() ==
                 classes::ClassReport::MOVING;
    };
    for (const auto end = cluster_.time().now() + 120s; is_moving(); cluster_.time().run_for(1s))
      if (cluster_.time().now() >= end) return {fmt::format("{} does not reach its class", bucket)};
  }
  return mistakes_;
}

}  // namespace dunlin::testkit
