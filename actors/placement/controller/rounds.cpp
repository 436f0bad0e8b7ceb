#include "actors/placement/controller/rounds.hpp"

#include "actors/placement/controller/class_plan.hpp"
#include "messages/pool_words.hpp"
#include "runtime/observe/log.hpp"
#include "runtime/observe/reached.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <utility>

namespace dunlin::steward {

namespace {

void tell_of_members(const v1::ClusterMap& before, const v1::ClusterMap& after) {
  for (const auto& one : after.members()) {
    const auto* was = maps::find_member(before, one.name());
    if (was == nullptr) continue;
    if (one.lost() && !was->lost()) log::warn("steward.node_lost", {{"member", one.name()}});
    if (was->lost() && !one.lost()) log::info("steward.node_returned", {{"member", one.name()}});
    if (one.state() != was->state() && one.state() == v1::Member::REMOVED)
      log::info("steward.node_removed", {{"member", one.name()}});
  }
}

void post_or_withdraw(notices& board, const std::string& about, notices::kind how,
                      std::string text) {
  if (text.empty()) return board.withdraw(about);
  board.post(about, how, std::move(text));
}

}  // namespace

void rounds::take_office(bool held) {
  if (std::exchange(at_.in_office, held) == held) return;
  silent_since_.clear();
  ranges_ = range_watch{at_.options.ranges};
  loads_ = {};
  pools_.clear();
  at_.options.board->withdraw("declared classes");
  if (!held) return show({});
  wake();
}

void rounds::wake() {
  woken_ = true;
  const auto soon = at_.options.busy_interval;
  const auto now = at_.work.now();
  if (at_.in_office && !running_ && (alarm_at_ <= now || alarm_at_ > now + soon)) set_alarm(soon);
}

void rounds::set_alarm(time wait) {
  alarm_at_ = at_.work.now() + wait;
  at_.work.start(run_after(wait, ++alarm_));
}

coro::task<void> rounds::run_after(time wait, std::uint64_t alarm) {
  co_await at_.work.sleep(wait);
  if (alarm != alarm_ || !at_.in_office) co_return;
  running_ = true;
  woken_ = false;
  auto busy = true;
  try {
    busy = co_await one_round();
  } catch (const jobs::failure& met) {
    // It may be this node that is cut off.
    silent_since_.clear();
    log::debug("steward.round_delayed", {{"why", met.why}});
  }
  running_ = false;
  set_alarm(busy || woken_ ? at_.options.busy_interval : at_.options.rest_interval());
}

coro::task<bool> rounds::one_round() {
  const auto map = co_await at_.read_map();
  ranges_.set_thresholds(at_.options.healing().split_bytes, at_.options.healing().split_rate);
  if (map.has_handover() && !std::exchange(hands_over_, true))
    at_.work.start(see_through(map.handover()));
  const auto said = co_await at_.survey_all(map);
  at_.newest = said;
  if (!at_.in_office) co_return false;
  const auto as_it_is = at_.draft_from(map);
  const auto late = co_await overdue(as_it_is);
  auto draft = as_it_is;
  const auto awaits_class = add_classes(draft, said);
  removals_.observe(at_.work.now(), draft, said);
  take_steps(draft, said, late);
  ranges_.observe(at_.work.now(), map, said);
  const auto decisions = tend_pools(draft, said);
  const auto for_room =
      make_room(draft, said, at_.options.healing().free_min,
                fills_.observe(at_.work.now(), said, at_.options.budget(), is_moving(map)));
  const auto begun = co_await split_or_merge(draft, said);
  if (auto change = loads_.observe(at_.work.now(), draft, said, ranges_))
    at_.work.start(pass_lead(std::move(*change)));
  if (at_.in_office) show(report_of(draft, said, at_.options.budget()));
  // Nodes get no map that is as founded, and must learn that there are tenants.
  const auto must_spread = map.with_tenants() && maps::is_as_founded(map);
  if (!must_spread && draft.SerializeAsString() == as_it_is.SerializeAsString())
    co_return awaits_class || is_moving(map) ||
        (!maps::is_as_founded(map) && said.oldest_epoch() < map.epoch());
  const auto written = co_await at_.write_map(map, draft);
  if (!written) co_return true;
  tell_of_members(as_it_is, draft);
  for (const auto& one : for_room)
    log::info("steward.making_room", {{"what", one}});
  for (const auto& one : decisions)
    log::info("steward.pool_decided", {{"what", one}});
  if (!begun.empty()) log::info("steward.handover_began", {{"what", begun}});
  co_return true;
}

std::vector<std::string> rounds::tend_pools(v1::ClusterMap& draft, const survey& said) {
  const auto before = std::exchange(pools_, {});
  for (const auto& one : at_.options.pools()) {
    const auto known = std::ranges::find(before, one.name, &pool_watch::name);
    pools_.push_back(known == before.end() ? pool_watch(one) : *known);
    pools_.back().use(one);
  }
  auto& stored = *draft.mutable_pools();
  const auto is_gone = [&](const v1::PoolState& one) {
    return std::ranges::count(pools_, one.name(), &pool_watch::name) == 0;
  };
  stored.erase(std::remove_if(stored.begin(), stored.end(), is_gone), stored.end());
  if (pools_.empty()) return {};
  pool_facts facts{at_.work.now(), at_.options.clock->now_ms(), at_.options.access_nodes()};
  for (const auto& one : draft.partitions())
    if (const auto rate = ranges_.rate(one.id()))
      facts.metadata_rate = facts.metadata_rate.value_or(0) + *rate;
  std::vector<std::string> all;
  for (auto& pool : pools_)
    if (const auto made = pool.observe(facts, draft, said))
      all.push_back(sentence_of(pool.name(), *made));
  return all;
}

void rounds::show_pools(const v1::LayoutReport& report) const {
  std::vector<std::string> open;
  std::map<metrics::labels, double> nodes;
  for (const auto& pool : report.pools()) {
    if (pool.has_open()) open.push_back(sentence_of(pool.name(), pool.open()));
    for (const auto& one : report.members())
      for (const auto* state : {"serving", "drained"})
        nodes[{{"pool", pool.name()}, {"state", state}}] +=
            one.pool() == pool.name() && one.state() == state ? 1 : 0;
  }
  post_or_withdraw(*at_.options.board, "pools", notices::kind::warning,
                   fmt::format("{}", fmt::join(open, "; ")));
  at_.options.counts->replace_gauges(
      "dunlin_pool_nodes", "Nodes of a pool that serve, or are drained and spare.", nodes);
}

bool rounds::add_classes(v1::ClusterMap& draft, const survey& said) const {
  const auto refused = add_declared(draft, at_.options.classes(), said);
  post_or_withdraw(
      *at_.options.board, "declared classes", notices::kind::moves,
      refused ? "a class of the topology file is not in use: " + refused->sentence : "");
  return refused && refused->for_now;
}

/// Returns a warning if a partition that no automatic split may cut has become too large.
static std::string outgrown_pin(const v1::ClusterMap& map, const survey& replicas,
                                std::uint64_t bytes_max) {
  if (bytes_max == 0 || map.has_handover()) return {};
  for (const auto& one : map.partitions()) {
    const auto* leader = replicas.leader(one);
    if (leader == nullptr || leader->bytes() <= bytes_max) continue;
    for (const auto& pin : map.classes().voters())
      if (!pin.labels().empty() && maps::touches(maps::range_of(one), pin.bucket_id()))
        return fmt::format(
            "partition {} of the pinned bucket {} is larger than metadata.split_bytes: run dunlin "
            "partition split with --at",
            one.id(), pin.bucket());
  }
  return {};
}

coro::task<std::string> rounds::split_or_merge(v1::ClusterMap& draft, const survey& said) {
  if (auto begun = split_for_pins(draft, said); !begun.empty()) co_return begun;
  post_or_withdraw(*at_.options.board, "large pinned bucket", notices::kind::warning,
                   outgrown_pin(draft, said, ranges_.bounds().bytes));
  if (const auto due = ranges_.split_due(at_.work.now(), draft, said)) {
    std::optional<spot> cut;
    try {
      cut = co_await find_cut(at_, *due);
    } catch (const jobs::failure&) {
      co_return std::string{};  // the round's steps do not wait for it
    }
    // Its leader may not be where the map is.
    const auto range = maps::range_of(*maps::find_partition(draft, due->id));
    if (cut && maps::contains(range, *cut) && *cut != maps::begin_of(range) &&
        !classes::shows_pinned_key(draft, *cut))
      co_return begin_split(draft, said, *cut, true);
    ranges_.leave_alone(at_.work.now(), due->id);
  }
  co_return ranges_.merge_due(at_.work.now(), draft);
}

coro::task<std::set<node_id>> rounds::overdue(v1::ClusterMap draft) {
  const auto now = at_.work.now();
  auto holders = maps::partition_holders(draft);
  holders.merge(maps::set_holders(draft));
  std::map<node_id, time> silent;
  std::set<node_id> late;
  for (const auto& one : draft.members()) {
    const auto matters = holders.contains(one.name()) || takes_partitions(one) || takes_sets(one);
    if (!matters || one.lost() || at_.newest.of(one.name()) != nullptr) continue;
    const auto since = silent[one.name()] =
        silent_since_.try_emplace(one.name(), now).first->second;
    if (const auto span = at_.options.healing().lost_after; span > time{} && now - since >= span)
      late.insert(one.name());
  }
  silent_since_ = std::move(silent);
  if (late.empty() || !at_.options.discovery) co_return late;
  v1::GetMembers question;
  question.set_group("node");
  auto asking = at_.work.request<v1::Members>(at_.options.discovery, time{1000}, question);
  const auto known = co_await asking;
  if (!known) co_return std::set<node_id>{};
  for (const auto& one : known->instances())
    if (one.duty() == "maintenance") late.erase(one.id());
  co_return late;
}

// Best effort: what has not happened is due again.
coro::task<void> rounds::pass_lead(change_of_lead change) {
  const auto warden = at_.options.warden_at(change.from);
  if (!warden) co_return;
  DUNLIN_REACHED("steward.lead_passed");
  log::info("steward.lead_passed", {{"partition", change.lead.partition()},
                                    {"from", change.from},
                                    {"to", change.lead.successor()}});
  v1::Survey wish;
  *wish.mutable_lead() = std::move(change.lead);
  auto asking = at_.work.request<v1::Holdings>(warden, survey_timeout, wish);
  co_await asking;
}

coro::task<void> rounds::see_through(v1::Handover handover) {
  co_await hand_over(at_, std::move(handover));
  hands_over_ = false;
}

void rounds::show(const v1::LayoutReport& report) const {
  show_pools(report);
  std::vector<std::string> moves;
  if (report.sets_to_move() + report.partitions_to_move() > 0)
    moves.push_back(
        fmt::format("{} replica sets and {} partitions are moving: {} MiB to go, about {} s left",
                    report.sets_to_move(), report.partitions_to_move(),
                    report.bytes_to_move() >> 20, report.seconds()));
  if (!report.handover().empty()) moves.push_back(report.handover());
  post_or_withdraw(*at_.options.board, "moves", notices::kind::warning,
                   fmt::format("{}", fmt::join(moves, "; ")));
  post_or_withdraw(*at_.options.board, "moves that wait", notices::kind::moves,
                   fmt::format("{}", fmt::join(report.troubles(), "; ")));
  const auto set = [&](const char* name, const char* help, std::uint64_t value) {
    at_.options.counts->gauge(name, help).set(static_cast<double>(value));
  };
  std::map<metrics::labels, double> bytes, tolerance;
  for (const auto& one : report.classes()) {
    if (one.external()) continue;
    const metrics::labels name{{"class", one.name()}};
    bytes[name] = static_cast<double>(one.raw_bytes());
    tolerance[name] = one.tolerates_now();
  }
  at_.options.counts->replace_gauges(
      "dunlin_class_raw_bytes", "Bytes of all copies and fragments of a storage class.", bytes);
  at_.options.counts->replace_gauges(
      "dunlin_class_tolerated_losses",
      "Further nodes that may fail before a set of the class cannot be read.", tolerance);
  const auto& by_copies = report.bytes_by_copies();
  std::uint64_t short_of_copies = 0;
  for (int copies = 0; copies + 1 < by_copies.size(); ++copies)
    short_of_copies += by_copies[copies];
  set("dunlin_moves_sets", "Replica sets that must still move.", report.sets_to_move());
  set("dunlin_moves_partitions", "Partitions that must still move.", report.partitions_to_move());
  set("dunlin_moves_bytes", "Bytes that the moves must still copy.", report.bytes_to_move());
  set("dunlin_moves_short_bytes", "Bytes in replica sets that have an unreachable node.",
      short_of_copies);
}

}  // namespace dunlin::steward
