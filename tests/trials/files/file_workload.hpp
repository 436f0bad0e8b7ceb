/// FILE WORKLOAD (F16): NFS clients among the faults. One runs the file model and compares both
/// protocols. Two more add to a counter under a lock. Others rename, fill a directory, split
/// the bucket and convert another one. No fault may cause an error or a repeat. One seed in three
/// encrypts both buckets, and no disk may then hold their plain text. Another one encrypts later.
#pragma once

#include "tests/trials/files/file_model.hpp"
#include "tests/trials/files/virtual_mount.hpp"

#include <deque>

namespace dunlin::testkit {

class file_workload {
public:
  explicit file_workload(virtual_cluster& cluster);

  /// Creates the bucket "files", before the faults.
  void begin();
  /// Each client then checks its files and unmounts.
  void stop() { is_stopping_ = true; }
  bool finished() const { return ended_ == tasks_.size(); }

  /// Must be called once the faults have ended.
  void expect_no_old_intents();

  const std::string& bucket_id() const { return bucket_id_; }
  const std::vector<std::string>& mistakes() const { return mistakes_; }

private:
  using role = coro::task<void> (file_workload::*)(nfs::client&, const nfs::remote_file&);

  coro::task<void> run_client(virtual_mount& mount, role work);
  coro::task<void> guarded(coro::task<void> work, virtual_mount* mount = nullptr);
  coro::task<void> rename_in_storms(nfs::client& client, const nfs::remote_file& root);
  coro::task<void> crowd_a_directory(nfs::client& client, const nfs::remote_file& root);
  coro::task<void> patch_a_shared_cell(nfs::client& client, const nfs::remote_file& root);
  coro::task<void> split_bucket();
  void fill_object_bucket();
  coro::task<void> convert_bucket();
  coro::task<void> change_keys();
  coro::task<void> watch_disks();
  coro::task<bool> upload_in_parts(const std::string& path, const std::string& body);
  coro::task<void> follow_model(nfs::client& client, const nfs::remote_file& root);
  coro::task<void> follow_acl_model(nfs::client& client, const nfs::remote_file& root);
  coro::task<void> count_under_lock(nfs::client& client, const nfs::remote_file& root);
  coro::task<void> read_through_cache(nfs::client& client, const nfs::remote_file& root);
  coro::task<void> get_from_model(const file_model& model);
  coro::task<void> put_and_read(nfs::client& client, const nfs::remote_file& root);
  coro::async<virtual_cluster::answer> s3(const std::string& method, const std::string& target,
                                          const std::string& body, std::uint64_t from = 0);

  enum class encryption : std::uint8_t { never, from_the_start, later };

  virtual_cluster& cluster_;
  encryption encryption_ = static_cast<encryption>(cluster_.seed() % 3);
  std::mt19937_64 random_;
  pause_function pause_;
  std::string bucket_id_;
  std::deque<virtual_mount> mounts_;
  std::vector<coro::task<void>> tasks_;
  std::vector<std::string> mistakes_;
  std::vector<nfs::remote_file> storm_places_;
  std::size_t ended_ = 0, patchers_ = 0;
  std::string counter_;  // one byte for each turn under the lock
  bool is_locked_ = false, is_stopping_ = false;
};

}  // namespace dunlin::testkit
