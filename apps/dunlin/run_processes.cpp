#include "apps/dunlin/run_processes.hpp"

#include "apps/dunlin/worlds.hpp"

#include <fmt/format.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <cstring>
#include <iostream>
#include <map>
#include <system_error>

namespace dunlin::commands {

namespace {

constexpr off_t output_shown_bytes_max = 64 << 10;
/// Simulated disks are memory.
constexpr rlim_t run_memory_bytes_max = rlim_t{8} << 30;

struct run_child {
  std::uint64_t seed = 0;
  int output = -1;  ///< a file in memory; -1: ours
};

void set_limit(int resource, rlim_t soft, rlim_t hard) {
  const rlimit limit{soft, hard};
  ::setrlimit(resource, &limit);
}

[[noreturn]] void be_child(const seed_runs& wish, const run_child& self) {
  ::prctl(PR_SET_PDEATHSIG, SIGTERM);
  const auto seconds = static_cast<rlim_t>(wish.cpu_max.count());
  set_limit(RLIMIT_CPU, seconds, seconds + 1);
  set_limit(RLIMIT_CORE, 0, 0);
#ifndef __SANITIZE_ADDRESS__
  set_limit(RLIMIT_DATA, run_memory_bytes_max, run_memory_bytes_max);
#endif
  if (self.output >= 0) {
    ::dup2(self.output, STDOUT_FILENO);
    ::dup2(self.output, STDERR_FILENO);
  }
  ::_exit(wish.run(self.seed));
}

std::string last_output(int file) {
  const auto size = ::lseek(file, 0, SEEK_END);
  const auto from = std::max<off_t>(0, size - output_shown_bytes_max);
  std::string text(static_cast<std::size_t>(size - from), '\0');
  text.resize(static_cast<std::size_t>(
      std::max<ssize_t>(0, ::pread(file, text.data(), text.size(), from))));
  return text;
}

failed_run failure_of(const run_child& child, int status, const seed_runs& wish) {
  failed_run made{child.seed, WIFEXITED(status) ? WEXITSTATUS(status) : 1};
  if (child.output >= 0) made.output = last_output(child.output);
  if (!WIFSIGNALED(status)) return made;
  made.output +=
      WTERMSIG(status) == SIGXCPU
          ? fmt::format("failed: it has used {} s of processor time (--cpu)\n",
                        wish.cpu_max.count())
          : fmt::format("failed: its process was ended: {}\n", ::strsignal(WTERMSIG(status)));
  return made;
}

}  // namespace

runs_outcome run_in_processes(const seed_runs& wish) {
  runs_outcome outcome;
  std::map<pid_t, run_child> children;
  std::uint64_t begun = 0;
  std::cout.flush();
  for (;;) {
    while (begun < wish.count && children.size() < wish.jobs && !outcome.first_failure &&
           interrupts() == 0) {
      const run_child child{wish.first + begun++, wish.count > 1 ? ::memfd_create("run", 0) : -1};
      const auto pid = ::fork();
      if (pid < 0)
        throw std::system_error{errno, std::generic_category(),
                                "cannot start a process for the run"};
      if (pid == 0) be_child(wish, child);
      children[pid] = child;
    }
    if (children.empty()) return outcome;
    // They heal their faults first; who insists does not wait for that.
    for (const auto& [pid, child] : children)
      if (interrupts() > 0) ::kill(pid, interrupts() > 2 ? SIGKILL : SIGTERM);
    int status = 0;
    const auto ended = children.extract(::waitpid(-1, &status, 0));
    if (!ended) continue;
    if (WIFEXITED(status) && WEXITSTATUS(status) == 0)
      ++outcome.passed;
    else if (!outcome.first_failure || ended.mapped().seed < outcome.first_failure->seed)
      outcome.first_failure = failure_of(ended.mapped(), status, wish);
    if (ended.mapped().output >= 0) ::close(ended.mapped().output);
  }
}

}  // namespace dunlin::commands
