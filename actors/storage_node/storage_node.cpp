#include "actors/storage_node/storage_node.hpp"

#include "actors/storage_node/page_reads.hpp"
#include "messages/error.hpp"
#include "messages/page_id.hpp"
#include "runtime/ask.hpp"
#include "runtime/disk/crc32c.hpp"

#include <algorithm>

namespace dunlin {

using self_pointer = storage_node_service::stateful_pointer<storage_node_state>;
using answer_promise = caf::typed_response_promise<page_answer>;

static constexpr std::size_t secret_bytes = 16;

static std::chrono::nanoseconds now(self_pointer self) {
  return self->clock().now().time_since_epoch();
}

static caf::error not_open() { return make_error(ec::unavailable, "the pages are being opened"); }

static bool has_left(const storage_node_state& state, std::uint32_t replica_set) {
  return state.options.has_left && state.options.has_left(replica_set);
}

static bool refuses_writes(const storage_node_state& state, std::uint32_t replica_set) {
  return has_left(state, replica_set) ||
         (state.options.is_closed && state.options.is_closed(replica_set));
}

// ---- tickets ----

static caf::result<v1::Ticket> open_transfer(self_pointer self, const v1::OpenTransfer& wish) {
  auto& state = self->state;
  const auto pages_wanted =
      wish.operation() == v1::OpenTransfer::WRITE || wish.operation() == v1::OpenTransfer::READ;
  if (!pages_wanted || wish.pages() == 0 || wish.first_page().size() != page_id_bytes)
    return make_error(ec::invalid_argument, "transfer");
  const auto store = state.parts.store.get();
  if (!store) return not_open();
  const auto writes = wish.operation() == v1::OpenTransfer::WRITE;
  // Told now, before a megabyte is on its way.
  if (writes && store->status().full) return make_error(ec::disk_full);
  if (writes && refuses_writes(state, wish.replica_set()))
    return make_error(ec::stale, "replica set");
  transfer_grant grant{writes ? transfer_kind::write : transfer_kind::read,
                       wish.first_page(),
                       wish.pages(),
                       wish.replica_set(),
                       wish.item().bucket_id(),
                       wish.item().key(),
                       wish.item().upload_id()};
  auto lifetime = std::chrono::milliseconds(wish.lifetime_ms());
  if (lifetime.count() == 0) lifetime = state.options.lifetime_default;
  lifetime = std::min(lifetime, state.options.lifetime_max);
  v1::Ticket ticket;
  ticket.set_secret(state.parts.random->bytes(secret_bytes));
  if (const auto done = state.tickets.add(ticket.secret(), std::move(grant), now(self), lifetime);
      !done)
    return make_error(done.error(), "tickets");
  return ticket;
}

// ---- transfers ----

static auto fail_transfer(self_pointer self, answer_promise promise) {
  return [self, promise](const caf::error& error) mutable {
    --self->state.transfers;
    promise.deliver(error);
  };
}

static caf::result<page_answer> write_page(self_pointer self, const page_transfer& transfer,
                                           const transfer_grant& grant) {
  if (refuses_writes(self->state, grant.replica_set)) return make_error(ec::stale, "replica set");
  auto body = transfer.body ? transfer.body : std::make_shared<const std::string>();
  if (crc32c(*body) != transfer.head.crc32c()) return make_error(ec::damaged, "on the way here");
  store_page wish{{transfer.head.page(),
                   grant.replica_set,
                   {grant.bucket_id, grant.key, grant.upload_id},
                   std::move(body)}};
  auto promise = self->make_response_promise<page_answer>();
  ++self->state.transfers;
  ask(
      self, self->state.parts.writer, self->state.options.disk_timeout, std::move(wish),
      [self, promise](accepted) mutable {
        --self->state.transfers;
        promise.deliver(page_answer{});
      },
      fail_transfer(self, promise));
  return promise;
}

static caf::result<page_answer> transfer_page(self_pointer self, const page_transfer& transfer) {
  auto& state = self->state;
  const auto writes = transfer.head.operation() == v1::OpenTransfer::WRITE;
  if (!writes)
    if (auto resumed = state.reads->resume(transfer.head)) return std::move(*resumed);
  if (state.transfers + state.reads->size() >=
      state.options.transfers_max * state.parts.disks.size())
    return make_error(ec::overloaded, "page transfers");
  const auto grant = state.tickets.spend(transfer.head.ticket(),
                                         writes ? transfer_kind::write : transfer_kind::read,
                                         transfer.head.page(), now(self));
  if (!grant) return make_error(grant.error(), "ticket");
  if (writes) return write_page(self, transfer, *grant);
  return state.reads->begin(transfer.head, grant->replica_set);
}

// ---- questions ----

/// Disk and index have their own threads, which are busy with other things until they are open.
template <class Reply, class Wish, class Handle>
static caf::result<Reply> hand_on(self_pointer self, const Handle& to, const Wish& wish) {
  if (!self->state.parts.store.get()) return not_open();
  return self->delegate(to, wish);
}

static v1::DiskStatus to_message(const extents::disk_status& disk) {
  v1::DiskStatus message;
  message.set_folder(disk.folder);
  message.set_slow(disk.slow);
  message.set_state("serving");
  if (disk.drains) message.set_state(disk.pages > 0 ? "draining" : "drained");
  if (disk.away) message.set_state(disk.trouble.empty() ? "opening" : "away");
  message.set_trouble(disk.trouble);
  message.set_pages(disk.pages);
  message.set_bytes(disk.bytes);
  message.set_room(disk.room);
  message.set_capacity(disk.capacity);
  message.set_moved_bytes(disk.moved_bytes);
  return message;
}

static v1::StorageStatus to_message(const extents::store_status& status,
                                    const repair_progress& repairs) {
  v1::StorageStatus message;
  message.set_pages(status.pages);
  message.set_bytes(status.bytes);
  message.set_free_bytes(status.free_bytes);
  message.set_full(status.full);
  message.set_room(status.room);
  message.set_capacity(status.capacity);
  message.set_damaged_total(status.damaged_total);
  message.set_lacking(repairs.lacking);
  message.set_unrepairable(repairs.unrepairable);
  for (const auto& peer : repairs.uncompared)
    message.add_uncompared(peer);
  for (const auto& disk : status.disks)
    *message.add_disks() = to_message(disk);
  return message;
}

static caf::result<v1::StorageStatus> status(self_pointer self) {
  auto promise = self->make_response_promise<v1::StorageStatus>();
  ask(
      self, self->state.parts.repair, self->state.options.disk_timeout, get_repair_progress{},
      [self, promise](const repair_progress& repairs) mutable {
        const auto& parts = self->state.parts;
        const auto store = parts.store.get();
        auto message = to_message(store ? store->status() : extents::store_status(), repairs);
        message.set_repairs_total(*parts.repaired);
        promise.deliver(std::move(message));
      },
      [promise](const caf::error& why) mutable { promise.deliver(why); });
  return promise;
}

storage_node_service::behavior_type storage_node(self_pointer self, storage_node_options options,
                                                 storage_node_parts parts) {
  self->state.tickets = ticket_table(options.tickets);
  self->state.options = options;
  self->state.parts = std::move(parts);
  self->state.reads = std::make_shared<queued_page_reads>(self);
  return {
      [self](const v1::OpenTransfer& wish) { return open_transfer(self, wish); },
      [self](const v1::FreePages& wish) {
        const auto& parts = self->state.parts;
        // A writer that has given up may still have pages on the bulk link.
        for (const auto& range : wish.ranges())
          self->state.tickets.revoke(range.first_page());
        self->send(parts.repair, pages_freed{wish});
        return hand_on<v1::FreePagesReply>(self, parts.writer, wish);
      },
      [self](const v1::ListPages& wish) {
        return hand_on<v1::ListPagesReply>(self, self->state.parts.yielding, wish);
      },
      [self](const v1::RepairPages& wish) -> caf::result<v1::RepairPagesReply> {
        if (has_left(self->state, wish.replica_set())) return v1::RepairPagesReply{};
        return self->delegate(self->state.parts.repair, wish);
      },
      [self](const v1::GetStorageStatus&) { return status(self); },
      [self](const page_transfer& transfer) { return transfer_page(self, transfer); },
  };
}

}  // namespace dunlin
