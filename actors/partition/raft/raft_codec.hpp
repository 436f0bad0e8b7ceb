/// RAFT CODEC: the core's messages as dunlin.v1.RaftMessage and back.
#pragma once

#include "actors/partition/raft/raft_types.hpp"
#include "messages/dunlin/v1/raft.pb.h"
#include "messages/dunlin/v1/stored.pb.h"

#include <optional>

namespace dunlin::raft {

v1::RaftMessage encode(const message& from, partition_id partition);

/// None: of a kind that this release does not know.
std::optional<message> decode(v1::RaftMessage from);

/// Entries of kind configuration hold a dunlin.v1.RaftConfiguration.
configuration_codec stored_configurations();
/// None: it names nobody.
std::optional<configuration> configuration_of(const v1::RaftConfiguration& from);
v1::RaftConfiguration to_message(const configuration& all);

}  // namespace dunlin::raft
