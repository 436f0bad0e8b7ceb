/// Says what the audit record of an IAM or STS call holds besides the common fields.
#pragma once

#include "actors/management/actions.hpp"

namespace dunlin::iam {

audit::category category_of(const action& chosen);

/// Adds the parameters that name what the call is about. Only known ones are taken.
void note_parameters(call& at, const action& chosen);

/// Adds the id of the key that an answer grants, by which its later requests can be found.
void note_granted_key(call& at, std::string_view answer);

}  // namespace dunlin::iam
