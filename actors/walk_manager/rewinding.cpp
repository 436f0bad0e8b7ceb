// Gives each key that differs what it had before. It removes no version.
#include "actors/s3_gateway/version_id.hpp"
#include "actors/walk_manager/order_work.hpp"
#include "messages/bucket_hash.hpp"
#include "runtime/observe/planted.hpp"
#include "runtime/side_by_side.hpp"
#include "runtime/walks/rewind_plan.hpp"

#include <fmt/format.h>
#include <boost/json.hpp>

#include <ranges>

namespace dunlin::walks {
namespace {

constexpr std::size_t rewound_at_once = 16;
constexpr auto written_later = "it was written after the order";
constexpr auto over_quota = "a quota has no room for it, so raise that and repeat the command";

root_calls::request request_for(const order_work& at, const rewind_step& step) {
  const auto& rewind = at.order.rewind();
  const auto& newest = *step.newest;
  const auto path = at.path_of(newest.key());
  if (rewind.source() == Rewind::SNAPSHOT)
    return {"POST", fmt::format("/{}?dunlin-rewind-file=&over={}&prefix={}&snapshot={}",
                                at.order.bucket(), rewind.undo_snapshot(),
                                plain_text::percent_encoded(newest.key()), rewind.snapshot())};
  if (rewind.source() == Rewind::VERSIONS)
    return {"POST",
            path + "?dunlin-rewind=&over=" + s3::show_version(newest.version()) +
                (step.former ? "&versionId=" + s3::show_version(step.former->version()) : "")};
  root_calls::request request{"DELETE", path};
  if (step.former) request = {"POST", fmt::format("{}?dunlin-rewind=&to={}", path, rewind.to_ms())};
  request.headers.push_back(newest.delete_marker() ? "if-none-match: *"
                                                   : tick_condition(newest.tick()));
  return request;
}

/// Returns why the key stays as it is, or nothing.
task<std::string> rewind_key(order_work& at, const rewind_step& step) {
  const auto source = at.order.rewind().source();
  if (at.is_newer(step.newest->modified_ms()) && !planted<"rewind_overwrites_later_object">())
    co_return written_later;
  if (step.is_unknown)
    co_return source == Rewind::SNAPSHOT ? "its path is too long to look into it"
    : source == Rewind::HISTORY ? "it has come from a backup since, so the history lacks its past"
                                : "its versions do not reach back to that time";
  const auto reply = co_await at.send(request_for(at, step));
  if (reply.code == "PreconditionFailed" || reply.code == "NoSuchKey")
    co_return source == Rewind::VERSIONS
        ? "it has changed during the rewind, or versioning is suspended"
        : written_later;
  if (!reply.code.empty()) co_return reply.code == "QuotaExceeded" ? over_quota : reply.message;
  auto& progress = *at.order.mutable_progress();
  if (source == Rewind::SNAPSHOT) {
    const auto outcome = boost::json::parse(reply.body);
    if (outcome.at("changed") == false) co_return "";
    if (outcome.at("separated") == true) progress.set_separated(progress.separated() + 1);
  }
  progress.set_restored(progress.restored() + (step.former ? 1 : 0));
  progress.set_removed(progress.removed() + (step.former ? 0 : 1));
  progress.set_bytes(progress.bytes() + (step.former ? step.former->size() : 0));
  co_return "";
}

task<after_page> rewind_page(order_work& at, page& read) {
  const auto& rewind = at.order.rewind();
  std::vector<Progress::Left> left;
  std::size_t unrested = 0;
  const auto changes = [&] {
    return at.order.progress().restored() + at.order.progress().removed();
  };
  const auto changes_before = changes();
  for (const auto& stage : in_stages(rewind_steps(read.listed, rewind), rewind))
    for (const auto some : stage | std::views::chunk(rewound_at_once)) {
      // The order may have been cancelled. What is done will not be listed again.
      if (at.has_used_its_turn() && changes() > changes_before) co_return after_page::list_again;
      if (unrested >= rewound_at_once) co_await read.pacing.rest();
      unrested = (unrested >= rewound_at_once ? 0 : unrested) + some.size();
      co_await coro::side_by_side(some.size(), [&](std::size_t index) -> task<void> {
        const auto& key = some[index].newest->key();
        const auto why = co_await rewind_key(at, some[index]);
        if (!why.empty()) left.push_back(left_behind(key, "", why));
        // Later removals may make room. Busy clients must not cause pass after pass.
        if (why == over_quota || (rewind.source() == Rewind::SNAPSHOT && why != written_later))
          at.order.set_pass_sum(at.order.pass_sum() + bucket_hash(key + why));
      });
    }
  at.count_left(std::move(left));
  co_return after_page::go_on;
}

}  // namespace

task<void> rewind_some(order_work& at) {
  const walk_options options{.with_uploads = false, .rewind = at.order.rewind()};
  co_await at.walk(options, [&](page& read) { return rewind_page(at, read); });
}

}  // namespace dunlin::walks
