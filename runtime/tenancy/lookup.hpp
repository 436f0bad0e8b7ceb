/// How a request finds a tenant's record and its used space. The board may be null.
#pragma once

#include "messages/account.hpp"
#include "runtime/client/cluster.hpp"
#include "runtime/tenancy/board.hpp"

namespace dunlin::tenants {

/// The default account has a weight of 1, and no limits.
const tenant_ptr& default_tenant();

/// Returns null if there is no such tenant. The record is at most as old as the user cache allows.
coro::task<result<tenant_ptr>> find_tenant(cluster_io::cluster_client& cluster, board* node,
                                           std::string account);

inline bool is_active(const tenant_ptr& one) { return one && one->state() == v1::Tenant::ACTIVE; }

/// Returns whether the last measurement has reached the tenant's space limit.
coro::task<result<bool>> is_out_of_space(cluster_io::cluster_client& cluster, board* node,
                                         tenant_ptr tenant);

}  // namespace dunlin::tenants
