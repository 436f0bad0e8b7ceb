/// CREDENTIALS CHECK: whether the cluster knows the keys in FOLDER/credentials. They are written
/// when it is founded; one that is edited later is only what people show, not what is accepted.
#pragma once

#include "messages/partition.hpp"
#include "runtime/crypto/secret_sealer.hpp"
#include "runtime/topology/topology.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <string>

namespace caf {
class actor_system;
}

namespace dunlin::assembly {

class credentials_check {
public:
  /// `system` outlives it. Without a router nothing is ever wrong.
  credentials_check(caf::actor_system& system, partition_router_actor router,
                    const topology::cluster& of,
                    std::shared_ptr<const crypto::secret_sealer> secrets = {});

  using verdict = std::function<void(const std::optional<std::string>& warning)>;

  /// Says once, within a second and on any thread, what is wrong with the file as it is now;
  /// nothing if the cluster does not answer. Keys that were found right are not asked about again.
  void check(const verdict& say) const;

private:
  struct findings;
  caf::actor_system& system_;
  partition_router_actor router_;
  topology::cluster of_;
  std::shared_ptr<const crypto::secret_sealer> secrets_;
  std::shared_ptr<findings> findings_;
};

}  // namespace dunlin::assembly
