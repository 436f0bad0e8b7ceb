/// JANITOR: ends the leases of silent NFS clients, drops what they held, and finishes the work
/// that access nodes have left (F12). It counts its own rounds instead of reading a clock, so
/// neither a wrong clock nor an outage shortens a lease.
#pragma once

#include "actors/file_manager/chain_watch.hpp"
#include "actors/file_manager/recall_watch.hpp"

#include <chrono>
#include <map>
#include <set>

namespace dunlin::files {

class janitor {
public:
  using time = std::chrono::milliseconds;

  /// The caller pauses for at least `interval` between two rounds.
  janitor(time interval, metrics& counts, lease_options options = {});

  task<void> run_round(cluster_client& cluster, jobs::progress& run);
  /// Returns the file buckets of the last round.
  const std::vector<v1::BucketRecord>& buckets() const { return buckets_; }

  chain_watch chains;  ///< has shorter rounds of its own

private:
  struct silence {
    std::uint64_t renewed_tick = 0;
    time lasted{};
  };
  /// For how long each client of a bucket is known to be gone.
  using absences = std::map<std::uint64_t, time>;

  task<void> expire_clients(cluster_client& cluster);
  /// Returns whether the client stays, although its lease has run out.
  task<bool> spare(cluster_client& cluster, const Client& client, time silent_for);
  task<void> expire_surplus(cluster_client& cluster);
  task<void> expire_keepers(cluster_client& cluster, const std::string& bucket_id);
  void show_spared();
  task<void> clean_bucket(cluster_client& cluster, const v1::BucketRecord& bucket,
                          std::map<std::string, absences>& seen, jobs::progress& run);
  /// Also counts the bucket's delegations, and names the silent clients that have state in it.
  task<absences> evict_holders(cluster_client& cluster, const std::string& bucket_id,
                               std::uint64_t& delegations, std::set<std::uint64_t>& silent);

  time interval_;
  metrics& counts_;
  lease_options options_;
  recall_watch recalls_;
  std::map<std::uint64_t, silence> clients_;
  std::map<std::uint64_t, Client> spared_;
  std::map<std::string, absences> absences_;
  /// By bucket, the silent clients for which its watches have been reset.
  std::map<std::string, std::set<std::uint64_t>> silent_holders_;
  std::vector<v1::BucketRecord> buckets_;
};

}  // namespace dunlin::files
