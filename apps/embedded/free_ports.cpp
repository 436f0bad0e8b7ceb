#include "apps/embedded/free_ports.hpp"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <random>
#include <stdexcept>
#include <string>

namespace dunlin::embedded {

namespace {

/// Below those that the kernel gives to outgoing connections: nobody else takes them by chance.
constexpr std::uint16_t first = 15'000, last = 30'000;
constexpr int tries_max = 10'000;

/// Returns a socket that is bound to the address, or -1 if the address is taken.
int bound_to(int family, const void* address, std::size_t size) {
  const auto socket = ::socket(family, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (socket < 0) return -1;
  if (::bind(socket, static_cast<const sockaddr*>(address), static_cast<socklen_t>(size)) == 0)
    return socket;
  ::close(socket);
  return -1;
}

bool is_free(std::uint16_t port) {
  const sockaddr_in where{AF_INET, htons(port), {htonl(INADDR_LOOPBACK)}, {}};
  const auto socket = bound_to(AF_INET, &where, sizeof where);
  if (socket >= 0) ::close(socket);
  return socket >= 0;
}

/// A claim is a name among the abstract Unix sockets, which the kernel frees when its process ends.
/// tests/support/cluster.py uses the same names.
int claim(std::uint16_t port) {
  const auto name = "dunlin-test-port-" + std::to_string(port);
  sockaddr_un where{AF_UNIX, {}};
  name.copy(&where.sun_path[1], name.size());
  return bound_to(AF_UNIX, &where, offsetof(sockaddr_un, sun_path) + 1 + name.size());
}

}  // namespace

// This constructor delegates, so that the destructor closes the claims if it throws.
free_ports::free_ports(std::size_t count) : free_ports() {
  std::random_device random;
  std::uniform_int_distribution<std::uint16_t> any{first, last};
  for (int tries = 0; numbers_.size() < count; ++tries) {
    if (tries == tries_max) throw std::runtime_error("this machine has too few free ports");
    const auto port = any(random);
    const auto socket = claim(port);
    if (socket < 0) continue;
    if (!is_free(port)) {
      ::close(socket);
      continue;
    }
    claims_.push_back(socket);
    numbers_.push_back(port);
  }
}

free_ports::~free_ports() {
  for (const auto socket : claims_)
    ::close(socket);
}

}  // namespace dunlin::embedded
