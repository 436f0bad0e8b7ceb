/// BUCKET PASS: walks the listings of both stores side by side, and works on the keys that differ.
/// It keeps no state of its own, so a new pass resumes an interrupted one.
#pragma once

#include "apps/importing/report.hpp"
#include "apps/importing/transfer.hpp"

namespace dunlin::importing {

enum class pass_kind : std::uint8_t {
  plan,              ///< counts what a pass would copy
  copy,              ///< copies what is missing or has changed
  last,              ///< also carries deletions
  compare_listings,  ///< reports the differences that listings show
  compare_all,       ///< also those of details: tags, locks and metadata
  compare_details,   ///< only those, of the versions that both sides have
};

struct pass_options {
  pass_kind kind = pass_kind::copy;
  transfer_options copying{};
  bool has_locks = false;
  bool carries_details = false;  ///< for `copy` and `last`; it takes requests for each version
  std::function<void(const std::string&)> show_progress{};
};

/// A bucket without an id does not exist in the cluster; a pass that only reads accepts that.
pass_totals run_pass(source_bucket& from, destination& cluster, const v1::BucketRecord& bucket,
                     const pass_options& options, report& to);

/// Reports the current objects of the source that the cluster lacks. It uses another kind of
/// listing than a pass, so that the two cannot skip the same keys.
void compare_current_objects(source_bucket& from, destination& cluster,
                             const v1::BucketRecord& bucket, report& to);

}  // namespace dunlin::importing
