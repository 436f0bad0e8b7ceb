/// PIECE WALK: what a request needs beyond one partition's answer when its bucket lies in several
/// (docs/decisions/0035). Each piece names the key at which the next begins, so a walk needs no
/// map, and misses nothing whatever is split or merged meanwhile. No CAF.
#pragma once

#include "messages/dunlin/v1/partition.pb.h"
#include "messages/vocabulary.hpp"
#include "runtime/task.hpp"

#include <functional>

namespace dunlin {

/// To the one partition that has the subject's key.
struct piece_line {
  std::function<coro::async<result<v1::CommandReply>>(v1::Command)> execute;
  std::function<coro::async<result<v1::QueryReply>>(v1::PartitionQuery)> ask;
};

/// Whether the first answer is not the last word.
bool needs_walk(const v1::Command& command, const v1::CommandReply& first);
bool needs_walk(const v1::PartitionQuery& query, const v1::QueryReply& first);

/// What one partition with the whole bucket would have answered. Errors as of the line, which has
/// to end a walk that takes too long; unknown_outcome once a part of a command has run. Keys that
/// were removed in several partitions are answered without a tick.
coro::task<result<v1::CommandReply>> walk(piece_line line, v1::Command command,
                                          v1::CommandReply first);
coro::task<result<v1::QueryReply>> walk(piece_line line, v1::PartitionQuery query,
                                        v1::QueryReply first);

}  // namespace dunlin
