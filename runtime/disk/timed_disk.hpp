/// TIMED DISK: another disk whose reads, writes and syncs are counted as dunlin_disk_seconds{call},
/// and shown to a disk watch.
#pragma once

#include "runtime/disk/disk.hpp"
#include "runtime/disk/disk_timings.hpp"
#include "runtime/observe/metrics.hpp"

#include <memory>

namespace dunlin {

/// `below` and `counts` outlive it and its files.
std::unique_ptr<disk> make_timed_disk(
    disk& below, metrics& counts,
    std::shared_ptr<disk_calls> calls = std::make_shared<disk_calls>());

}  // namespace dunlin
