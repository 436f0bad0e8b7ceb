#include "actors/near_cache/cached_type.hpp"

#include "messages/cache_types.hpp"
#include "messages/files/protocol.hpp"
#include "messages/small_body.hpp"

#include <algorithm>
#include <array>

namespace dunlin {

namespace {

using core = near_cache_core;

v1::RoutedQuery to_root() {
  v1::RoutedQuery query;
  query.mutable_route()->set_partition(0);
  return query;
}

core::answer found(const v1::QueryReply& reply, std::uint64_t tick, v1::CachedRecord record) {
  auto shared = std::make_shared<const v1::CachedRecord>(std::move(record));
  return core::found{reply.partition(), reply.tick(), tick, to_value(std::move(shared))};
}

core::answer absent(const v1::QueryReply& reply) {
  return core::absent{reply.partition(), reply.tick()};
}

// ---- bucket, by name ----

v1::RoutedQuery ask_bucket(const std::string& key, std::uint64_t) {
  auto query = to_root();
  query.mutable_query()->mutable_get_bucket()->set_name(key);
  return query;
}

core::answer read_bucket(const v1::QueryReply& reply) {
  if (reply.status() == v1::CommandReply::NO_SUCH_BUCKET) return absent(reply);
  if (reply.status() != v1::CommandReply::OK || reply.buckets().empty()) return ec::bad_message;
  v1::CachedRecord record;
  *record.mutable_bucket() = reply.buckets(0);
  return found(reply, reply.buckets(0).tick(), std::move(record));
}

// ---- user, by access key ----

v1::RoutedQuery ask_user(const std::string& key, std::uint64_t) {
  auto query = to_root();
  query.mutable_query()->mutable_get_access_key()->set_access_key(key);
  return query;
}

core::answer read_user(const v1::QueryReply& reply) {
  if (reply.status() == v1::CommandReply::NO_SUCH_KEY) return absent(reply);
  if (reply.status() != v1::CommandReply::OK || !reply.has_access_key()) return ec::bad_message;
  v1::CachedRecord record;
  auto& user = *record.mutable_user();
  if (reply.has_user()) *user.mutable_user() = reply.user();
  *user.mutable_key() = reply.access_key();
  // An item is the key and its user (messages/cache_types.hpp).
  return found(reply, std::max(user.user().tick(), user.key().tick()), std::move(record));
}

// ---- policy, by its name or "user/name" ----

v1::RoutedQuery ask_policy(const std::string& key, std::uint64_t) {
  auto query = to_root();
  auto& wish = *query.mutable_query()->mutable_get_policy();
  const auto slash = key.find('/');  // npos + 1: the whole key is the name
  if (slash != std::string::npos) wish.set_user(key.substr(0, slash));
  wish.set_name(key.substr(slash + 1));
  return query;
}

core::answer read_policy(const v1::QueryReply& reply) {
  if (reply.status() == v1::CommandReply::NO_SUCH_KEY) return absent(reply);
  if (reply.status() != v1::CommandReply::OK || reply.policies().empty()) return ec::bad_message;
  v1::CachedRecord record;
  *record.mutable_policy() = reply.policies(0);
  return found(reply, reply.policies(0).tick(), std::move(record));
}

// ---- object, by bucket id and key ----

constexpr std::size_t bucket_id_bytes = 16;

v1::RoutedQuery ask_object(const std::string& key, std::uint64_t known) {
  v1::RoutedQuery query;
  auto bucket_id = key.substr(0, bucket_id_bytes);
  auto& wish = *query.mutable_query()->mutable_get_object();
  wish.set_key(key.substr(bucket_id.size()));
  wish.set_known_tick(known);
  wish.set_bucket_id(bucket_id);
  query.mutable_route()->set_bucket_id(std::move(bucket_id));
  return query;
}

core::answer read_object(const v1::QueryReply& reply) {
  switch (reply.status()) {
    case v1::CommandReply::NO_SUCH_KEY: return absent(reply);
    // Nothing is there, but the bucket's name may mean another one by now: that is not "no such
    // key".
    case v1::CommandReply::SEALED: return ec::not_found;
    case v1::CommandReply::FENCED:  // the bucket holds files now, or has moved
    case v1::CommandReply::WRONG_PARTITION: return ec::unavailable;
    case v1::CommandReply::OK: break;
    default: return ec::bad_message;
  }
  if (reply.unchanged()) return core::unchanged{reply.partition(), reply.tick()};
  if (!reply.has_object()) return ec::bad_message;
  v1::CachedRecord record;
  *record.mutable_object() = reply.object();
  return found(reply, reply.object().tick(), std::move(record));
}

// ---- file, by bucket id and query ----

v1::RoutedQuery ask_file(const std::string& key, std::uint64_t known) {
  const auto bucket_id = key.substr(0, bucket_id_bytes);
  files::Query wish;
  wish.ParseFromString(key.substr(bucket_id.size()));
  wish.set_known_tick(known);
  const auto shard = wish.has_asked_shard() ? wish.asked_shard() : files::shard_of(wish.inode());
  wish.clear_asked_shard();
  v1::RoutedQuery query;
  *query.mutable_query() = files::protocol.query(bucket_id, files::shard_key(shard), wish);
  query.mutable_route()->set_bucket_id(bucket_id);
  return query;
}

/// A missing name, and the rows with which another partition goes on, follow from rows alone. A
/// query that a leader revalidates has neither reply, so `unchanged` never renews an error.
bool is_kept(const files::Reply& said) {
  return said.error() == files::OK || said.error() == files::ERR_NOENT ||
         (said.error() == files::ERR_ELSEWHERE && !said.members().empty());
}

/// An absent item stands for any other error, which the reader must get from the partition.
core::answer read_file(const v1::QueryReply& reply) {
  const auto said = std::make_shared<files::Reply>();
  if (reply.status() != v1::CommandReply::OK || !said->ParseFromString(reply.payload()))
    return ec::unavailable;
  if (!is_kept(*said)) return absent(reply);
  if (said->unchanged()) return core::unchanged{reply.partition(), reply.tick()};
  const std::shared_ptr<const google::protobuf::Message> value = said;
  return core::found{reply.partition(), reply.tick(), reply.tick(), {value, said->SpaceUsedLong()}};
}

/// Leaves out the state of the partition, which changes without the rows.
std::string rows_in(const void* reply) {
  auto copy =
      static_cast<const files::Reply&>(*static_cast<const google::protobuf::Message*>(reply));
  copy.clear_piece();
  copy.clear_members();
  if (copy.has_map()) copy.mutable_map()->clear_tick();
  return copy.SerializeAsString();
}

// ---- cluster map: one item ----

v1::RoutedQuery ask_cluster_map(const std::string&, std::uint64_t) {
  auto query = to_root();
  query.mutable_query()->mutable_get_cluster_map();
  return query;
}

core::answer read_cluster_map(const v1::QueryReply& reply) {
  if (reply.status() == v1::CommandReply::NO_SUCH_KEY) return absent(reply);
  if (reply.status() != v1::CommandReply::OK || !reply.has_cluster_map()) return ec::bad_message;
  v1::CachedRecord record;
  *record.mutable_cluster_map() = reply.cluster_map();
  return found(reply, reply.cluster_map().tick(), std::move(record));
}

constexpr auto types = std::to_array<cached_type>({
    {cached::bucket, ask_bucket, read_bucket,
     [](const v1::CachedRecord& record) { return record.has_bucket(); }},
    {cached::user, ask_user, read_user,
     [](const v1::CachedRecord& record) { return record.has_user(); }},
    {cached::policy, ask_policy, read_policy,
     [](const v1::CachedRecord& record) { return record.has_policy(); }},
    {cached::object, ask_object, read_object,
     [](const v1::CachedRecord& record) {
       return record.has_object() && !lacks_its_body(record.object());
     }},
    {cached::file, ask_file, read_file, nullptr},
    {cached::cluster_map, ask_cluster_map, read_cluster_map,
     [](const v1::CachedRecord& record) { return record.has_cluster_map(); }},
});

}  // namespace

const cached_type* find_cached_type(std::string_view name) {
  const auto found = std::find_if(types.begin(), types.end(),
                                  [&](const cached_type& one) { return one.name == name; });
  return found == types.end() ? nullptr : &*found;
}

v1::RoutedQuery query_for(const leased_item& served) {
  const auto& answer = served.answer;
  const auto has_value = answer.record || answer.reply;
  return find_cached_type(served.type)->ask(served.key, has_value ? answer.tick : 0);
}

std::optional<bool> is_unchanged(const leased_item& served, const v1::QueryReply& reply) {
  const auto& answer = served.answer;
  const auto read = find_cached_type(served.type)->read(reply);
  if (std::holds_alternative<ec>(read)) return std::nullopt;
  if (std::holds_alternative<core::unchanged>(read)) return true;
  const auto* now = std::get_if<core::found>(&read);
  // The absent item of a file stands for an error, which may be that of a passing transaction.
  if (served.type == cached::file)
    return now != nullptr && answer.reply
               ? std::optional(rows_in(now->value.data.get()) == rows_in(answer.reply.get()))
               : std::nullopt;
  return now != nullptr ? answer.record && now->tick == answer.tick : !answer.record;
}

cached_value to_value(cached_record record) {
  const auto bytes = record->SpaceUsedLong();
  return {std::move(record), bytes};
}

cached_record to_record(const cached_value& value) {
  return std::static_pointer_cast<const v1::CachedRecord>(value.data);
}

}  // namespace dunlin
