/// PRINCIPALS: a name that nobody has would be a rule that its writer believes in.
#pragma once

#include "actors/s3_gateway/context.hpp"
#include "runtime/policy/document.hpp"

#include <string>

namespace dunlin::s3 {

/// A sentence on the first user or role that the policy names and that is not there; empty: all
/// are.
task<std::string> unknown_principal(context& c, const policy::document& in);

}  // namespace dunlin::s3
