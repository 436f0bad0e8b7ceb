/// EXTENT WRITER and EXTENT READERS: the actors of a storage node that touch the disk; detached in
/// production. The writer is one a node, so that one sync serves everyone who waits. It opens the
/// store, if nobody has; until then both answer ec::unavailable, which says nothing about a page.
#pragma once

#include "actors/storage_node/late_store.hpp"
#include "messages/storage.hpp"
#include "runtime/clock.hpp"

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

/// Reads the page behind `after`; nothing: behind the last that was read so in another life.
struct check_next {
  std::optional<std::string> after;
};
struct checked_page {
  std::string page;  ///< empty: there is none, a new round begins
  std::uint32_t replica_set = 0;
  bool whole = false;
  std::string sha256{};  ///< empty: it could not be read
};

using extent_writer_actor = caf::typed_actor<
    // Answered when durable.
    caf::replies_to<store_page>::with<accepted>,
    caf::replies_to<v1::FreePages>::with<v1::FreePagesReply>,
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
                     caf::replies_to<check_next>::with<checked_page>>;

struct extent_writer_options {
  std::size_t batch_pages_max = 32;
  std::chrono::milliseconds index_lag{500};  ///< a written row is committed after it
  store_opener open;                         ///< null: the store is open, or somebody else's task
  std::size_t free_pages_max = 8;            ///< in one step, for which new pages wait
  std::chrono::milliseconds free_rest{10};   ///< between two steps, while pages are being written
  std::shared_ptr<const client_activity> clients{};  ///< moves yield to them; null: they do not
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

extent_writer_actor::behavior_type extent_writer(
    extent_writer_actor::stateful_pointer<extent_writer_state> self, late_store store,
    extent_writer_options options = {});

struct extent_reader_state {
  static inline const char* name = "extent_reader";
  late_store store;
  const wall_clock* clock = nullptr;
};

extent_reader_actor::behavior_type extent_reader(
    extent_reader_actor::stateful_pointer<extent_reader_state> self, late_store store,
    const wall_clock* clock);

}  // namespace dunlin

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(dunlin::store_page)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(dunlin::read_page)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(dunlin::find_missing)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(dunlin::missing_pages)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(dunlin::check_next)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(dunlin::checked_page)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(dunlin::extents::page_range)
