/// The calls of the root partition's module for orders that walk a bucket. No CAF.
#pragma once

#include "messages/module_call.hpp"
#include "messages/walks/walks.pb.h"

namespace dunlin::walks {

inline constexpr module_protocol<Command, Query, Reply> protocol{.id = 26, .release = 23};

/// So many removals share a log entry, behind which clients wait.
inline constexpr int removals_at_once = 128;

inline v1::PartitionQuery finding(Order named) {
  Query query;
  *query.mutable_named() = std::move(named);
  return protocol.query("", "", query);
}

inline v1::Command changing(Command::Action action, Order order) {
  Command command;
  command.set_action(action);
  *command.mutable_order() = std::move(order);
  return protocol.command("", "", command);
}

}  // namespace dunlin::walks
