/// MAP COPY: the cluster map as the root's leader last gave it to this router. The leader then
/// needs to send only what has changed, while the node's roles still get whole maps. Pure.
#pragma once

#include "messages/dunlin/v1/partition.pb.h"

#include <memory>

namespace dunlin {

class map_copy {
public:
  using base = std::shared_ptr<const v1::ClusterMap>;

  /// Names the copy in a query for the map, and returns it. Returns null for other queries.
  base offer(v1::PartitionQuery& query) const;
  /// Puts the whole map into the reply, given what offer() returned for its query.
  void complete(const base& offered, v1::QueryReply& reply);

private:
  base newest_;
};

}  // namespace dunlin
