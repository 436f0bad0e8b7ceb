#include "actors/storage_node/extent_actors.hpp"

#include "actors/storage_node/client_activity.hpp"
#include "actors/storage_node/compare_core.hpp"
#include "messages/error.hpp"
#include "messages/page_id.hpp"
#include "runtime/crypto/hash.hpp"
#include "runtime/observe/log.hpp"

#include <algorithm>
#include <limits>

namespace dunlin {

using writer_pointer = extent_writer_actor::stateful_pointer<extent_writer_state>;
using reader_pointer = extent_reader_actor::stateful_pointer<extent_reader_state>;

/// An index that failed once refuses for good; a new start finds the pages by their headers.
static void end_with_index(caf::scheduled_actor* self, ec why) {
  log::error("storage_node.index_failed", {{"error", to_string(why)}});
  self->quit(make_error(why, "page index"));
}

/// Answers with what `work` makes of the open store. Whoever meets a failed index ends the node:
/// the next write may never come.
template <class Reply, class Self, class Work>
static caf::result<Reply> with_store(Self self, Work work) {
  const auto store = self->state.store.get();
  if (!store) return make_error(ec::unavailable, "the pages are being opened");
  caf::result<Reply> reply = work(*store);
  if (const auto why = store->index_failure()) end_with_index(self, *why);
  return reply;
}

static void open(writer_pointer self) {
  auto& state = self->state;
  if (!state.options.open) return;
  auto opened = std::exchange(state.options.open, nullptr)();
  if (!opened) return self->quit(make_error(opened.error(), "the pages cannot be opened"));
  state.store.set(std::move(*opened));
  self->send(self, caf::update_atom::value);
}

static void sync_all(writer_pointer self) {
  auto& state = self->state;
  const auto waiting = std::exchange(state.waiting, {});
  if (waiting.empty()) return;
  const auto done = state.store.get()->sync();
  if (!done) log::error("storage_node.sync_failed", {{"error", to_string(done.error())}});
  for (auto promise : waiting)
    if (done)
      promise.deliver(accepted{});
    else
      promise.deliver(make_error(done.error()));
  if (state.tick_sent) return;
  state.tick_sent = true;
  self->delayed_send(self, state.options.index_lag, caf::tick_atom::value);
}

static void tend(writer_pointer self) {
  sync_all(self);
  const auto store = self->state.store.get();
  const auto began = self->clock().now().time_since_epoch();
  auto again = store->tend(std::chrono::duration_cast<std::chrono::milliseconds>(began));
  if (const auto& clients = self->state.options.clients; again && clients) {
    const auto now = self->clock().now().time_since_epoch();
    again = std::max(*again, clients->rest_after(now - began, now));
  }
  if (const auto why = store->index_failure()) return end_with_index(self, *why);
  if (again) self->delayed_send(self, *again, caf::update_atom::value);
}

static void free_step(writer_pointer self, std::size_t pages_max) {
  auto& state = self->state;
  sync_all(self);
  auto& next = state.frees.front();
  const auto done = state.store.get()->free_some(next.left, pages_max);
  if (done) {
    next.left.erase(next.left.begin(), next.left.begin() + static_cast<std::ptrdiff_t>(*done));
    if (next.left.empty())
      next.promise.deliver(next.reply);
    else
      state.frees.push_back(std::move(next));  // a short order does not wait for a long one
  } else {
    next.promise.deliver(make_error(done.error()));
  }
  state.frees.pop_front();
}

/// Pages are freed in small steps, so that a page that is to be written waits for one at most.
static void go_on_freeing(writer_pointer self) {
  auto& state = self->state;
  if (state.free_sent || state.frees.empty()) return;
  const auto is_writing = state.tick_sent;  // pages were written a moment ago
  constexpr std::size_t pages_beside_writes = 2;
  free_step(self, is_writing ? pages_beside_writes : state.options.free_pages_max);
  if (state.frees.empty()) return;
  state.free_sent = true;
  if (is_writing)
    self->delayed_send(self, state.options.free_rest, caf::delete_atom::value);
  else
    self->send(self, caf::delete_atom::value);
}

/// Each batch also frees as many pages as it has written, so freeing keeps up with any load.
static void end_batch(writer_pointer self) {
  const auto written = self->state.waiting.size();
  sync_all(self);
  if (written > 0 && !self->state.frees.empty()) free_step(self, written);
}

static bool is_to_be_freed(const extent_writer_state& state, const std::string& page) {
  for (const auto& one : state.frees)
    for (const auto& span : one.left)
      if (const auto at = page_distance(span.first, page); at && *at < span.count) return true;
  return false;
}

static caf::result<accepted> append(writer_pointer self, extents::page_store& store,
                                    const store_page& wish) {
  auto& state = self->state;
  // An earlier order to free this page must not take the new copy.
  while (is_to_be_freed(state, wish.page.page))
    free_step(self, state.options.free_pages_max);
  if (const auto done = store.append(wish.page); !done) return make_error(done.error());
  auto promise = self->make_response_promise<accepted>();
  state.waiting.push_back(promise);
  // With a failed index this turn is the last one: who waits hears why.
  if (state.waiting.size() >= state.options.batch_pages_max || store.index_failure()) {
    end_batch(self);
  } else if (!state.flush_sent) {
    // It lines up behind what is in the mailbox now: those pages share the sync.
    state.flush_sent = true;
    self->send(self, caf::flush_atom::value);
  }
  return promise;
}

static caf::result<v1::FreePagesReply> free_pages(writer_pointer self, const v1::FreePages& wish) {
  constexpr std::size_t frees_max = 256;
  if (self->state.frees.size() >= frees_max) return make_error(ec::overloaded, "pages to free");
  extent_writer_state::freeing order;
  for (const auto& range : wish.ranges()) {
    if (range.first_page().size() != page_id_bytes) return make_error(ec::invalid_argument);
    order.left.push_back({range.first_page(), range.pages()});
    order.reply.set_freed(order.reply.freed() + range.pages());
  }
  auto promise = order.promise = self->make_response_promise<v1::FreePagesReply>();
  self->state.frees.push_back(std::move(order));
  go_on_freeing(self);
  return promise;
}

extent_writer_actor::behavior_type extent_writer(writer_pointer self, late_store store,
                                                 extent_writer_options options) {
  self->state.options = std::move(options);
  self->state.store = std::move(store);
  if (self->state.options.open) self->send(self, caf::open_atom::value);
  return {
      [self](const store_page& wish) {
        return with_store<accepted>(self, [&](auto& store) { return append(self, store, wish); });
      },
      [self](const v1::FreePages& wish) {
        return with_store<v1::FreePagesReply>(self, [&](auto&) { return free_pages(self, wish); });
      },
      [self](caf::delete_atom) {
        self->state.free_sent = false;
        go_on_freeing(self);
        if (const auto why = self->state.store.get()->index_failure()) end_with_index(self, *why);
      },
      [self](caf::open_atom) { open(self); },
      [self](caf::update_atom) { tend(self); },
      [self](caf::flush_atom) {
        self->state.flush_sent = false;
        end_batch(self);
      },
      [self](caf::tick_atom) {
        self->state.tick_sent = false;
        const auto done = self->state.store.get()->flush();
        if (!done) end_with_index(self, done.error());
      },
  };
}

static constexpr std::size_t list_max = 1000;
/// Each item is read from its page's header, so a slow disk gives the sweeper shorter lists.
static constexpr std::chrono::milliseconds items_time_max{200};

static v1::Item to_message(const extents::page_item& item) {
  v1::Item message;
  message.set_bucket_id(item.bucket_id);
  message.set_key(item.key);
  message.set_upload_id(item.upload_id);
  return message;
}

static void add_page(extents::page_store& store, const v1::ListPages& wish,
                     const extents::held_page& page, v1::ListPagesReply& reply) {
  auto& held = *reply.add_pages();
  held.set_page(page.page);
  held.set_length(page.length);
  if (!wish.with_items()) return;
  if (const auto item = store.item_of(page.page)) *held.mutable_item() = to_message(*item);
}

static caf::result<v1::ListPagesReply> list_pages(reader_pointer self, extents::page_store& store,
                                                  const v1::ListPages& wish) {
  const auto& clock = *self->state.clock;
  const auto is_sweep = wish.with_items() && wish.older_than_s() > 0;
  const auto deadline = self->clock().now() + items_time_max;
  auto items_max = std::min<std::size_t>(wish.items_max(), list_max);
  if (items_max == 0) items_max = list_max;
  // One more than asked for tells whether there are more.
  const auto batch = std::min(items_max + 1, list_max);
  const auto newest_ms = wish.older_than_s() == 0
                             ? std::numeric_limits<std::int64_t>::max()
                             : clock.now_ms() - std::int64_t{wish.older_than_s()} * 1000;
  v1::ListPagesReply reply;
  // Goes on past young pages: an answer without a page would leave the caller no place to go on
  // from.
  for (auto after = wish.after();;) {
    const auto listed = store.list(wish.replica_set(), after, batch);
    if (!listed) return make_error(listed.error());
    for (const auto& page : *listed) {
      if (!wish.last().empty() && page.page > wish.last()) return reply;
      if (page.written_ms > newest_ms) continue;
      const auto is_late = is_sweep && !reply.pages().empty() && self->clock().now() > deadline;
      if (is_late || static_cast<std::size_t>(reply.pages_size()) == items_max) {
        reply.set_truncated(true);
        return reply;
      }
      add_page(store, wish, page, reply);
    }
    if (listed->size() < batch) return reply;
    after = listed->back().page;
  }
}

/// Which of the asker's sets are not as they are here.
static v1::ListPagesReply compare_sets(extents::page_store& store, const v1::ListPages& wish) {
  v1::ListPagesReply reply;
  reply.set_compared(true);
  for (const auto& there : wish.sets()) {
    const auto here = whole(store.digests_of(there.replica_set()));
    if (same(here, {there.pages(), there.sum()})) continue;
    auto& set = *reply.add_sets();
    set.set_replica_set(there.replica_set());
    set.set_pages(here.pages);
    set.set_sum(here.sum);
  }
  return reply;
}

static v1::ListPagesReply digest_ranges_of(extents::page_store& store, std::uint32_t set) {
  auto ranges = store.digests_of(set);
  ranges.resize(digest_ranges);
  v1::ListPagesReply reply;
  for (const auto& one : ranges) {
    reply.add_range_pages(one.pages);
    reply.add_range_sums(one.sum);
  }
  return reply;
}

static v1::ListPagesReply hash_of(extents::page_store& store, const std::string& page) {
  v1::ListPagesReply reply;
  if (const auto read = store.read(page, 0, 0)) reply.set_sha256(crypto::sha256::of(*read->bytes));
  return reply;
}

static caf::result<v1::ListPagesReply> survey(reader_pointer self, extents::page_store& store,
                                              const v1::ListPages& wish) {
  if (!wish.hash_of().empty()) return hash_of(store, wish.hash_of());
  if (!wish.sets().empty()) return compare_sets(store, wish);
  if (wish.ranges()) return digest_ranges_of(store, wish.replica_set());
  return list_pages(self, store, wish);
}

static caf::result<extents::page_range> range_of(extents::page_store& store,
                                                 const read_page& wish) {
  auto range = store.read(wish.page, wish.offset, wish.length);
  if (!range) return make_error(range.error());
  return std::move(*range);
}

static missing_pages missing_of(extents::page_store& store, const find_missing& wish) {
  missing_pages missing;
  for (const auto& page : wish.pages)
    if (!store.holds(page)) missing.pages.push_back(page);
  return missing;
}

static caf::result<checked_page> check(extents::page_store& store, const check_next& wish) {
  const auto after = wish.after ? *wish.after : store.read_through();
  // A bookmark is not worth the index, which a write to a full disk would cost.
  if (wish.after && !store.status().full)
    if (const auto done = store.set_read_through(after); !done) return make_error(done.error());
  const auto next = store.pages_after(after, 1);
  if (!next) return make_error(next.error());
  checked_page found;
  if (next->empty()) return found;
  found.page = next->front().page;
  found.replica_set = next->front().replica_set;
  const auto bytes = store.read(found.page, 0, 0);
  // Freed meanwhile is as good as whole.
  found.whole = bytes || bytes.error() == ec::not_found;
  if (bytes) found.sha256 = crypto::sha256::of(*bytes->bytes);
  return found;
}

extent_reader_actor::behavior_type extent_reader(reader_pointer self, late_store store,
                                                 const wall_clock* clock) {
  self->state.store = std::move(store);
  self->state.clock = clock;
  return {
      [self](const read_page& wish) {
        return with_store<extents::page_range>(self,
                                               [&](auto& store) { return range_of(store, wish); });
      },
      [self](const v1::ListPages& wish) {
        return with_store<v1::ListPagesReply>(
            self, [&](auto& store) { return survey(self, store, wish); });
      },
      [self](const find_missing& wish) {
        return with_store<missing_pages>(self,
                                         [&](auto& store) { return missing_of(store, wish); });
      },
      [self](const check_next& wish) {
        return with_store<checked_page>(self, [&](auto& store) { return check(store, wish); });
      },
  };
}

}  // namespace dunlin
