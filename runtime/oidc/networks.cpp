#include "runtime/oidc/networks.hpp"

#include "runtime/policy/network.hpp"

#include <algorithm>

namespace dunlin::oidc {

/// These blocks have special purposes. Those of IPv6 include the tunnels that embed an address of
/// IPv4. Azure serves its virtual machines at 168.63.129.16.
static constexpr auto special_networks = std::to_array<std::string_view>(
    {"0.0.0.0/8", "10.0.0.0/8", "100.64.0.0/10", "127.0.0.0/8", "168.63.129.16/32",
     "169.254.0.0/16", "172.16.0.0/12", "192.0.0.0/24", "192.0.2.0/24", "192.88.99.0/24",
     "192.168.0.0/16", "198.18.0.0/15", "198.51.100.0/24", "203.0.113.0/24", "224.0.0.0/3",
     "2001::/23", "2001:db8::/32", "2002::/16", "3fff::/20"});

bool is_within(const std::vector<std::string>& allowed, std::string_view address) {
  const auto host = policy::network_of(address);
  if (!host) return false;
  const auto has_it = [&](std::string_view text) {
    const auto network = policy::network_of(text);
    return network && network->has(*host);
  };
  const auto is_public =
      (host->v4 || has_it("2000::/3")) && std::ranges::none_of(special_networks, has_it);
  return std::ranges::any_of(
      allowed, [&](const std::string& one) { return one == "public" ? is_public : has_it(one); });
}

}  // namespace dunlin::oidc
