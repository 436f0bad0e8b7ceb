#include "actors/replication/job.hpp"

#include "runtime/observe/log.hpp"

namespace dunlin::replication {

static task<void> run_repeatedly(job_ptr work, std::string lane,
                                 std::function<task<milliseconds>()> step) {
  for (jobs::backoff retry(50ms, 2s); !work->is_stopped;) {
    milliseconds pause{};
    try {
      pause = co_await step();
      retry.reset();
      work->failures.erase(lane);
    } catch (const jobs::failure& met) {
      work->note_failure(lane, met.why);
      pause = retry.next();
    }
    if (pause > 0ms) co_await work->at.pause(pause);
  }
}

void job::repeat(const std::string& lane, std::function<task<milliseconds>()> step) {
  at.work.start(run_repeatedly(shared_from_this(), lane, std::move(step)));
}

void job::note_failure(const std::string& lane, std::string why) {
  if (is_stopped) return;
  auto& known = failures.try_emplace(lane, failure{"", at.work.now()}).first->second;
  if (known.why.empty())
    log::info("replication.delayed", {{"bucket", pair.name()}, {"lane", lane}, {"reason", why}});
  known.why = std::move(why);
}

void job::note_abandoned(const std::string& lane, const std::string& key, const std::string& why) {
  log::warn("replication.abandoned",
            {{"bucket", pair.name()}, {"key", key}, {"destination", lane}, {"reason", why}});
  abandoned = {abandoned.count + 1, fmt::format("{:?} for {}: {}", key, lane, why), at.work.now()};
}

}  // namespace dunlin::replication
