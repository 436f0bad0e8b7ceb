/// What the verbs for clients with tickets share. They speak JSON, not S3's XML.
#pragma once

#include "actors/s3_gateway/context.hpp"

#include <boost/json.hpp>

namespace dunlin::s3 {

task<v1::ClusterMap> cluster_map(context& c);
/// {"node", "url"} of each of its nodes that takes tickets.
boost::json::array doors_of(const context& c, const v1::ReplicaSetRecord& set);
task<void> answer_json(context& c, const boost::json::object& document);

/// Storage nodes neither count nor limit bytes, so those of tenants go through access nodes.
inline bool is_metered(const context& c) {
  return accounts::is_tenants(c.user) || accounts::is_tenants(c.bucket.owner());
}

}  // namespace dunlin::s3
