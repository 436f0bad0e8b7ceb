/// S3 REQUEST: the actor of one request. Runs the verb's coroutine and performs what it asks for by
/// messages; ends with its answer. When it dies the coroutine is destroyed, the writer is told to
/// quit, and the exchange is dropped, which cuts the connection.
#pragma once

#include "actors/s3_gateway/handle.hpp"
#include "messages/audit/desk.hpp"
#include "messages/envoy.hpp"
#include "messages/events/desk.hpp"
#include "messages/files/manager.hpp"
#include "messages/kms/service.hpp"
#include "messages/lease_holder.hpp"
#include "messages/near_cache.hpp"
#include "messages/operators/registrar.hpp"
#include "messages/partition.hpp"
#include "messages/storage.hpp"
#include "messages/watch/desk.hpp"
#include "runtime/audit/recorder.hpp"
#include "runtime/clock.hpp"
#include "runtime/files/lease_pacer.hpp"
#include "runtime/http/exchange.hpp"
#include "runtime/jobs/context.hpp"
#include "runtime/map_board.hpp"
#include "runtime/observe/bucket_traffic.hpp"
#include "runtime/observe/hop_log.hpp"
#include "runtime/observe/metrics.hpp"
#include "runtime/policy/network.hpp"

#include <caf/actor.hpp>
#include <caf/local_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <atomic>
#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <string>

namespace dunlin {

namespace cluster_io {
class lease_board;
}

namespace s3 {
class hasher_pool;
}

/// INTERNAL: the entry's answer to read(); without `code` the bytes are good.
struct body_arrived {
  std::string bytes;
  std::optional<ec> code;
};
/// INTERNAL: the entry's answer to respond() or write().
struct bytes_left {
  std::optional<ec> code;
};

using s3_request_actor = caf::typed_actor<caf::reacts_to<body_arrived>, caf::reacts_to<bytes_left>,
                                          // INTERNAL: of forward().
                                          caf::reacts_to<http::relayed>,
                                          // INTERNAL: the end of a wait.
                                          caf::reacts_to<errand_turn>>;

struct s3_gateway_options {
  s3::options protocol;

  std::vector<policy::network> trusted_proxies{};
  /// A forwarded watch holds one of the few connections to other regions while it waits.
  std::uint32_t forwarded_watches_max = 32;
};

/// What every request of a node shares. Thread safe things only: requests run on any thread.
struct s3_gateway_parts {
  partition_router_actor router;
  /// Of the service, by type: of users, buckets and policies at least.
  std::map<std::string, near_cache_actor, std::less<>> caches;
  coordinator_actor coordinator;
  std::shared_ptr<const wall_clock> clock;
  std::shared_ptr<random_source> random;
  std::shared_ptr<metrics> numbers;  ///< may be null
  std::shared_ptr<s3::confirm_limit> confirmations = std::make_shared<s3::confirm_limit>();
  std::shared_ptr<policy::document_shelf> documents = std::make_shared<policy::document_shelf>();
  /// What the node's other services hold of the types that this one changes: they forget it at
  /// once.
  std::multimap<std::string, near_cache_actor, std::less<>> beside{};
  std::shared_ptr<cluster_io::lease_board> leases{};
  lease_check_actor lease_holder{};
  /// Which service it is.
  s3::task<s3::outcome> (*handle)(s3::services&) = s3::handle;
  std::string name = "s3";          ///< in metrics and log
  std::shared_ptr<hop_log> hops{};  ///< null: none are kept
  /// A range of an object, if this node has it at once; else null. May be null itself.
  std::function<buffer(const v1::Layout&, std::uint64_t offset, std::uint64_t length)> at_hand{};
  /// These three of a cluster with gates; else null.
  std::shared_ptr<const world_board> world{};
  envoy_actor envoy{};
  std::shared_ptr<http::relay> forwards{};
  std::shared_ptr<kms::keyring> keys{};
  kms::service_actor key_service{};
  std::shared_ptr<const map_board> map{};
  events::desk_actor targets{};
  files::manager_actor file_manager{};
  std::function<void(const node_id&, const std::string&)>
      send_callback{};                                    ///< as in cluster_io::setup
  std::shared_ptr<goal_watch> goals{};                    ///< may be null
  std::shared_ptr<request_watch> requests{};              ///< may be null
  std::shared_ptr<bucket_traffic> traffic{};              ///< may be null
  std::shared_ptr<cluster_io::suspect_board> suspects{};  ///< may be null
  std::shared_ptr<audit::recorder> recorder{};            ///< null: nothing is recorded
  audit::desk_actor auditor{};
  std::shared_ptr<const s3::hasher_pool> hashers{};  ///< null: each request hashes its own body
  watching::desk watches{};
  operators::registrar_actor registrar{};
  std::function<std::vector<std::string>()> admin_tokens{};  ///< may be null
  std::shared_ptr<std::atomic<std::uint32_t>> forwarded_watches =
      std::make_shared<std::atomic<std::uint32_t>>(0);
  std::shared_ptr<files::lease_pacer> file_pacer = std::make_shared<files::lease_pacer>();
};

/// How access_node starts and refuses requests, without knowing this folder. The first turn follows
/// that of the parent on its worker: no thread is woken.
using request_starter = std::function<caf::actor(caf::local_actor& parent, http::exchange_ptr)>;
request_starter s3_request_starter(s3_gateway_options options, s3_gateway_parts parts);

/// Answers 503 SlowDown in S3's words.
void refuse_s3_request(const http::exchange_ptr& exchange);
/// Returns a function that also records the refusal. Both arguments may be null.
http::acceptor recording_refusal(std::shared_ptr<audit::sink> sink,
                                 std::shared_ptr<request_watch> requests);

}  // namespace dunlin

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(dunlin::body_arrived)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(dunlin::bytes_left)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(dunlin::http::relayed)
