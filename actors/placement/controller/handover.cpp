// How a steward takes a range of buckets from its giver to its taker (docs/decisions/0032). Where
// it has come to is in the map and in the two partitions, so that the next steward goes on from
// there.
#include "actors/placement/controller/bureau.hpp"

#include "actors/placement/controller/range_votes.hpp"
#include "messages/majority.hpp"
#include "runtime/observe/log.hpp"
#include "runtime/observe/reached.hpp"

#include <fmt/format.h>

#include <utility>

namespace dunlin::steward {

namespace {

using namespace std::chrono_literals;

/// The giver's notes grow meanwhile: so long without a page, or so long behind its writers, and the
/// copying is called off.
constexpr auto stall_max = 60'000ms, chase_max = 600'000ms;
/// Routers repeat a command for 15 s at the partition that may have run it.
constexpr auto retries_over = 20'000ms;
constexpr auto again_after = 250ms, dispute_pause_max = 2000ms;

class handing {
public:
  handing(bureau& at, v1::Handover is) : at_{at}, is_{std::move(is)}, moved_at_{at.work.now()} {}

  /// True: it is over.
  coro::task<bool> go_on() {
    const auto map = co_await at_.read_map();
    if (map.handover().order() != is_.order()) co_return true;
    is_ = map.handover();
    if (is_.phase() == v1::Handover::TIDYING) {
      co_await tidy(map);
    } else if (is_.phase() == v1::Handover::CUTTING) {
      co_await cut();
    } else if (is_hopeless()) {
      log::warn("steward.handover_called_off", {{"giver", is_.giver()}, {"taker", is_.taker()}});
      co_await change(call_off_handover);
    } else {
      auto give = command();
      *give.mutable_range()->mutable_give() = is_.range();
      co_await tell(is_.giver(), give);
      co_await copy();
      co_await require_takers_release(map);
      co_await change(decide_cut);
    }
    co_return false;
  }

private:
  bool is_hopeless() const {
    const auto now = at_.work.now();
    return refused_ || now - moved_at_ > stall_max ||
           (chased_since_ && now - *chased_since_ > chase_max);
  }

  /// The giver's release may have rows, or rules for a whole bucket, that an earlier one would
  /// break.
  coro::task<void> require_takers_release(v1::ClusterMap map) {
    const auto said = co_await at_.survey_all(map);
    const auto release_of = [&](partition_id id) {
      return said.release(*maps::find_partition(map, id));
    };
    if (release_of(is_.taker()) < release_of(is_.giver()))
      throw jobs::failure{fmt::format("partition {} is not upgraded yet", is_.taker())};
  }

  v1::Command command() const {
    v1::Command made;
    made.mutable_range()->set_order(is_.order());
    return made;
  }

  coro::task<v1::RangeState> tell(partition_id partition, v1::Command what) {
    if (!at_.in_office) throw jobs::failure{};
    const auto reply = co_await at_.command(partition, what);
    refused_ = reply.status() == v1::CommandReply::BUCKET_STATE;
    if (reply.status() != v1::CommandReply::OK || reply.ranges().order() != is_.order())
      throw jobs::failure{fmt::format("partition {} answers {}", partition,
                                      v1::CommandReply::Status_Name(reply.status()))};
    co_return reply.ranges();
  }

  v1::PartitionQuery question_from(const v1::RangeCursor& from) const {
    v1::PartitionQuery question;
    auto& wish = *question.mutable_read_range();
    wish.set_order(is_.order());
    *wish.mutable_from() = from;
    wish.set_bytes_max(at_.options.page_bytes);
    return question;
  }

  coro::task<v1::RangePage> read(v1::RangeCursor from) {
    auto question = question_from(from);
    auto reply = co_await at_.query(is_.giver(), question);
    if (!reply && reply.error() == ec::damaged) {  // on every replica
      question.mutable_read_range()->set_with_damage(true);
      reply = co_await at_.query(is_.giver(), question);
    }
    if (!reply || reply->status() != v1::CommandReply::OK)
      throw jobs::failure{fmt::format("partition {} does not give its rows", is_.giver())};
    co_return std::move(*reply->mutable_range_page());
  }

