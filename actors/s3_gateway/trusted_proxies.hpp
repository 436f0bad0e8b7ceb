/// TRUSTED PROXIES: the address and transport of a client behind the operator's proxies. Pure.
#pragma once

#include "runtime/http/exchange.hpp"
#include "runtime/policy/network.hpp"

#include <span>

namespace dunlin::s3 {

/// Returns the address without its port, brackets and zone.
std::string address_of(std::string_view peer);

/// Returns the request with the peer and transport that X-Forwarded-For and X-Forwarded-Proto
/// report. Returns nothing if it did not come from a trusted proxy.
std::optional<http::request> behind_proxies(const http::request& sent,
                                            std::span<const policy::network> trusted);

}  // namespace dunlin::s3
