/// EVENT MODULE: lets couriers read a partition's events, and erase those that a target has taken.
#pragma once

#include "actors/partition/machine/modules.hpp"

namespace dunlin::events {

machine::module_spec backlog_commands();

}  // namespace dunlin::events
