/// KEY PLAN: compares the versions of one key in both stores, and says what to do. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace dunlin::importing {

/// A version or a delete marker, as a listing shows it.
struct version {
  std::string id;  ///< the source's; empty: a client has written it in the cluster
  std::string etag{};
  std::uint64_t size = 0;
  std::int64_t modified_ms = 0;
  bool is_marker = false;
  /// These three are known only in the cluster. `own_id` is 0 for the null version.
  std::uint64_t own_id = 0, place = 0, tick = 0;

  bool is_null() const { return id == "null"; }
};

struct key_versions {
  std::string key;
  std::vector<version> all{};  ///< the newest first
};

struct key_plan {
  struct copy {
    version wanted;
    std::uint64_t place = 0;
    std::optional<version> replaced{};  ///< has the same id, and the source has changed it
  };
  struct pair {
    version in_source, in_cluster;
  };
  std::vector<copy> copies;              ///< the oldest first
  std::vector<pair> alike;               ///< as far as listings show
  std::vector<version> deleted{};        ///< were imported, and the source no longer lists them
  std::vector<std::string> conflicts{};  ///< differences that an import must not or cannot remove

  bool is_empty() const { return copies.empty() && deleted.empty() && conflicts.empty(); }
};

/// Versions that clients have written in the cluster are never replaced, and stay above all copies.
key_plan plan_key(const std::vector<version>& in_source, const std::vector<version>& in_cluster);

}  // namespace dunlin::importing
