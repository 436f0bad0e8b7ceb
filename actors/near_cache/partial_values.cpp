#include "actors/near_cache/partial_values.hpp"

#include "messages/bucket_settings.hpp"
#include "messages/cache_types.hpp"
#include "messages/files/protocol.hpp"

namespace dunlin {
namespace {

cached_value with_tags(v1::CachedRecord record, std::uint64_t tick,
                       const v1::ChangeObject::Tags& tags) {
  auto& object = *record.mutable_object();
  if (object.place() == 0) object.set_place(object.tick());
  object.set_tick(tick);
  *object.mutable_tags() = tags.all();
  return to_value(std::make_shared<const v1::CachedRecord>(std::move(record)));
}

cached_value with_settings(v1::CachedRecord record, std::uint64_t tick,
                           const v1::ChangeBucket& settings) {
  record.mutable_bucket()->set_tick(tick);
  replace_settings(*record.mutable_bucket(), settings);
  return to_value(std::make_shared<const v1::CachedRecord>(std::move(record)));
}

/// The tick of a file's entry is that of its read, so the change attribute names its version.
std::optional<cached_value> with_attributes(const cached_value& held, std::uint64_t base,
                                            const std::string& part) {
  const auto reply = std::make_shared<files::Reply>();
  reply->CopyFrom(held.as<google::protobuf::Message>());
  files::Inode attributes;
  if (reply->inode().change() != base || !attributes.ParseFromString(part)) return std::nullopt;
  files::copy_attributes(attributes, *reply->mutable_inode());
  return cached_value{std::shared_ptr<const google::protobuf::Message>(reply),
                      reply->SpaceUsedLong()};
}

}  // namespace

change_content content_of_part(std::string_view type, std::uint64_t tick, std::uint64_t base_tick,
                               const v1::CachedPart& part) {
  if (type == cached::object && part.has_tags())
    return partial_value{base_tick, [tick, &part](const cached_value& held) {
                           return with_tags(*to_record(held), tick, part.tags());
                         }};
  if (type == cached::bucket && part.has_settings())
    return partial_value{base_tick, [tick, &part](const cached_value& held) {
                           return with_settings(*to_record(held), tick, part.settings());
                         }};
  if (type == cached::file && part.has_attributes())
    return partial_value{std::nullopt, [base_tick, &part](const cached_value& held) {
                           return with_attributes(held, base_tick, part.attributes());
                         }};
  return changed{};
}

}  // namespace dunlin
