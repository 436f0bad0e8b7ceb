/// ERRANDS: the tasks that one actor runs side by side. Each goes on inside a turn of that actor,
/// which takes `errand_turn` for it; with the actor they end where they wait.
#pragma once

#include "messages/error.hpp"
#include "runtime/ask.hpp"
#include "runtime/http/exchange.hpp"
#include "runtime/task.hpp"

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/send.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <chrono>
#include <map>
#include <vector>

namespace dunlin {

struct errand_turn {
  std::function<void()> go_on;
};

}  // namespace dunlin

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(dunlin::errand_turn)

namespace dunlin {

/// `Handle` is the actor's own.
template <class Handle>
class errands {
public:
  template <class T>
  using async = coro::async<T>;

  explicit errands(typename Handle::pointer self) : self_{self} {}

  void start(coro::task<void> work) {
    const auto id = ++last_;
    running_.emplace(id, watch(id, std::move(work))).first->second.start();
  }
  /// The actor's handler.
  void take(const errand_turn& turn) {
    turn.go_on();
    tidy();
  }
  /// Lets go of those that have ended, and of all they hold; not from inside one. What one of them
  /// has thrown is thrown.
  void tidy() {
    for (const auto id : std::exchange(ended_, {}))
      running_.erase(id);
    if (failure_) std::rethrow_exception(std::exchange(failure_, nullptr));
  }

  std::chrono::milliseconds now() const {
    return std::chrono::duration_cast<std::chrono::milliseconds>(
        self_->clock().now().time_since_epoch());
  }

  async<bool> sleep(std::chrono::milliseconds span) {
    return async<bool>{[this, span](async<bool>::resume done) {
      self_->delayed_send(self_, span, errand_turn{[done] { done(true); }});
    }};
  }

  /// What `begin` is given may be called on any thread, once.
  template <class T>
  async<T> outside(std::function<void(std::function<void(T)>)> begin) {
    return async<T>{[me = Handle(self_), begin](typename async<T>::resume done) {
      begin([me, done](T value) {
        auto kept = std::make_shared<T>(std::move(value));
        caf::anon_send(me, errand_turn{[done, kept] { done(std::move(*kept)); }});
      });
    }};
  }

  template <class Reply, class To, class Message>
  async<result<Reply>> request(To to, std::chrono::milliseconds timeout, Message message) {
    using answer = async<result<Reply>>;
    return answer{[=, this](typename answer::resume done) {
      dunlin::ask(
          self_, to, timeout, message,
          [this, done](const Reply& reply) { take({[&] { done(reply); }}); },
          [this, done](const caf::error& why) { take({[&] { done(code_of(why)); }}); });
    }};
  }

  /// All at the same time; who does not answer in time is left out.
  template <class Reply, class Key, class To, class Message>
  async<std::map<Key, Reply>> request_all(std::map<Key, std::pair<To, Message>> all,
                                          std::chrono::milliseconds timeout) {
    using answer = async<std::map<Key, Reply>>;
    struct gathering {
      std::map<Key, Reply> heard;
      std::size_t open = 0;
    };
    return answer{[this, all = std::move(all), timeout](typename answer::resume done) {
      if (all.empty()) return done({});
      const auto so_far = std::make_shared<gathering>(gathering{{}, all.size()});
      const auto one_less = [this, so_far, done] {
        if (--so_far->open == 0) take({[&] { done(std::move(so_far->heard)); }});
      };
      for (const auto& one : all)
        dunlin::ask(
            self_, one.second.first, timeout, one.second.second,
            [so_far, one_less, key = one.first](const Reply& reply) {
              so_far->heard.emplace(key, reply);
              one_less();
            },
            [one_less](const caf::error&) { one_less(); });
    }};
  }

  /// ec::overloaded: it is longer.
  coro::task<result<std::string>> whole_body(http::exchange_ptr from, std::size_t bytes_max) {
    std::string all;
    while (all.size() <= bytes_max) {
      auto reading = piece_of(from);
      const auto piece = co_await reading;
      if (!piece) co_return piece;
      if (piece->empty()) co_return all;
      all += *piece;
    }
    co_return ec::overloaded;
  }

private:
  async<result<std::string>> piece_of(const http::exchange_ptr& from) {
    return outside<result<std::string>>([from](auto done) { from->read(256u << 10, done); });
  }

  coro::task<void> watch(std::uint64_t id, coro::task<void> work) {
    try {
      co_await work;
    } catch (...) {
      failure_ = std::current_exception();
    }
    ended_.push_back(id);
  }

  typename Handle::pointer self_;
  std::map<std::uint64_t, coro::task<void>> running_;
  std::vector<std::uint64_t> ended_;
  std::exception_ptr failure_;
  std::uint64_t last_ = 0;
};

}  // namespace dunlin
