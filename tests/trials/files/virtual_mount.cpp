#include "tests/trials/files/virtual_mount.hpp"

#include "messages/files/manager.hpp"
#include "runtime/ask.hpp"
#include "runtime/simulation/sim_stream.hpp"

#include <caf/event_based_actor.hpp>

namespace dunlin::testkit {

using namespace std::chrono_literals;

static std::shared_ptr<rpc::channel> open_channel(virtual_cluster& cluster, const std::string& name,
                                                  std::size_t first) {
  std::vector<sockets::endpoint> all;
  for (const auto& node : cluster.topology().nodes)
    if (node.nfs) all.push_back({node.nfs->host, node.nfs->port});
  std::rotate(all.begin(), all.begin() + static_cast<std::ptrdiff_t>(first % all.size()),
              all.end());
  auto& streams = cluster.network().streams();
  const auto executor = streams.executor(name);
  return std::make_shared<rpc::channel>(streams.port(name), executor, all, [&streams, executor] {
    return streams.sleep(executor, 200ms);
  });
}

virtual_mount::virtual_mount(virtual_cluster& cluster, const std::string& name,
                             std::size_t first_address)
    : channel(open_channel(cluster, name, first_address)),
      client(std::bind_front(&rpc::channel::send, channel), name) {}

files::BucketReport order_bucket(virtual_cluster& cluster, const node_id& through,
                                 const files::BucketOrder& order) {
  const auto heard = std::make_shared<std::optional<files::BucketReport>>();
  const auto manager = cluster.roles(through).find<files::manager_actor>("file manager");
  cluster.time().system().spawn([=](caf::event_based_actor* self) {
    dunlin::ask(
        self, manager, 50s, order, [heard](const files::BucketReport& report) { *heard = report; },
        [heard](const caf::error&) { heard->emplace().set_refusal("no answer"); });
  });
  cluster.time().run_until([&] { return heard->has_value(); }, 60s);
  return heard->value();
}

std::string create_file_bucket(virtual_cluster& cluster, const std::string& name) {
  files::BucketOrder order;
  order.set_action(files::BucketOrder::CREATE);
  order.set_bucket(name);
  order.mutable_files()->add_clients("10.0.0.0/8");
  const auto through = cluster.access_nodes().front();
  auto report = order_bucket(cluster, through, order);
  for (int attempt = 0; report.for_now() && attempt < 100; ++attempt) {
    cluster.time().run_for(200ms);
    report = order_bucket(cluster, through, order);
  }
  if (!report.refusal().empty()) throw std::runtime_error{report.refusal()};
  v1::BucketRecord made;
  made.ParseFromString(cluster.state(cluster.leader_of(0), 0)->get(table::buckets, name).value());
  return made.id();
}

}  // namespace dunlin::testkit
