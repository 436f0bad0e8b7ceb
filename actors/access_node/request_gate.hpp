/// REQUEST GATE: where requests are counted before they reach an actor, so that refusing one costs
/// a thread of the entry a few instructions and no turn: under overload most are refused.
#pragma once

#include "runtime/http/exchange.hpp"

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <utility>

namespace dunlin {

/// Thread safe.
class request_gate {
public:
  request_gate(std::uint32_t requests_max, std::function<void(const http::exchange_ptr&)> refuse)
      : requests_max_{requests_max}, refuse_{std::move(refuse)} {}

  /// Null: it has been refused. Else what to use in its place. That counts until its answer has
  /// left, but for a short last piece, or it is dropped; and not until its actor ends: the client's
  /// next request may come sooner, and would find its place taken by the last one.
  http::exchange_ptr admit(http::exchange_ptr exchange);
  [[nodiscard]] std::uint64_t refused() const { return refused_; }

private:
  using count = std::atomic<std::uint32_t>;

  std::uint32_t requests_max_;
  std::function<void(const http::exchange_ptr&)> refuse_;
  std::shared_ptr<count> open_ = std::make_shared<count>(0);  // exchanges may outlive the gate
  std::atomic<std::uint64_t> refused_ = 0;
};

}  // namespace dunlin
