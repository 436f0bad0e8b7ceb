/// FILE CALLS: the commands and queries of file buckets and NFS sessions, from a coroutine.
#pragma once

#include "runtime/client/cluster.hpp"
#include "runtime/files/rules.hpp"

namespace dunlin::files {

using cluster_io::cluster_client;
using coro::task;

/// Is thrown when the cluster gives no answer. A command may still take effect.
struct unanswered {
  ec why;
};

template <class T>
task<T> answered(cluster_io::answer<T> call) {
  auto done = co_await call;
  if (!done) throw unanswered{done.error()};
  if constexpr (!std::is_void_v<T>) co_return std::move(*done);
}

/// Returns the size of the contents that the partition would have to store.
std::size_t body_bytes_in(const Command& command);

/// A refusal is returned in the reply. A deleted bucket gives ERR_NO_BUCKET.
task<Reply> call(cluster_client& cluster, const std::string& bucket_id, const Command& command);
task<Reply> call(cluster_client& cluster, const std::string& bucket_id, const Query& query);
task<SessionReply> call(cluster_client& cluster, const SessionCommand& command);
task<SessionReply> call(cluster_client& cluster, const SessionQuery& query);

/// Returns whether the client has expired, rebooted or unmounted. Its id then never returns.
task<bool> is_gone(cluster_client& cluster, std::uint64_t client);

/// These two send several commands, and throw `unanswered` if work is left after many.
task<void> evict_client(cluster_client& cluster, const std::string& bucket_id, std::uint64_t client,
                        bool with_slots);
task<void> finish_chore(cluster_client& cluster, const std::string& bucket_id, std::uint64_t inode);

/// Returns whether this cluster serves the bucket's files.
bool is_served(const v1::BucketRecord& bucket);
task<std::vector<v1::BucketRecord>> list_file_buckets(cluster_client& cluster);

}  // namespace dunlin::files
