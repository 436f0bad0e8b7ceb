#include "actors/class_manager/recoder.hpp"

#include "actors/class_manager/orders.hpp"
#include "messages/bucket_settings.hpp"
#include "messages/sizes/run_forms.hpp"
#include "runtime/files/calls.hpp"
#include "runtime/observe/reached.hpp"
#include "runtime/rpc/xdr.hpp"
#include "runtime/side_by_side.hpp"

namespace dunlin::classes {
namespace {

constexpr std::chrono::milliseconds page_pause{10};

std::string wish_of(const v1::ClusterMap& map, const v1::ProtectionPolicy& policy,
                    std::uint64_t tick) {
  auto text = std::to_string(tick);
  for (const auto tier : tier_names) {
    const auto id = active_id(map, placement_in(policy, tier).class_name());
    const auto* of = id ? find_class(map, *id) : nullptr;
    // What has failed at a store's former address says nothing about the new one.
    text += fmt::format(" {}{}", id.value_or(UINT32_MAX), of ? of->store().url() : "");
  }
  return text;
}

/// The sums do not tell the tier of a run, so each run must suit all tiers.
bool meets_policy(const sizes::Sums& sums, const v1::ClusterMap& map,
                  const v1::ProtectionPolicy& policy, std::uint32_t page_bytes) {
  return std::ranges::all_of(tier_names, [&](std::string_view tier) {
    const auto plan = plan_of(map, placement_in(policy, tier), page_bytes);
    return std::ranges::all_of(sums.forms(), [&](const sizes::FormSum& one) {
      return plan.is_met_by(sizes::longest_of_form(one.form()));
    });
  });
}

template <class T>
task<T> written(coro::async<result<T>> call) {
  auto done = co_await call;
  if (!done && done.error() == ec::disk_full)
    throw jobs::failure{
        "paused, because the remaining room is kept for clients: add disks, or delete objects"};
  if (!done) throw jobs::failed_call("writing", done.error());
  if constexpr (!std::is_void_v<T>) co_return std::move(*done);
}

task<bool> commit_segment(office& at, const Holding& from, const v1::Layout& to) {
  const std::string_view owner = from.item().upload_id();
  files::Command command;
  command.set_inode(files::first_number(files::shard_with_key(from.item().key())));
  *command.mutable_recode()->mutable_from() = from.layout();
  command.add_data()->set_id(rpc::reader(owner.substr(owner.size() - paged_suffix_bytes)).u64());
  *command.mutable_data(0)->mutable_pages() = to;
  auto cluster = at.work.new_client();
  const auto reply = co_await files::send(cluster, from.item().bucket_id(),
                                          files::shard_of(command.inode()), command);
  co_return reply.error() == files::OK;
}

}  // namespace

// The burst makes up for the time that commits take.
recoder::recoder(office& at) : at_(at), budget_(at.options.bytes_per_second, page_pause) {}

std::uint64_t recoder::newest_revision() const {
  const auto newest = at_.options.cluster->map->get();
  return newest ? newest->classes().revision() : 0;
}

bool recoder::has_new_orders() const {
  return newest_revision() > (map_ ? map_->classes().revision() : 0);
}

void recoder::follow(const std::vector<v1::BucketRecord>& buckets) {
  auto before = std::exchange(walks_, {});
  for (const auto& bucket : buckets) {
    const auto matters = !map_->classes().all().empty() ||
                         find_setting(bucket, v1::BucketSetting::PROTECTION) != nullptr;
    if (!matters || !at_.options.is_in_charge(bucket.id())) continue;
    auto& walk = walks_[bucket.id()] = std::move(before[bucket.id()]);
    const auto policy = policy_in(*map_, bucket);
    if (const auto wish = wish_of(*map_, policy, bucket.tick()); wish != walk.wish)
      walk = {bucket.name(), policy, wish};
  }
}

task<void> recoder::run_round(jobs::progress& run) {
  run.more = has_new_orders();
  map_ = at_.options.cluster->map->get();
  // Only a restore brings policies into a cluster that has had no class order. One node looks for
  // them.
  const auto is_first = at_.options.is_in_charge("");
  run.idle = !is_first && (!map_ || !map_->has_classes());
  if (run.idle) co_return;
  const auto buckets = co_await at_.list_buckets();
  if (!map_ || !map_->has_classes()) {
    v1::LayoutOrder order;
    order.set_action(v1::LayoutOrder::CLASSES);
    const auto has_policy = [](const auto& one) {
      return find_setting(one, v1::BucketSetting::PROTECTION) != nullptr;
    };
    if (std::ranges::any_of(buckets, has_policy)) co_await at_.tell_steward(order);
    co_return;
  }
  try {
    if (is_first) co_await reconcile_voters(at_, *map_, buckets, orphan_pins_);
  } catch (const jobs::failure& met) {
    if (met.retryable)
      run.fail("metadata copies", met.why);
    else
      run.alert("a bucket's policy is not met: " + met.why);
  }
  follow(buckets);
  auto visiting =
      jobs::for_each_bucket(buckets, run, [&](const auto& one) { return visit(one, run); });
  co_await visiting;
  show_moving();
  report_obstacle(run);
}

task<void> recoder::visit(const v1::BucketRecord& bucket, jobs::progress& run) {
  const auto found = walks_.find(bucket.id());
  if (found == walks_.end() || found->second.due > at_.work.now()) co_return;
  auto& walk = found->second;
  try {
    co_await take_turn(bucket, walk, run);
    run.more = run.more || walk.cursor;
  } catch (const jobs::failure& met) {
    walk.due = std::min(walk.due, at_.work.now() + retry_interval);
    // A bucket that is being deleted may be sealed.
    if (!met.retryable)
      walk.last_obstacle = met.why;
    else if (bucket.state() != v1::BucketRecord::DELETING)
      throw;
  }
}

task<void> recoder::take_turn(const v1::BucketRecord& bucket, bucket_walk& walk,
                              const jobs::progress& run) {
  for (const auto& tier : walk.policy.tiers())
    if (!active_id(*map_, tier.class_name()))
      throw jobs::refusal(fmt::format("the cluster has no class {}, so the default class stands in",
                                      tier.class_name()));
  if (!walk.cursor) co_await begin_if_needed(bucket.id(), walk);
  for (const auto end = at_.work.now() + turn_length; walk.cursor;) {
    if (at_.work.now() >= end || has_new_orders()) co_return;
    auto next = walk.cursor;
    const auto page = co_await at_.walk(bucket.id(), next);
    DUNLIN_REACHED("classes.page_walked");
    auto rewriting = rewrite_page(bucket.id(), page, {walk, run});
    const auto is_done = co_await rewriting;
    if (is_done) {
      walk.cursor = next;
      walk.failed.clear();
    }
    auto pausing = at_.work.sleep(page_pause);
    co_await pausing;
  }
  // Writes that began under the old policy end later, so the first passes follow each other soon.
  if (std::exchange(walk.rewritten, 0) > 0) walk.rest.reset();
  walk.last_obstacle = std::exchange(walk.obstacle, {});
  const auto rest_max = at_.options.walk_interval;
  walk.due =
      at_.work.now() +
      walk.rest.next(walk.last_obstacle.empty() ? rest_max : std::min(rest_max, retry_interval));
  // A restored bucket is new to its stores.
  if (!walk.is_marked) co_await mark_in_stores(at_, bucket, walk.policy);
  walk.is_marked = true;
}

task<void> recoder::begin_if_needed(const std::string& bucket_id, bucket_walk& walk) {
  const auto sums = co_await at_.sums_of(bucket_id);
  std::optional<bucket_state> now;
  if (sums) now.emplace(map_->classes().revision(), sums->fingerprint());
  const auto before = std::exchange(walk.in_order_at, now);
  if (!sums || (now != before && !meets_policy(*sums, *map_, walk.policy, at_.options.page_bytes)))
    walk.cursor.emplace();
}

/// Returns false if the turn has ended first.
task<bool> recoder::rewrite_page(const std::string& bucket_id, const PageReply& listed,
                                 page_work page) {
  for (const auto& one : listed.holdings()) {
    const auto placement = placement_in(page.walk.policy, one.storage_class());
    if (plan_of(*map_, placement, at_.options.page_bytes).is_met_by(one.layout())) continue;
    page.walk.in_order_at.reset();
    if (page.walk.failed.contains(one.layout().SerializeAsString())) continue;
    auto& step = page.todo.emplace_back();
    *step.mutable_from() = one;
    *step.mutable_to() = placement;
  }
  if (page.todo.empty()) co_return true;
  const auto helpers = helpers_for(bucket_id);
  page.lanes = copies_at_once * (helpers.size() + 1);
  const auto lane_of = [&](std::size_t node) {
    return node == 0 ? rewrite_some(page.todo, page) : hand_out(helpers[node - 1], page);
  };
  // Each node gets its first object before any gets a second.
  auto sharing = coro::side_by_side(
      copies_at_once, [&](std::size_t) { return coro::side_by_side(helpers.size() + 1, lane_of); });
  co_await sharing;
  auto finishing = coro::side_by_side(
      copies_at_once, [&](std::size_t) { return rewrite_some(page.returned, page); });
  co_await finishing;
  co_return page.todo.empty() && page.returned.empty();
}

void recoder::count_rewritten(page_work& page, std::uint64_t items, std::uint64_t bytes) const {
  if (items == 0) return;
  if (std::exchange(page.walk.rewritten, page.walk.rewritten + bytes) == 0) show_moving();
  page.run.add(items, bytes);
}

task<void> recoder::rewrite_some(std::deque<RecodeStep>& todo, page_work& page) {
  auto& walk = page.walk;
  for (const auto end = at_.work.now() + turn_length; !todo.empty() && !has_new_orders();) {
    const auto step = std::move(todo.front());
    todo.pop_front();
    const auto& one = step.from();
    v1::Layout made;
    try {
      made = co_await copy(one, step.to());
    } catch (const jobs::failure& no) {
      // One bad object must not hold up the others, but neither may an outage hold up other
      // buckets.
      walk.obstacle = fmt::format("{:?}: {}", one.item().key(), no.why);
      walk.failed.insert(one.layout().SerializeAsString());
      if (at_.work.now() < end) continue;
      walk.last_obstacle = walk.obstacle;
      break;
    }
    const auto is_taken = co_await commit(one, made);
    if (!is_taken) continue;
    count_rewritten(page, 1, bytes_in(made));
    if (at_.work.now() >= end) break;
  }
}

task<v1::Layout> recoder::copy(const Holding& from, const v1::Placement& to) {
  auto cluster = at_.work.new_client();
  cluster.placement = to;
  cluster.placement.set_complete(true);
  auto opening =
      jobs::granted(cluster.open_read(from.layout(), 0, bytes_in(from.layout())), "reading");
  co_await opening;
  opening = jobs::granted(cluster.open_write(from.item()), "writing");
  co_await opening;
  for (;;) {
    auto reading = jobs::granted(cluster.next(at_.options.page_bytes), "reading");
    const auto bytes = co_await reading;
    if (bytes->empty()) break;
    auto pausing = at_.work.sleep(budget_.spend(bytes->size(), at_.work.now()));
    co_await pausing;
    auto writing = written(cluster.write(bytes));
    co_await writing;
  }
  auto finishing = written(cluster.finish_write());
  co_return co_await finishing;
}

task<bool> recoder::commit(const Holding& from, const v1::Layout& to) {
  const auto& item = from.item();
  PageCommand command;
  const auto send = [&] {
    return at_.work.execute(cluster_io::to_bucket(item.bucket_id()),
                            protocol.command(item.bucket_id(), item.key(), command));
  };
  auto is_taken = false;
  if (from.place() == 0) {
    is_taken = co_await commit_segment(at_, from, to);
  } else {
    *command.mutable_relayout()->mutable_from() = from;
    *command.mutable_relayout()->mutable_to() = to;
    const auto reply = co_await send();
    is_taken = reply.status() == v1::CommandReply::OK;
  }
  if (is_taken) {
    at_.options.counts
        ->counter("dunlin_class_recoded_bytes_total",
                  "Bytes that were moved to another storage class.")
        .add(static_cast<double>(bytes_in(to)));
    co_return true;
  }
  // A client was quicker. The partition checks again that nothing names the new pages.
  command.Clear();
  *command.add_settle()->mutable_item() = item;
  *command.mutable_settle(0)->mutable_run() = to.runs(0);
  co_await send();
  co_return false;
}

void recoder::report_obstacle(jobs::progress& run) const {
  for (const auto& [id, walk] : walks_)
    if (const auto& why = walk.obstacle.empty() ? walk.last_obstacle : walk.obstacle; !why.empty())
      return run.alert(
          fmt::format("bucket {} is not stored as its policy says: {}", walk.name, why));
}

void recoder::show_moving() const {
  for (const auto& [id, walk] : walks_)
    if (walk.rewritten > 0)
      return at_.options.board->post(
          "recoding", notices::kind::warning,
          fmt::format(
              "bucket {} is moving to its storage class: {} MiB so far, see `dunlin policy show`",
              walk.name, walk.rewritten >> 20U));
  at_.options.board->withdraw("recoding");
}

}  // namespace dunlin::classes
