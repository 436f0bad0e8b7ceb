/// Collects the answers that the replicas of one partition give to the same query
/// (messages/majority.hpp). It has no clock and sends nothing.
#pragma once

#include "messages/dunlin/v1/partition.pb.h"

#include <map>
#include <optional>
#include <string>

namespace dunlin {

class replica_answers {
public:
  explicit replica_answers(std::uint32_t replicas) : open_(replicas) {
    all_.set_replicas(replicas);
  }

  /// Takes one replica's answer, or null for its failure. Returns the reply, once: when all have
  /// been heard, or as soon as a majority says the same, so that a dead replica delays nothing.
  std::optional<v1::QueryReply> take(const v1::QueryReply* answer) {
    if (open_ == 0) return std::nullopt;
    --open_;
    if (answer) {
      *all_.add_answers() = *answer;
      if (2 * ++alike_[contents_of(*answer)] > all_.replicas()) open_ = 0;
    }
    if (open_ > 0) return std::nullopt;
    return std::move(all_);
  }

private:
  /// Leaves out what differs between replicas that have applied more or fewer entries.
  static std::string contents_of(v1::QueryReply answer) {
    answer.clear_tick();
    answer.clear_leader_time_ms();
    return answer.SerializeAsString();
  }

  std::uint32_t open_;
  v1::QueryReply all_;
  std::map<std::string, std::uint32_t> alike_;
};

}  // namespace dunlin
