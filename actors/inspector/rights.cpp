#include "actors/inspector/rights.hpp"

#include "actors/inspector/bytes_fields.hpp"
#include "messages/dunlin/v1/partition.pb.h"
#include "messages/dunlin/v1/storage.pb.h"
#include "messages/scratch.hpp"

#include <algorithm>
#include <array>
#include <string_view>
#include <vector>

namespace dunlin::inspection {

namespace {

using google::protobuf::FieldDescriptor;

constexpr std::array<std::string_view, 20> readers{"GetMembers",
                                                   "GetAdmissionStatus",
                                                   "GetAnnouncerStatus",
                                                   "GetBalancerStatus",
                                                   "GetCacheStatus",
                                                   "GetConnectionStatus",
                                                   "GetLeaderStatus",
                                                   "GetMap",
                                                   "GetMetrics",
                                                   "GetNodeStatus",
                                                   "GetQueueStatus",
                                                   "GetReplicaStatus",
                                                   "GetStorageStatus",
                                                   "GetSubscriberStatus",
                                                   "ListPages",
                                                   "PartitionQuery",
                                                   "RoutedQuery",
                                                   "GetActorStatus",
                                                   "GetJobs",
                                                   "GetState"};

constexpr std::size_t logged_name_bytes_max = 200;

/// A value without pages, or a delete, among scratch keys; stamped by the router, as any write.
bool writes_scratch(const std::string& payload) {
  v1::RoutedCommand wish;
  if (!wish.ParseFromString(payload) || !scratch::is_bucket(wish.route().bucket_id())) return false;
  const auto& command = wish.command();
  if (command.has_delete_objects())
    return command.delete_objects().bucket_id() == wish.route().bucket_id();
  auto record = command.put_object().record();
  record.clear_user_metadata();
  record.clear_etag();
  return command.put_object().bucket_id() == wish.route().bucket_id() && record.ByteSizeLong() == 0;
}

/// It would pass over young pages without bound, on a thread that reads for clients.
bool lists_old_pages(const std::string& payload) {
  v1::ListPages wish;
  return wish.ParseFromString(payload) && wish.older_than_s() > 0;
}

/// The queries that the reading token may ask. Those that return raw rows or bodies are not here.
bool is_for_readers(const v1::PartitionQuery& query) {
  using is = v1::PartitionQuery;
  constexpr std::array allowed{
      is::BODY_NOT_SET, is::kGetObject,    is::kListObjects,    is::kGetUpload, is::kListUploads,
      is::kListParts,   is::kListGarbage,  is::kGetBucketRules, is::kFitQuota,  is::kGetBucket,
      is::kListBuckets, is::kGetAccessKey, is::kGetClusterMap,  is::kGetUser,   is::kListUsers,
      is::kGetPolicy,   is::kListPolicies, is::kWorld,          is::kGetNews,   is::kGetChangeAge,
      is::kWeigh};
  return std::ranges::count(allowed, query.body_case()) > 0;
}

/// What cannot be parsed is refused later, whoever asks.
bool asks_for_contents(const v1::AskActor& wish) {
  if (v1::PartitionQuery query; wish.message() == "PartitionQuery")
    return query.ParseFromString(wish.payload()) && !is_for_readers(query);
  v1::RoutedQuery routed;
  return wish.message() == "RoutedQuery" && routed.ParseFromString(wish.payload()) &&
         !is_for_readers(routed.query());
}

template <class Routed>
std::string bounded(const std::string& payload, std::chrono::milliseconds most) {
  Routed wish;
  if (!wish.ParseFromString(payload) || wish.timeout_ms() <= most.count()) return payload;
  wish.set_timeout_ms(static_cast<std::uint32_t>(most.count()));
  return wish.SerializeAsString();
}

right needed_for(const v1::AskActor& wish) {
  if (wish.message() == "ListPages" && lists_old_pages(wish.payload())) return right::unsafe;
  if (asks_for_contents(wish)) return right::change;
  if (wish.message().empty() || std::ranges::count(readers, wish.message()) > 0) return right::read;
  if (wish.message() == "RoutedCommand" && writes_scratch(wish.payload())) return right::change;
  return right::unsafe;
}

bool is_secret(const FieldDescriptor& field) {
  if (field.type() == FieldDescriptor::TYPE_BYTES) return class_of(field) != field_class::shown;
  return field.type() == FieldDescriptor::TYPE_STRING &&
         (field.name() == "secret" || field.name() == "token");
}

}  // namespace

right needed_for(const v1::Inspect& wish) {
  switch (wish.wish_case()) {
    case v1::Inspect::kAsk: return needed_for(wish.ask());
    case v1::Inspect::kFaults: return right::change;
    case v1::Inspect::kList:
    case v1::Inspect::kWatch:
    case v1::Inspect::kHops:
    case v1::Inspect::WISH_NOT_SET: return right::read;
  }
  return right::unsafe;
}

std::string with_bounded_time(const v1::AskActor& wish, std::chrono::milliseconds most) {
  if (wish.message() == "RoutedQuery") return bounded<v1::RoutedQuery>(wish.payload(), most);
  if (wish.message() == "RoutedCommand") return bounded<v1::RoutedCommand>(wish.payload(), most);
  return wish.payload();
}

std::string summary(const v1::Inspect& wish) {
  std::string words;
  switch (wish.wish_case()) {
    case v1::Inspect::kList: return "actors";
    case v1::Inspect::kHops: return "hops";
    case v1::Inspect::kFaults: return "faults";
    case v1::Inspect::WISH_NOT_SET: return "unknown";
    case v1::Inspect::kAsk:
      words = "ask " + wish.ask().name() + " " +
              (wish.ask().message().empty() ? "status" : wish.ask().message());
      break;
    case v1::Inspect::kWatch:
      words = "watch";
      for (const auto& name : wish.watch().names())
        words += " " + (name.empty() ? "all" : name);
  }
  return words.substr(0, logged_name_bytes_max);
}

void hide_secrets(google::protobuf::Message& in) {
  const auto& access = *in.GetReflection();
  std::vector<const FieldDescriptor*> given;
  access.ListFields(in, &given);
  for (const auto* field : given) {
    if (is_secret(*field) && field->is_repeated()) {
      access.ClearField(&in, field);
    } else if (is_secret(*field)) {
      access.SetString(&in, field, "(hidden)");
    } else if (field->message_type() && field->is_repeated()) {
      for (int i = 0; i < access.FieldSize(in, field); ++i)
        hide_secrets(*access.MutableRepeatedMessage(&in, field, i));
    } else if (field->message_type()) {
      hide_secrets(*access.MutableMessage(&in, field));
    }
  }
}

}  // namespace dunlin::inspection
