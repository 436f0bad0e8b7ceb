/// COORDINATOR, OBJECT WRITER, OBJECT READER (K4): contracts in messages/storage.hpp. The
/// coordinator resolves and places, then spawns one writer or reader per object, which dies with
/// its client.
#pragma once

#include "actors/coordinator/at_hand.hpp"
#include "actors/coordinator/free_counts.hpp"
#include "actors/coordinator/node_pace.hpp"
#include "actors/coordinator/object_map.hpp"
#include "actors/coordinator/placement.hpp"
#include "actors/coordinator/read_core.hpp"
#include "actors/coordinator/write_core.hpp"
#include "messages/classes/store_link.hpp"
#include "messages/partition.hpp"
#include "messages/storage.hpp"
#include "runtime/clock.hpp"
#include "runtime/coding/stripe_fetch.hpp"
#include "runtime/map_board.hpp"
#include "runtime/map_source.hpp"
#include "runtime/observe/hop_log.hpp"
#include "runtime/observe/metrics.hpp"
#include "runtime/performer.hpp"

#include <caf/actor.hpp>
#include <caf/atom.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <caf/typed_response_promise.hpp>

#include <chrono>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>

namespace dunlin {

struct coordinator_options {
  node_id self;
  write_core::limits writing;  ///< page_bytes among them
  read_core::limits reading;
  /// A third of it is for pages on their way to the quorum, and the rest for replicas that lag.
  std::size_t write_memory = 96U << 20U;
  std::chrono::milliseconds map_timeout{5000};
  std::chrono::milliseconds control_timeout{2000};
  std::chrono::milliseconds write_timeout{10'000};  ///< one page at one replica
  std::chrono::milliseconds read_timeout{2000};     ///< for the silence of one replica
  std::chrono::milliseconds grace{50};  ///< for the last replica, when the quorum has everything
  std::chrono::milliseconds linger{10'000};  ///< for stragglers, behind the answer
  std::chrono::milliseconds idle{120'000};   ///< a client that says nothing is gone
  std::chrono::milliseconds reader_idle{
      660'000};  ///< longer than the HTTP entry waits for a client
  std::chrono::milliseconds idle_look{5000};
};

/// What objects are moved with. The functions are called from actors: thread safe.
struct coordinator_parts {
  /// The storage node of any node: a stub of the links.
  std::function<storage_node_actor(const node_id&)> storage_at;
  /// Connected peers, without oneself; the incarnations are not looked at.
  std::function<std::map<node_id, std::uint64_t>()> peers;
  page_link_actor link;
  map_source map;
  random_source* random = nullptr;            ///< outlives the actors
  std::shared_ptr<hop_log> hops{};            ///< null: none are kept
  page_at_hand at_hand{};                     ///< null: this node stores no pages
  std::shared_ptr<const map_board> newest{};  ///< null: nothing ever moves
  classes::store_link_actor stores{};
  std::shared_ptr<metrics> counts{};   ///< null: nobody counts
  answer_at_hand fragments_at_hand{};  ///< null: this node stores no pages
  std::shared_ptr<transfer_paces> paces = std::make_shared<transfer_paces>();
  std::shared_ptr<free_counts> frees = std::make_shared<free_counts>();
};

struct object_context {
  coordinator_options options;
  coordinator_parts parts;
  std::shared_ptr<const object_map> map;
  std::set<node_id> up() const;
  /// As the node knows the set by now; none: no better than `map`.
  std::optional<v1::ReplicaSetRecord> newer_set(std::uint32_t id) const;
  shared_map newest_map() const;
};
using shared_context = std::shared_ptr<const object_context>;

struct coordinator_state {
  coordinator_options options;
  coordinator_parts parts;
  std::shared_ptr<const object_map> map;
  std::set<caf::actor> objects;  // writers and readers, which end with the coordinator
  ~coordinator_state();
};

/// The limits of a writer that begins when `objects` others are under way: memory stays bounded
/// however many upload at once. The window has whole pages, and a replica may lag by all of them.
write_core::limits share_of(const coordinator_options& options, std::size_t objects);

coordinator_actor::behavior_type coordinator(
    coordinator_actor::stateful_pointer<coordinator_state> self, coordinator_options options,
    coordinator_parts parts);

// ---- one object ----

using object_writer_service = object_writer_actor::extend<
    // INTERNAL: the grace for the last replica is over.
    caf::reacts_to<caf::flush_atom>,
    // INTERNAL: stragglers have had their time.
    caf::reacts_to<caf::close_atom>,
    // INTERNAL: see whether the client is still there.
    caf::reacts_to<caf::tick_atom>>;

using object_reader_service = object_reader_actor::extend<caf::reacts_to<caf::tick_atom>>;

/// What allows the writer to send pages to one replica.
struct write_permit {
  std::optional<v1::FreeCount> free_count{};  ///< with it, each page carries its grant
  std::string ticket{};
};

/// A set that was tried for an object, and its run there.
struct write_attempt {
  replica_set set;
  std::string first_page;
  std::vector<write_permit> permits;   // one per replica
  std::set<node_id> up{};              // when the set was chosen
  write_core::open_ticket reserved{};  // the newest reservation of external pages
  std::chrono::nanoseconds reserved_at{};
};

struct object_writer_state {
  shared_context context;
  std::optional<write_core> core;
  performer<write_core::effect> effects;
  v1::Item item;
  v1::Placement placement;
  classes::write_plan plan;
  std::string trace_id;
  std::map<std::uint32_t, write_attempt> attempts;
  bool closed = false;
  std::optional<ec> failure;
  std::optional<caf::typed_response_promise<accepted>> room;
  std::optional<caf::typed_response_promise<v1::Layout>> finish;
  std::chrono::nanoseconds heard{};
  bool monitoring = false;
};

object_writer_service::behavior_type object_writer(
    object_writer_service::stateful_pointer<object_writer_state> self, shared_context context,
    open_write wish);

struct object_reader_state {
  shared_context context;
  std::optional<read_core> core;
  performer<read_core::effect> effects;
  v1::ReadHint hint;
  std::set<node_id> suspects;  ///< have failed to deliver a fragment
  std::string trace_id;
  std::optional<caf::typed_response_promise<object_bytes>> waiting;
  bool takes_chain = false;  ///< of the wish that waits
  std::chrono::nanoseconds heard{};
  bool monitoring = false;

  node_pace& pace() const {
    auto& all = *context->parts.paces;
    return hint.background() ? all.background_reads : all.reads;
  }
};

object_reader_service::behavior_type object_reader(
    object_reader_service::stateful_pointer<object_reader_state> self, shared_context context,
    std::vector<resolved_run> runs, open_read wish);

}  // namespace dunlin
