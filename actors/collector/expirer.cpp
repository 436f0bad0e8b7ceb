#include "actors/collector/expirer.hpp"

#include "messages/bucket_settings.hpp"
#include "messages/error.hpp"
#include "runtime/ask.hpp"
#include "runtime/observe/log.hpp"
#include "runtime/observe/reached.hpp"

#include <algorithm>

namespace dunlin {

using self_pointer = collector_actor::stateful_pointer<expirer_state>;

static constexpr std::uint32_t buckets_at_once = 1000;

static void next_bucket(self_pointer self);

static void end_round(self_pointer self) {
  auto& state = self->state;
  state.map.reset();
  self->delayed_send(self, state.rounds.next(state.failed), caf::tick_atom_v);
}

static void end_bucket(self_pointer self) {
  auto& state = self->state;
  if (state.ended > 0)
    log::info("collector.expired",
              {{"bucket", state.buckets.back().name()}, {"ended", state.ended}});
  if (state.options.counts && state.ended > 0)
    state.options.counts
        ->counter("dunlin_collector_expired_total",
                  "Versions and uploads that lifecycle rules ended")
        .add(static_cast<double>(state.ended));
  state.ended = 0;
  state.walk.reset();
  state.commands.clear();
  state.buckets.pop_back();
  next_bucket(self);
}

/// What fails is left for the next round.
static void fail(self_pointer self, const caf::error& why) {
  log::debug("collector.expiry_left", {{"error", render(why)}});
  self->state.failed = true;
  if (self->state.walk) return end_bucket(self);
  end_round(self);
}

template <class Wish, class OnReply>
static void route(self_pointer self, Wish wish, OnReply on_reply) {
  const auto& options = self->state.options;
  wish.set_timeout_ms(static_cast<std::uint32_t>(options.timeout.count() / 2));
  ask(self, options.map.router, options.timeout, std::move(wish), std::move(on_reply),
      [self](const caf::error& why) { fail(self, why); });
}

/// Objects of very many parts are too much for one command together.
static void split(expirer_state& state, const v1::RemoveVersions& many) {
  for (auto one = many.all().rbegin(); one != many.all().rend(); ++one) {
    auto& single = *state.commands.emplace_front().mutable_remove_versions();
    single.set_bucket_id(many.bucket_id());
    *single.add_all() = *one;
  }
}

static void leave_room_for_clients(self_pointer self) {
  self->delayed_send(self, self->state.options.expiry_pause, caf::tick_atom_v);
}

static void next_command(self_pointer self) {
  auto& state = self->state;
  if (state.commands.empty()) return leave_room_for_clients(self);
  v1::RoutedCommand wish;
  wish.mutable_route()->set_bucket_id(state.buckets.back().id());
  *wish.mutable_command() = state.commands.front();
  wish.mutable_command()->mutable_cause()->set_operation(v1::Cause::LIFECYCLE);
  if (wish.command().has_forget_garbage() && state.walk->answered_by() != 0)
    wish.mutable_route()->set_partition(state.walk->answered_by());
  route(self, std::move(wish), [self](const v1::CommandReply& reply) {
    auto& state = self->state;
    const auto sent = std::move(state.commands.front());
    state.commands.pop_front();
    if (reply.status() == v1::CommandReply::BACKLOG_FULL)
      return fail(self, make_error(ec::overloaded));
    if (sent.has_change_object()) return next_command(self);
    if (reply.status() == v1::CommandReply::TOO_MUCH_AT_ONCE) split(state, sent.remove_versions());
    state.ended += sent.has_abort_upload() && reply.status() == v1::CommandReply::OK;
    for (const auto& one : reply.removals())
      state.ended += one.status() == v1::CommandReply::OK;
    if (state.ended > 0) DUNLIN_REACHED("collector.version_expired");
    leave_room_for_clients(self);
  });
}

/// The rules are read after each page, not before: one that was taken back ends nothing that was
/// written since, however long this node has stood still.
static void judge_page(self_pointer self, const v1::QueryReply& listed) {
  v1::RoutedQuery wish;
  wish.mutable_route()->set_partition(0);
  wish.mutable_query()->mutable_get_bucket()->set_name(self->state.buckets.back().name());
  route(self, std::move(wish), [self, listed](const v1::QueryReply& now) {
    auto& state = self->state;
    if (now.buckets().empty() || now.buckets(0).id() != state.buckets.back().id())
      return end_bucket(self);
    const auto rules = setting_of<v1::LifecycleRules>(now.buckets(0), v1::BucketSetting::LIFECYCLE);
    if (!rules || now.buckets(0).state() == v1::BucketRecord::DISPUTED) return end_bucket(self);
    for (auto& one : state.walk->on_answer(*rules, listed, state.options.clock->now_ms()))
      state.commands.push_back(std::move(one));
    next_command(self);
  });
}

static void next_page(self_pointer self) {
  auto& state = self->state;
  auto question = state.walk->question();
  if (!question) {
    state.walked[state.buckets.back().id()] = state.buckets.back().tick();
    return end_bucket(self);
  }
  v1::RoutedQuery wish;
  wish.mutable_route()->set_bucket_id(state.buckets.back().id());
  *wish.mutable_query() = std::move(*question);
  route(self, std::move(wish), [self](const v1::QueryReply& listed) { judge_page(self, listed); });
}

static bool is_to_walk(const expirer_state& state, const v1::BucketRecord& bucket) {
  const auto before = state.walked.find(bucket.id());
  return find_setting(bucket, v1::BucketSetting::LIFECYCLE) &&
         collector::walks(*state.map, state.options.self, bucket.id(), state.hour) &&
         (before == state.walked.end() || before->second != bucket.tick());
}

static void list_buckets(self_pointer self) {
  v1::RoutedQuery wish;
  wish.mutable_route()->set_partition(0);
  auto& list = *wish.mutable_query()->mutable_list_buckets();
  list.set_after(self->state.after);
  list.set_items_max(buckets_at_once);
  list.set_having(v1::BucketSetting::LIFECYCLE);
  route(self, std::move(wish), [self](const v1::QueryReply& listed) {
    auto& state = self->state;
    std::copy_if(listed.buckets().rbegin(), listed.buckets().rend(),
                 std::back_inserter(state.buckets),
                 [&](const v1::BucketRecord& one) { return is_to_walk(state, one); });
    state.more = listed.truncated();
    state.after = listed.next_after();
    next_bucket(self);
  });
}

static void next_bucket(self_pointer self) {
  auto& state = self->state;
  if (state.buckets.empty()) return state.more ? list_buckets(self) : end_round(self);
  state.walk.emplace(state.buckets.back().id(), state.options.expiry_items,
                     state.options.lifecycle_day.count());
  next_page(self);
}

static void begin_round(self_pointer self) {
  auto& state = self->state;
  state.failed = false;
  state.after.clear();
  const auto hour = state.options.clock->now_ms() / state.options.sweep_interval.count();
  if (std::exchange(state.hour, hour) != hour) state.walked.clear();
  ask_for_map(
      self, state.options.map, state.options.timeout, 0,
      [self](const shared_map& map) {
        self->state.map = map;
        list_buckets(self);
      },
      [self](const caf::error& why) { fail(self, why); });
}

collector_actor::behavior_type expirer(self_pointer self, collector_options options) {
  options.sweep_interval = std::min(options.sweep_interval, options.lifecycle_day / 4);
  options.interval = std::min(options.interval, options.lifecycle_day / 8);
  self->state.rounds = {options.interval, *options.random};
  self->state.options = std::move(options);
  end_round(self);
  return {[self](caf::tick_atom) {
    if (!self->state.commands.empty())
      next_command(self);
    else if (self->state.walk)
      next_page(self);
    else
      begin_round(self);
  }};
}

}  // namespace dunlin