  /// The giver deletes its rows in the end, so a row that its leader alone has lost would be lost
  /// for good. Rows that were written during the handover are taken as they come.
  coro::task<v1::RangePage> read_checked(v1::RangeCursor from) {
    const auto of_all = majority::of_replicas(question_from(from));
    std::optional<std::set<std::string>> disputed;
    for (auto pause = 20ms; pause < dispute_pause_max; pause *= 2) {
      auto page = co_await read(from);
      if (chased_since_ || is_.phase() != v1::Handover::COPYING) co_return page;
      const auto all = co_await at_.query(is_.giver(), of_all);
      if (!all) throw jobs::failure{fmt::format("partition {} is not known here", is_.giver())};
      auto left_out = rows_left_out(page, *all);
      if (left_out && disputed)
        std::erase_if(*left_out, [&](auto& row) { return !disputed->contains(row); });
      if (left_out && left_out->empty()) co_return page;
      if (left_out) disputed = std::move(left_out);
      co_await at_.work.sleep(pause);
    }
    if (!disputed)
      throw jobs::failure{fmt::format("most replicas of partition {} give no rows", is_.giver())};
    log::warn("steward.rows_disputed", {{"giver", is_.giver()}, {"rows", disputed->size()}});
    throw jobs::failure{
        fmt::format("the leader of partition {} lacks rows that most replicas hold", is_.giver())};
  }

  /// As long as the step has taken: else each request would wait for one at each of its hops.
  coro::task<void> rest(std::chrono::milliseconds began) {
    co_await at_.work.sleep(std::min(at_.work.now() - began, again_after));
  }

  /// Until the taker has all that the giver had a moment ago.
  coro::task<void> copy() {
    auto take = command();
    *take.mutable_range()->mutable_take() = is_.range();
    taker_ = co_await tell(is_.taker(), take);
    co_await copy_on();
  }

  coro::task<void> copy_on() {
    for (auto more = true; more && taker_.part() == v1::RangeState::TAKES;) {
      const auto began = at_.work.now();
      auto next = command();
      auto page = co_await read_checked(taker_.cursor());
      more = page.more();
      *next.mutable_range()->mutable_page() = std::move(page);
      taker_ = co_await tell(is_.taker(), next);
      moved_at_ = at_.work.now();
      if (taker_.cursor().change() > 0 && !chased_since_) chased_since_ = moved_at_;
      if (is_.phase() == v1::Handover::COPYING && is_hopeless()) throw jobs::failure{};
      // Behind the writers it has no time to lose.
      if (more && !chased_since_ && is_.phase() == v1::Handover::COPYING) co_await rest(began);
    }
  }

  // From the cut until the map says so, the range's requests wait.
  coro::task<void> cut() {
    co_await copy();
    const auto began = at_.work.now();
    auto wish = command();
    wish.mutable_range()->mutable_cut();
    co_await tell(is_.giver(), wish);
    co_await copy_on();
    if (taker_.part() != v1::RangeState::TOOK) throw jobs::failure{};
    co_await change(give_range);
    log::info("steward.range_handed_over", {{"giver", is_.giver()},
                                            {"taker", is_.taker()},
                                            {"pause_ms", (at_.work.now() - began).count()}});
  }

  coro::task<void> tidy(v1::ClusterMap map) {
    auto wish = command();
    wish.mutable_range()->mutable_tidy();
    for (const auto id : std::vector{is_.giver(), is_.taker()}) {
      // Who has no range ends as a whole.
      if (maps::is_empty(maps::range_of(*maps::find_partition(map, id)))) {
        if (id == is_.giver() && !std::exchange(waited_, true))
          co_await at_.work.sleep(retries_over);
        continue;
      }
      for (auto untidy = true; untidy;) {
        const auto began = at_.work.now();
        const auto said = co_await tell(id, wish);
        untidy = said.untidy();
        if (untidy) co_await rest(began);
      }
    }
    co_await change([this](v1::ClusterMap& draft) { end_handover(draft, at_.newest); });
  }

  /// Of a map that is still in this phase; all nodes are told.
  coro::task<void> change(std::function<void(v1::ClusterMap&)> edit) {
    for (;;) {
      const auto map = co_await at_.read_map();
      if (map.handover().SerializeAsString() != is_.SerializeAsString()) co_return;
      auto draft = at_.draft_from(map);
      edit(draft);
      const auto written = co_await at_.write_map(map, draft);
      if (!written) continue;
      at_.work.start(spread(at_, std::move(draft)));
      co_return;
    }
  }

  static coro::task<void> spread(bureau& at, v1::ClusterMap map) { co_await at.survey_all(map); }

  bureau& at_;
  v1::Handover is_;
  v1::RangeState taker_;
  std::chrono::milliseconds moved_at_;
  std::optional<std::chrono::milliseconds> chased_since_;
  bool waited_ = false;
  bool refused_ = false;  // the bucket has been given a quota meanwhile
};

}  // namespace

coro::task<void> hand_over(bureau& at, v1::Handover handover) {
  handing work{at, std::move(handover)};
  while (at.in_office) {
    try {
      const auto over = co_await work.go_on();
      if (over) co_return;
      continue;
    } catch (const jobs::failure& met) {
      DUNLIN_REACHED("steward.handover_resumed");
      log::debug("steward.handover_delayed", {{"why", met.why}});
    }
    co_await at.work.sleep(again_after);
  }
}

}  // namespace dunlin::steward
