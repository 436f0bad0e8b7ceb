#include "runtime/http/relay_lane.hpp"

#include "messages/unfilled.hpp"
#include "runtime/http/guard.hpp"
#include "runtime/http/response_head.hpp"
#include "runtime/http/text.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/beast/core/buffers_to_string.hpp>
#include <boost/beast/http/chunk_encode.hpp>
#include <boost/beast/http/empty_body.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/write.hpp>

#include <sstream>

namespace dunlin::http {

namespace {

namespace net = boost::asio;
namespace wire = boost::beast::http;

constexpr std::size_t relay_piece_bytes = 256u << 10;
constexpr std::size_t answer_head_bytes_max = 64u << 10;
/// Far less than servers keep a connection that rests: they never close one that is about to be
/// used.
constexpr std::chrono::seconds lane_rest{15};
/// While the client is waited for, whose own entry ends that sooner.
constexpr std::chrono::minutes client_wait{11};

/// What `begin` is given may be called on any thread.
template <class Outcome>
net::awaitable<Outcome> called_back(net::any_io_executor on,
                                    std::function<void(std::function<void(Outcome)>)> begin) {
  return net::async_initiate<const net::use_awaitable_t<>, void(Outcome)>(
      [on, begin = std::move(begin)](auto handler) {
        auto shared = std::make_shared<decltype(handler)>(std::move(handler));
        begin([on, shared](Outcome outcome) {
          net::post(on, [handler = std::move(*shared), outcome = std::move(outcome)]() mutable {
            std::move(handler)(std::move(outcome));
          });
        });
      },
      net::use_awaitable);
}

net::awaitable<result<std::string>> take_from(net::any_io_executor on, exchange_ptr client) {
  return called_back<result<std::string>>(
      std::move(on), [client](auto done) { client->read(relay_piece_bytes, done); });
}

net::awaitable<result<void>> give_to(net::any_io_executor on, exchange_ptr client,
                                     const response* head, buffer piece) {
  return called_back<result<void>>(std::move(on), [client, head, piece](auto done) {
    head ? client->respond(*head, piece, done) : client->write(piece, done);
  });
}

std::string text_of(const request& head) {
  wire::request_header<> message;
  message.method_string(head.method);
  message.target(head.target);
  for (const auto& one : head.headers)
    message.insert(one.name, one.value);
  std::ostringstream text;
  text << message;
  return std::move(text).str();
}

bool has_all_of_body(const relay_order& order) {
  return order.head.content_length == order.body_read.size();
}

}  // namespace

void relay_lane::spawn(step (relay_lane::*work)(trip_ptr)) {
  net::co_spawn(
      stream_->executor(),
      [self = shared_from_this(), work, trip = work == &relay_lane::listen ? nullptr : trip_] {
        return (self.get()->*work)(trip);
      },
      net::detached);
}

void relay_lane::carry(trip_ptr trip) {
  trip_ = std::move(trip);
  sending_ = sending::head;
  told_to_go_on_ = false;
  stream_->expires_after(trip_->order.patience);
  spawn(&relay_lane::send_head);
  if (!std::exchange(listens_, true)) spawn(&relay_lane::listen);
}

// ---- the request ----

// A write that fails ends nothing: the answer that says why may be on its way.
relay_lane::step relay_lane::send_head(trip_ptr trip) {
  const auto& order = trip->order;
  const bool whole = has_all_of_body(order);
  const auto text = text_of(order.head) + (whole ? order.body_read : std::string{});
  const auto sent = co_await stream_->write(net::buffer(text));
  if (!sent || trip != trip_) co_return;
  // The client is told to go on by reading from it, so only after the other side has said so.
  const bool waits = expects_continue(order.head) && order.body_read.empty() && !told_to_go_on_;
  sending_ = whole ? sending::done : waits ? sending::waits : sending::body;
  if (sending_ == sending::body) co_await send_body(trip);
}

/// Empty: the last one.
net::awaitable<bool> relay_lane::send_piece(const relay_trip& trip, std::string piece) {
  if (!trip.order.head.content_length)
    piece = piece.empty() ? boost::beast::buffers_to_string(wire::make_chunk_last())
                          : boost::beast::buffers_to_string(wire::make_chunk(net::buffer(piece)));
  stream_->expires_after(trip.order.patience);
  if (piece.empty()) co_return true;
  const auto sent = co_await stream_->write(net::buffer(piece));
  co_return static_cast<bool>(sent);
}

relay_lane::step relay_lane::send_body(trip_ptr trip) {
  auto left = trip->order.head.content_length;
  result<std::string> piece = std::exchange(trip->order.body_read, {});
  for (bool last = false; !last; piece->clear()) {
    if (piece->empty()) {
      stream_->expires_after(client_wait);
      piece = co_await take_from(stream_->executor(), trip->order.client);
    }
    if (trip != trip_) co_return;
    if (!piece || (left && piece->empty())) {
      // Cut, never ended: a chunked body that ends in order would be a whole object.
      client_failure_ = piece ? ec::closed : piece.error();
      co_return close();
    }
    if (left) *left -= piece->size();
    last = left ? *left == 0 : piece->empty();
    const bool sent = co_await send_piece(*trip, std::move(*piece));
    if (!sent || trip != trip_) co_return;
  }
  sending_ = sending::done;
}

// ---- the answer ----

net::awaitable<result<relay_lane::answer_head>> relay_lane::read_head() {
  wire::response_parser<wire::empty_body> parser;
  parser.skip(true);
  parser.header_limit(answer_head_bytes_max);
  parser.body_limit(boost::none);
  std::string room = unfilled(16u << 10);
  for (;;) {
    boost::beast::error_code error = wire::error::need_more;
    if (!received_.empty()) received_.erase(0, parser.put(net::buffer(received_), error));
    if (!error) break;
    if (error != wire::error::need_more) co_return ec::bad_message;
    const auto more = co_await stream_->read_some(net::buffer(room));
    if (!more) co_return *more.error == ec::timed_out ? ec::timed_out : ec::peer_lost;
    received_.append(room, 0, more.bytes);
  }
  answer_head read;
  read.head.status = static_cast<int>(parser.get().result_int());
  read.keeps_alive = parser.get().keep_alive();
  if (!parser.content_length() && !bodiless(read.head.status)) co_return ec::bad_message;
  read.head.content_length = parser.content_length().value_or(0);
  for (const auto& field : parser.get())
    if (!same_name(field.name_string(), "x-amz-id-2"))  // the client's entry gives its own
      read.head.headers.push_back({std::string(field.name_string()), std::string(field.value())});
  co_return read;
}

net::awaitable<result<buffer>> relay_lane::read_piece(std::uint64_t left) {
  auto piece = unfilled(std::min<std::uint64_t>(left, relay_piece_bytes));
  auto filled = received_.copy(piece.data(), piece.size());
  received_.erase(0, filled);
  while (filled < piece.size() && (filled == 0 || stream_->readable_now())) {
    const auto more = co_await stream_->read_some(net::buffer(piece) + filled);
    if (!more) co_return *more.error == ec::timed_out ? ec::timed_out : ec::peer_lost;
    filled += more.bytes;
  }
  piece.resize(filled);
  co_return std::make_shared<const std::string>(std::move(piece));
}

net::awaitable<relayed> relay_lane::pass_answer(trip_ptr trip, response head) {
  const auto& order = trip->order;
  auto left = order.head.method == "HEAD" || bodiless(head.status) ? 0 : head.content_length;
  relayed out;
  do {
    stream_->expires_after(order.patience);
    const auto piece = co_await read_piece(left);
    if (!piece) {
      out.failure = piece.error();
      break;
    }
    left -= (*piece)->size();
    stream_->expires_after(client_wait);
    const auto* first = std::exchange(out.status, head.status) == 0 ? &head : nullptr;
    const auto given = co_await give_to(stream_->executor(), order.client, first, *piece);
    if (!given) out.failure = given.error();
    out.by_client = !given;
  } while (left > 0 && !out.failure);
  if (out.failure && out.status != 0) order.client->cut();
  co_return out;
}

relay_lane::step relay_lane::listen(trip_ptr) {
  const auto self = shared_from_this();
  while (open() || trip_) {
    const auto answer = co_await read_head();
    if (!trip_) break;
    relayed out;
    if (!answer) {
      out.failure = client_failure_.value_or(answer.error());
      out.by_client = client_failure_.has_value();
    } else if (answer->head.status < 200) {
      told_to_go_on_ = true;
      if (sending_ != sending::waits) continue;
      sending_ = sending::body;
      spawn(&relay_lane::send_body);
      continue;
    } else {
      out = co_await pass_answer(trip_, answer->head);
    }
    if (out.failure || !answer->keeps_alive || sending_ != sending::done || !received_.empty())
      close();
    else
      stream_->expires_after(lane_rest);
    ended_(self, std::exchange(trip_, nullptr), out);
  }
  close();
  ended_(self, nullptr, {});
}

}  // namespace dunlin::http
