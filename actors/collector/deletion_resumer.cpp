#include "actors/collector/collector_jobs.hpp"
#include "actors/collector/collector_plan.hpp"
#include "actors/collector/second_opinion.hpp"
#include "runtime/client/cluster.hpp"
#include "runtime/observe/log.hpp"
#include "runtime/observe/reached.hpp"

namespace dunlin::collector {
namespace {

constexpr int seals_max = 100;  // of one bucket in one round

class deletion_resumer {
public:
  deletion_resumer(jobs::context& work, const collector_options& options)
      : work_(work), options_(options) {}

  task<void> operator()(jobs::progress& run) {
    const auto map = co_await known_map(work_, options_);
    // The nodes take turns, but each keeps its turn until it has succeeded.
    if (std::ranges::count(turn(*map, options_.self, round_++), 0U) > 0) has_turn_ = true;
    run.idle = !has_turn_;
    if (run.idle) co_return;
    // An old listing must not make a deletion look abandoned, so the time is taken first.
    const auto since_ms = options_.clock->now_ms() - options_.deletion_age.count();
    auto resuming = jobs::for_each_bucket(jobs::bucket_pages(work_), run, [&](const auto& one) {
      return resume(one, since_ms, run);
    });
    co_await resuming;
    has_turn_ = run.has_failed();
  }

private:
  /// Returns false if the bucket is not empty. Each command leaves fewer open uploads.
  task<bool> seal(const std::string& bucket_id) {
    v1::Command command;
    command.mutable_seal_bucket()->set_bucket_id(bucket_id);
    for (int seals = 1;; ++seals) {
      auto sealing = work_.execute(cluster_io::to_bucket(bucket_id), command);
      const auto reply = co_await sealing;
      if (reply.status() == v1::CommandReply::OK) co_return true;
      if (reply.status() == v1::CommandReply::BUCKET_NOT_EMPTY) co_return false;
      if (reply.status() != v1::CommandReply::TOO_MUCH_AT_ONCE || seals == seals_max)
        throw jobs::failure{"its partition answers " +
                            v1::CommandReply::Status_Name(reply.status())};
    }
  }

  task<void> resume(const v1::BucketRecord& bucket, std::int64_t since_ms,
                    const jobs::progress& run) {
    if (!is_half_deleted(bucket, since_ms)) co_return;
    const auto is_confirmed = co_await confirm_bucket(work_, bucket);
    if (!is_confirmed)
      throw jobs::failure{"no majority of the root partition confirms its deletion"};
    const auto removed = co_await seal(bucket.id());
    if (removed)
      DUNLIN_REACHED("collector.deletion_resumed");
    else
      DUNLIN_REACHED("collector.deletion_undone");
    v1::Command command;
    auto& end = *command.mutable_end_delete_bucket();
    end.set_name(bucket.name());
    end.set_id(bucket.id());
    end.set_removed(removed);
    auto ending = work_.execute(cluster_io::to_root(), command);
    co_await ending;
    log::info("collector.deletion_ended", {{"bucket", bucket.name()}, {"removed", removed}});
    run.add(1);
  }

  jobs::context& work_;
  const collector_options& options_;
  std::uint64_t round_ = 0;
  bool has_turn_ = false;
};

}  // namespace

jobs::job deletion_job(jobs::context& work, const collector_options& options) {
  return {.name = "resume_deletions",
          .pace = {.interval = options.interval, .jitter = true},
          .step = deletion_resumer(work, options)};
}

}  // namespace dunlin::collector
