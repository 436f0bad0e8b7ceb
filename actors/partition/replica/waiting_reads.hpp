/// WAITING READS: queries at a replica between question and answer. Each waits for a quorum to
/// confirm that the replica leads, then for the state to have what was committed by then.
#pragma once

#include "actors/partition/raft/raft_core.hpp"
#include "messages/partition.hpp"

#include <caf/typed_response_promise.hpp>

#include <cstdint>
#include <map>
#include <optional>
#include <utility>

namespace dunlin {

class waiting_reads {
public:
  struct read {
    caf::typed_response_promise<v1::QueryReply> promise;
    v1::PartitionQuery query;
  };

  /// `id` is what the core calls it.
  void add(std::uint64_t id, read one) { all_.emplace(id, std::move(one)); }
  void on_confirmed(std::uint64_t id, raft::index_t at) { confirmed_.emplace(at, id); }

  /// The next one that a state with entries up to `applied` may answer.
  std::optional<read> take_due(raft::index_t applied) {
    while (!confirmed_.empty() && confirmed_.begin()->first <= applied) {
      auto one = all_.extract(confirmed_.begin()->second);
      confirmed_.erase(confirmed_.begin());
      if (one) return std::move(one.mapped());
    }
    return std::nullopt;
  }

  void fail(std::uint64_t id, caf::error why) {
    if (auto one = all_.extract(id)) one.mapped().promise.deliver(std::move(why));
  }

  void fail_all(const caf::error& why) {
    while (!all_.empty())
      fail(all_.begin()->first, why);
    confirmed_.clear();
  }

private:
  std::map<std::uint64_t, read> all_;
  std::multimap<raft::index_t, std::uint64_t> confirmed_;
};

}  // namespace dunlin
