/// VIRTUAL MOUNT: an NFS client of a virtual cluster, over simulated streams.
#pragma once

#include "apps/testkit/virtual_cluster.hpp"
#include "runtime/nfs/callbacks.hpp"
#include "runtime/rpc/channel.hpp"
#include "tests/trials/files/file_checks.hpp"

namespace dunlin::testkit {

/// No answer is a refusal.
coro::async<files::BucketReport> give_bucket_order(virtual_cluster& cluster, const node_id& through,
                                                   const files::BucketOrder& order);
/// Returns the rows of all bucket partitions, as their leaders have them.
partition_rows bucket_rows(virtual_cluster& cluster);
/// Waits in virtual time.
files::BucketReport order_bucket(virtual_cluster& cluster, const node_id& through,
                                 const files::BucketOrder& order);
/// Creates a file bucket that is open to all simulated clients, and returns its id.
std::string create_file_bucket(virtual_cluster& cluster, const std::string& name,
                               bool is_encrypted = false);
/// Sends a PUT, repeats it after a 503, and returns the last status. The workload of look-ups cuts
/// links even while a trial is being prepared, and a write quorum may need every node.
int put_with_retries(virtual_cluster& cluster, const std::string& path, const std::string& query,
                     const std::string& body, const std::vector<http::header>& headers = {});
/// Returns the body of a PutBucketEncryption.
std::string encryption_configuration(const std::string& algorithm = "AES256",
                                     const std::string& kms_key = {});

/// Runs the cluster until the task has ended. Throws if that takes a minute.
template <class T>
T await_in(virtual_cluster& cluster, coro::task<T> work) {
  work.start();
  if (!cluster.time().run_until([&] { return work.done(); }, std::chrono::minutes(1)))
    throw std::runtime_error{"an NFS call has no answer after a minute"};
  return work.take();
}

struct virtual_mount {
  /// The client tries the `nfs` addresses of the cluster in turn, beginning with this one.
  virtual_mount(virtual_cluster& cluster, const std::string& name, std::size_t first_address = 0);

  /// Makes the next mount ask for a back channel, which the result serves.
  nfs::callback_service& take_callbacks();

  std::shared_ptr<rpc::channel> channel;
  nfs::client client;
};

}  // namespace dunlin::testkit
