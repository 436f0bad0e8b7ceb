#include "messages/query_type.hpp"

namespace dunlin {

std::string_view type_of(const v1::PartitionQuery& query) {
  using q = v1::PartitionQuery;
  if (query.is_sample()) return {};
  switch (query.body_case()) {
    case q::kGetObject: return "object";
    case q::kListObjects: return "object_listing";
    case q::kGetUpload:
    case q::kListUploads:
    case q::kListParts: return "upload";
    case q::kGetFences:
    case q::kListGarbage: return "garbage";
    case q::kGetBucketRules:
    case q::kFitQuota:
    case q::kGetBucket: return "bucket";
    case q::kListBuckets: return "bucket_listing";
    case q::kGetAccessKey:
    case q::kGetUser: return "user";
    case q::kListUsers: return "user_listing";
    case q::kGetPolicy: return "policy";
    case q::kListPolicies: return "policy_listing";
    case q::kGetClusterMap: return "cluster_map";
    case q::kModule: return "module";
    case q::kWorld:
    case q::kGetBody:
    case q::kReadRange:
    case q::kReadMoment:
    case q::kWeigh:
    case q::kGetNews:
    case q::kGetChangeAge:
    case q::kRenewLeases:
    case q::BODY_NOT_SET: break;
  }
  return {};
}

}  // namespace dunlin
