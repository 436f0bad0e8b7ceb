/// NODE FAULTS: makes so on a node what a shell wants wrong there, and heals it
/// (docs/decisions/0024). Internal to apps/assembly.
#pragma once

#include "actors/inspector/inspector.hpp"
#include "apps/assembly/node_inspection.hpp"

namespace dunlin::assembly {

/// Called by the inspector alone.
using fault_imposer = decltype(inspector_options::impose);

fault_imposer make_fault_imposer(const node_context& of, const inspected_roles& roles);

}  // namespace dunlin::assembly
