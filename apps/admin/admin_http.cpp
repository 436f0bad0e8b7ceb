#include "apps/admin/admin_http.hpp"

#include <boost/json.hpp>

#include <memory>

namespace dunlin::assembly {

namespace {

struct body_so_far {
  std::string bytes;
  std::function<void(std::string)> done;
  std::size_t bytes_max;
};

void read_on(const http::exchange_ptr& from, const std::shared_ptr<body_so_far>& body) {
  from->read(admin_body_bytes_max, [from, body](result<std::string> piece) {
    if (!piece) return refuse(from, 400, "the body did not come");
    if (piece->empty()) return body->done(std::move(body->bytes));
    body->bytes += *piece;
    if (body->bytes.size() > body->bytes_max) return refuse(from, 413, "the body is too large");
    read_on(from, body);
  });
}

}  // namespace

void respond(const http::exchange_ptr& to, int status, const std::string& type, std::string body) {
  http::response head;
  head.status = status;
  head.headers = {{"Content-Type", type}, {"X-Content-Type-Options", "nosniff"}};
  head.content_length = body.size();
  // Held until all is sent: an exchange that nobody holds is cut, in the middle of a long answer.
  to->respond(std::move(head), std::make_shared<const std::string>(std::move(body)),
              [to](result<void>) {});
}

void respond_json(const http::exchange_ptr& to, const std::string& body) {
  respond(to, 200, "application/json", body + "\n");
}

void refuse(const http::exchange_ptr& to, int status, const std::string& message) {
  respond(to, status, "application/json",
          boost::json::serialize(boost::json::object{{"error", message}}) + "\n");
}

void read_body(const http::exchange_ptr& from, std::function<void(std::string)> done,
               std::size_t bytes_max) {
  const auto body = std::make_shared<body_so_far>(body_so_far{{}, std::move(done), bytes_max});
  // Growing would copy each piece of a restore or an import several times.
  body->bytes.reserve(
      std::min<std::uint64_t>(from->request().content_length.value_or(0), bytes_max));
  read_on(from, body);
}

}  // namespace dunlin::assembly
