#include "actors/scrub/bucket_scrub.hpp"

#include "actors/scrub/loss_finder.hpp"
#include "actors/scrub/scrub_schedule.hpp"
#include "runtime/jobs/metadata.hpp"
#include "runtime/observe/log.hpp"
#include "runtime/observe/reached.hpp"
#include "runtime/side_by_side.hpp"

namespace dunlin::damage {

static constexpr std::chrono::milliseconds scrub_turn{2000}, scrub_page_pause{10};
static constexpr std::size_t checks_at_once = 4;
/// Short pages share a pause.
static constexpr std::chrono::milliseconds work_per_pause{5};
static constexpr int pages_per_pause = 50;
static constexpr int intervals_until_takeover = 6, intervals_until_retry = 3;

task<void> bucket_scrubber::run_round(jobs::progress& run) {
  run.idle = !has_own_ && !at_.is_in_charge();
  if (run.idle) co_return;
  ListQuery query;
  const auto state = co_await at_.ask(query);
  if (at_.is_in_charge()) run.more = co_await start_if_due(state);
  std::erase_if(buckets_, [&](const auto& listed) {
    return std::ranges::none_of(state.scrubs(), [&](const Scrub& one) {
      return one.number() == listed.first && !one.progress().done();
    });
  });
  std::erase_if(seen_, [&](const auto& one) {
    return std::ranges::count(state.scrubs(), one.first, &Scrub::bucket) == 0;
  });
  has_own_ = run.more;
  for (const auto& one : state.scrubs()) {
    if (one.progress().done() || !is_to_run_here(one)) continue;
    has_own_ = run.more = true;
    co_await take_turn(one, run);
  }
}

task<bool> bucket_scrubber::start_if_due(const ListReply& state) {
  const auto last = std::ranges::find(state.scrubs(), "", &Scrub::bucket);
  const scrub_facts known{.last = last == state.scrubs().end() ? nullptr : &*last,
                          .counts = state.counts(),
                          .lost_nodes = at_.lost_nodes(),
                          .now_ms = at_.options.clock->now_ms(),
                          .uptime = at_.work.now() - began_,
                          .interval = at_.options.scrub_interval(),
                          .retry_pause = intervals_until_retry * at_.options.interval};
  const auto cause = due_scrub(known);
  if (!cause) co_return false;
  const auto command = at_.starting(*cause);
  co_await at_.execute(command);
  co_return true;
}

bool bucket_scrubber::is_to_run_here(const Scrub& scrub) {
  if (scrub.node() == at_.options.cluster->node) return true;
  if (!at_.is_in_charge()) return false;
  auto& seen = seen_[scrub.bucket()];
  if (seen.step != scrub.step()) seen = {scrub.step(), at_.work.now()};
  return std::ranges::count(at_.options.workers(), scrub.node()) == 0 ||
         at_.work.now() - seen.since >= intervals_until_takeover * at_.options.interval;
}

task<void> bucket_scrubber::take_turn(Scrub scrub, const jobs::progress& run) {
  if (!buckets_.contains(scrub.number())) {
    auto all = co_await at_.list_buckets();
    if (!scrub.bucket().empty())
      std::erase_if(all, [&](const auto& one) { return one.record.name() != scrub.bucket(); });
    buckets_[scrub.number()] = {std::move(all)};
  }
  auto& buckets = buckets_[scrub.number()];
  auto map = co_await jobs::read_map(at_.work);
  span_checker checker(at_, std::move(map), scrub.deep(), scrub.hints());
  auto& progress = *scrub.mutable_progress();
  auto bucket = std::ranges::lower_bound(buckets.all, progress.bucket(), {},
                                         [](const auto& one) { return one.record.name(); });
  if (bucket == buckets.all.end() || bucket->record.name() != progress.bucket())
    progress.clear_cursor();
  int unpaused = 0;
  auto pause_at = at_.work.now() + work_per_pause;
  for (const auto end = at_.work.now() + scrub_turn;
       bucket != buckets.all.end() && at_.work.now() < end;) {
    co_await check_page(checker, *bucket, buckets.examined, progress, run);
    if (!progress.has_cursor()) ++bucket;
    if (++unpaused < pages_per_pause && at_.work.now() < pause_at) continue;
    auto pausing = at_.work.sleep(scrub_page_pause);
    co_await pausing;
    unpaused = 0;
    pause_at = at_.work.now() + work_per_pause;
  }
  progress.set_done(bucket == buckets.all.end());
  progress.set_bucket(progress.done() ? "" : bucket->record.name());
  progress.set_buckets(static_cast<std::uint32_t>(buckets.all.size()));
  progress.set_buckets_done(static_cast<std::uint32_t>(bucket - buckets.all.begin()));
  scrub.set_node(at_.options.cluster->node);
  scrub.clear_hints();
  scrub.clear_next();
  ListCommand command;
  *command.mutable_save() = scrub;
  try {
    co_await at_.execute(command);
  } catch (const jobs::failure& met) {
    if (met.status != v1::CommandReply::PRECONDITION_FAILED) throw;
    co_return;
  }
  if (!progress.done()) co_return;
  DUNLIN_REACHED("scrub.finished");
  log::info("scrub.finished", {{"bucket", scrub.bucket()},
                               {"objects", progress.objects()},
                               {"lost", progress.lost()},
                               {"unchecked", progress.unchecked()}});
}

task<void> bucket_scrubber::check_page(span_checker& checker, const stored_bucket& bucket,
                                       Target& examined, Scrub::Progress& progress,
                                       const jobs::progress& run) {
  ListQuery::Walk walk;
  *walk.mutable_from() = progress.cursor();
  const auto page = co_await at_.walk(bucket.record.id(), walk);
  std::vector<finding> findings(page.contents_size());
  std::size_t next = 0;
  const auto check_some = [&](std::size_t) -> task<void> {
    while (next < findings.size()) {
      const auto index = next++;
      for (const auto& span : page.contents(static_cast<int>(index)).spans())
        co_await checker.check(span, findings[index]);
    }
  };
  auto checking = coro::side_by_side(checks_at_once, check_some);
  co_await checking;

  std::vector<Loss> losses;
  for (std::size_t index = 0; const auto& content : page.contents()) {
    const auto& found = findings[index++];
    if (!content.continued()) {
      progress.set_objects(progress.objects() + 1);
      progress.set_bytes(progress.bytes() + content.size());
      run.add(1, content.size());
    }
    if (content.continued() && is_same(content.target(), examined)) continue;
    judgement judged{.is_unsure = found.is_unsure};
    if (found.lost_bytes > 0) judged = co_await examine(at_, checker, content.target());
    if (judged.is_unsure) progress.set_unchecked(progress.unchecked() + 1);
    if (!judged.loss) continue;
    examined = content.target();
    losses.push_back(std::move(*judged.loss));
  }
  progress.set_lost(progress.lost() + losses.size());
  co_await record_losses(at_, bucket, losses);
  *progress.mutable_cursor() = page.cursor();
  if (!page.has_cursor()) progress.clear_cursor();
}

}  // namespace dunlin::damage
