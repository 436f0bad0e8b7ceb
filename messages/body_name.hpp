/// BODY NAME: what a command or query is, for people: "PutObject". No CAF.
#pragma once

#include "messages/dunlin/v1/partition.pb.h"

#include <google/protobuf/descriptor.h>

#include <string_view>

namespace dunlin {

/// In static storage; empty if it has no body.
template <class Message>
std::string_view body_name(const Message& of) {
  if constexpr (requires { of.envelope(); })
    if (of.has_envelope()) return body_name(of.envelope());
  const auto* field = Message::descriptor()->FindFieldByNumber(of.body_case());
  return field ? std::string_view(field->message_type()->name()) : std::string_view();
}

}  // namespace dunlin
