/// SNAPSHOT KEYS: the keys `.snapshot/NAME/PATH` of a file bucket, and who may read them
/// (docs/snapshots.md).
#pragma once

#include "actors/s3_gateway/access.hpp"

namespace dunlin::s3 {

struct snapshot_key {
  std::string name;  ///< may be only its beginning if no slash follows
  std::string path;
};

/// Returns nothing for a key or a prefix of the live tree.
std::optional<snapshot_key> snapshot_key_of(const context& c, std::string_view key);
/// Returns `.snapshot/NAME/` for a folder in a snapshot, and otherwise an empty text.
std::string snapshot_top_of(const context& c, std::string_view folder);

/// Returns whether context::bucket must be confirmed before these are judged. Otherwise a key could
/// be judged as a live one, and be served from the bucket's first snapshot.
bool may_lack_snapshots(const context& c, const std::vector<permission>& wanted);

/// Returns nothing unless the permission is about a snapshot. A caller must be allowed to read the
/// live path and its earlier versions, and the snapshot's own key must not be denied. ACLs grant
/// nothing, because nobody can take back what the ACL in a snapshot says.
std::optional<bool> judge_snapshot(const context& c, const policy::grounds& on,
                                   const permission& wanted);
/// Returns the words that explain a refusal of judge_snapshot(), or nothing.
std::string snapshot_refusal(const context& c, const permission& wanted);

}  // namespace dunlin::s3
