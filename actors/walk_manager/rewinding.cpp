// Gives each key that differs a new version or a delete marker. It removes no version.
#include "actors/s3_gateway/version_id.hpp"
#include "actors/walk_manager/order_work.hpp"
#include "runtime/side_by_side.hpp"
#include "runtime/walks/rewind_plan.hpp"

#include <span>

namespace dunlin::walks {
namespace {

constexpr std::size_t rewound_at_once = 16;

/// Returns why the key stays as it is, or nothing.
task<std::string> rewind_key(order_work& at, const rewind_step& step) {
  constexpr auto written = "it was written after the order";
  if (at.is_newer(step.newest->modified_ms())) co_return written;
  if (step.is_unknown) co_return "its versions do not reach back to that time";
  auto target = at.path_of(step.newest->key()) +
                "?dunlin-rewind=&over=" + s3::show_version(step.newest->version());
  if (step.former) target += "&versionId=" + s3::show_version(step.former->version());
  const auto reply = co_await at.send({"POST", target});
  if (reply.code == "PreconditionFailed" || reply.code == "NoSuchKey")
    co_return "it has changed during the rewind, or versioning is suspended";
  if (!reply.code.empty()) co_return reply.message;
  auto& progress = *at.order.mutable_progress();
  progress.set_restored(progress.restored() + (step.former ? 1 : 0));
  progress.set_removed(progress.removed() + (step.former ? 0 : 1));
  progress.set_bytes(progress.bytes() + (step.former ? step.former->size() : 0));
  co_return "";
}

task<after_page> rewind_page(order_work& at, page& read) {
  const auto steps = rewind_steps(read.listed, at.order.rewind());
  std::vector<Progress::Left> left;
  for (std::span rest(steps); !rest.empty();) {
    const auto some = rest.first(std::min(rest.size(), rewound_at_once));
    co_await coro::side_by_side(some.size(), [&](std::size_t index) -> task<void> {
      if (const auto why = co_await rewind_key(at, some[index]); !why.empty())
        left.push_back(left_behind(some[index].newest->key(), "", why));
    });
    rest = rest.subspan(some.size());
    if (!rest.empty()) co_await read.pacing.rest();
  }
  at.count_left(std::move(left));
  co_return after_page::go_on;
}

}  // namespace

task<void> rewind_some(order_work& at) {
  const walk_options options{.with_uploads = false, .as_of_ms = at.order.rewind().to_ms()};
  co_await at.walk(options, [&](page& read) { return rewind_page(at, read); });
  if (is_done(at.order.position())) at.order.mutable_progress()->set_state(Progress::DONE);
}

}  // namespace dunlin::walks
