/// What one node has answered, or why it has not.
#pragma once

#include "apps/assembly/node_status.hpp"
#include "runtime/topology/topology.hpp"

namespace dunlin::commands {

template <class Status>
struct answer_of {
  std::optional<Status> status;
  std::string error;  ///< why there is none
  int refused = 0;    ///< its HTTP status, if the node has answered so
};
using node_answer = answer_of<assembly::node_status>;

}  // namespace dunlin::commands
