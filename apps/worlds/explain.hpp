/// EXPLAIN: gathers the hops of a request from every node.
#pragma once

#include "apps/worlds/director.hpp"

#include <functional>
#include <string>

namespace dunlin::worlds {

/// `done` gets the tree; or false, and why there is none.
void explain(director& by, const std::string& request_id,
             std::function<void(bool found, const std::string& text)> done);

}  // namespace dunlin::worlds
