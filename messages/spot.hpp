/// SPOT: a place in the one order in which partitions divide all keys among them: by the hash of
/// the bucket's id, then by id and key. Free of Protobuf.
#pragma once

#include "messages/bucket_hash.hpp"

#include <compare>
#include <cstdint>
#include <string>
#include <string_view>

namespace dunlin {

struct spot {
  static constexpr std::size_t id_bytes = 16;

  std::uint64_t hash = 0;
  std::string item{};  ///< bucket id, then key; empty: before all of this hash

  /// Without a key: where the bucket begins.
  static spot of(std::string_view bucket_id, std::string_view key = {}) {
    return {bucket_hash(bucket_id), std::string{bucket_id}.append(key)};
  }
  static spot of_item(std::string_view item) {
    return {bucket_hash(item.substr(0, id_bytes)), std::string{item}};
  }

  std::string_view bucket_id() const { return std::string_view{item}.substr(0, id_bytes); }
  std::string_view key() const { return std::string_view{item}.substr(bucket_id().size()); }

  auto operator<=>(const spot&) const = default;
};

}  // namespace dunlin
