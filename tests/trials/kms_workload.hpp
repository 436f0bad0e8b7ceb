/// KMS WORKLOAD: clients write, copy and read SSE-KMS objects, while an operator rotates one key
/// and disables another, and while Vault is sealed or hangs.
///
/// An acknowledged object is encrypted with its key, and keeps its bytes. No request succeeds while
/// its key is disabled, or when Vault has been down for longer than the cache time.
#pragma once

#include "apps/testkit/virtual_cluster.hpp"
#include "messages/kms/kms_orders.pb.h"

namespace dunlin::testkit {

/// Sends an order to a node's key manager, and waits in virtual time.
kms::KeyReport order_key(virtual_cluster& in, const node_id& through, kms::KeyOrder::Action action,
                         const std::string& name, const std::string& tenant = {});

class kms_workload {
public:
  explicit kms_workload(virtual_cluster& cluster);

  /// Makes the keys and the bucket: call when the cluster is whole.
  void begin();
  /// Also ends the faults of Vault.
  void stop();
  bool finished() const { return open_ == 0; }
  /// Enables the key, and reads every object that was acknowledged.
  void read_all();
  const std::vector<std::string>& mistakes() const { return mistakes_; }

private:
  using answer = virtual_cluster::answer;
  struct object {
    std::string path, body, key;
  };
  /// Says since when something has surely been so. A request counts only if the same phase lasts
  /// from its start to its answer.
  struct phase {
    enum { usable, unusable, in_doubt } is = usable;
    std::chrono::nanoseconds from{};
    bool operator==(const phase&) const = default;
  };

  void after(std::uint64_t ms_max, void (kms_workload::*step)());
  void act();
  void manage();
  void strike();
  void send(const std::string& method, const object& about, bool uses_toggled_key,
            std::vector<http::header> headers);
  void judge_success(const std::string& method, const object& about, const answer& seen);
  void wrong(const object& about, const std::string& what, const answer& seen);

  virtual_cluster& cluster_;
  std::mt19937_64 random_;
  std::vector<object> ledger_;
  phase toggled_, vault_;
  std::uint64_t written_ = 0;
  int open_ = 0;
  bool stopped_ = false;
  std::vector<std::string> mistakes_;
};

}  // namespace dunlin::testkit
