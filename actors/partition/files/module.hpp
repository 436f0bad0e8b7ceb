/// FILE MODULES: the commands of file buckets (docs/decisions/0042) and of NFS sessions
/// (docs/decisions/0043), which run in every replica.
#pragma once

#include "actors/partition/machine/modules.hpp"

namespace dunlin::files {

machine::module_spec file_commands();
machine::module_spec session_commands();
machine::module_spec loan_commands();

}  // namespace dunlin::files
