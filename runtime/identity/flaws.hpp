/// FLAWS of the files and names that `[ldap]`, `[sign_in]` and the console's clients refer to.
#pragma once

#include "runtime/topology/topology.hpp"

namespace dunlin::identity {

/// Returns a sentence for each flaw on this access node. It calls no server.
std::vector<std::string> flaws_of(const topology::settings& of, const topology::node& self);

}  // namespace dunlin::identity
