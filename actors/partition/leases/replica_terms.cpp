#include "actors/partition/leases/replica_terms.hpp"

namespace dunlin::leases {

void replica_terms::publish(partition_id partition, std::uint32_t seat, replica now) {
  const std::scoped_lock lock(guard_);
  replicas_[{partition, seat}] = std::move(now);
}

void replica_terms::withdraw(partition_id partition, std::uint32_t seat) {
  const std::scoped_lock lock(guard_);
  replicas_.erase({partition, seat});
}

// A replica that leaves the node may still run beside the one that comes.
const replica_terms::replica* replica_terms::find(partition_id partition) const {
  const replica* newest = nullptr;
  for (auto one = replicas_.lower_bound({partition, 0});
       one != replicas_.end() && one->first.first == partition; ++one)
    if (!newest || one->second.term > newest->term) newest = &one->second;
  return newest;
}

std::optional<v1::VoterTerm> replica_terms::term_of(partition_id partition) const {
  const std::scoped_lock lock(guard_);
  const auto* own = find(partition);
  if (!own) return std::nullopt;
  v1::VoterTerm made;
  made.set_node(self_);
  made.set_term(own->term);
  made.set_life(own->life);
  return made;
}

v1::LeasesConfirmed replica_terms::confirm(time now, const v1::ConfirmLeases& request) const {
  v1::LeasesConfirmed reply;
  reply.set_from(self_);
  reply.set_life(request.life());
  reply.set_number(request.number());
  v1::LeaseHolder holder;
  holder.set_node(request.from());
  holder.set_life(request.life());
  const std::scoped_lock lock(guard_);
  for (const auto& asked : request.partitions()) {
    auto& part = *reply.add_partitions();
    part.set_id(asked.id());
    const auto* newest = find(asked.id());
    if (!newest) continue;
    part.set_term(newest->term);
    part.set_replica_life(newest->life);
    if (!newest->table || newest->table->term() != newest->term) continue;
    if (auto recalls = newest->table->confirm(now, holder, asked.taken())) {
      *part.mutable_recalls() = std::move(*recalls);
      *part.mutable_voters() = newest->voters;
    }
  }
  return reply;
}

}  // namespace dunlin::leases
