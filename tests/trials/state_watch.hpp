/// STATE WATCH: checks what must hold of the partitions of a running cluster at any moment.
#pragma once

#include "apps/testkit/virtual_cluster.hpp"
#include "tests/trials/findings.hpp"
#include "tests/trials/state_checks.hpp"

#include <string>

namespace dunlin::testkit {

class state_watch {
public:
  state_watch(virtual_cluster& cluster, findings& found) : cluster_(cluster), found_(found) {}

  /// Checks the ticks of all replicas.
  void check_ticks() { check(false, {}); }
  /// Also checks all rows of one replica of each partition. A bucket's id limits the check of files
  /// to that bucket, because a restored one is a whole tree only when its restore has ended.
  void check_ticks_and_rows(const std::string& file_bucket_id = {}) { check(true, file_bucket_id); }

private:
  void check(bool with_rows, const std::string& file_bucket_id);
  void check_replica_rows(partition_id id, kv_store& state, const std::string& file_bucket_id);

  virtual_cluster& cluster_;
  findings& found_;
  tick_watch ticks_;
};

}  // namespace dunlin::testkit
