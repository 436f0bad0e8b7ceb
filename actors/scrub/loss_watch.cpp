#include "actors/scrub/loss_watch.hpp"

#include "actors/scrub/file_paths.hpp"
#include "actors/scrub/loss_finder.hpp"
#include "runtime/jobs/metadata.hpp"

namespace dunlin::damage {

/// Clients may ask for a lost object as fast as they can.
static constexpr std::chrono::milliseconds pause_after_reads{250};

task<void> loss_watch::run_round(jobs::progress& run) {
  auto& board = *at_.options.cluster->suspects;
  auto met = board.take();
  run.idle = met.empty() && !at_.is_in_charge();
  try {
    if (!met.reads.empty()) co_await check_reads(met, run);
    if (met.needs_scrub) co_await request_scrub(met);
  } catch (const jobs::failure&) {
    board.put_back(met);
    throw;
  }
  if (at_.is_in_charge()) co_await review_list(run);
}

task<void> loss_watch::request_scrub(const signs& met) {
  // A query shows whether the partition knows the command.
  ListQuery state;
  co_await at_.ask(state);
  auto command = at_.starting(Scrub::DAMAGE);
  auto& wish = *command.mutable_start();
  wish.mutable_hints()->set_pages_are_lost(met.has_lost_pages);
  wish.mutable_hints()->set_more_are_damaged(met.has_more_pages);
  wish.mutable_hints()->mutable_damaged()->Assign(met.pages.begin(), met.pages.end());
  co_await at_.execute(command);
  if (at_.reads_pages()) on_scrub_();
}

task<void> loss_watch::check_reads(signs& met, const jobs::progress& run) {
  std::vector<stored_bucket> buckets;
  std::optional<span_checker> checker;
  for (; !met.reads.empty(); met.reads.erase(met.reads.begin())) {
    const auto& read = *met.reads.begin();
    ListQuery query;
    auto& target = *query.mutable_loss();
    target.set_bucket_id(read.bucket_id);
    target.set_place(read.place);
    target.set_inode(read.inode);
    if (read.place != 0)
      target.set_key(read.key);
    else if (read.inode == 0)
      target.set_inode(co_await find_inode(at_, read.bucket_id, read.key));
    const auto known = co_await at_.ask(query);
    if (!known.losses().empty() || (target.place() == 0 && target.inode() == 0)) continue;
    if (!checker) {
      buckets = co_await at_.list_buckets();
      auto map = co_await jobs::read_map(at_.work);
      checker.emplace(at_, std::move(map), true);
    }
    const auto bucket =
        std::ranges::find(buckets, read.bucket_id, [](const auto& one) { return one.record.id(); });
    if (bucket == buckets.end()) continue;
    auto judged = co_await examine(at_, *checker, target);
    run.add(1);
    if (judged.is_unsure) met.needs_scrub = true;
    if (!judged.loss) continue;
    suspect_copies(at_, *judged.loss);
    std::vector<Loss> found(1, std::move(*judged.loss));
    co_await record_losses(at_, *bucket, found);
  }
  auto pausing = at_.work.sleep(pause_after_reads);
  co_await pausing;
}

task<void> loss_watch::review_list(jobs::progress& run) {
  constexpr int rest_to_work = 4;
  const auto began = at_.work.now();
  if (at_.counts.lost() + at_.counts.accepted() == 0 || began < review_due_) co_return;
  const auto reviewed = co_await review_page(at_, page_);
  page_.set_after(reviewed.next());
  const auto rest = rest_to_work * (at_.work.now() - began);
  review_due_ = at_.work.now() + rest;
  run.more = !reviewed.next().empty();
  if (run.more) run.next_pause = rest;
}

}  // namespace dunlin::damage
