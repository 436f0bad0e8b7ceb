/// The partitions' module for storage classes: it lists layouts, replaces them, and keeps the
/// reservations of external pages (docs/decisions/0048).
#pragma once

#include "actors/partition/machine/modules.hpp"

namespace dunlin::classes {

machine::module_spec page_commands();

}  // namespace dunlin::classes
