/// SENDER POOL: the access nodes that read and send the pages of this node's buckets (decision
/// 0084). Such a write changes no row at the destination, so it may be repeated or arrive late.
#pragma once

#include "actors/replication/site.hpp"

namespace dunlin::replication {

class sender_pool {
public:
  explicit sender_pool(site& at) : at_(at) {}

  /// Returns the number of nodes that take transfers now, including this one.
  std::size_t size() const { return members().size(); }
  /// Returns how many transfers of one object should run side by side.
  std::size_t width() const;

  /// Has the least busy node send a write that has a source. If another node fails, this one tries.
  task<Answer> send(std::string region, Call write);
  /// Sends a write for the node that ships its bucket.
  task<TransferReport> help(Transfer order);

private:
  std::vector<node_id> members() const;
  task<Answer> send_from(node_id node, Transfer order);
  task<std::optional<TransferReport>> hand_over(const node_id& to, const Transfer& order);
  task<TransferReport> send_for_another(Transfer order);
  task<Answer> send_itself(Transfer order);

  site& at_;
  jobs::permit_counter own_, foreign_;
  std::map<node_id, std::uint64_t> bytes_in_flight_;
  std::map<node_id, milliseconds> shunned_until_;
};

}  // namespace dunlin::replication
