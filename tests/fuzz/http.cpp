// What comes over a connection, perhaps behind a PROXY header. An access node and the balancer
// before it must see the same requests in it, wherever it is cut: else one could be smuggled.
#include "runtime/http/body_reader.hpp"
#include "runtime/http/guard.hpp"
#include "runtime/http/text.hpp"
#include "runtime/proxy/request_tracker.hpp"
#include "runtime/proxy_header/proxy_header.hpp"
#include "tests/fuzz/targets.hpp"

#include <array>
#include <cstring>

namespace dunlin::fuzz {

namespace {

using tracker = proxy::request_tracker;

/// As an access node reads one request. None: it refuses it, or waits for more.
std::optional<std::string> take_request(http::receive_buffer& from) {
  const auto end = from.view().find("\r\n\r\n");
  if (end == std::string_view::npos) return std::nullopt;
  const auto head = from.view().substr(0, end + 4);
  if (http::check_lines(head, tracker::headers_max)) return std::nullopt;
  auto made = http::parse_head(head);
  if (!made || http::check_request(made->parsed, made->http_1_0)) return std::nullopt;
  DUNLIN_ASSERT(made->parsed.target.starts_with('/'));
  for (const auto& header : made->parsed.headers)
    DUNLIN_ASSERT(http::token(header.name) && s3::fits_a_header(header.value));
  from.consume(head.size());
  const auto body = http::make_body_reader(*made, made->parsed.content_length);
  for (std::array<char, 100> piece; !body->done();) {
    const auto taken = body->take(from, piece.data(), piece.size());
    if (!taken || (*taken == 0 && !body->done())) return std::nullopt;
  }
  return made->parsed.method;
}

/// `rest`: bytes behind the whole requests that are no blank lines.
struct requests_seen {
  std::size_t whole = 0, bytes = 0;
  bool rest = false;
};

requests_seen read_requests(std::string_view bytes) {
  http::receive_buffer buffer(bytes.size() + 1);
  std::memcpy(buffer.free().data, bytes.data(), bytes.size());
  buffer.filled(bytes.size());
  requests_seen seen;
  for (;; ++seen.whole) {
    buffer.consume(http::leading_line_ends(buffer.view()));
    seen.bytes = bytes.size() - buffer.view().size();
    seen.rest = !buffer.empty();
    if (!seen.rest || !take_request(buffer)) return seen;
  }
}

void expect_tracked(std::string_view bytes, const requests_seen& seen, std::size_t piece) {
  tracker balancer;
  const auto feed = [&](std::string_view some) {
    for (std::size_t at = 0; at < some.size(); at += piece)
      balancer.from_client(some.substr(at, piece));
  };
  feed(bytes.substr(0, seen.bytes));
  if (!balancer.follows()) {
    DUNLIN_ASSERT(seen.whole > tracker::pipelined_max || seen.bytes >= tracker::kept_bytes_max);
    return;
  }
  DUNLIN_ASSERT(balancer.begun() == seen.whole);
  for (std::size_t i = 0; i < seen.whole; ++i)
    balancer.from_leg("HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n");
  DUNLIN_ASSERT(balancer.at_boundary());
  feed(bytes.substr(seen.bytes));
  DUNLIN_ASSERT(balancer.at_boundary() == !seen.rest);
}

}  // namespace

bool fuzz_http(std::string_view input) {
  if (const auto leg = proxy::parse(input); leg.is == proxy::parsed::state::whole) {
    DUNLIN_ASSERT(leg.size <= input.size() && leg.what.token.size() <= proxy::token_bytes_max);
    DUNLIN_ASSERT(proxy::parse(input.substr(0, leg.size - 1)).is ==
                  proxy::parsed::state::needs_more);
    input.remove_prefix(leg.size);
  }
  if (input.empty()) return false;
  const auto seen = read_requests(input);
  expect_tracked(input, seen, input.size());
  expect_tracked(input, seen, piece_size(input));
  return seen.whole > 0;
}

}  // namespace dunlin::fuzz
