#include "tests/trials/classes/class_orders.hpp"

#include <google/protobuf/text_format.h>

#include <caf/event_based_actor.hpp>

#include "runtime/ask.hpp"

namespace dunlin::testkit {

using namespace std::chrono_literals;
using classes::ClassOrder;
using classes::ClassReport;

static void merge_text(const std::string& text, google::protobuf::Message* into) {
  if (!google::protobuf::TextFormat::MergeFromString(text, into)) throw std::invalid_argument(text);
}

ClassOrder class_order(ClassOrder::Action action, const std::string& name) {
  ClassOrder order;
  order.set_action(action);
  order.set_name(name);
  order.set_bucket(name);
  return order;
}

ClassOrder adding_class(const std::string& name, const std::string& definition) {
  auto order = class_order(ClassOrder::ADD, name);
  merge_text("sets: 2 " + definition, order.mutable_definition());
  return order;
}

ClassOrder adding_store(const std::string& name) {
  auto order =
      adding_class(name, "store {url: 'https://store.invalid/bucket/prefix' access_key: 'key'}");
  order.set_secret_key("store-secret");
  return order;
}

ClassOrder moving_to(const std::string& bucket, const std::string& class_name,
                     const std::string& more) {
  auto order = class_order(ClassOrder::SET, bucket);
  merge_text("tiers {storage_class: 'STANDARD' class_name: '" + class_name + "'} " + more,
             order.mutable_policy());
  return order;
}

void give_class_order(virtual_cluster& cluster, const node_id& through, const ClassOrder& order,
                      const std::function<void(const ClassReport&)>& done) {
  const auto manager = cluster.runs(through)
                           ? cluster.roles(through).find<classes::manager_actor>("class manager")
                           : classes::manager_actor();
  ClassReport silence;
  silence.set_refusal("no answer");
  silence.set_for_now(true);
  cluster.time().system().spawn([=](caf::event_based_actor* self) {
    dunlin::ask(
        self, manager, 50s, order, [done](const ClassReport& report) { done(report); },
        [done, silence](const caf::error&) { done(silence); });
  });
}

ClassReport order_class(virtual_cluster& cluster, const ClassOrder& order) {
  for (const auto end = cluster.time().now() + 20s;; cluster.time().run_for(250ms)) {
    std::optional<ClassReport> heard;
    give_class_order(cluster, cluster.access_nodes().front(), order,
                     [&](const ClassReport& report) { heard = report; });
    cluster.time().run_until([&] { return heard.has_value(); }, 60s);
    if (!heard.value().for_now() || cluster.time().now() >= end) return *heard;
  }
}

std::uint64_t bytes_to_recode(virtual_cluster& cluster, const std::string& bucket) {
  const auto report = order_class(cluster, class_order(ClassOrder::SHOW, bucket));
  std::uint64_t sum = report.refusal().empty() ? 0 : 1;
  for (const auto& one : report.shares())
    sum += one.pending_bytes();
  return sum;
}

}  // namespace dunlin::testkit
