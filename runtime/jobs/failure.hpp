/// The one exception with which jobs, orders and their calls fail.
#pragma once

#include "messages/dunlin/v1/partition.pb.h"
#include "messages/vocabulary.hpp"
#include "runtime/task.hpp"

namespace dunlin::jobs {

using coro::task;

struct failure {
  std::string why;  ///< a sentence for an operator
  bool retryable = true;
  v1::CommandReply::Status status = v1::CommandReply::OK;  ///< of a partition that has refused
  ec code = ec::unavailable;                               ///< of a call that got no answer
};

/// Returns a failure that a retry would not cure.
inline failure refusal(std::string why) { return {std::move(why), false}; }

inline failure failed_call(const std::string& doing, ec code) {
  return {.why = doing + ": " + std::string(to_string(code)), .code = code};
}

/// Returns the value of a call, or throws its error.
template <class T>
task<T> granted(coro::async<result<T>> call, std::string doing) {
  auto done = co_await call;
  if (!done) throw failed_call(doing, done.error());
  if constexpr (!std::is_void_v<T>) co_return std::move(*done);
}

/// Returns a module's own reply. Throws if the partition has refused the call.
template <class Reply, class Outer>
Reply module_reply(const Outer& said) {
  Reply reply;
  if (said.status() != v1::CommandReply::OK || !reply.ParseFromString(said.payload()))
    throw failure{.why = "partition " + std::to_string(said.partition()) + " answers " +
                         v1::CommandReply::Status_Name(said.status()),
                  .status = said.status()};
  return reply;
}

}  // namespace dunlin::jobs
