/// EXPLANATION: the hops of one request as a tree for people (X3). Hops of different nodes are
/// joined by who called whom, never by their clocks. Pure.
#pragma once

#include "messages/dunlin/v1/inspect.pb.h"
#include "messages/vocabulary.hpp"

#include <map>
#include <optional>
#include <string>
#include <vector>

namespace dunlin::worlds {

/// By node, each in the order in which they ended.
using hops_by_node = std::map<node_id, std::vector<v1::Hop>>;

struct request_hops {
  std::string id;
  hops_by_node of_request;
  hops_by_node of_client;  ///< offers of connections from its address
  hops_by_node of_change;  ///< what became of the change that it made

  struct whole {
    node_id node;
    v1::Hop hop;
  };
  /// The request itself, at the access node that answered it last.
  std::optional<whole> top() const;
  /// The last one that it made.
  std::optional<v1::GetHops::Change> change() const;
};

/// `hops.top()` must be there.
std::string explanation(const request_hops& hops);

}  // namespace dunlin::worlds
