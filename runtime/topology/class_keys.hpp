/// Reads the tables [[class]].
#pragma once

#include "runtime/topology/table_reader.hpp"

namespace dunlin::topology {

std::vector<class_settings> read_classes(table_reader& root);

}  // namespace dunlin::topology
