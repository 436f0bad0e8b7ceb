/// Turns the one exception of kv_store into a result, so that none leaves the extent store.
#pragma once

#include "runtime/storage/kv_store.hpp"

#include <atomic>
#include <cstdint>
#include <functional>
#include <optional>
#include <utility>

namespace dunlin::extents {

/// Remembers why an index has failed. Thread safe.
class index_health {
public:
  /// `on_damage` may be null. It is called once, before anybody learns of the damage.
  explicit index_health(std::function<void()> on_damage) : on_damage_(std::move(on_damage)) {}

  void fail(ec why) {
    if (why == ec::damaged && on_damage_ && !has_told_.exchange(true)) on_damage_();
    code_ = static_cast<std::uint8_t>(why);
  }

  std::optional<ec> failure() const {
    const auto code = code_.load();
    if (code == 0) return std::nullopt;
    return static_cast<ec>(code);
  }

private:
  std::function<void()> on_damage_;
  std::atomic<bool> has_told_ = false;
  std::atomic<std::uint8_t> code_ = 0;
};

template <class Body>
auto guarded(index_health& health, Body&& body) -> decltype(body()) {
  try {
    return std::forward<Body>(body)();
  } catch (const store_error& error) {
    health.fail(error.code());
    return error.code();
  }
}

}  // namespace dunlin::extents
