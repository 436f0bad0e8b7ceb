/// What both worlds need to make an `rpc_sender`.
#pragma once

#include "apps/worlds/world.hpp"
#include "runtime/rpc/channel.hpp"
#include "runtime/topology/values.hpp"

namespace dunlin::worlds {

inline constexpr std::chrono::milliseconds reconnect_pause{200};

inline std::vector<sockets::endpoint> dialable(const std::vector<topology::endpoint>& addresses) {
  std::vector<sockets::endpoint> all;
  all.reserve(addresses.size());
  for (const auto& one : addresses)
    all.push_back({topology::wildcard(one) ? "127.0.0.1" : one.host, one.port});
  return all;
}

/// `deliver` takes a callback from the channel's executor to the world's thread.
inline rpc_sender sender_over(const std::shared_ptr<rpc::channel>& channel,
                              const std::function<void(std::function<void()>)>& deliver) {
  const std::shared_ptr<rpc::channel> used(channel.get(), [channel](auto) { channel->abandon(); });
  return [used, deliver](std::string record, const std::function<void(std::string)>& done) {
    used->send(std::move(record), [deliver, done](std::string reply) {
      deliver(std::bind_front(done, std::move(reply)));
    });
  };
}

}  // namespace dunlin::worlds
