/// CHAIN STEPS: a partition's part in a transaction across partitions (F8, docs/decisions/0045).
#pragma once

#include "actors/partition/files/rows.hpp"

namespace dunlin::files {

void run_step(transaction& tx, machine::module_writer& stored, const ChainStep& step, Reply& reply);

/// Must precede the operation at its decider. Throws `busy` if the transaction has been aborted.
void begin_decision(const view& in, machine::module_writer& stored, const Chain& chain);
/// Replaces the changes to other partitions by a decision that lists them.
Decision decide(transaction& tx, const Chain& chain);

std::optional<Decision> find_decision(const view& in, const std::string& id);

}  // namespace dunlin::files
