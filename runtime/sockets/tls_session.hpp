/// TLS SESSION: the TLS of one connection without its socket. Bytes of the peer go in, bytes for
/// the peer come out, plain ones on the other side; nothing waits. So whoever has something to say
/// can say it, in whatever thread. Not thread safe: byte_stream holds a lock around it.
#pragma once

#include "runtime/sockets/tls_context.hpp"

#include <openssl/types.h>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

namespace dunlin::sockets {

class tls_session {
public:
  tls_session(tls_context context, bool as_server);

  enum class state : std::uint8_t { done, wants_more, broken };

  /// The next step of the handshake. Whatever it answers, there may be output, be it an alert.
  state handshake();

  /// Puts further input into the session's own buffer, and returns its length, or 0 without any.
  using source = std::function<std::size_t(char* to, std::size_t size)>;
  /// Plain bytes into `to`, as many as are there; wants_more: none yet. Broken at the end, too.
  state read(char* to, std::size_t size, std::size_t& bytes, const source& from = nullptr);
  /// Takes a piece of output while it is there.
  using sink = std::function<void(std::string_view)>;
  /// All of it is turned into output. With a sink it gets that, after what waited to be taken.
  /// False: broken.
  bool write(const void* from, std::size_t size, const sink& to = nullptr);
  /// Something can be read without more input.
  bool readable();

  /// The peer said that it will write no more: after read() was broken, in order.
  bool peer_has_ended() const;
  /// Output tells the peer that no more will be written.
  void end();

  /// What came from the peer.
  void add_input(const char* from, std::size_t size);
  /// The same without a copy. The bytes must stay until the session wants more.
  void lend_input(std::string_view bytes);
  /// What has to go to the peer, in this order, is added to `to`.
  void take_output(std::string& to);

  /// DER; empty without one.
  std::string peer_certificate() const;
  /// As stream::peer_authority.
  std::string peer_authority() const;

  /// For the session's own use.
  struct output_state {
    const tls_session::sink* sink = nullptr;  // of whoever writes now
    std::string kept;                         // to be taken
  };
  struct input_state {
    const tls_session::source* source = nullptr;  // of whoever reads now
    std::string_view unread;
  };

private:
  state state_after(int outcome);

  struct free_ssl {
    void operator()(SSL* one) const;
  };
  const tls_context context_;
  output_state output_;  // its address is known to the session
  input_state input_;    // its address is known, too
  std::string copied_input_;
  bool is_broken_ = false;  // for reading
  const std::unique_ptr<SSL, free_ssl> ssl_;
};

}  // namespace dunlin::sockets
