/// How the log, the status and `dunlin pool` word a decision about a pool.
#pragma once

#include "messages/dunlin/v1/stored.pb.h"

namespace dunlin {

inline std::string sentence_of(const std::string& pool, const v1::PoolState::Decision& made) {
  using is = v1::PoolState::Decision;
  const auto& node = made.node();
  std::string what = "has no spare left";
  if (made.kind() == is::START) what = "waits for " + node + " to be started";
  if (made.kind() == is::TAKE)
    what = made.done() ? "took " + node + " into use" : "advises dunlin node resume FILE " + node;
  if (made.kind() == is::RELEASE)
    what = made.done() ? "released " + node : "advises dunlin node drain FILE " + node;
  return "pool " + pool + " " + what + ": " + made.reason();
}

}  // namespace dunlin
