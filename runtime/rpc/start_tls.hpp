/// START TLS: how a client upgrades an RPC connection to TLS (RFC 9289).
#pragma once

#include "runtime/sockets/stream.hpp"
#include "runtime/sockets/tls_context.hpp"

namespace dunlin::rpc {

/// Allows only TLS 1.3, and names the protocol `sunrpc`.
result<sockets::tls_context> server_tls(const std::string& certificate_file,
                                        const std::string& key_file);

/// A sockets::tls_prelude. It answers the probe if that is the first call, and reads nothing else.
sockets::asio::awaitable<bool> answer_tls_probe(sockets::byte_stream& client);

}  // namespace dunlin::rpc
