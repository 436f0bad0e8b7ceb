#include "messages/events/rules.hpp"

#include "messages/bucket_hash.hpp"

#include <array>

namespace dunlin::events {

static constexpr std::array<std::string_view, Kind_ARRAYSIZE> kind_names{
    "",
    "ObjectCreated:Put",
    "ObjectCreated:Post",
    "ObjectCreated:Copy",
    "ObjectCreated:CompleteMultipartUpload",
    "ObjectRemoved:Delete",
    "ObjectRemoved:DeleteMarkerCreated",
    "LifecycleExpiration:Delete",
    "LifecycleExpiration:DeleteMarkerCreated",
    "ObjectTagging:Put",
    "ObjectTagging:Delete",
    "ObjectAcl:Put",
    "LifecycleTransition",
    "Replication:OperationFailedReplication"};

std::string_view name_of(Kind kind) { return kind_names.at(Kind_IsValid(kind) ? kind : NO_KIND); }

std::uint32_t kinds_named(std::string_view name) {
  if (!name.starts_with("s3:")) return 0;
  name.remove_prefix(3);
  const auto is_family = name.ends_with(":*");
  if (is_family) name.remove_suffix(1);
  std::uint32_t bits = 0;
  for (std::size_t kind = PUT; kind < kind_names.size(); ++kind)
    if (is_family ? kind_names.at(kind).starts_with(name) : kind_names.at(kind) == name)
      bits |= 1U << kind;
  return bits;
}

const Rule* find_rule(const Rules& rules, Kind kind, std::string_view key) {
  for (const auto& one : rules.all())
    if (wants(one, kind) && key.starts_with(one.key_prefix()) && key.ends_with(one.key_suffix()))
      return &one;
  return nullptr;
}

bool overlap(const Rule& a, const Rule& b) {
  return (a.kinds() & b.kinds()) != 0 &&
         (a.key_prefix().starts_with(b.key_prefix()) ||
          b.key_prefix().starts_with(a.key_prefix())) &&
         (a.key_suffix().ends_with(b.key_suffix()) || b.key_suffix().ends_with(a.key_suffix()));
}

std::uint64_t hash_of_key(const Event& event) {
  return bucket_hash(event.bucket_id() + event.key());
}

std::string position_of(const Event& event) {
  std::string bytes;
  for (const auto number : {event.tick(), hash_of_key(event)})
    for (int shift = 56; shift >= 0; shift -= 8)
      bytes += static_cast<char>(number >> shift);
  return bytes;
}

}  // namespace dunlin::events
