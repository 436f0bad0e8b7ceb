#include "actors/s3_gateway/trusted_proxies.hpp"

#include "actors/s3_gateway/target.hpp"

#include <algorithm>

namespace dunlin::s3 {

std::string address_of(std::string_view peer) {
  if (peer.starts_with('[')) return std::string(peer.substr(1, peer.find_first_of("%]") - 1));
  return std::string(peer.substr(0, peer.rfind(':')));
}

/// Proxies write an address with or without a port. Anything else matches no network.
static std::string peer_of_hop(const std::string& hop) {
  const auto address = policy::network_of(hop) ? hop : address_of(hop);
  if (!policy::network_of(address) || address.find('/') != std::string::npos) return "unknown:0";
  return address.find(':') == std::string::npos ? address + ":0" : "[" + address + "]:0";
}

std::optional<http::request> behind_proxies(const http::request& sent,
                                            std::span<const policy::network> trusted) {
  const auto is_trusted = [&](const std::string& peer) {
    const auto host = policy::network_of(address_of(peer));
    return host && std::ranges::any_of(trusted, [&](const auto& one) { return one.has(*host); });
  };
  // A region that forwards a request has already applied its own list.
  if (trusted.empty() || !sent.entrance.empty() || !is_trusted(sent.peer)) return {};
  auto request = sent;
  // Each proxy appends its peer. The client can forge everything to the left of its own address.
  auto hops = items_of(find_list(sent, "x-forwarded-for").value_or(""));
  for (; !hops.empty() && is_trusted(request.peer); hops.pop_back())
    request.peer = peer_of_hop(hops.back());
  const auto protocols = items_of(find_list(sent, "x-forwarded-proto").value_or(""));
  if (!protocols.empty()) request.secure = lower(protocols.back()) == "https";
  return request;
}

}  // namespace dunlin::s3
