/// DESTINATION: the cluster that an import writes to. Thread safe.
#pragma once

#include "apps/backup/calls.hpp"
#include "apps/importing/key_plan.hpp"

#include <condition_variable>
#include <deque>
#include <map>
#include <mutex>
#include <semaphore>

namespace dunlin::importing {

using backup::status;

/// Requests that the root user of the destination's account makes. They throw `obstacle` if they
/// are refused.
class account {
public:
  using fields = std::map<std::string, std::string>;
  virtual ~account() = default;

  /// Returns the elements called `element` from all pages of the answer.
  virtual std::vector<fields> iam(const std::string& action, const fields& parameters,
                                  const std::string& element) = 0;
  /// An empty `setting` creates the bucket.
  virtual void put(const std::string& bucket, const std::string& setting,
                   const std::string& document) = 0;
  virtual void remove(const std::string& bucket, const std::string& setting) = 0;
};

/// Calls the porters for many threads, over few connections.
class destination {
public:
  explicit destination(backup::surroundings& around) : in{around} {}

  backup::surroundings& in;

  v1::PorterAnswer call(const v1::PorterCall& what);
  v1::QueryReply ask(const v1::Route& to, v1::PartitionQuery what);
  /// Commands that wait at the same time travel in one call. A command may be applied twice.
  v1::CommandReply execute(const v1::Route& to, v1::Command what);

  /// Returns nothing if there is no bucket of that name.
  std::optional<v1::BucketRecord> find_bucket(const std::string& name);
  std::vector<v1::BucketRecord> list_buckets();
  std::vector<version> versions_of(const std::string& bucket_id, const std::string& key);
  v1::ObjectRecord record_of(const std::string& bucket_id, const std::string& key,
                             const version& which);
  /// Drops the parts that interrupted passes have left of versions which the source no longer has.
  void abort_import_uploads(const std::string& bucket_id);

private:
  struct waiting_command;
  void send_waiting(std::unique_lock<std::mutex>& held);

  /// A node's admin port takes 64 connections, and operators need some of them.
  static constexpr std::ptrdiff_t connections_max = 24;
  std::counting_semaphore<connections_max> connections_{connections_max};
  std::mutex guard_;
  std::deque<waiting_command*> waiting_;
  int batches_ = 0;
};

/// Reads the versions of a bucket of the cluster, key by key, one page at a time.
class cluster_listing {
public:
  cluster_listing(destination& from, const std::string& bucket_id, const std::string& prefix = {});

  /// Returns null at the end.
  const key_versions* peek();
  key_versions take();

private:
  destination& from_;
  v1::PartitionQuery query_;
  std::deque<key_versions> keys_;
  bool has_more_;
};

}  // namespace dunlin::importing
