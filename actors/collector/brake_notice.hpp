/// How people hear of partitions that get nothing deleted. Internal to the collectors.
#pragma once

#include "actors/collector/collector.hpp"
#include "actors/collector/sweep_ledger.hpp"

#include <map>
#include <string>

namespace dunlin::collector {

/// Called after every sweep that was whole: log, status and metrics say what the brakes are, and
/// the status is ok again when none is left.
void show_brakes(const std::map<partition_id, sweep_ledger::brake>& brakes,
                 const collector_options& to);

/// Counts a deletion that was put off because no majority of the replicas confirmed it.
void count_unconfirmed(const collector_options& to, const std::string& what);

}  // namespace dunlin::collector
