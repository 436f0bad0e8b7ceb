/// RPC SERVICE: what a server hands its calls to. It knows no sockets.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

namespace dunlin::rpc {

/// The record of a reply. The contents of a file can follow its head without being copied.
struct reply {
  std::string head;
  std::shared_ptr<const std::string> tail{};
  std::size_t reserved_later = 0;  ///< the sum that `call::reserve` has granted

  std::size_t size() const { return head.size() + (tail ? tail->size() : 0); }
};

/// The way back to a client, on its own connection. Thread safe.
class back_link {
public:
  virtual ~back_link() = default;

  /// Calls `done` once, on any thread. The reply is empty if the connection has ended or moved.
  virtual void call_back(std::string record, std::function<void(std::string)> done) = 0;
  /// Before the connection moves to another node, it sends the call that `make` returns, if any.
  virtual void set_last_call(std::function<std::string()> make) = 0;
  virtual bool is_open() const = 0;
  /// The connection does not move to another node while the result lives.
  virtual std::shared_ptr<void> delay_move() = 0;
};

struct call {
  std::string record;
  std::string peer;              ///< the client's "address:port", also behind a balancer
  std::uint64_t connection = 0;  ///< a later connection has a greater number
  /// Must be called once, on any thread. An empty reply closes the connection, which is the only
  /// way to make an NFSv4 client repeat a call.
  std::function<void(reply)> respond{};
  bool secure = false;                ///< the client speaks TLS
  std::string endpoint{};             ///< as in http::request
  std::size_t reply_room = SIZE_MAX;  ///< the memory that the server has reserved for the reply
  /// Reserves so many more bytes if the server can spare them. Any thread may call it.
  std::function<bool(std::size_t)> reserve{};
  std::weak_ptr<back_link> back{};
};

/// Both functions are called on the threads of connections.
struct service {
  std::function<void(call)> accept;
  /// Estimates the size of a large reply, so that the server can reserve memory for it.
  std::size_t (*reply_bytes)(std::string_view record);
};

}  // namespace dunlin::rpc
