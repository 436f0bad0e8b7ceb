/// HOLD: a shell keeps a node crashed or paused, and says in a file for how long. When that time
/// has come or the file is gone, the supervisor lets the node run again: whatever becomes of the
/// shell.
#pragma once

#include <chrono>
#include <optional>
#include <string>

namespace dunlin::commands {

/// Until so long from now, on the machine's monotonic clock.
bool write_hold(const std::string& path, std::chrono::milliseconds lease);

/// How long it still lasts; none: there is no hold, or it is over.
std::optional<std::chrono::milliseconds> read_hold(const std::string& path);

}  // namespace dunlin::commands
