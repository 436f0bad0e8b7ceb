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

nfs::callback_service& virtual_mount::take_callbacks() {
  const auto service = std::make_shared<nfs::callback_service>();
  channel->on_call = std::bind_front(&nfs::callback_service::answer, service);
  client.takes_callbacks = true;
  return *service;
}

coro::async<files::BucketReport> give_bucket_order(virtual_cluster& cluster, const node_id& through,
                                                   const files::BucketOrder& order) {
  return coro::async<files::BucketReport>{[&cluster, through, order](auto done) {
    const auto manager = cluster.roles(through).find<files::manager_actor>("file manager");
    const auto tell = [&cluster, done](const files::BucketReport& report) {
      cluster.time().events().after(0s, [done, report] { done(report); });
    };
    files::BucketReport silence;
    silence.set_refusal("no answer");
    cluster.time().system().spawn([=](caf::event_based_actor* self) {
      dunlin::ask(self, manager, 50s, order, tell,
                  [tell, silence](const caf::error&) { tell(silence); });
    });
  }};
}

static coro::task<files::BucketReport> report_of(coro::async<files::BucketReport> ordering) {
  auto report = co_await ordering;
  co_return report;
}

files::BucketReport order_bucket(virtual_cluster& cluster, const node_id& through,
                                 const files::BucketOrder& order) {
  return await_in(cluster, report_of(give_bucket_order(cluster, through, order)));
}

partition_rows bucket_rows(virtual_cluster& cluster) {
  partition_rows all;
  for (const auto id : cluster.bucket_partitions())
    if (const auto leader = cluster.leader_of(id); !leader.empty())
      join_rows(all, served_rows(*cluster.state(leader, id)));
  return all;
}

std::string encryption_configuration(const std::string& algorithm, const std::string& kms_key) {
  return "<ServerSideEncryptionConfiguration><Rule><ApplyServerSideEncryptionByDefault>"
         "<SSEAlgorithm>" +
         algorithm + "</SSEAlgorithm>" +
         (kms_key.empty() ? "" : "<KMSMasterKeyID>" + kms_key + "</KMSMasterKeyID>") +
         "</ApplyServerSideEncryptionByDefault></Rule></ServerSideEncryptionConfiguration>";
}

int put_with_retries(virtual_cluster& cluster, const std::string& path, const std::string& query,
                     const std::string& body, const std::vector<http::header>& headers) {
  auto status = 503;
  for (int attempt = 0; status == 503 && attempt < 3; ++attempt)
    status = cluster.call(cluster.access_nodes().front(), "PUT", path, query, body, headers).status;
  return status;
}

std::string create_file_bucket(virtual_cluster& cluster, const std::string& name,
                               bool is_encrypted) {
  files::BucketOrder order;
  order.set_action(files::BucketOrder::CREATE);
  order.set_bucket(name);
  order.mutable_files()->add_clients("10.0.0.0/8");
  order.mutable_files()->mutable_uploads()->set_like_directory(true);
  if (is_encrypted) order.set_encryption("AES256");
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
