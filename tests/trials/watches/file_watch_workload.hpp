/// FILE WATCH WORKLOAD: in half of the trials, an application's cache reads files of the bucket
/// "files" that an NFS client edits, replaces, removes and moves with their directory (Q7, U12).
#pragma once

#include "tests/trials/files/file_model.hpp"
#include "tests/trials/files/virtual_mount.hpp"
#include "tests/trials/findings.hpp"
#include "tests/trials/watches/virtual_cache.hpp"

namespace dunlin::testkit {

class file_watch_workload {
public:
  explicit file_watch_workload(virtual_cluster& cluster);

  /// The bucket must exist.
  void begin();
  void read();
  void stop();
  bool finished() const { return !editing_ || editing_->done(); }
  /// Runs the checkers on the quiet cluster.
  void finish(findings& found);

private:
  coro::task<void> run_editor();
  coro::task<void> change_one();
  coro::task<void> store(nfs::remote_file directory, std::string name, std::string value);
  coro::task<void> swap_directory(std::string value);
  /// The key may have each of the values from now on, and has the last when the work has ended.
  coro::task<void> judged(std::string key, std::vector<write_ledger::value> values,
                          coro::task<void> work);

  virtual_cluster& cluster_;
  std::mt19937_64 random_;
  pause_function pause_;
  write_ledger writes_;
  std::optional<virtual_mount> editor_;
  std::optional<virtual_cache> cache_;
  std::optional<coro::task<void>> editing_;
  nfs::remote_file folder_;
  std::vector<std::string> stale_reads_, mistakes_;
  std::uint64_t last_value_ = 100'000;  ///< all have one length, so each covers the one before
  bool has_file_ = false, has_directory_ = false;
};

}  // namespace dunlin::testkit
