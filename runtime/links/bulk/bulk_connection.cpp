#include "runtime/links/bulk/bulk_connection.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>

#include <algorithm>
#include <utility>

namespace dunlin::links {

namespace asio = boost::asio;

// Frames are written together until their bodies reach this size.
static constexpr std::size_t batch_body_bytes = 1u << 20;

bulk_connection::bulk_connection(const tls_bulk_options& options,
                                 std::shared_ptr<sockets::io_threads> threads,
                                 sockets::byte_stream_ptr stream)
    : options_(options),
      threads_(std::move(threads)),
      stream_(std::move(stream)),
      timer_(stream_->executor()) {}

void bulk_connection::start() {
  asio::co_spawn(
      executor(), [self = shared_from_this()] { return self->read_frames(); }, asio::detached);
}

asio::awaitable<void> bulk_connection::read_frames() {
  frame_reader reader{*stream_};
  review_by(review(clock::now()));
  while (!is_closed()) {
    const auto begun = co_await reader.read_start(framing_);
    if (!begun) break;
    heard_at_ = clock::now();
    review_by(read_due_ = heard_at_ + options_.transfer_timeout);
    auto frame = co_await reader.read_rest(*begun);
    if (!frame || is_closed()) break;
    heard_at_ = clock::now();
    read_due_ = never;
    on_frame(std::move(*frame));
  }
  close();
  on_end();
}

void bulk_connection::send(bulk_frame frame, std::shared_ptr<void> held) {
  if (is_closed()) return;
  auto start = encode_start(frame, framing_);
  queue_.push_back({std::move(start), std::move(frame), std::move(held)});
  if (std::exchange(is_writing_, true)) return;
  asio::co_spawn(
      executor(), [self = shared_from_this()] { return self->write_frames(); }, asio::detached);
}

void bulk_connection::withdraw(std::uint32_t number) {
  std::erase_if(queue_, [number](const queued& one) {
    return one.frame.number == number && one.frame.kind == frame_kind::message;
  });
}

asio::awaitable<void> bulk_connection::write_frames() {
  while (!queue_.empty()) {
    const auto batch = take_batch();
    std::vector<asio::const_buffer> parts;
    for (const auto& one : batch) {
      const auto& message = one.frame.message;
      parts.push_back(asio::buffer(one.start));
      if (!message.front.empty()) parts.push_back(asio::buffer(message.front));
      if (message.body) parts.push_back(asio::buffer(*message.body));
    }
    review_by(write_due_ = clock::now() + options_.transfer_timeout);
    const auto written = co_await stream_->write_all(parts);
    if (!written) close();
  }
  write_due_ = never;
  is_writing_ = false;
}

auto bulk_connection::take_batch() -> std::vector<queued> {
  std::vector<queued> batch;
  for (std::size_t bytes = 0; !queue_.empty() && bytes < batch_body_bytes; queue_.pop_front()) {
    auto& next = queue_.front();
    bytes += next.frame.message.body_bytes();
    // Each buffer becomes a TLS record of its own, so a frame without a body joins the next one.
    if (!batch.empty() && batch.back().frame.message.body_bytes() == 0) {
      next.start = std::move(batch.back().start.append(next.start));
      batch.pop_back();
    }
    batch.push_back(std::move(next));
  }
  return batch;
}

void bulk_connection::review_by(clock::time_point due) {
  if (due >= timer_due_ || is_closed()) return;
  timer_.expires_at(timer_due_ = due);
  timer_.async_wait([self = shared_from_this()](const boost::system::error_code& cancelled) {
    if (!cancelled) self->on_timer();
  });
}

void bulk_connection::on_timer() {
  if (is_closed()) return;
  timer_due_ = never;
  const auto now = clock::now();
  if (now >= std::min(read_due_, write_due_)) return close();
  const auto due = review(now);
  review_by(std::min({due, read_due_, write_due_}));
}

void bulk_connection::close() {
  stream_->close();
  timer_.cancel();
  queue_.clear();
}

}  // namespace dunlin::links
