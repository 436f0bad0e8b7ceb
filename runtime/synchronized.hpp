/// SYNCHRONIZED: a value that several threads use, and that can be reached only under its lock. A
/// coroutine must not hold the lock while it waits.
#pragma once

#include <mutex>

namespace dunlin {

template <class Value>
class synchronized {
public:
  class access {
  public:
    explicit access(synchronized& of) : held_(of.guard_), value_(of.value_) {}
    Value& operator*() const { return value_; }
    Value* operator->() const { return &value_; }

  private:
    std::scoped_lock<std::mutex> held_;
    Value& value_;
  };

  access lock() { return access(*this); }

private:
  std::mutex guard_;
  Value value_{};
};

}  // namespace dunlin
