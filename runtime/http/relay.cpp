#include "runtime/http/relay.hpp"

namespace dunlin::http {

namespace {

constexpr std::uint64_t whole_answer_bytes_max = 16u << 20;

/// A client that has nothing more to send, and keeps what it is told.
class kept_exchange final : public exchange {
public:
  using sent = std::function<void(result<void>)>;

  const http::request& request() const override { return none_; }
  void read(std::size_t, std::function<void(result<std::string>)> done) override {
    done(std::string{});
  }
  void respond(response head, buffer body, sent done) override {
    if (head.content_length > whole_answer_bytes_max) return done(ec::overloaded);
    got.head = std::move(head);
    write(std::move(body), std::move(done));
  }
  void write(buffer body, sent done) override {
    if (body) got.body += *body;
    done({});
  }
  void cut() override {}

  whole_answer got;

private:
  http::request none_;
};

}  // namespace

void call_through(relay& through, destination to, request head, std::string body,
                  std::chrono::milliseconds patience,
                  std::function<void(result<whole_answer>)> done) {
  head.content_length = body.size();
  head.headers.push_back({"Content-Length", std::to_string(body.size())});
  const auto kept = std::make_shared<kept_exchange>();
  through.pass({std::move(to), std::move(head), std::move(body), kept, patience},
               [kept, done = std::move(done)](const relayed& outcome) {
                 if (outcome.failure) return done(*outcome.failure);
                 done(std::move(kept->got));
               });
}

void answer_whole(const exchange_ptr& to, int status, std::vector<header> headers, buffer body) {
  const auto length = body->size();
  to->respond({status, std::move(headers), length}, std::move(body), [to](const result<void>&) {});
}

}  // namespace dunlin::http
