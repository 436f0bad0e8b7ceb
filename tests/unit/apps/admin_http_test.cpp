#include "apps/admin/admin_http.hpp"

#include <gtest/gtest.h>

using namespace dunlin;

namespace {

using write_done = std::function<void(result<void>)>;

/// Whose client takes its time: the answer is sent when the test says so.
class slow_exchange final : public http::exchange {
public:
  explicit slow_exchange(write_done& sent) : sent_(sent) {}
  const http::request& request() const override { return request_; }
  void read(std::size_t, std::function<void(result<std::string>)> done) override { done({}); }
  void respond(http::response, buffer, write_done done) override { sent_ = std::move(done); }
  void write(buffer, write_done done) override { done(ec::closed); }
  void cut() override {}

private:
  http::request request_;
  write_done& sent_;
};

}  // namespace

TEST(AdminHttp, HoldsItsClientUntilALongAnswerIsSent) {
  write_done sent;
  std::weak_ptr<http::exchange> held;
  {
    const auto exchange = std::make_shared<slow_exchange>(sent);
    held = exchange;
    assembly::respond(exchange, 200, "text/plain", std::string(1u << 20, 'x'));
  }
  EXPECT_FALSE(held.expired()) << "dropped, it is cut in the middle";
  sent({});
  sent = nullptr;
  EXPECT_TRUE(held.expired());
}
