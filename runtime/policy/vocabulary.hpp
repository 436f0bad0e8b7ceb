/// VOCABULARY: which actions and condition keys there are. Asked when a policy is stored, never
/// when it is used: what was stored once keeps its meaning.
#pragma once

#include "runtime/policy/document.hpp"

#include <string>

namespace dunlin::policy {

/// A sentence on what in it could never match, though its writer believes in it; empty: nothing.
std::string never_matches(const document& in);

}  // namespace dunlin::policy
