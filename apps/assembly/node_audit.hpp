/// The roles of the audit log.
#pragma once

#include "apps/assembly/roles.hpp"

namespace dunlin::assembly {

/// Runs before all roles that record something. It spawns no actor.
result<void> offer_audit_sink(node_state& node);
/// Runs before the access role, whose requests ask the auditor.
result<void> keep_auditor(node_state& node);
/// Lets the auditor store server access logs through the node's gateway.
result<void> connect_auditor(node_state& node);
void close_audit_files(node_state& node);

}  // namespace dunlin::assembly
