/// ASK FOR PAGE: reads a page, or a part of one, from a storage node in one round trip.
#pragma once

#include "messages/error.hpp"
#include "messages/storage.hpp"
#include "runtime/ask.hpp"

#include <functional>
#include <utility>

namespace dunlin {

/// `wish` names the node, the page, the range and the hint. The transfer carries its own grant. A
/// node before release 20 refuses that, and is then asked for a ticket through `node`.
inline void ask_for_page(caf::scheduled_actor* self, const page_link_actor& link,
                         const storage_node_actor& node, std::uint32_t replica_set,
                         exchange_page wish, const std::function<void(const page_answer&)>& done,
                         const std::function<void(const caf::error&)>& failed) {
  wish.transfer.head.set_operation(v1::OpenTransfer::READ);
  wish.transfer.head.mutable_grant()->set_replica_set(replica_set);
  const auto patience = read_wait_max(wish.transfer.head.hint());
  const auto take = [done](const page_answer& answer) { done(answer); };
  ask(self, link, patience, wish, take, [=](const caf::error& why) {
    if (code_of(why) != ec::refused) return failed(why);
    if (!node) return failed(make_error(ec::unavailable));
    v1::OpenTransfer opening;
    opening.set_operation(v1::OpenTransfer::READ);
    opening.set_first_page(wish.transfer.head.page());
    opening.set_pages(1);
    opening.set_replica_set(replica_set);
    opening.set_lifetime_ms(static_cast<std::uint32_t>(patience.count()));
    const auto read = [=](const v1::Ticket& ticket) {
      auto again = wish;
      again.transfer.head.clear_grant();
      again.transfer.head.set_ticket(ticket.secret());
      ask(self, link, patience, std::move(again), take, failed);
    };
    ask(self, node, wish.timeout, std::move(opening), read, failed);
  });
}

}  // namespace dunlin
