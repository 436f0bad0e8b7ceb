/// SERVICES: everything that an S3 verb needs of the world, for one request. The shell (s3_request)
/// answers by messages; tests answer at once. Free of CAF.
#pragma once

#include "actors/s3_gateway/confirm_limit.hpp"
#include "actors/s3_gateway/host.hpp"
#include "actors/s3_gateway/task.hpp"
#include "messages/cached_record.hpp"
#include "messages/dunlin/v1/partition.pb.h"
#include "messages/dunlin/v1/settings.pb.h"
#include "messages/dunlin/v1/stored.pb.h"
#include "messages/files/exports.pb.h"
#include "messages/vocabulary.hpp"
#include "messages/world.hpp"
#include "runtime/client/cluster.hpp"
#include "runtime/crypto/lane_digest.hpp"
#include "runtime/crypto/secret_sealer.hpp"
#include "runtime/http/relay.hpp"
#include "runtime/policy/document_shelf.hpp"
#include "runtime/tenancy/lookup.hpp"
#include "runtime/tickets/tickets.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace dunlin::files {
class lease_pacer;
}

namespace dunlin::identity {
class current_service;
}

namespace dunlin::s3 {

class audit_port;
class console_port;
class download_budget;
class watch_port;

/// Of clients that go straight to storage nodes.
struct direct_options {
  tickets::sealer seals;
  std::function<std::string(const node_id&)> door_of;  ///< its URL; empty: it has none
  std::function<bool(const node_id&)> is_up;
};

/// A node of the cluster, as this one sees it.
struct node_summary {
  std::string name;
  bool is_up = false;
  std::string version{};  ///< of its program; empty: it is not known here
};

struct options {
  std::string region = "us-east-1";
  endpoint_names names{};
  std::uint64_t object_bytes_max = 5ull << 30;  ///< one PUT or part
  std::size_t piece_bytes = 1u << 20;       ///< pulled, hashed and passed on at a time: one page
  std::string host_id{};                    ///< which node has answered
  std::vector<std::string> sealing_keys{};  ///< the first is for new objects; none: no SSE-S3
  /// Up to which size a new object lies beside its row.
  std::uint64_t small_bytes = 0;
  bool forwards_at_once = false;             ///< what is for another region; else 301 first
  std::chrono::milliseconds offline_max{0};  ///< without a word of the home; 0: for ever
  std::optional<direct_options> direct{};    ///< none: no storage node takes tickets
  /// Returns the URLs at which this cluster serves S3. Null: they are not told.
  std::function<std::vector<std::string>()> endpoints{};
  v1::BucketAcls::Ownership ownership = v1::BucketAcls::BucketOwnerEnforced;  ///< for new buckets
  bool signature_v2 = false;  ///< whether version 2 is accepted in the Authorization header
  std::chrono::milliseconds lifecycle_day = std::chrono::days(1);
  /// Null: there are no providers and no directory.
  std::shared_ptr<identity::current_service> sign_in{};
  /// Returns whether the operator lets the bucket send events to the target. Null: there are none.
  std::function<bool(const std::string& target, const v1::BucketRecord& bucket)> may_notify{};
  crypto::secret_sealer secrets{};                     ///< opens the secrets of access keys
  std::shared_ptr<tenants::board> tenants{};           ///< null: nothing is queued or recorded
  std::vector<std::string> event_targets{};            ///< their names
  bool list_reachable_buckets = false;                 ///< for a caller who may not list all
  std::shared_ptr<download_budget> downloads{};        ///< null: every download reads ahead
  v1::CorsRules cors{};                                ///< of the buckets that have none
  std::function<std::vector<node_summary>()> nodes{};  ///< null: they are not told
  std::function<void()> wake_walks{};  ///< tells the node of a new order to walk a bucket
  bool limits_quotas = false;          ///< a new quota must fit into objects.oversubscription
};

class services : public virtual cluster_io::cluster_client {
public:
  virtual const s3::options& options() const = 0;
  virtual const http::request& request() const = 0;
  virtual confirm_limit& confirmations() = 0;       ///< of the node
  virtual policy::document_shelf& documents() = 0;  ///< of the node
  virtual std::int64_t now_ms() const = 0;
  /// Returns a time that nobody can set.
  virtual std::chrono::milliseconds steady_time() const { return {}; }
  /// Belongs to the node. Null: files are not read from leased items.
  virtual files::lease_pacer* file_pacer() { return nullptr; }

  /// The HTTP exchange (runtime/http/exchange.hpp).
  virtual async<result<std::string>> read_body(std::size_t size) = 0;
  virtual async<result<void>> respond(http::response head, buffer body) = 0;
  virtual async<result<void>> write_body(buffer bytes) = 0;
  virtual async<result<void>> write_chain(const byte_chain& bytes) {
    return write_body(bytes.joined());
  }
  virtual void cut() = 0;

  /// Starts to hash the bytes, and gives `done` the digest after them, at once or in a later turn.
  using digest_receiver = std::function<void(result<crypto::lane_digest>)>;
  virtual void hash(crypto::lane_digest digest, buffer bytes, digest_receiver done) {
    digest.update(*bytes);
    done(digest);
  }

  /// Waits until the request may run within the tenant's share and limits. False: it is refused.
  virtual async<bool> take_turn(const tenants::tenant_ptr&, tenants::traffic) {
    return ready(true);
  }

  /// Sends a test event, and returns whether the target has taken it.
  virtual async<result<bool>> test_target(const std::string& /*target*/,
                                          const std::string& /*bucket*/) {
    return ready(result<bool>(ec::unavailable));
  }

  /// Gives the order to the node's file manager.
  virtual async<result<files::BucketReport>> order_files(const files::BucketOrder&) {
    return ready(result<files::BucketReport>(ec::unavailable));
  }

  /// Null: nothing is recorded.
  virtual audit_port* auditing() { return nullptr; }
  /// Null: the keys of consoles do not count here.
  virtual console_port* consoles() { return nullptr; }
  /// Null: the cluster has no queues.
  virtual watch_port* watches() { return nullptr; }

  /// Other regions; as given here, of a cluster without gates. Null: not known yet, ask the envoy.
  virtual shared_world regions() const {
    static const v1::WorldState alone;
    return {shared_world(), &alone};
  }
  virtual async<result<envoy_answer>> ask_envoy(envoy_wish) {
    return ready(result<envoy_answer>(ec::unavailable));
  }
  /// Sends the order's head without a body, and returns the answer instead of passing it on.
  virtual async<result<http::whole_answer>> call_region(const http::relay_order&) {
    return ready(result<http::whole_answer>(ec::unavailable));
  }
  /// The order's client is the request's.
  virtual async<http::relayed> forward(http::relay_order) {
    return ready(http::relayed{0, ec::unavailable});
  }
};

using cluster_io::to_bucket;
using cluster_io::to_root;

}  // namespace dunlin::s3
