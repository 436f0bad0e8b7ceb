/// Between what the core says and Protobuf. Clocks of two nodes do not compare: ages travel.
#pragma once

#include "actors/discovery/discovery_core.hpp"
#include "messages/dunlin/v1/discovery.pb.h"

namespace dunlin::discovery {

v1::Gossip to_message(const node_id& from, const gossip& said, time now);
/// None: of a later release.
std::optional<gossip> to_gossip(const v1::Gossip& said, time now);

/// An instance for each function of the member that is of `group`, or of any if that is empty.
void add_instances(v1::Members& to, const member& one, const std::string& group, time now);
std::string_view to_string(health state);
std::string_view to_string(duty which);
std::optional<duty> duty_named(std::string_view word);

}  // namespace dunlin::discovery
