/// CONNECTION TABLE: keeps the connection actors of one node alive, and lists them. Thread safe.
#pragma once

#include "actors/admission/connection/connection.hpp"

#include <map>
#include <mutex>
#include <vector>

namespace dunlin {

class connection_table : public std::enable_shared_from_this<connection_table> {
public:
  struct entry {
    std::string name;    ///< "connection/N", or "connection/direct/N"
    std::string client;  ///< address:port
    connection_actor actor;
  };

  void add_balanced(std::uint64_t number, balanced_connection actor);
  void remove_balanced(std::uint64_t number);
  /// Returns null if the connection has no actor.
  balanced_connection find_balanced(std::uint64_t number) const;

  /// Spawns the actor of a direct connection. It lives as long as the result.
  std::shared_ptr<void> add_direct(caf::actor_system& system, const std::string& client,
                                   std::function<http::leg_counts()> counts);

  /// Lists the connections that are open. `legs` is null on a node that no balancer uses.
  std::vector<entry> open(const leg_table* legs) const;

  /// Drops all actors and accepts no more. Sockets may outlive the actor system after this call.
  void close();

private:
  mutable std::mutex guard_;
  std::map<std::uint64_t, balanced_connection> balanced_;
  std::map<std::uint64_t, std::pair<std::string, connection_actor>> direct_;
  std::uint64_t last_direct_ = 0;
  bool closed_ = false;
};

}  // namespace dunlin
