/// SCRATCH: where the key-value clients of scenarios keep their keys: under bucket ids that no
/// bucket has, since those are random. S3 never sees them. No CAF, no Protobuf.
#pragma once

#include "messages/bucket_hash.hpp"

#include <string>
#include <string_view>

namespace dunlin::scratch {

inline constexpr std::string_view id_prefix = "dunlin.shell.kv";

/// One of 256, so that keys spread over partitions.
inline std::string bucket_of(std::string_view key) {
  std::string id(id_prefix.size() + 1, static_cast<char>(bucket_hash(key) & 0xff));
  id_prefix.copy(id.data(), id_prefix.size());
  return id;
}

inline bool is_bucket(std::string_view id) {
  return id.size() == id_prefix.size() + 1 && id.starts_with(id_prefix);
}

}  // namespace dunlin::scratch
