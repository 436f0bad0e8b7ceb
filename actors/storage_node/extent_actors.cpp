#include "actors/storage_node/extent_actors.hpp"

#include "actors/storage_node/compare_core.hpp"
#include "messages/error.hpp"
#include "runtime/crypto/hash.hpp"
#include "runtime/observe/log.hpp"
#include "runtime/thread_name.hpp"

#include <algorithm>
#include <limits>

namespace dunlin {

using reader_pointer = extent_reader_actor::stateful_pointer<extent_reader_state>;

void end_if_index_failed(caf::scheduled_actor* self, const extents::extent_store& store,
                         std::size_t place) {
  const auto why = store.index_failure();
  if (!why || place != 0) return;
  log::error("storage_node.index_failed", {{"error", to_string(*why)}});
  self->quit(make_error(*why, "page index"));
}

/// Answers with what `work` makes of the open store. Whoever meets a failed index ends the node:
/// the next write may never come.
template <class Reply, class Work>
static caf::result<Reply> with_store(reader_pointer self, Work work) {
  const auto store = self->state.store.get();
  if (!store) return make_error(ec::unavailable, "the disk is not open");
  caf::result<Reply> reply = work(*store);
  end_if_index_failed(self, *store, self->state.place);
  return reply;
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

static caf::result<v1::ListPagesReply> list_pages(caf::scheduled_actor* self,
                                                  const wall_clock& clock,
                                                  extents::page_store& store,
                                                  const v1::ListPages& wish) {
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

std::optional<v1::ListPagesReply> answer_from_digests(extents::page_store& store,
                                                      const v1::ListPages& wish) {
  if (!wish.sets().empty()) return compare_sets(store, wish);
  if (wish.ranges()) return digest_ranges_of(store, wish.replica_set());
  return std::nullopt;
}

static v1::ListPagesReply hash_of(extents::page_store& store, const std::string& page) {
  v1::ListPagesReply reply;
  if (const auto read = store.read(page, 0, 0)) reply.set_sha256(crypto::sha256::of(*read->bytes));
  return reply;
}

static caf::result<v1::ListPagesReply> survey(caf::scheduled_actor* self, const wall_clock& clock,
                                              extents::page_store& store,
                                              const v1::ListPages& wish) {
  if (!wish.hash_of().empty()) return hash_of(store, wish.hash_of());
  if (auto digests = answer_from_digests(store, wish)) return std::move(*digests);
  return list_pages(self, clock, store, wish);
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

static caf::result<checked_page> check(extents::extent_store& store, const check_next& wish) {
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
                                                 const wall_clock* clock, std::size_t place) {
  name_own_thread(self, "disk reader");
  self->state.store = std::move(store);
  self->state.place = place;
  return {
      [self](const read_page& wish) {
        return with_store<extents::page_range>(self,
                                               [&](auto& store) { return range_of(store, wish); });
      },
      [self, clock](const v1::ListPages& wish) {
        return with_store<v1::ListPagesReply>(
            self, [&](auto& store) { return survey(self, *clock, store, wish); });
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

page_surveyor_actor::behavior_type page_surveyor(
    page_surveyor_actor::stateful_pointer<page_surveyor_state> self,
    std::shared_ptr<extents::disk_pool> pool) {
  name_own_thread(self, "page surveyor");
  auto* pages = pool.get();
  self->state.pool = std::move(pool);
  return {
      [pages](const find_doubles& wish) -> caf::result<extents::found_doubles> {
        auto found = pages->doubles_after(wish.after);
        if (!found) return make_error(found.error());
        return std::move(*found);
      },
  };
}

}  // namespace dunlin
