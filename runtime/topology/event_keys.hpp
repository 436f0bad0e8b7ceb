/// The keys that say where changes are sent: `queue.carrier`, `[[target]]` and `[[feed]]`.
#pragma once

#include "runtime/topology/table_reader.hpp"

namespace dunlin::topology {

/// Relative paths begin at `folder`.
void read_targets_and_feeds(table_reader& root, const std::string& folder, settings& into);
/// The targets must have been read.
void read_carrier(table_reader& queue, settings& into);
void describe_events(const settings& what, std::map<std::string, std::string>& into);

}  // namespace dunlin::topology
