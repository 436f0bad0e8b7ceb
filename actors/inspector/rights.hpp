/// RIGHTS: who may have an inspector do what, and what it never tells (docs/decisions/0024). A
/// message that is not named here is unsafe until somebody decides otherwise.
#pragma once

#include "messages/dunlin/v1/inspect.pb.h"

#include <chrono>
#include <cstdint>
#include <string>

namespace dunlin::inspection {

/// Each includes those before it.
enum class right : std::uint8_t {
  read,    ///< changes nothing: the reading token is enough
  change,  ///< faults that the cluster is built to survive, and scratch keys
  unsafe,  ///< may break a promise: forge a vote, free a page that is in use
};

right needed_for(const v1::Inspect& wish);

/// Its payload, but that a router tries no longer than `most`: its tasks are few, and S3 needs
/// them.
std::string with_bounded_time(const v1::AskActor& wish, std::chrono::milliseconds most);

/// For the log: "ask partition/1 GetReplicaStatus". Never a message's content.
std::string summary(const v1::Inspect& wish);

/// Overwrites keys, tickets and raw rows, however deep.
void hide_secrets(google::protobuf::Message& in);

}  // namespace dunlin::inspection
