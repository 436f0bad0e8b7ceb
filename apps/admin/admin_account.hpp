/// POST /v1/accounts: the node signs one IAM or S3 request with a key of an account's root user,
/// and passes it to its own S3 entry. The key never leaves the node.
#pragma once

#include "apps/admin/routes.hpp"

namespace dunlin::assembly {

void act_as_root(const admin_call& call);

}  // namespace dunlin::assembly
