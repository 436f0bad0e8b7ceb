/// SESSION: the connection to one target, in its protocol. It runs on that target's thread, and
/// throws std::runtime_error when the connection cannot be used any more.
#pragma once

#include "runtime/outlets/credentials.hpp"
#include "runtime/outlets/guard.hpp"
#include "runtime/outlets/outlet.hpp"

#include <poll.h>

#include <array>
#include <boost/core/noncopyable.hpp>
#include <stdexcept>

namespace dunlin::outlets {

inline constexpr int connect_seconds = 5, attempt_ms = 10'000, heartbeat_seconds = 10,
                     idle_wait_ms = 500;
inline constexpr std::size_t answer_bytes_max = 64U << 10U;

/// Outlives the session.
struct session_setup {
  topology::event_target target;
  address_guard guard;
  int wake = -1;  ///< becomes readable when the thread has other work
  credentials given{};
  /// Reports the outcome of send(). A second report of a tag is ignored.
  std::function<void(std::uint64_t tag, outcome)> settle{};
  std::vector<std::string> consumed{};
  std::function<void(std::string)> take{};

  /// Returns what a library that opens its own socket may dial. With TLS it needs the name, and
  /// the certificate then rules out any other peer.
  std::vector<std::string> hosts() const {
    const auto judged = guard.resolve(target.at);
    return target.secure ? std::vector{target.at.host} : judged;
  }
  std::string authorities() const {
    return target.ca_file.empty() ? "/etc/ssl/certs/ca-certificates.crt" : target.ca_file;
  }
  std::string virtual_host() const { return target.path.size() > 1 ? target.path.substr(1) : "/"; }
  void wait_for(int socket, bool writes = false) const {
    std::array<pollfd, 2> all{
        {{wake, POLLIN, 0}, {socket, static_cast<short>(writes ? POLLIN | POLLOUT : POLLIN), 0}}};
    poll(all.data(), all.size(), idle_wait_ms);
  }
};

class session : boost::noncopyable {
public:
  virtual ~session() = default;
  virtual void send(std::uint64_t tag, const message& what) = 0;
  /// Waits briefly for the peer or for `wake`, and handles what has come.
  virtual void serve() = 0;
};

template <class T, auto Free>
struct freed_by {
  void operator()(T* what) const { Free(what); }
};
/// Owns an object of a C library.
template <class T, auto Free>
using owned = std::unique_ptr<T, freed_by<T, Free>>;

std::unique_ptr<session> open_webhook(const session_setup& with);
std::unique_ptr<session> open_amqp(const session_setup& with);
std::unique_ptr<session> open_mqtt(const session_setup& with);
std::unique_ptr<session> open_stomp(const session_setup& with);
std::unique_ptr<session> open_kafka(const session_setup& with);

}  // namespace dunlin::outlets
