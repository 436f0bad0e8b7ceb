#include "runtime/scheduling/turn_meter.hpp"

#include <caf/scheduled_actor.hpp>

#include <atomic>
#include <ctime>
#include <map>
#include <mutex>
#include <random>
#include <shared_mutex>

namespace dunlin::scheduling {

using std::chrono::nanoseconds;

namespace {

/// Reading a thread's CPU time is a system call.
constexpr unsigned turns_per_sample = 16;

std::atomic<bool> is_metering{false};
std::shared_mutex meters_guard;
std::map<caf::resumable*, std::atomic<nanoseconds::rep>> all_meters;

/// A fixed stride could always miss one of the actors that a request passes in turn.
bool is_sampled() {
  thread_local std::minstd_rand dice(std::random_device{}());
  return dice() % turns_per_sample == 0;
}

}  // namespace

nanoseconds cpu_time_of_thread() {
  timespec used{};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
  return std::chrono::seconds(used.tv_sec) + nanoseconds(used.tv_nsec);
}

nanoseconds cpu_time_of(caf::scheduled_actor& actor) {
  if (actor.getf(caf::abstract_actor::is_detached_flag)) return cpu_time_of_thread();
  caf::resumable* job = &actor;
  auto held = std::unique_lock{meters_guard};
  const auto [meter, is_new] = all_meters.try_emplace(job);
  if (!is_new) return nanoseconds(meter->second);
  held.unlock();
  is_metering = true;
  actor.attach_functor([job] {
    const std::scoped_lock alone{meters_guard};
    all_meters.erase(job);
  });
  return {};
}

metered_turn::metered_turn(caf::resumable* job) : job_(job) {
  if (is_metering.load(std::memory_order_relaxed) && is_sampled()) began_ = cpu_time_of_thread();
}

metered_turn::~metered_turn() {
  if (!began_) return;
  const auto took = cpu_time_of_thread() - *began_;
  const std::shared_lock held{meters_guard};
  if (const auto found = all_meters.find(job_); found != all_meters.end())
    found->second += took.count() * turns_per_sample;
}

}  // namespace dunlin::scheduling
