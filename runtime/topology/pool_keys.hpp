/// The keys of `[[pool]]`.
#pragma once

#include "runtime/topology/table_reader.hpp"

namespace dunlin::topology {

/// The nodes must have been read.
void read_pools(table_reader& root, draft& into, report& mistakes);
void describe_pools(const settings& what, std::map<std::string, std::string>& into);

}  // namespace dunlin::topology
