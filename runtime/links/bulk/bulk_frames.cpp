#include "runtime/links/bulk/bulk_frames.hpp"

#include "messages/unfilled.hpp"
#include "runtime/sockets/big_endian.hpp"

namespace dunlin::links {

namespace asio = boost::asio;

std::string encode_start(const bulk_frame& frame, bulk_framing framing) {
  const auto& head = frame.message.head;
  std::string start;
  start.reserve(16 + head.size());
  sockets::append_big_endian(start, static_cast<std::uint32_t>(head.size()));
  sockets::append_big_endian(start, static_cast<std::uint32_t>(frame.message.body_bytes()));
  if (framing == bulk_framing::numbered) {
    sockets::append_big_endian(start, frame.number);
    sockets::append_big_endian(start, static_cast<std::uint32_t>(frame.kind));
  }
  start += head;
  return start;
}

asio::awaitable<result<frame_reader::start>> frame_reader::read_start(bulk_framing framing) {
  std::array<char, 16> bytes{};
  const auto size = framing == bulk_framing::numbered ? bytes.size() : 8;
  const auto is_filled = co_await fill(asio::buffer(bytes, size));
  if (!is_filled) co_return ec::closed;
  const auto field = [&](std::size_t index) { return sockets::big_endian_at(&bytes[4 * index]); };
  if (field(0) > bulk_head_bytes_max || field(1) > bulk_body_bytes_max ||
      field(3) > static_cast<std::uint32_t>(frame_kind::dropped))
    co_return ec::bad_message;
  co_return start{field(0), field(1), field(2), static_cast<frame_kind>(field(3))};
}

asio::awaitable<result<bulk_frame>> frame_reader::read_rest(start begun) {
  bulk_frame frame{begun.number, begun.kind};
  frame.message.head.resize(begun.head_bytes);
  const auto has_head = co_await fill(asio::buffer(frame.message.head));
  if (!has_head) co_return ec::closed;
  if (begun.body_bytes > 0) {
    auto body = std::make_shared<std::string>(unfilled(begun.body_bytes));
    const auto has_body = co_await fill(asio::buffer(*body));
    if (!has_body) co_return ec::closed;
    frame.message.body = std::move(body);
  }
  co_return frame;
}

asio::awaitable<bool> frame_reader::fill(asio::mutable_buffer into) {
  for (;;) {
    const auto copied = asio::buffer_copy(into, unread_);
    into += copied;
    unread_ += copied;
    if (into.size() == 0) co_return true;
    if (into.size() >= ahead_.size()) break;
    const auto got = co_await from_.read_some(asio::buffer(ahead_));
    if (!got) co_return false;
    unread_ = asio::buffer(ahead_, got.bytes);
  }
  const auto got = co_await from_.read(into);
  co_return !got.error;
}

}  // namespace dunlin::links
