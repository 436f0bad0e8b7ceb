/// CACHED TYPE: how near caches ask for the items of one type, and read what leaders answer. The
/// types and their keys: messages/cache_types.hpp.
#pragma once

#include "actors/near_cache/near_cache_core.hpp"
#include "messages/cached_record.hpp"
#include "messages/dunlin/v1/partition.pb.h"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace dunlin {

struct cached_type {
  std::string_view name;
  /// The linearizable read that tells what the item is; `known`: of near_cache_core::ask.
  v1::RoutedQuery (*ask)(const std::string& key, std::uint64_t known);
  near_cache_core::answer (*read)(const v1::QueryReply& reply);
  /// A record of another type is none of this one's. Null: the values are a module's replies.
  bool (*holds)(const v1::CachedRecord& record);
};

/// Null: near caches do not know the type.
const cached_type* find_cached_type(std::string_view name);

/// Returns the linearizable read of an object or a file that was served under a lease.
v1::RoutedQuery query_for(const leased_item& served);
/// Returns whether the reply to that query has the served value, or nothing if it has none.
std::optional<bool> is_unchanged(const leased_item& served, const v1::QueryReply& reply);

cached_value to_value(cached_record record);
cached_record to_record(const cached_value& value);

}  // namespace dunlin
