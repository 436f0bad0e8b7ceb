/// Renames a user, together with its keys and inline policies, in one command.
#pragma once

#include "actors/partition/machine/modules.hpp"

namespace dunlin::users {

machine::module_spec rename_commands();

}  // namespace dunlin::users
