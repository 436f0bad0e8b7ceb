/// NAMED ACTOR: from the name of a Protobuf message to a request of an actor's typed handle.
#pragma once

#include "messages/error.hpp"
#include "messages/inspector.hpp"
#include "runtime/ask.hpp"

#include <caf/actor_cast.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <string>

namespace dunlin::inspection {

/// Longer than a router tries by default, so that its more precise error is heard.
inline constexpr std::chrono::seconds ask_timeout{20};

/// One question on its way; exactly one of the two functions is called, in a turn of `self`.
struct question {
  inspector_actor::pointer self = nullptr;
  caf::strong_actor_ptr to;
  std::string payload;
  std::function<void(const google::protobuf::Message* answer)> done;  ///< null: it has none
  std::function<void(const caf::error&)> failed;
};

/// By the message's name without its package.
using message_table = std::map<std::string, std::function<void(const question&)>, std::less<>>;

/// Returns the messages that any actor takes, whatever its type. That is GetActorStatus.
std::shared_ptr<const message_table> common_messages();

struct named_actor {
  caf::actor_addr address;
  std::string status = "GetActorStatus";  ///< the message that asks for its state
  std::shared_ptr<const message_table> messages = common_messages();
};

namespace detail {

template <class Role, class Request, class Answer>
void add_message(message_table& table,
                 caf::typed_mpi<caf::detail::type_list<Request>, caf::output_tuple<Answer>>) {
  table.emplace(Request::descriptor()->name(), [](const question& it) {
    Request request;
    if (!request.ParseFromString(it.payload))
      return it.failed(make_error(ec::bad_message, "the message cannot be parsed"));
    const auto handle = caf::actor_cast<Role>(it.to);
    if constexpr (std::is_void_v<Answer>) {
      it.self->send(handle, std::move(request));
      it.done(nullptr);
    } else {
      ask(
          it.self, handle, ask_timeout, std::move(request),
          [done = it.done](const Answer& answer) { done(&answer); }, it.failed);
    }
  });
}

template <class Role, class... Signatures>
std::shared_ptr<const message_table> table_of(caf::detail::type_list<Signatures...>) {
  auto table = std::make_shared<message_table>(*common_messages());
  (add_message<Role>(*table, Signatures{}), ...);
  return table;
}

}  // namespace detail

/// Compiles only for a Role whose every message is Protobuf.
template <class Role>
named_actor named(const Role& handle, std::string status) {
  static const auto table = detail::table_of<Role>(typename Role::signatures{});
  DUNLIN_ASSERT(table->contains(status));
  return {handle.address(), std::move(status), table};
}

}  // namespace dunlin::inspection
