/// The templates of actor_client, for itself and for classes that derive from it.
#pragma once

#include "messages/error.hpp"
#include "runtime/ask.hpp"
#include "runtime/client/actor_client.hpp"

namespace dunlin::cluster_io {

template <class Reply>
void actor_client::end_step(const call_name& name, std::chrono::nanoseconds began,
                            const Reply& reply) {
  if (!read_hint.background())
    patience_.step_took(std::chrono::duration_cast<patience::time>(hop_time(actor_) - began));
  if (name.what.empty() || !with_->hops) return;
  auto done = hop_since(name, began);
  if constexpr (std::is_same_v<Reply, ec>) done.error = reply;
  if constexpr (std::is_same_v<Reply, cache_answer>)
    done.detail = reply.from_cache ? "held" : "asked";
  if constexpr (std::is_same_v<Reply, leases_checked>)
    done.detail = reply.are_current ? "confirmed" : "unconfirmed";
  if constexpr (std::is_same_v<Reply, v1::CommandReply>) {
    done.instance = reply.partition();
    if (reply.status() == v1::CommandReply::OK) done.first = reply.tick();
  }
  with_->hops->add(std::move(done));
}

template <class Value, class Reply, class Handle, class Message, class Convert>
answer<Value> actor_client::call(Handle to, std::chrono::milliseconds timeout, Message message,
                                 Convert convert, call_name name) {
  return answer<Value>{[this, to = std::move(to), timeout, message = std::move(message), convert,
                        name](typename answer<Value>::resume done) mutable {
    if (!to) return done(ec::unavailable);
    const auto began = hop_time(actor_);
    const auto yields = std::is_same_v<Reply, object_bytes> && read_hint.background();
    // `done` may destroy this client.
    dunlin::ask(
        actor_, to, yields ? read_wait_max(read_hint) : patience_.allows(timeout),
        std::move(message),
        [this, done, convert, name, began, turned = turned_](const Reply& reply) {
          end_step(name, began, reply);
          done(convert(reply));
          turned();
        },
        [this, done, name, began, turned = turned_](const caf::error& error) {
          end_step(name, began, code_of(error));
          done(code_of(error));
          turned();
        });
  }};
}

}  // namespace dunlin::cluster_io
