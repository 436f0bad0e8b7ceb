/// The handles around object bytes (K2, K4, U8).
#pragma once

#include "messages/byte_chain.hpp"
#include "messages/v1.hpp"
#include "messages/vocabulary.hpp"

#include <caf/replies_to.hpp>
#include <caf/typed_actor.hpp>

#include <chrono>
#include <functional>
#include <optional>
#include <string>

namespace dunlin {

/// STORAGE NODE: replicas of pages on one node. Role name "storage_node", instance 0. The bytes
/// themselves travel on the bulk link, with a grant or a ticket from here (decision 4).
using storage_node_actor =
    caf::typed_actor<caf::replies_to<v1::OpenTransfer>::with<v1::Ticket>,
                     caf::replies_to<v1::FreePages>::with<v1::FreePagesReply>,
                     caf::replies_to<v1::ListPages>::with<v1::ListPagesReply>,
                     caf::replies_to<v1::RepairPages>::with<v1::RepairPagesReply>,
                     caf::replies_to<v1::GetStorageStatus>::with<v1::StorageStatus>>;

// ---- inside one node ----

/// One bulk exchange as the storage node sees it, whether it came over the bulk link or from this
/// node.
struct page_transfer {
  v1::PageTransfer head;
  buffer body;  ///< WRITE: the page; may be null
};
struct page_answer {
  v1::PageTransferReply head;
  buffer body;  ///< READ: the verified bytes; may be null
};

/// PAGE TRANSFERS: the bulk side of a storage node; spends the ticket, then writes or reads.
/// Errors: refused (ticket), not_found, damaged, disk_full, already_exists (other bytes), io_error.
using page_transfers_actor = caf::typed_actor<caf::replies_to<page_transfer>::with<page_answer>>;

/// Answers a read on the caller's thread if the node has the bytes in memory (decision 0025).
/// Nothing: the read must go to the storage node. Thread safe.
using answer_at_hand = std::function<std::optional<page_answer>(const v1::PageTransfer&)>;

/// Returns how long the read of one page may wait in queues that make progress.
inline std::chrono::milliseconds read_wait_max(const v1::ReadHint& hint) {
  return std::chrono::seconds(hint.background() ? 120 : 25);
}

inline v1::ReadHint background_hint() {
  v1::ReadHint hint;
  hint.set_background(true);
  return hint;
}

struct exchange_page {
  node_id node;  ///< whose storage node is meant
  page_transfer transfer;
  std::chrono::milliseconds timeout{0};
  /// A page that is written to another node may begin with bytes that lie inside `lender`. The
  /// transfer's body then follows them.
  buffer lender{};
  std::string_view front{};
};

/// PAGE LINK: one a node; takes a page transfer to a storage node: straight to the local one,
/// without a socket, else over the bulk link. Verifies the checksum of what was read from a peer
/// (damaged). The peer's failures come back as errors. A write is answered within
/// about `timeout`. A read fails when the node has been silent for `timeout`, and otherwise waits
/// for at most read_wait_max().
using page_link_actor = caf::typed_actor<caf::replies_to<exchange_page>::with<page_answer>>;

// ---- inside one access node ----

/// "Done", with nothing more to say. CAF 0.17 cannot deliver caf::unit_t as an answer: the
/// requester gets unexpected_response.
struct accepted {};

/// Part of an object to write, in order. Any size up to coordinator_options::page_bytes.
struct object_bytes {
  buffer bytes;
  byte_chain chain{};  ///< replaces `bytes` in the answer to a reader's client that takes chains
};
/// No more bytes follow.
struct finish_object {};
/// The next `size` bytes at most of the range that was opened.
struct next_bytes {
  std::size_t size = 0;
  bool takes_chain = false;
};

/// OBJECT WRITER: sends one object to its replicas. After `finish_object` it waits a limited time
/// for slow replicas. It also quits if its client is silent for the idle limit.
using object_writer_actor = caf::typed_actor<
    // Answered when there is room for more, which is the back-pressure; an error when the write
    // quorum is lost (unavailable), storage is full (disk_full).
    caf::replies_to<object_bytes>::with<accepted>,
    // Answered when every page is durable at the write quorum.
    caf::replies_to<finish_object>::with<v1::Layout>>;

/// OBJECT READER: verified bytes of one range, in order; an empty buffer at the end. Fails over
/// between replicas; `damaged` or `not_found` only when no replica has good bytes.
using object_reader_actor = caf::typed_actor<caf::replies_to<next_bytes>::with<object_bytes>>;

struct open_write {
  v1::Item item;
  std::string trace_id;
  v1::Placement placement{};
};
struct open_read {
  v1::Layout layout;
  std::uint64_t offset = 0;
  std::uint64_t length = 0;
  std::string trace_id;
  v1::ReadHint hint{};  ///< without a stream, the layout is the whole object
};

/// COORDINATOR: one an access node; resolves replica sets, places new objects, spawns writers and
/// readers (K4).
using coordinator_actor = caf::typed_actor<caf::replies_to<open_write>::with<object_writer_actor>,
                                           caf::replies_to<open_read>::with<object_reader_actor>>;

}  // namespace dunlin

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(dunlin::page_transfer)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(dunlin::page_answer)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(dunlin::exchange_page)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(dunlin::accepted)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(dunlin::object_bytes)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(dunlin::finish_object)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(dunlin::next_bytes)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(dunlin::open_write)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(dunlin::open_read)
