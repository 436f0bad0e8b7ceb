/// MESSAGE SUMMARY: one bounded line about a message, for a watch. It shows numbers, and only those
/// texts that are known to be names.
#pragma once

#include <google/protobuf/message.h>

#include <string>

namespace dunlin::inspection {

inline constexpr std::size_t summary_bytes_max = 400;

/// The cost does not grow with the message. Without `shows_keys`, each key is a question mark.
std::string summarize(const google::protobuf::Message& message, bool shows_keys);

/// Returns the node that a message names as its sender, or nothing.
std::string sender_in(const google::protobuf::Message& message);

}  // namespace dunlin::inspection
