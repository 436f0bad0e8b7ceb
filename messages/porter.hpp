/// The handle through which backups are taken and restored (docs/decisions/0033).
#pragma once

#include "messages/dunlin/v1/backup.pb.h"
#include "messages/v1.hpp"

#include <caf/replies_to.hpp>
#include <caf/typed_actor.hpp>

namespace dunlin {

/// PORTER: one an access node. Carries rows and bytes between the cluster and a backup, as they are
/// stored, and knows nothing of what they are for. What fails is said in the answer.
using porter_actor = caf::typed_actor<caf::replies_to<v1::PorterCall>::with<v1::PorterAnswer>>;

}  // namespace dunlin
