/// LOCAL EXCHANGE: a call to the admin API from within the process.
#pragma once

#include "runtime/http/exchange.hpp"

namespace dunlin::assembly {

/// The admin API answers each request in one piece.
class local_exchange final : public http::exchange {
public:
  /// The status is 0 if there is no answer.
  using on_answer = std::function<void(int status, const std::string& body)>;

  local_exchange(http::request head, std::string body, on_answer done)
      : head_{std::move(head)}, body_{std::move(body)}, done_{std::move(done)} {}

  const http::request& request() const override { return head_; }
  void read(std::size_t size, std::function<void(result<std::string>)> done) override {
    auto piece = body_.substr(offset_, size);
    offset_ += piece.size();
    done(std::move(piece));
  }
  void respond(http::response head, buffer body, std::function<void(result<void>)> done) override {
    done_(head.status, *body);
    done({});
  }
  void write(buffer, std::function<void(result<void>)> done) override { done(ec::unsupported); }
  void cut() override { done_(0, {}); }

private:
  http::request head_;
  std::string body_;
  std::size_t offset_ = 0;
  on_answer done_;
};

}  // namespace dunlin::assembly
