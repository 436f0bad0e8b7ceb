/// What `dunlin check` can say about a target without calling it.
#pragma once

#include "runtime/topology/topology.hpp"

namespace dunlin::outlets {

/// Returns a sentence for each of the target's files that a node on this machine could not use.
std::vector<std::string> flaws_of(const topology::event_target& target);

/// Returns a warning about a target that may work, or an empty text.
std::string doubt_about(const topology::event_target& target);
/// The version has the form of rd_kafka_version().
std::string doubt_about_kafka(const topology::event_target& target, std::uint32_t library_version);

}  // namespace dunlin::outlets
