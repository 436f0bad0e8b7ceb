#include "apps/embedded/simulated_door.hpp"

#include <strings.h>

#include <algorithm>
#include <charconv>
#include <stdexcept>
#include <utility>

namespace dunlin::embedded {

namespace {

constexpr std::size_t piece_bytes = 1u << 20;
constexpr std::size_t forwarded_bytes_max = 256u << 20;

/// Of one connection: each side's entry writes its own.
void erase_headers(std::vector<http::header>& from, std::initializer_list<const char*> names) {
  std::erase_if(from, [&](const http::header& one) {
    return std::ranges::any_of(
        names, [&](const char* name) { return ::strcasecmp(one.name.c_str(), name) == 0; });
  });
}

void pass_back(const http::exchange_ptr& to, worlds::s3_answer said) {
  if (said.status == 0) return to->cut();
  http::response head{said.status, std::move(said.headers), said.body.size()};
  for (const auto& [name, value] : head.headers)  // of a HEAD it is not that of the body
    if (::strcasecmp(name.c_str(), "Content-Length") == 0)
      std::from_chars(value.data(), value.data() + value.size(), head.content_length);
  erase_headers(head.headers, {"Content-Length", "Connection", "Date", "Server"});
  to->respond(std::move(head), std::make_shared<const std::string>(std::move(said.body)),
              [to](result<void>) {});
}

void pass_on(const http::exchange_ptr& from, const std::shared_ptr<std::string>& body,
             const simulated_door::forwarder& forward) {
  from->read(piece_bytes, [from, body, forward](result<std::string> piece) {
    if (!piece) return from->cut();
    if (body->size() + piece->size() > forwarded_bytes_max) {
      auto refusal = http::render_s3_error(
          {413, "EntityTooLarge", "A simulated cluster takes 256 MiB in one request."},
          from->request().id);
      return pass_back(from, {413, std::move(refusal.headers), std::move(refusal.body)});
    }
    *body += *piece;
    if (!piece->empty()) return pass_on(from, body, forward);
    auto head = from->request();
    if (!head.content_length) {
      erase_headers(head.headers, {"Transfer-Encoding"});
      head.headers.push_back({"Content-Length", std::to_string(body->size())});
    }
    pass_back(from, forward(std::move(head), std::move(*body)));
  });
}

}  // namespace

simulated_door::simulated_door(forwarder forward) {
  http::server_options options;
  options.listen = {"127.0.0.1", 0};
  auto made = http::make_server(options, random_, counts_);
  const auto take = [forward = std::move(forward)](const http::exchange_ptr& one) {
    pass_on(one, std::make_shared<std::string>(), forward);
  };
  if (!made || !(*made)->serve(take)) throw std::runtime_error("nothing can listen on 127.0.0.1");
  server_ = std::move(*made);
}

}  // namespace dunlin::embedded
