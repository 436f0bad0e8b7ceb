/// State of the expirer. Internal to the collectors.
#pragma once

#include "actors/collector/collector.hpp"
#include "actors/collector/expiry_walk.hpp"
#include "actors/collector/rounds.hpp"

#include <deque>
#include <map>

namespace dunlin {

struct expirer_state {
  collector_options options;
  collector::rounds rounds;
  bool failed = false;
  shared_map map;
  std::int64_t hour = 0;
  std::map<std::string, std::uint64_t> walked;  ///< in this hour: buckets' ids, and their ticks
  std::string after;                            ///< in the buckets' names
  bool more = false;
  std::vector<v1::BucketRecord> buckets;  ///< the last one is at work
  std::optional<collector::expiry_walk> walk;
  std::deque<v1::Command> commands;  ///< of its last page
  std::uint64_t ended = 0;           ///< versions and uploads of that bucket
};

}  // namespace dunlin
