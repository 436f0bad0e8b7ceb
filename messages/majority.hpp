/// What a majority of a partition's replicas confirms. Whoever deletes data on a leader's answer
/// asks for this first, because one replica's rows may be wrong (docs/decisions/0059).
#pragma once

#include "messages/dunlin/v1/partition.pb.h"

#include <algorithm>
#include <map>
#include <string>

namespace dunlin::majority {

/// The router sends such a query to all replicas, and returns their answers in one reply.
inline v1::PartitionQuery of_replicas(v1::PartitionQuery query) {
  query.set_of_replica(true);
  return query;
}

/// A replica that does not answer counts against the claim. The test must look for something that
/// is there, since a replica that lags lacks rows too.
template <class Test>
bool confirms(const v1::QueryReply& all, Test test) {
  return 2 * std::ranges::count_if(all.answers(), test) > std::int64_t{all.replicas()};
}

/// Counts the replicas that have listed each row.
class listed_rows {
public:
  /// `rows_of` returns the list in one replica's answer.
  template <class RowsOf>
  listed_rows(const v1::QueryReply& all, RowsOf rows_of) : replicas_(all.replicas()) {
    for (const auto& answer : all.answers())
      for (const auto& row : rows_of(answer))
        ++votes_[row.SerializeAsString()];
  }

  bool confirms(const google::protobuf::MessageLite& row) const {
    const auto found = votes_.find(row.SerializeAsString());
    return found != votes_.end() && 2 * found->second > replicas_;
  }

private:
  std::uint32_t replicas_;
  std::map<std::string, std::uint32_t> votes_;
};

/// Returns the query that confirms a leader's list of garbage, which must not be empty.
inline v1::PartitionQuery about_garbage(const v1::QueryReply& listed) {
  v1::PartitionQuery query;
  query.mutable_list_garbage()->set_after(listed.garbage(0).tick() - 1);
  query.mutable_list_garbage()->set_items_max(static_cast<std::uint32_t>(listed.garbage_size()));
  return of_replicas(std::move(query));
}

/// Ends the list before its first unconfirmed row. Returns whether that has shortened it.
inline bool keep_confirmed_garbage(v1::QueryReply& listed, const v1::QueryReply& all) {
  const listed_rows votes(
      all, [](const auto& one) -> auto& { return one.garbage(); });
  auto& rows = *listed.mutable_garbage();
  const auto doubted = std::find_if_not(rows.begin(), rows.end(),
                                        [&](const auto& row) { return votes.confirms(row); });
  if (doubted == rows.end()) return false;
  rows.erase(doubted, rows.end());
  listed.set_truncated(false);
  return true;
}

}  // namespace dunlin::majority
