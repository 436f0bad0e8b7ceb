/// EXECUTION: what surrounds each file operation: its slot, its transaction and its refusal.
#pragma once

#include "actors/partition/files/rows.hpp"

namespace dunlin::files {

void execute(const piece& here, machine::module_writer& stored, const Command& command,
             Reply& reply);
void execute(const piece& here, const Query& query, Reply& reply);

}  // namespace dunlin::files
