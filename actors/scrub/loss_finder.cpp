#include "actors/scrub/loss_finder.hpp"

#include "actors/scrub/file_paths.hpp"
#include "messages/page_id.hpp"
#include "messages/set_id.hpp"
#include "runtime/jobs/metadata.hpp"
#include "runtime/observe/log.hpp"
#include "runtime/observe/planted.hpp"
#include "runtime/observe/reached.hpp"
#include "runtime/side_by_side.hpp"

#include <fmt/format.h>

namespace dunlin::damage {

static bool covers(const Span& span, const Span& example) {
  const auto& wanted = example.layout().runs(0);
  for (std::uint64_t start = 0; const auto& run : span.layout().runs()) {
    const auto begin = start + example.offset();
    if (run.first_page() == wanted.first_page() && span.offset() <= begin &&
        begin + example.length() <= span.offset() + span.length())
      return true;
    start += run.length();
  }
  return false;
}

static task<bool> still_needs(scrub_calls& at, const Target& target, const Span& example) {
  for (std::optional<ListQuery::Walk> walk = walk_of(target); walk;) {
    const auto page = co_await at.walk(target.bucket_id(), *walk);
    for (const auto& content : page.contents())
      for (const auto& span : content.spans())
        if (covers(span, example)) co_return true;
    advance(walk, page);
  }
  co_return false;
}

task<judgement> examine(scrub_calls& at, span_checker& checker, const Target& target) {
  finding found;
  Loss loss;
  for (std::optional<ListQuery::Walk> walk = walk_of(target); walk;) {
    const auto page = co_await at.walk(target.bucket_id(), *walk);
    for (const auto& content : page.contents()) {
      loss.set_version(content.version());
      loss.set_size(content.size());
      for (const auto& span : content.spans())
        co_await checker.check(span, found);
    }
    advance(walk, page);
  }
  if (found.lost_bytes == 0) co_return judgement{.is_unsure = found.is_unsure};
  // The pages may have moved since the map was read, or have been replaced and freed. Only a read
  // that fails while the row still names them is a proof.
  const auto outcome = co_await checker.read(found.example);
  const auto is_gone =
      !outcome && (outcome.error() == ec::not_found || outcome.error() == ec::damaged ||
                   planted<"silence_taken_for_loss">());
  const auto is_needed = co_await still_needs(at, target, found.example);
  if (!is_gone || !is_needed) co_return judgement{.is_unsure = true};
  *loss.mutable_target() = target;
  *loss.mutable_example() = std::move(found.example);
  loss.set_lost_bytes(found.lost_bytes);
  co_return judgement{std::move(loss)};
}

void suspect_copies(scrub_calls& at, const Loss& found) {
  const auto& run = found.example().layout().runs(0);
  if (found.target().inode() != 0 || classes::is_external(run.replica_set())) return;
  const auto page = page_at(run.first_page(), found.example().offset() / run.page_bytes());
  at.options.cluster->suspects->put_back({.reads = {}, .needs_scrub = true, .pages = {page}});
}

task<judgement> review(scrub_calls& at, span_checker& checker, const Loss& listed) {
  finding found;
  const auto is_needed = co_await still_needs(at, listed.target(), listed.example());
  if (is_needed)
    co_await checker.check(listed.example(), found);
  else
    suspect_copies(at, listed);
  if (found.lost_bytes > 0 || found.is_unsure || planted<"loss_stays_listed">())
    co_return judgement{listed};
  co_return co_await examine(at, checker, listed.target());
}

task<void> record_losses(scrub_calls& at, const stored_bucket& bucket, std::vector<Loss> found) {
  if (found.empty()) co_return;
  DUNLIN_REACHED("scrub.loss_found");
  for (auto& one : found) {
    one.set_bucket(bucket.record.name());
    one.set_in_standby(bucket.is_copy);
  }
  co_await find_paths(at, found);
  ListCommand command;
  for (const auto& one : found) {
    log::warn("scrub.object_lost",
              {{"bucket", one.bucket()}, {"name", fmt::format("{:?}", name_of(one))}});
    *command.add_lost() = one;
  }
  co_await at.execute(command);
}

task<ListReply> review_page(scrub_calls& at, ListQuery::Page page) {
  ListQuery query;
  *query.mutable_losses() = std::move(page);
  auto listed = co_await at.ask(query);
  if (listed.losses().empty()) co_return listed;
  auto map = co_await jobs::read_map(at.work);
  span_checker checker(at, std::move(map), true);
  std::vector<judgement> judged(listed.losses_size());
  const auto judge = [&](std::size_t index) -> task<void> {
    judged[index] = co_await review(at, checker, listed.losses(static_cast<int>(index)));
  };
  auto judging = coro::side_by_side(judged.size(), judge);
  co_await judging;

  ListCommand changes;
  std::vector<Loss> kept;
  std::map<std::string, std::string> before;
  for (std::size_t index = 0; auto one : listed.losses()) {
    const auto& now = judged[index++];
    if (!now.loss && !now.is_unsure) {
      DUNLIN_REACHED("scrub.loss_cleared");
      *changes.add_cleared() = one.target();
      continue;
    }
    before[one.target().SerializeAsString()] = one.SerializeAsString();
    if (now.loss) {
      *one.mutable_example() = now.loss->example();
      one.set_lost_bytes(now.loss->lost_bytes());
      one.set_size(now.loss->size());
    }
    kept.push_back(std::move(one));
  }
  co_await find_paths(at, kept);
  for (const auto& one : kept)
    if (one.SerializeAsString() != before[one.target().SerializeAsString()])
      *changes.add_lost() = one;
  if (changes.lost_size() + changes.cleared_size() == 0) co_return listed;
  co_await at.execute(changes);
  listed.mutable_losses()->Assign(kept.begin(), kept.end());
  *listed.mutable_counts() = at.counts;
  co_return listed;
}

}  // namespace dunlin::damage
