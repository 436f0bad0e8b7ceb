/// EXTENT WRITER, EXTENT READERS and PAGE SURVEYOR: the actors of a storage node that touch disks;
/// detached in production. Each disk has one writer, so that one sync serves everyone who waits,
/// and its own readers. The writer opens the store, if nobody has. Until then, and while the disk
/// is away, both answer ec::unavailable, which says nothing about a page. A node with several disks
/// also has a surveyor, which searches their indexes for pages that two of them hold.
#pragma once

#include "actors/storage_node/late_store.hpp"
#include "messages/storage.hpp"
#include "runtime/clock.hpp"
#include "runtime/extents/disk_pool.hpp"

#include <caf/atom.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <caf/typed_response_promise.hpp>

#include <chrono>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace dunlin {

class client_activity;

struct store_page {
  extents::new_page page;
  bool is_moved = false;  ///< it comes from another disk of this node
};
struct read_page {
  std::string page;
  std::uint64_t offset = 0;
  std::uint64_t length = 0;
};
/// Those of `pages` that this node does not hold.
struct find_missing {
  std::vector<std::string> pages;
};
struct missing_pages {
  std::vector<std::string> pages;
};

struct scrub_place {
  std::string position;    ///< of the last page that was read; empty: a new round begins
  std::uint64_t left = 0;  ///< pages, after which the round ends; 0: not set yet
};
/// Reads and verifies the next pages in the order in which they lie on the disk.
struct check_next {
  std::optional<scrub_place> after;  ///< nothing: where the last life was
  std::size_t pages_max = 1;         ///< fewer are read if they take long
};
struct checked_page {
  std::string page;
  std::uint32_t replica_set = 0;
  bool whole = false;
  std::uint64_t sum = 0;  ///< the digest of its block checksums; 0: it could not be read
};
struct checked_pages {
  std::vector<checked_page> pages;
  scrub_place place;
};

struct open_own_disk {};
/// As disk_pool::pages_to_move.
struct pick_moves {
  std::vector<extents::disk_facts> disks;
};
struct picked_moves {
  std::optional<std::vector<extents::page_move>> moves;
};
/// Frees pages that another disk of this node holds.
struct free_copies {
  std::vector<std::string> pages;
};
struct find_doubles {
  std::string after;
};

/// The writer of a node's only disk, or the page router.
using extent_writer_actor = caf::typed_actor<
    // Answered when durable.
    caf::replies_to<store_page>::with<accepted>,
    caf::replies_to<v1::FreePages>::with<v1::FreePagesReply>>;

using disk_writer_actor = extent_writer_actor::extend<
    // These three are for a disk of a pool. The first is answered when it is open or away.
    caf::replies_to<open_own_disk>::with<accepted>, caf::replies_to<pick_moves>::with<picked_moves>,
    caf::replies_to<free_copies>::with<accepted>,
    // INTERNAL: free the next pages.
    caf::reacts_to<caf::delete_atom>,
    // INTERNAL: open the store.
    caf::reacts_to<caf::open_atom>,
    // INTERNAL: everything that was in the mailbox has been appended: sync.
    caf::reacts_to<caf::flush_atom>,
    // INTERNAL: the next step of what the store does by itself.
    caf::reacts_to<caf::update_atom>,
    // INTERNAL: write the index rows of a quiet store.
    caf::reacts_to<caf::tick_atom>>;

using extent_reader_actor =
    caf::typed_actor<caf::replies_to<read_page>::with<extents::page_range>,
                     caf::replies_to<v1::ListPages>::with<v1::ListPagesReply>,
                     caf::replies_to<find_missing>::with<missing_pages>,
                     caf::replies_to<check_next>::with<checked_pages>>;

using page_surveyor_actor =
    caf::typed_actor<caf::replies_to<find_doubles>::with<extents::found_doubles>>;

struct extent_writer_options {
  std::size_t batch_pages_max = 32;
  std::chrono::milliseconds index_lag{500};  ///< a written row is committed after it
  store_opener open;                         ///< null: the store is open, or somebody else's task
  std::size_t free_pages_max = 8;            ///< in one step, for which new pages wait
  std::chrono::milliseconds free_rest{10};   ///< between two steps, while pages are being written
  std::shared_ptr<const client_activity> clients{};  ///< moves yield to them; null: they do not
  std::shared_ptr<extents::disk_pool> pool{};        ///< null: the node has one disk
  std::size_t place = 0;                             ///< of the disk in the pool
};

struct extent_writer_state {
  static inline const char* name = "extent_writer";
  extent_writer_options options;
  late_store store;
  std::vector<caf::typed_response_promise<accepted>> waiting;
  struct freeing {
    std::vector<extents::page_span> left;
    v1::FreePagesReply reply;
    caf::typed_response_promise<v1::FreePagesReply> promise;
  };
  std::deque<freeing> frees;
  bool free_sent = false;
  bool flush_sent = false;
  bool tick_sent = false;
};

disk_writer_actor::behavior_type extent_writer(
    disk_writer_actor::stateful_pointer<extent_writer_state> self, late_store store,
    extent_writer_options options = {});

struct extent_reader_state {
  static inline const char* name = "extent_reader";
  late_store store;
  std::size_t place = 0;
};

extent_reader_actor::behavior_type extent_reader(
    extent_reader_actor::stateful_pointer<extent_reader_state> self, late_store store,
    const wall_clock* clock, std::size_t place);

struct page_surveyor_state {
  static inline const char* name = "page_surveyor";
  std::shared_ptr<extents::disk_pool> pool;
};

page_surveyor_actor::behavior_type page_surveyor(
    page_surveyor_actor::stateful_pointer<page_surveyor_state> self,
    std::shared_ptr<extents::disk_pool> pool);

/// Answers `sets` and `ranges`, which need no disk. None: the question is another one.
std::optional<v1::ListPagesReply> answer_from_digests(extents::page_store& store,
                                                      const v1::ListPages& wish);

/// Ends the actor, and with it the node, if this is the index in the node's folder and has failed.
/// Such an index refuses for good; a new start finds the pages by their headers.
void end_if_index_failed(caf::scheduled_actor* self, const extents::extent_store& store,
                         std::size_t place);

}  // namespace dunlin

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(dunlin::store_page)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(dunlin::open_own_disk)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(dunlin::pick_moves)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(dunlin::picked_moves)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(dunlin::free_copies)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(dunlin::find_doubles)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(dunlin::extents::found_doubles)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(dunlin::read_page)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(dunlin::find_missing)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(dunlin::missing_pages)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(dunlin::check_next)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(dunlin::checked_pages)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(dunlin::extents::page_range)
