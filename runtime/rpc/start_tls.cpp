#include "runtime/rpc/start_tls.hpp"

#include "runtime/rpc/records.hpp"
#include "runtime/sockets/byte_stream.hpp"

#include <openssl/ssl.h>

namespace dunlin::rpc {

static int choose_sunrpc(SSL*, const unsigned char** chosen, unsigned char* length,
                         const unsigned char* offered, unsigned size, void*) {
  static constexpr unsigned char own[] = "\x06sunrpc";
  unsigned char* found = nullptr;
  const auto outcome = SSL_select_next_proto(&found, length, own, sizeof(own) - 1, offered, size);
  *chosen = found;
  return outcome == OPENSSL_NPN_NEGOTIATED ? SSL_TLSEXT_ERR_OK : SSL_TLSEXT_ERR_ALERT_FATAL;
}

result<sockets::tls_context> server_tls(const std::string& certificate_file,
                                        const std::string& key_file) {
  auto made = sockets::server_context(certificate_file, key_file);
  if (!made) return made;
  auto* native = (*made)->native_handle();
  if (SSL_CTX_set_min_proto_version(native, TLS1_3_VERSION) != 1) return ec::invalid_argument;
  SSL_CTX_set_num_tickets(native, 0);  // a kernel takes the connection over after the handshake
  SSL_CTX_set_alpn_select_cb(native, choose_sunrpc, nullptr);
  return made;
}

sockets::asio::awaitable<bool> answer_tls_probe(sockets::byte_stream& client) {
  constexpr std::uint32_t auth_tls = 7, probe_bytes = 40;  // no call is shorter
  // The null procedure, an empty credential of the flavor AUTH_TLS, and an empty verifier.
  static const auto probe_end = writer().u32(0).u32(auth_tls).u32(0).u64(0).bytes;
  std::string call(4 + probe_bytes, '\xFF');
  const auto room = sockets::asio::buffer(call);
  co_await client.peek(room);
  if (!call.starts_with(mark_of(probe_bytes)) || !call.ends_with(probe_end)) co_return false;
  co_await client.read(room);
  auto reply =
      writer().fixed(call.substr(4, 4)).u32(1).u32(0).u32(0).opaque("STARTTLS").u32(0).bytes;
  reply.insert(0, mark_of(reply.size()));
  co_await client.write(sockets::asio::buffer(reply));
  co_return true;
}

}  // namespace dunlin::rpc
