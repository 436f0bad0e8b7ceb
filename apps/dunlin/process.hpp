/// PROCESSES by their files: a pid alone may be somebody else's by now, so a record carries the
/// start time too, and whoever signals does it through signal_process().
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace dunlin::commands {

struct process_record {
  pid_t pid = 0;
  std::uint64_t start_ticks = 0;  ///< since boot, from /proc/PID/stat
  bool operator==(const process_record&) const = default;
};

/// The process that has this pid now; none if there is none, or only its corpse.
std::optional<process_record> identify(pid_t pid);

std::vector<std::string> command_line(pid_t pid);

std::optional<process_record> read_pid_file(const std::string& path);
/// Whole or not at all; false also if its folder is gone.
bool write_pid_file(const std::string& path, const process_record& record);

/// Whether the recorded process still runs, and every word is an argument of it.
bool running(const process_record& record, const std::vector<std::string>& words);

/// Signals the recorded process if it is running() so, and never one that has its pid meanwhile.
/// False: nobody was signalled.
bool signal_process(const process_record& record, const std::vector<std::string>& words,
                    int signal);

struct spawn_options {
  std::vector<std::string> command;  ///< absolute path and arguments
  std::string log;                   ///< stdout and stderr are appended here; empty: the caller's
  bool ends_with_caller = false;     ///< it is killed when the caller ends
};

/// Starts a process in a session of its own, with no signal blocked and nothing on stdin. The
/// caller has one thread only.
std::optional<process_record> spawn(const spawn_options& options);

/// Sends stdin to nothing, stdout and stderr to the end of `path`; false with errno set.
bool redirect_output(const std::string& path);

/// Lets this process have as many files open as its hard limit says; answers how many.
std::uint64_t raise_open_files();

/// This very program, for starting itself again.
std::string own_binary();
std::string program_of(pid_t pid);

}  // namespace dunlin::commands
