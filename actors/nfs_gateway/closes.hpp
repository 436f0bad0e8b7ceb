/// CLOSES: a node answers the CLOSE of an ordinary open at once, and sends it to the partition with
/// its next command (docs/decisions/0043).
#pragma once

#include "actors/nfs_gateway/compound.hpp"
#include "runtime/files/chain.hpp"

namespace dunlin::nfs {

/// Sends a gateway's concurrent calls in batches, and delayed closes with its commands.
class batched_line final : public bucket_line {
public:
  batched_line(gateway& node, batch_member& by, const std::string& bucket_id)
      : bucket_line(by.cluster, bucket_id), node_(node), by_(by) {}

  task<Reply> send(std::uint32_t shard, const Command& command) override;
  task<Reply> send(std::uint32_t shard, const Query& query) override {
    return node_.queries.send(by_, bucket_id, shard, query);
  }

private:
  task<Reply> send_with(std::vector<delayed_close> closes, std::uint32_t shard,
                        const Command& command);

  gateway& node_;
  batch_member& by_;
};

/// Is change() for an OPEN in the current file. It remembers the open if that is ordinary.
task<Reply> send_open(compound& c, Command& command);
/// Returns false if the close of the current file must wait for the partition.
bool delay_close(compound& c, const Command& command);
/// Sends the state's delayed close, if it has one, so that the partition can judge its further use.
task<void> finish_close(compound& c, const volume& in, const StateId& state);

}  // namespace dunlin::nfs
