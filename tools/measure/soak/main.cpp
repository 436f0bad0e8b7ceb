// dunlin-soak: trials of many seeds, each in a process of its own. docs/development/testing.md.
#include "apps/testkit/knobs.hpp"
#include "runtime/monotonic.hpp"
#include "tools/measure/soak/report_json.hpp"
#include "tools/measure/soak/summary.hpp"

#include <fmt/format.h>
#include <CLI/CLI.hpp>

#include <poll.h>

#include <algorithm>
#include <cstdio>
#include <fstream>
#include <list>
#include <optional>

namespace {

using namespace dunlin;

struct wishes {
  std::uint64_t first = 1, count = 1;
  std::optional<std::uint64_t> seed;
  unsigned jobs = 1;
  std::uint64_t failures_max = 0;
  std::string trace_file, json_file;
  bool quiet = false, regions = false, tenants = false, damage = false, undo = false,
       scenes = false;
  std::vector<std::string> knobs;  ///< NAME=VALUE
  soak::seed_limits limits;
};

/// Returns the first seed from `from` on that has all these knobs, unless there is none nearby.
std::optional<std::uint64_t> seed_with(const std::vector<std::string>& knobs, std::uint64_t from) {
  constexpr std::uint64_t skipped_max = 100'000;
  for (auto seed = from; seed - from < skipped_max; ++seed) {
    const auto drawn = testkit::draw_knobs(seed).told;
    const auto has = [&](const std::string& wanted) {
      const auto found = drawn.find(wanted.substr(0, wanted.find('=')));
      return found != drawn.end() && wanted == found->first + '=' + found->second;
    };
    if (std::ranges::all_of(knobs, has)) return seed;
  }
  return std::nullopt;
}

wishes read_wishes(CLI::App& app, int argc, char** argv) {
  wishes read;
  app.add_option("--first", read.first, "the first seed");
  app.add_option("--count", read.count, "how many seeds");
  app.add_option("--seed", read.seed, "this seed alone, with everything it has to tell");
  app.add_option("--jobs", read.jobs, "seeds at once")->check(CLI::Range(1, 64));
  app.add_option("--failures", read.failures_max, "ends after so many failed seeds; 0: never");
  app.add_option("--trace", read.trace_file, "writes every event into this file; with --seed");
  app.add_option("--json", read.json_file, "writes the summary into this file");
  app.add_flag("--regions", read.regions, "runs only the trial with two regions");
  app.add_flag("--tenants", read.tenants, "runs only the trial with tenants and a pool")
      ->excludes("--regions");
  app.add_flag("--damage", read.damage, "runs only the trial that loses objects")
      ->excludes("--regions", "--tenants");
  app.add_flag("--undo", read.undo, "runs only the trial that copies, rewinds and empties")
      ->excludes("--regions", "--tenants", "--damage");
  app.add_flag("--scenes", read.scenes, "runs only the short scripted scenes of each seed")
      ->excludes("--regions", "--tenants", "--damage", "--undo");
  app.add_option("--knob", read.knobs, "skips the seeds whose knob differs, such as 'reshaped=1'")
      ->excludes("--regions", "--tenants", "--damage", "--undo", "--scenes", "--seed");
  app.add_flag("--quiet", read.quiet, "says nothing but what failed");
  app.add_option("--cpu-limit", read.limits.cpu_seconds, "CPU seconds after which a seed hangs");
  app.parse(argc, argv);
  if (read.seed) std::tie(read.first, read.count) = std::tuple{*read.seed, 1};
  if (!seed_with(read.knobs, read.first))
    throw CLI::ValidationError("--knob", "no seed has these knobs; a failed seed prints its own");
  return read;
}

class soaking {
public:
  explicit soaking(const wishes& what) : what_(what), next_(what.first) {}

  soak::summary run() {
    while (wants_more() || !open_.empty()) {
      while (wants_more() && open_.size() < what_.jobs)
        start_next();
      if (!open_.empty()) wait();
    }
    return std::move(sum_);
  }

  /// Whether it has ended early, because no further seed has the knobs.
  bool lacks_seeds() const { return lacks_seeds_; }

private:
  void start_next() {
    const auto seed = seed_with(what_.knobs, next_);
    lacks_seeds_ = !seed;
    if (!seed) return;
    next_ = *seed;
    open_.emplace_back(testkit::trial_options{.seed = next_++,
                                              .trace = !what_.trace_file.empty(),
                                              .regions = what_.regions,
                                              .tenants = what_.tenants,
                                              .damage = what_.damage,
                                              .undo = what_.undo,
                                              .scenes = what_.scenes},
                       what_.limits);
    ++started_;
  }

  bool wants_more() const {
    const auto enough = what_.failures_max > 0 && sum_.failed() >= what_.failures_max;
    return started_ < what_.count && !enough && !lacks_seeds_;
  }

  void wait() {
    std::vector<pollfd> readable;
    for (const auto& one : open_)
      readable.push_back({one.descriptor(), POLLIN, 0});
    ::poll(readable.data(), readable.size(), 1000);
    auto at = readable.begin();
    for (auto one = open_.begin(); one != open_.end(); ++at) {
      one->check_time();
      const auto goes_on = at->revents == 0 || one->receive();
      if (!goes_on) heard(one->finish());
      one = goes_on ? std::next(one) : open_.erase(one);
    }
  }

  void heard(const soak::seed_outcome& outcome) {
    sum_.add(outcome);
    const auto& report = outcome.report;
    if (!report.failures.empty()) {
      fmt::print("FAILED seed {}: {}{}\n", report.seed, report.failures.front(),
                 report.failures.size() > 1
                     ? fmt::format(" (and {} more)", report.failures.size() - 1)
                     : "");
      // The first ones whole; a soak that fails everywhere need not say it a thousand times.
      if (sum_.failed() <= 3) fmt::print("{}", soak::story_of(report));
      std::fflush(stdout);
    }
    if (!what_.trace_file.empty()) {
      std::ofstream file(what_.trace_file);
      for (const auto& line : report.trace)
        file << line << '\n';
    }
  }

  const wishes& what_;
  std::uint64_t next_;
  std::uint64_t started_ = 0;
  bool lacks_seeds_ = false;
  std::list<soak::seed_process> open_;
  soak::summary sum_;
};

}  // namespace

int main(int argc, char** argv) {
  CLI::App app{"Runs trials on virtual clusters: faults, workloads and checkers from each seed"};
  wishes what;
  try {
    what = read_wishes(app, argc, argv);
  } catch (const CLI::ParseError& problem) {
    return app.exit(problem);
  }
  const auto begun = monotonic_now();
  soaking series{what};
  const auto sum = series.run();
  const auto clock_seconds = static_cast<double>((monotonic_now() - begun).count()) / 1e3;
  if (!what.quiet) fmt::print("{}", sum.text(clock_seconds));
  if (!what.json_file.empty())
    std::ofstream(what.json_file) << boost::json::serialize(sum.json(clock_seconds)) << '\n';
  if (series.lacks_seeds())
    fmt::print(stderr, "dunlin-soak: fewer than {} seeds have these knobs\n", what.count);
  return sum.failed() > 0 || sum.judges_too_little() || series.lacks_seeds() ? 1 : 0;
}
