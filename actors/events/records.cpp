#include "actors/events/records.hpp"

#include "messages/cache_types.hpp"
#include "runtime/crypto/hash.hpp"
#include "runtime/text.hpp"

#include <fmt/chrono.h>

#include <boost/algorithm/string/replace.hpp>
#include <boost/json.hpp>
#include <boost/locale/encoding_utf.hpp>

namespace dunlin::events {
namespace {

namespace json = boost::json;

std::string encoded_key(const std::string& key) {
  auto text = plain_text::percent_encoded(key, "/");
  boost::replace_all(text, "%20", "+");
  return text;
}

/// JSON can hold only UTF-8, but a key or a header may have any bytes.
std::string as_utf8(const std::string& bytes) {
  const auto is_valid = boost::locale::conv::utf_to_utf<char>(bytes) == bytes;
  return is_valid ? bytes : plain_text::percent_encoded(bytes, " /");
}

/// MinIO's consumers expect the names as Go writes headers, such as X-Amz-Meta-Taken-At.
json::object metadata_of(const Event& event) {
  json::object made;
  if (!event.content_type().empty()) made["content-type"] = as_utf8(event.content_type());
  for (const auto& one : event.user_metadata()) {
    auto name = "X-Amz-Meta-" + one.name();
    for (std::size_t at = 1; at < name.size(); ++at)
      if (name[at - 1] == '-') name[at] = std::toupper(name[at], std::locale::classic());
    made[name] = as_utf8(one.value());
  }
  return made;
}

json::object object_of(const Event& event) {
  json::object made{{"key", encoded_key(event.key())}};
  if (event.kind() <= COMPLETION || event.kind() >= TRANSITION) made["size"] = event.size();
  if (event.kind() <= COMPLETION || event.kind() >= TAGS_PUT) made["eTag"] = event.etag();
  if (!event.content_type().empty()) made["contentType"] = as_utf8(event.content_type());
  if (auto metadata = metadata_of(event); !metadata.empty())
    made["userMetadata"] = std::move(metadata);
  if (event.has_version())
    made["versionId"] = event.version() == 0 ? "null" : fmt::format("{:016x}", event.version());
  if (!event.foreign_version().empty()) made["versionId"] = event.foreign_version();
  made["sequencer"] = fmt::format("{:016X}", event.tick());
  return made;
}

/// Returns the member that follows "s3" in the record, with its comma.
std::string replication_data_of(const Event& event) {
  if (!event.has_replication()) return {};
  const auto& about = event.replication();
  return R"(,"replicationEventData":)" +
         json::serialize(
             json::object{{"replicationRuleId", about.rule()},
                          {"destinationBucket", "arn:aws:s3:::" + about.destination()},
                          {"s3Operation", about.is_marker() ? "OBJECT_DELETE" : "OBJECT_PUT"},
                          {"requestTime", plain_text::iso_time(about.since_ms())},
                          {"failureReason", about.reason()}});
}

/// Returns the version of the record's structure in which AWS has introduced the kind.
const char* record_version_of(Kind kind) {
  if (kind == REPLICATION_FAILED) return "2.2";
  return kind <= DELETION_MARKER ? "2.1" : "2.3";
}

/// Most of a record is constant, so a pattern is much cheaper than a tree of JSON values.
std::string record_of(const Event& event, const std::string& region, const std::string& host) {
  const auto text = [](std::string_view raw) { return json::serialize(json::string_view(raw)); };
  const auto by_service =
      event.cause().operation() == v1::Cause::LIFECYCLE || event.has_replication();
  constexpr std::string_view service = "s3.amazonaws.com";
  return fmt::format(
      R"({{"Records":[{{"eventVersion":"{}","eventSource":"aws:s3","awsRegion":{},)"
      R"("eventTime":"{}","eventName":"{}","userIdentity":{{"principalId":{}}},)"
      R"("requestParameters":{{"sourceIPAddress":{}}},)"
      R"("responseElements":{{"x-amz-request-id":{},"x-amz-id-2":{}}},)"
      R"("s3":{{"s3SchemaVersion":"1.0","configurationId":{},)"
      R"("bucket":{{"name":{},"ownerIdentity":{{"principalId":{}}},"arn":{}}},"object":{}}}{}}}],)"
      R"("EventName":"s3:{}","Key":{}}})",
      record_version_of(event.kind()), text(region), plain_text::iso_time(event.time_ms()),
      name_of(event.kind()), text(by_service ? service : event.cause().principal()),
      text(by_service ? service : event.cause().address()), text(event.request()), text(host),
      text(event.rule()), text(event.bucket()), text(event.owner()),
      text("arn:aws:s3:::" + event.bucket()), json::serialize(object_of(event)),
      replication_data_of(event), name_of(event.kind()),
      text(as_utf8(event.bucket() + '/' + event.key())));
}

json::object notice_of(const Event& event) {
  return {{"Service", "Amazon S3"},
          {"Event", "dunlin:EventsDropped"},
          {"Bucket", event.bucket()},
          {"Count", event.dropped()},
          {"From", plain_text::iso_time(event.time_ms())},
          {"Time", plain_text::iso_time(event.last_ms())}};
}

json::object update_of(const std::string& type, const v1::CacheUpdate& update,
                       const bucket_names& names) {
  json::object made{{"tick", update.tick()}};
  const auto id_bytes = type == cached::object ? bucket_id_bytes : 0;
  const auto bucket = names.find(update.key().substr(0, id_bytes));
  if (update.whole() ||
      (id_bytes > 0 && (bucket == names.end() || update.key().ends_with(cached::all_below)))) {
    made["whole"] = true;
    return made;
  }
  if (id_bytes > 0) made["bucket"] = bucket->second;
  made["key"] = encoded_key(update.key().substr(id_bytes));
  if (update.removed()) made["removed"] = true;
  return made;
}

}  // namespace

outlets::message message_of(const Event& event, const std::string& region,
                            const std::string& host) {
  return {.id = crypto::hex(event.bucket_id() + position_of(event)),
          .body = event.dropped() > 0 ? json::serialize(notice_of(event))
                                      : record_of(event, region, host),
          .key = event.bucket() + '/' + event.key()};
}

outlets::message test_message(const std::string& bucket, const std::string& request,
                              const std::string& host, std::int64_t now_ms) {
  const auto body = json::serialize(json::object{{"Service", "Amazon S3"},
                                                 {"Event", "s3:TestEvent"},
                                                 {"Time", plain_text::iso_time(now_ms)},
                                                 {"Bucket", bucket},
                                                 {"RequestId", request},
                                                 {"HostId", host}});
  return {.id = crypto::hex(crypto::sha256::of(body)), .body = body, .is_test = true};
}

std::string updates_record(const v1::TypeUpdates& changes, const bucket_names& names) {
  json::array covered, updates;
  for (const auto& run : changes.covered())
    covered.push_back(json::array{run.first(), run.last()});
  for (const auto& one : changes.updates())
    updates.push_back(update_of(changes.type(), one, names));
  return json::serialize(json::object{{"type", changes.type()},
                                      {"partition", changes.partition()},
                                      {"covered", std::move(covered)},
                                      {"updates", std::move(updates)}});
}

std::optional<std::string> news_record(const v1::QueueNews& news, const std::string& type,
                                       const std::set<std::uint32_t>& partitions,
                                       std::int64_t sent_ms) {
  json::array all;
  std::size_t covered = 0;
  std::uint32_t age_ms = 0;
  for (const auto& one : news.partitions()) {
    if (!partitions.contains(one.partition())) continue;
    ++covered;
    age_ms = std::max(age_ms, one.age_ms());
    if (cached::lives_in(type, one.partition()))
      all.push_back(json::object{
          {"partition", one.partition()}, {"tick", one.tick()}, {"last", last_ordinal(one, type)}});
  }
  if (covered < partitions.size()) return std::nullopt;
  return json::serialize(
      json::object{{"type", type}, {"as_of_ms", sent_ms - age_ms}, {"partitions", std::move(all)}});
}

std::uint64_t last_ordinal(const v1::PartitionNews& news, std::string_view type) {
  for (const auto& one : news.last())
    if (one.type() == type) return one.ordinal();
  return 0;
}

}  // namespace dunlin::events
