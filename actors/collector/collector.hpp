/// COLLECTORS: four small actors that run on every node with the role storage and clean up what
/// commits and crashes leave behind (decision 18). Each does one thing after the other, so that its
/// load is bounded by one request in flight (garbage: one per replica); what fails is left for a
/// later round, further apart each time.
#pragma once

#include "messages/collector.hpp"
#include "messages/partition.hpp"
#include "messages/storage.hpp"
#include "runtime/clock.hpp"
#include "runtime/map_source.hpp"
#include "runtime/observe/metrics.hpp"
#include "runtime/observe/notices.hpp"

#include <caf/typed_event_based_actor.hpp>

#include <chrono>
#include <functional>
#include <memory>

namespace dunlin {

namespace audit {
class sink;
}
namespace jobs {
class registry;
}

struct collector_options {
  node_id self;
  map_source map;
  storage_node_actor storage;  ///< of this node
  /// The storage node of any node, null if it is not known; node_links::at in production.
  std::function<storage_node_actor(const node_id&)> storage_at;
  const wall_clock* clock = nullptr;  ///< outlives the actors
  random_source* random = nullptr;    ///< likewise; spreads the rounds of the nodes
  std::shared_ptr<notices> board;     ///< where what people should know is posted; null: nowhere
  std::shared_ptr<metrics> counts;    ///< null: nobody counts
  std::shared_ptr<jobs::registry> job_states;
  std::shared_ptr<audit::sink> audit_sink{};  ///< records what lifecycle rules remove; may be null
  /// Where the sweeper keeps what it must know after a restart; ends with it. Null: nowhere.
  note_keeper_actor notes;
  /// Recalls the delegations of files that expire, as in cluster_io::setup.
  std::function<void(const node_id&, const std::string&)> send_callback{};

  std::chrono::milliseconds interval{60'000};  ///< between rounds
  std::chrono::milliseconds timeout{10'000};   ///< of one request
  /// How long garbage stays readable: longer than a reader needs from its lookup to its last byte,
  /// and than nodes' clocks differ.
  std::chrono::milliseconds grace{10 * 60'000};
  std::uint32_t garbage_rows = 256;   ///< of one answer
  std::size_t garbage_ranges = 1024;  ///< freed at once

  std::chrono::milliseconds sweep_interval{3600'000};
  std::uint32_t sweep_pages = 256;  ///< of one list, and items of one query
  /// Older than any upload may take: a page in flight that is fenced costs its client the upload.
  std::chrono::seconds orphan_age{24 * 3600};
  /// Objects and uploads that a partition may not know though this node has pages of them, however
  /// little it has else (sweep_ledger.hpp): more, and nothing of the partition is freed.
  std::uint64_t strangers_min = 100;

  std::chrono::milliseconds deletion_age{60'000};  ///< a deletion this old has lost its gateway

  /// A bucket with lifecycle rules is walked once a sweep_interval, and when it has changed.
  std::uint32_t expiry_items = 1000;
  std::chrono::milliseconds expiry_pause{1};  ///< at least
  std::chrono::milliseconds lifecycle_day = std::chrono::days(1);
};

/// Frees garbage past its grace at every replica, then lets its partition forget it.
collector_actor spawn_garbage_collector(caf::actor_system& system,
                                        const collector_options& options);

/// Finds pages of this node that no commit names any more, or ever did: asks their partition in two
/// sweeps, fences them there, and frees them in a third one. Stops where a partition knows too
/// little of what the node holds, and says so (sweep_ledger.hpp).
collector_actor spawn_orphan_sweeper(caf::actor_system& system, const collector_options& options);

/// Ends bucket deletions whose gateway died half-way (decision 11).
collector_actor spawn_deletion_resumer(caf::actor_system& system, const collector_options& options);

/// Ends the versions, files and uploads that the lifecycle rules of their buckets say are due.
collector_actor spawn_expirer(caf::actor_system& system, const collector_options& options);

/// All four, as apps/assembly starts them.
std::vector<collector_actor> spawn_collectors(caf::actor_system& system,
                                              const collector_options& options);

}  // namespace dunlin
