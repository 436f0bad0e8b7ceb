#include "runtime/sockets/byte_stream.hpp"

#include "messages/unfilled.hpp"
#include "runtime/sockets/names.hpp"

#include <sys/socket.h>

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/bind_cancellation_slot.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/asio/write.hpp>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdint>
#include <limits>

namespace dunlin::sockets {

namespace {

constexpr auto outcome_of = asio::as_tuple(asio::use_awaitable);

// A TLS record with its frame: what every stream has room for.
constexpr std::size_t record_bytes = 17u << 10;
// The stream receives at most this much of a message before it decrypts it.
constexpr std::size_t long_step_bytes = 256u << 10;
constexpr std::size_t record_plain_bytes = 16u << 10, record_header_bytes = 5;
// From this length on, records move between OpenSSL's buffer and the socket without a copy.
constexpr std::size_t direct_bytes_min = 128u << 10;

constexpr std::chrono::milliseconds lookup_pause_min{1}, lookup_pause_max{50};

// By default Asio moves at most 64 KiB with one system call.
constexpr auto without_pieces = [](const boost::system::error_code& error, std::size_t) {
  return error ? 0 : std::numeric_limits<std::size_t>::max();
};

/// OpenSSL copies each record to a few bytes behind the start of a memory page. AMD processors copy
/// several times slower if the source lies at the start of a page too, as large buffers do. A short
/// first record moves all further ones to the middle of a page.
std::size_t leading_record_bytes(asio::const_buffer from) {
  constexpr std::size_t page = 4096;
  if (from.size() < 2 * record_plain_bytes) return 0;
  return (page / 2 - reinterpret_cast<std::uintptr_t>(from.data())) % page;
}

}  // namespace

byte_stream::byte_stream(tcp::socket socket, tls_context tls, tls_prelude prelude)
    : context_(std::move(tls)),
      prelude_(prelude),
      socket_(std::move(socket)),
      executor_(socket_.get_executor()),
      deadline_(executor_) {}

byte_stream::outcome byte_stream::done(const boost::system::error_code& error,
                                       std::size_t bytes) const {
  if (timed_out_) return {ec::timed_out, bytes};
  if (error) return {ec::closed, bytes};
  return {std::nullopt, bytes};
}

/// Tries the ports that Linux's NFS client takes. After a failure the kernel chooses a high one.
static void bind_reserved_port(tcp::socket& socket, const tcp& protocol) {
  constexpr std::uint16_t highest = 1023, lowest = 665;
  boost::system::error_code error;
  socket.open(protocol, error);
  for (auto port = highest; port >= lowest; --port) {
    socket.bind({protocol, port}, error);
    if (error != asio::error::address_in_use) return;
  }
}

asio::awaitable<byte_stream::outcome> byte_stream::connect(endpoint to,
                                                           bool prefers_reserved_port) {
  auto& names = known_names();
  names.refresh(to.host);
  auto found = names.poll(to.host);
  // The threads of the lookup may outlive this executor, so they cannot post to it.
  for (auto pause = lookup_pause_min; !found && !timed_out_ && !closed_;
       pause = std::min(2 * pause, lookup_pause_max)) {
    asio::steady_timer timer{executor_, pause};
    co_await timer.async_wait(outcome_of);
    found = names.poll(to.host);
  }
  boost::system::error_code error = asio::error::host_not_found;
  if (!found) co_return done(error, 0);
  // A denied name keeps its addresses too: peers prove who they are.
  for (const auto& address : found->addresses) {
    if (timed_out_ || closed_) break;
    boost::system::error_code ignored;
    socket_.close(ignored);
    const tcp::endpoint where{asio::ip::make_address(address, ignored), to.port};
    if (prefers_reserved_port) bind_reserved_port(socket_, where.protocol());
    std::tie(error) = co_await socket_.async_connect(where, outcome_of);
    if (!error) break;
  }
  if (!error) tune(socket_);
  co_return done(error, 0);
}

asio::awaitable<byte_stream::outcome> byte_stream::peek(asio::mutable_buffer into) {
  boost::system::error_code ignored;
  socket_.set_option(tcp::socket::receive_low_watermark(static_cast<int>(into.size())), ignored);
  co_await socket_.async_wait(tcp::socket::wait_read, outcome_of);
  socket_.set_option(tcp::socket::receive_low_watermark(1), ignored);
  auto [error, bytes] = co_await socket_.async_receive(into, tcp::socket::message_peek, outcome_of);
  co_return done(error, bytes);
}

asio::awaitable<byte_stream::outcome> byte_stream::handshake(bool as_server) {
  if (context_ && prelude_) {
    auto offered = std::exchange(context_, nullptr);
    const auto is_wanted = co_await prelude_(*this);
    if (is_wanted) context_ = std::move(offered);
  }
  if (!context_) co_return outcome{};
  session_.emplace(context_, as_server);
  input_ = unfilled(record_bytes);
  for (;;) {
    const auto state = session_->handshake();  // nobody else knows the stream yet
    session_->take_output(output_);
    if (const auto flushed = co_await flush(); !flushed) co_return flushed;
    if (state == tls_session::state::done) co_return outcome{};
    if (state == tls_session::state::broken) co_return outcome{ec::closed, 0};
    if (const auto taken = co_await take_input(); !taken) co_return taken;
  }
}

/// A read that has ended; what came although it was to be interrupted is not lost.
byte_stream::outcome byte_stream::received(const boost::system::error_code& error,
                                           std::size_t bytes) {
  receiving_ = false;
  if (error == asio::error::eof) at_end_ = true;
  if (error == asio::error::operation_aborted && interrupted_ && open()) return {ec::timed_out, 0};
  return done(error, bytes);
}

/// The session has used up its input. The buffer is large only while long messages are read.
asio::awaitable<byte_stream::outcome> byte_stream::take_input(std::size_t wanted,
                                                              std::size_t bytes_max) {
  const auto room = std::min(wanted + record_bytes, long_step_bytes);
  if (wanted > input_.size() && room > input_.size()) input_ = unfilled(room);
  if (wanted <= record_bytes && input_.size() > record_bytes) unfilled(record_bytes).swap(input_);
  receiving_ = true;
  auto [error, bytes] = co_await socket_.async_read_some(
      asio::buffer(input_, bytes_max),
      asio::bind_cancellation_slot(stop_receiving_.slot(), outcome_of));
  const auto outcome = received(error, bytes);
  at_end_ = false;  // an end without the session's own may be a cut
  if (!error) {
    const auto lock = std::scoped_lock{session_guard_};
    session_->lend_input({input_.data(), bytes});
  }
  co_return outcome;
}

asio::awaitable<byte_stream::outcome> byte_stream::read_some(asio::mutable_buffer into) {
  interrupted_ = false;
  if (!session_) {
    receiving_ = true;
    auto [error, bytes] = co_await socket_.async_read_some(
        into, asio::bind_cancellation_slot(stop_receiving_.slot(), outcome_of));
    co_return received(error, bytes);
  }
  while (into.size() > 0) {
    if (const auto got = decrypt(into)) co_return *got;
    if (interrupted_) co_return outcome{ec::timed_out, 0};
    if (const auto taken = co_await take_input(into.size()); !taken) co_return taken;
  }
  co_return outcome{};
}

/// Also takes the header of the next record, which saves OpenSSL a system call for it. An error
/// counts as nothing received: take_input() will meet it again.
std::size_t byte_stream::receive_record(char* to, std::size_t size) {
  std::array<iovec, 2> parts{{{to, size}, {input_.data(), record_header_bytes}}};
  msghdr message{};
  message.msg_iov = parts.data();
  message.msg_iovlen = parts.size();
  const auto got = ::recvmsg(socket_.native_handle(), &message, MSG_DONTWAIT);
  const auto bytes = static_cast<std::size_t>(std::max<ssize_t>(got, 0));
  if (bytes > size) session_->lend_input({input_.data(), bytes - size});
  return std::min(bytes, size);
}

asio::awaitable<byte_stream::outcome> byte_stream::read_records(asio::mutable_buffer into) {
  const tls_session::source from = std::bind_front(&byte_stream::receive_record, this);
  for (interrupted_ = false;;) {
    if (const auto got = decrypt(into, from)) co_return *got;
    if (interrupted_) co_return outcome{ec::timed_out, 0};
    if (const auto taken = co_await take_input(0, record_header_bytes); !taken) co_return taken;
  }
}

/// Nothing: the session wants more input.
std::optional<byte_stream::outcome> byte_stream::decrypt(asio::mutable_buffer into,
                                                         const tls_session::source& from) {
  const auto lock = std::scoped_lock{session_guard_};
  std::size_t bytes = 0;
  const auto state = session_->read(static_cast<char*>(into.data()), into.size(), bytes, from);
  at_end_ = state == tls_session::state::broken && session_->peer_has_ended();
  if (timed_out_) return outcome{ec::timed_out, bytes};
  if (state == tls_session::state::done) return outcome{std::nullopt, bytes};
  if (state == tls_session::state::broken) return outcome{ec::closed, 0};
  return std::nullopt;
}

/// Nothing: there is nothing to read yet, as far as is known. Not asking where less came than there
/// was room for spares a call in each question and answer; nothing is missed, since async_wait asks
/// the kernel anew instead of waiting for a change.
std::optional<byte_stream::outcome> byte_stream::receive(asio::mutable_buffer into) {
  if (!open() || timed_out_) return done(asio::error::bad_descriptor, 0);
  if (std::exchange(drained_, false)) return std::nullopt;
  const auto got = ::recv(socket_.native_handle(), into.data(), into.size(), MSG_DONTWAIT);
  drained_ = got > 0 && static_cast<std::size_t>(got) < into.size();
  if (got > 0) return done({}, static_cast<std::size_t>(got));
  if (got < 0 && (errno == EAGAIN || errno == EINTR)) return std::nullopt;
  at_end_ = got == 0;
  return done(asio::error::eof, 0);
}

asio::awaitable<byte_stream::passing> byte_stream::read_passing() {
  interrupted_ = false;
  for (;;) {
    // After each wait anew: another thread may go on.
    const auto room = asio::buffer(passing_room(), passing_max);
    if (const auto got = session_ ? decrypt(room) : receive(room))
      co_return passing{got->error, {static_cast<const char*>(room.data()), got->bytes}};
    // While a wait had ended that brought nothing, or part of a record, and was to be told.
    if (interrupted_) co_return passing{ec::timed_out, {}};
    outcome came;
    if (session_) {
      came = co_await take_input();
    } else {
      receiving_ = true;
      auto [error] = co_await socket_.async_wait(
          tcp::socket::wait_read, asio::bind_cancellation_slot(stop_receiving_.slot(), outcome_of));
      came = received(error, 0);
    }
    if (!came) co_return passing{came.error, {}};
  }
}

asio::awaitable<byte_stream::outcome> byte_stream::read(asio::mutable_buffer into) {
  if (!session_) {
    auto [error, bytes] = co_await asio::async_read(socket_, into, without_pieces, outcome_of);
    co_return done(error, bytes);
  }
  std::size_t bytes = 0;
  while (bytes < into.size()) {
    auto reading =
        into.size() >= direct_bytes_min ? read_records(into + bytes) : read_some(into + bytes);
    const auto some = co_await std::move(reading);
    bytes += some.bytes;
    if (!some) co_return outcome{some.error, bytes};
  }
  co_return outcome{std::nullopt, bytes};
}

/// Also sends what the session itself had to say since the last time. `at_once`: what the socket
/// takes does not pass output_.
bool byte_stream::encrypt(const void* from, std::size_t size, bool at_once, int flags) {
  const auto lock = std::scoped_lock{session_guard_};
  const auto sink = [this, at_once, flags](std::string_view record) {
    if (at_once && output_.empty()) record.remove_prefix(send_some(record, flags));
    output_ += record;
  };
  broken_ = broken_ || !session_->write(from, size, sink);
  return !broken_;
}

asio::awaitable<byte_stream::outcome> byte_stream::write(asio::const_buffer first,
                                                         asio::const_buffer second) {
  const std::array<asio::const_buffer, 2> both{first, second};
  co_return co_await write_all(both);
}

asio::awaitable<byte_stream::outcome> byte_stream::write_all(
    std::span<const asio::const_buffer> parts) {
  if (!session_) {
    auto [error, bytes] = co_await asio::async_write(socket_, parts, without_pieces, outcome_of);
    co_return done(error, bytes);
  }
  const auto size = asio::buffer_size(parts);
  // A string that grows by itself would copy a step several times.
  const auto step = std::min(size, direct_bytes_min + record_bytes);
  output_.reserve(step + step / 256 + 64 * parts.size());
  for (const auto& part : parts)
    if (const auto written = co_await write_encrypted(part); !written) co_return written;
  const auto flushed = co_await flush();
  if (output_.capacity() > 2 * record_bytes) output_.shrink_to_fit();  // it may be idle for long
  co_return outcome{flushed.error, flushed ? size : 0};
}

/// Leaves what is not worth a packet of its own to flush().
asio::awaitable<byte_stream::outcome> byte_stream::write_encrypted(asio::const_buffer from) {
  const auto is_direct = from.size() >= direct_bytes_min;
  if (const auto lead = leading_record_bytes(from); lead > 0) {
    if (!encrypt(from.data(), lead)) co_return outcome{ec::closed, 0};
    from += lead;
  }
  for (; is_direct && from.size() > record_plain_bytes; from += record_plain_bytes) {
    if (!output_.empty()) output_.erase(0, send_some(output_, MSG_MORE));
    if (!output_.empty())
      if (const auto flushed = co_await flush(); !flushed) co_return flushed;
    if (!encrypt(from.data(), record_plain_bytes, true, MSG_MORE)) co_return outcome{ec::closed, 0};
  }
  if (!encrypt(from.data(), from.size())) co_return outcome{ec::closed, 0};
  if (output_.size() < direct_bytes_min) co_return outcome{};
  co_return co_await flush();
}

asio::awaitable<byte_stream::outcome> byte_stream::flush() {
  if (broken_) co_return outcome{ec::closed, 0};
  if (output_.empty()) co_return outcome{};
  auto [error, bytes] =
      co_await asio::async_write(socket_, asio::buffer(output_), without_pieces, outcome_of);
  output_.clear();
  co_return done(error, bytes);
}

bool byte_stream::write_now(std::string_view bytes) {
  if (!session_) {
    output_.append(bytes.substr(send_some(bytes)));
    return output_.empty();
  }
  // A single record is sent without a copy. Several are collected for one system call.
  if (!encrypt(bytes.data(), bytes.size(), bytes.size() <= record_plain_bytes)) return false;
  if (!output_.empty()) output_.erase(0, send_some(output_));
  return output_.empty();
}

asio::awaitable<byte_stream::outcome> byte_stream::write_passing(std::string_view bytes) {
  const auto size = bytes.size();
  const auto gone =
      session_ ? encrypt(bytes.data(), size, true) && output_.empty() : write_now(bytes);
  if (gone) co_return outcome{std::nullopt, size};
  const auto before = session_ ? 0 : size - output_.size();
  const auto flushed = co_await flush();
  output_ = std::string{};  // few are held back, and not for long
  if (flushed) co_return outcome{std::nullopt, size};
  co_return outcome{flushed.error, session_ ? 0 : before + flushed.bytes};
}

/// An error counts as nothing sent: flush() will meet it again, where it can be told.
std::size_t byte_stream::send_some(std::string_view bytes, int flags) {
  const auto lock = std::scoped_lock{descriptor_guard_};
  if (closed_) return 0;
  const auto sent = ::send(socket_.native_handle(), bytes.data(), bytes.size(),
                           MSG_DONTWAIT | MSG_NOSIGNAL | flags);
  return sent > 0 ? static_cast<std::size_t>(sent) : 0;
}

void byte_stream::expires_after(std::chrono::milliseconds time) { arm(time, true); }

void byte_stream::interrupt_after(std::chrono::milliseconds time) { arm(time, false); }

void byte_stream::arm(std::chrono::milliseconds time, bool closes) {
  const auto mine = ++deadlines_;
  if (socket_.is_open())
    timed_out_ = false;  // an interruption is over once there is a new deadline
  deadline_.expires_after(time);
  deadline_.async_wait(
      [weak = weak_from_this(), mine, closes](const boost::system::error_code& error) {
        const auto self = weak.lock();
        // A timer that fired just before it was moved is still in the queue.
        if (error || !self || self->deadlines_ != mine) return;
        self->timed_out_ = true;
        boost::system::error_code ignored;
        if (closes) return self->close();
        self->socket_.cancel(ignored);
      });
}

void byte_stream::interrupt() {
  if (!receiving_ || interrupted_) return;
  interrupted_ = true;
  stop_receiving_.emit(asio::cancellation_type::total);
}

void byte_stream::call_after(std::chrono::milliseconds time, std::function<void()> what) {
  const auto mine = ++calls_;
  if (call_) call_->cancel();
  if (!what || !open()) return;
  if (!call_) call_.emplace(executor_);
  call_->expires_after(time);
  call_->async_wait([weak = weak_from_this(), mine,
                     what = std::move(what)](const boost::system::error_code& error) {
    const auto self = weak.lock();
    if (!error && self && self->calls_ == mine) what();
  });
}

void byte_stream::expires_never() {
  ++deadlines_;
  deadline_.cancel();
}

int byte_stream::release() {
  boost::system::error_code error;
  const auto descriptor = socket_.release(error);
  close();
  return error ? -1 : descriptor;
}

void byte_stream::close() {
  expires_never();
  ++calls_;
  if (call_) call_->cancel();
  boost::system::error_code ignored;
  const auto lock = std::scoped_lock{descriptor_guard_};
  closed_ = true;
  socket_.close(ignored);
}

void byte_stream::close_soon() {
  asio::post(executor_, [self = shared_from_this()] { self->close(); });
}

void byte_stream::shutdown_send() {
  if (session_) {
    {
      const auto lock = std::scoped_lock{session_guard_};
      session_->end();
      session_->take_output(output_);
    }
    output_.erase(0, send_some(output_));
    if (!output_.empty() && open()) {
      asio::co_spawn(executor_, flush_and_end(shared_from_this()), asio::detached);
      return;
    }
  }
  boost::system::error_code ignored;
  socket_.shutdown(tcp::socket::shutdown_send, ignored);
}

asio::awaitable<void> byte_stream::flush_and_end(std::shared_ptr<byte_stream> self) {
  co_await self->flush();
  boost::system::error_code ignored;
  self->socket_.shutdown(tcp::socket::shutdown_send, ignored);
}

bool byte_stream::readable_now() {
  if (session_) {
    const auto lock = std::scoped_lock{session_guard_};
    if (session_->readable()) return true;
  }
  boost::system::error_code error;
  return socket_.available(error) > 0 && !error;
}

std::string byte_stream::peer_certificate() {
  return session_ ? session_->peer_certificate() : std::string{};
}

std::string byte_stream::peer_authority() {
  const auto lock = std::scoped_lock{session_guard_};
  return session_ ? session_->peer_authority() : std::string{};
}

std::string byte_stream::peer_address() {
  boost::system::error_code error;
  const auto peer = socket_.remote_endpoint(error);
  if (error) return {};
  const auto address = peer.address().to_string();
  const auto port = ":" + std::to_string(peer.port());
  return peer.address().is_v6() ? "[" + address + "]" + port : address + port;
}

}  // namespace dunlin::sockets
