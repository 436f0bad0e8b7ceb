#include "actors/storage_node/extent_actors.hpp"

#include "actors/storage_node/compare_core.hpp"
#include "messages/error.hpp"
#include "messages/page_id.hpp"
#include "runtime/crypto/hash.hpp"
#include "runtime/observe/log.hpp"
#include "runtime/thread_name.hpp"

#include <algorithm>
#include <limits>
#include <utility>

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
/// An old row has its item only in the page's header, so a slow disk gives shorter lists.
static constexpr std::chrono::milliseconds items_time_max{200};

static v1::Item to_message(const extents::page_item& item) {
  v1::Item message;
  message.set_bucket_id(item.bucket_id);
  message.set_key(item.key);
  message.set_upload_id(item.upload_id);
  return message;
}

static void add_page(extents::page_store& store, const v1::ListPages& wish,
                     const extents::held_page& page, std::int64_t now_ms,
                     v1::ListPagesReply& reply) {
  auto& held = *reply.add_pages();
  held.set_page(page.page);
  held.set_length(page.length);
  if (!wish.with_items()) return;
  held.set_age_ms(static_cast<std::uint64_t>(std::max<std::int64_t>(now_ms - page.written_ms, 0)));
  if (wish.from_index() && page.item)
    *held.mutable_item() = to_message(*page.item);
  else if (const auto item = store.item_of(page.page))
    *held.mutable_item() = to_message(*item);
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
  const auto now_ms = clock.now_ms();
  const auto newest_ms = wish.older_than_s() == 0
                             ? std::numeric_limits<std::int64_t>::max()
                             : now_ms - std::int64_t{wish.older_than_s()} * 1000;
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
      add_page(store, wish, page, now_ms, reply);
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

static v1::ListPagesReply owners_of(extents::page_store& store, const v1::ListPages& wish) {
  v1::ListPagesReply reply;
  for (const auto& page : wish.owners_of()) {
    const auto item = store.item_of(page);
    if (!item) continue;
    auto& held = *reply.add_pages();
    held.set_page(page);
    *held.mutable_item() = to_message(*item);
  }
  return reply;
}

static v1::ListPagesReply sums_of(extents::extent_store& store, const v1::ListPages& wish) {
  v1::ListPagesReply reply;
  for (const auto& page : wish.sums_of()) {
    const auto sum = store.sums_of(page);
    if (!sum && sum.error() == ec::not_found)
      reply.add_absent(static_cast<std::uint32_t>(reply.sums_size()));
    reply.add_sums(sum ? *sum : 0);
  }
  return reply;
}

static caf::result<v1::ListPagesReply> survey(caf::scheduled_actor* self, const wall_clock& clock,
                                              extents::extent_store& store,
                                              const v1::ListPages& wish) {
  if (std::cmp_greater(std::max(wish.owners_of_size(), wish.sums_of_size()), list_max))
    return make_error(ec::invalid_argument, "too many pages");
  if (!wish.owners_of().empty()) return owners_of(store, wish);
  if (!wish.sums_of().empty()) return sums_of(store, wish);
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

static caf::result<checked_pages> check(caf::scheduled_actor* self, extents::extent_store& store,
                                        const check_next& wish) {
  // A client's read may wait for the step.
  constexpr std::size_t step_pages_max = 64;
  constexpr std::chrono::milliseconds step_time_max{50};
  auto after = wish.after ? *wish.after : scrub_place{store.read_through(), store.left_to_read()};
  // New pages lie behind the old ones, so a round without a limit could follow the writer for ever.
  // Only a walk by ids, whose positions are pages, meets old pages until its end.
  if (after.left == 0 || after.position.size() == page_id_bytes)
    after.left = store.held() + (store.held() / 10) + 1;
  // A bookmark is not worth the index, which a write to a full disk would cost.
  if (wish.after && !store.status().full)
    if (const auto done = store.set_read_through(after.position, after.left); !done)
      return make_error(done.error());
  const auto next =
      store.walk(after.position, std::min({wish.pages_max, step_pages_max, after.left}));
  if (!next) return make_error(next.error());
  const auto deadline = self->clock().now() + step_time_max;
  checked_pages found;
  for (const auto& one : *next) {
    const auto read = store.verify(one.page);
    // Freed meanwhile is as good as whole.
    const auto is_whole = read || read.error() == ec::not_found;
    found.pages.push_back({one.page, one.replica_set, is_whole, read ? read->sums : 0});
    found.place = --after.left == 0 ? scrub_place{} : scrub_place{one.position, after.left};
    if (self->clock().now() >= deadline) break;
  }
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
        return with_store<checked_pages>(self,
                                         [&](auto& store) { return check(self, store, wish); });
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
