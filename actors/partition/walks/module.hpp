/// WALKS MODULE: the root partition keeps the orders to empty or rewind a bucket or folder, and
/// their progress.
#pragma once

#include "actors/partition/machine/modules.hpp"

namespace dunlin::walks {

machine::module_spec order_commands();

}  // namespace dunlin::walks
