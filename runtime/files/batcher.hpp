/// BATCHER: sends the concurrent commands or queries for one partition of a bucket as one. A batch
/// takes no further members once it is sent, so a query still sees all changes that ended before it
/// began.
#pragma once

#include "runtime/files/calls.hpp"

#include <map>
#include <optional>
#include <span>

namespace dunlin::files {

struct batch_member {
  cluster_client& cluster;
  /// Lets other work run, which may join the batch. Null: there is no other work.
  const std::function<coro::async<bool>()>* yield = nullptr;
  std::uint32_t request = 0;
  std::uint32_t sent_by = request;  ///< the request that carried this one's last call
};

template <class Message>
class batcher {
public:
  /// A small message that shares the batch of another one, and runs before it.
  struct companion {
    Message message;
    std::optional<Reply> reply{};  ///< absent: it may or may not have run
  };

  /// Behaves like files::send(). The first member of a batch sends it.
  task<Reply> send(batch_member& by, const std::string& bucket_id, std::uint32_t shard,
                   const Message& message, std::span<companion> companions = {});

private:
  struct batch;
  /// A partition may refuse contents, which must not affect other commands.
  using key = std::tuple<std::string, std::uint32_t, bool>;

  std::map<key, std::shared_ptr<batch>> open_;
};

}  // namespace dunlin::files
