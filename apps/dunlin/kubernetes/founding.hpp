/// FOUNDING PERMITS: a ConfigMap has one entry for each pod that may help to found the cluster. The
/// first volume that the pod starts with claims the entry, and no other volume can use it
/// afterwards (docs/decisions/0066).
#pragma once

#include "apps/dunlin/kubernetes/api.hpp"
#include "apps/dunlin/kubernetes/release.hpp"
#include "runtime/topology/topology.hpp"

namespace dunlin::kubernetes {

bool is_any_permit_claimed(api& server, const release& of);

/// Replaces all permits by an open one for each node.
void issue_permits(api& server, const release& of, const topology::cluster& in);

/// Claims the node's permit if it is open. Puts the founding mark into the node's bundle if its
/// volume has the claim and has never run. Returns whether it did.
bool claim_permit(api& server, const release& of, const topology::cluster& in,
                  const topology::node& self);

}  // namespace dunlin::kubernetes
