/// The handles of a node's auditor.
#pragma once

#include "messages/audit/audit.pb.h"
#include "messages/v1.hpp"

#include <caf/replies_to.hpp>
#include <caf/typed_actor.hpp>

namespace dunlin::audit {

/// Answers for the whole cluster.
using desk_actor = caf::typed_actor<caf::replies_to<RecordQuery>::with<RecordPage>,
                                    caf::replies_to<AuditOrder>::with<AuditReport>,
                                    caf::replies_to<KeyQuery>::with<KeyUse>>;

/// Answers for its own node.
using peer_actor = caf::typed_actor<caf::replies_to<Scan>::with<Scanned>,
                                    caf::replies_to<NodeOrder>::with<NodeAudit>,
                                    caf::replies_to<UnsavedUseQuery>::with<KeyUse>>;

}  // namespace dunlin::audit
