/// ACL RIGHTS: what ACLs allow where policies neither allow nor deny (docs/decisions/0040).
#pragma once

#include "actors/s3_gateway/access.hpp"

namespace dunlin::s3 {

/// Fills context::judged if the answer depends on the object. With `sure` its leader is asked.
task<bool> acls_allow(context& c, const permission& wanted, bool sure);

/// Makes an anonymous write that an ACL allowed fail if another object has taken the key since.
void protect_others_objects(const context& c, v1::Precondition& wanted);

}  // namespace dunlin::s3
