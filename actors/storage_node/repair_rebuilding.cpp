// The part of repair that computes a missing fragment from the other columns of its stripe.
#include <fmt/ranges.h>

#include "actors/storage_node/repair_turns.hpp"
#include "messages/classes/protocol.hpp"
#include "messages/page_id.hpp"
#include "runtime/coding/stripe_fetch.hpp"
#include "runtime/observe/log.hpp"
#include "runtime/observe/planted.hpp"
#include "runtime/observe/reached.hpp"

namespace dunlin::repairing {
namespace {

constexpr std::size_t unreadable_max = 1000, unreadable_shown = 3;

/// Fragments name their bucket only by its id.
void find_bucket_names(self_pointer self, const std::string& after = {}) {
  v1::RoutedQuery wish;
  wish.mutable_route()->set_partition(0);
  wish.mutable_query()->mutable_list_buckets()->set_after(after);
  wish.mutable_query()->mutable_list_buckets()->set_items_max(1000);
  ask(
      self, self->state.map.router, self->state.options.page_timeout, std::move(wish),
      [self](const v1::QueryReply& listed) {
        for (const auto& one : listed.buckets())
          if (self->state.bucket_names.contains(one.id()))
            self->state.bucket_names[one.id()] = one.name();
        if (listed.truncated()) find_bucket_names(self, listed.next_after());
      },
      [](const caf::error&) {});
}

void note_unreadable(self_pointer self, const std::string& page, const v1::Item& item) {
  auto& state = self->state;
  if (state.unreadable.size() >= unreadable_max || !state.unreadable.emplace(page, item).second)
    return;
  const auto id = page_text(item.bucket_id());
  log::warn(
      "storage_node.stripe_unreadable",
      {{"page", page_text(page)}, {"bucket_id", id}, {"key", fmt::format("{:?}", item.key())}});
  if (state.bucket_names.emplace(item.bucket_id(), id).second) find_bucket_names(self);
}

/// Broken uploads and deletions leave incomplete stripes too. Only the partition can tell.
void judge_incomplete(self_pointer self, const repair_core::fetch& what, const v1::Item& item,
                      ec why) {
  const auto stripe =
      classes::pages_of_item(item, classes::first_column(what.replica_set), what.page, 1);
  ask(
      self, self->state.map.router, self->state.options.page_timeout,
      classes::asking_if_named(stripe),
      [self, what, item, why](const v1::QueryReply& reply) {
        const auto named = classes::is_named_in(reply);
        if (named.value_or(false) && why != ec::unavailable) note_unreadable(self, what.page, item);
        end(self, what,
            named.value_or(true) ? repair_core::outcome::failed : repair_core::outcome::gone);
      },
      [self, what](const caf::error&) { end(self, what, repair_core::outcome::failed); });
}

void take_rebuilt(self_pointer self, const repair_core::fetch& what,
                  const coding::stripe_fetch& job) {
  const auto& bytes = *job.core.outcome();
  if (!job.item)
    return end(
        self, what,
        bytes.error() == ec::not_found ? repair_core::outcome::gone : repair_core::outcome::failed);
  if (!bytes) return judge_incomplete(self, what, *job.item, bytes.error());
  DUNLIN_REACHED("storage.fragment_rebuilt");
  page_answer made{{}, *bytes};
  made.head.set_replica_set(what.replica_set);
  *made.head.mutable_item() = *job.item;
  store(self, what, made, made.body->size() * coding::code_of_set(*job.map, what.replica_set).data);
}

}  // namespace

void rebuild(self_pointer self, const repair_core::fetch& what) {
  const auto& state = self->state;
  const auto set = what.replica_set;
  if (!state.newest || !classes::find_class(*state.newest, classes::class_of(set)))
    return end(self, what, repair_core::outcome::failed);
  if (state.options.has_left && state.options.has_left(set))
    return end(self, what, repair_core::outcome::gone);
  const auto column = planted(bug::sibling_fragment_copied) ? 0 : classes::column_of(set);
  coding::fetch_stripe(self,
                       {.core = {coding::code_of_set(*state.newest, set), column},
                        .map = state.newest,
                        .first_column = classes::first_column(set),
                        .page = what.page,
                        .storage_at = state.options.storage_at,
                        .link = state.link,
                        .timeout = state.options.page_timeout,
                        .slow_after = state.options.look_interval,
                        .done = std::bind_front(take_rebuilt, self, what)},
                       [&](const node_id& node) { return !state.connected.contains(node); });
}

void review_unreadable(self_pointer self) {
  auto& state = self->state;
  if (!state.options.board || state.unreadable.empty()) return;
  std::erase_if(state.unreadable,
                [&](const auto& one) { return !state.fetches.is_known(one.first, 1); });
  std::map<std::string, std::set<std::string>> by_bucket;
  for (const auto& [page, item] : state.unreadable)
    if (auto& keys = by_bucket[state.bucket_names[item.bucket_id()]];
        keys.size() < unreadable_shown)
      keys.insert(item.upload_id().starts_with(row_owner_mark) ? "files"
                                                               : fmt::format("{:?}", item.key()));
  if (by_bucket.empty()) {
    state.bucket_names.clear();
    return state.options.board->withdraw("unreadable stripes");
  }
  std::string text = "too few fragments are left of some data, among them";
  for (const auto& [bucket, keys] : by_bucket)
    if (text.size() < unreadable_max)
      text += fmt::format(" {} in bucket {};", fmt::join(keys, ", "), bucket);
  state.options.board->post(
      "unreadable stripes", notices::weight::trouble,
      text + " bring a disk back, or restore or delete them (`dunlin backup create` lists all)");
}

}  // namespace dunlin::repairing
