/// BUCKET SETTINGS: reads them from the source through S3, and gives them to the cluster's bucket.
#pragma once

#include "apps/importing/destination.hpp"
#include "apps/importing/policy_review.hpp"
#include "apps/importing/source.hpp"

namespace dunlin::importing {

struct bucket_setting {
  std::string name;      ///< the subresource in S3, or "quota"
  std::string document;  ///< empty: the source does not have the setting
  /// It would delete objects, send events or refuse writes, so it waits for the last pass.
  bool is_late = false;
};

/// Returns the names that --without accepts.
std::vector<std::string> optional_settings();

struct settings_wish {
  std::set<std::string> without;
  policy::policy_origin policies;
  std::string region;
  std::optional<std::uint64_t> quota{};  ///< absent: it is unknown; 0: there is none
  bool is_plan = false;
  /// Whether the cluster has a target of this name that the bucket may use.
  std::function<bool(const std::string& target)> may_notify{};
  /// Whether the cluster has or will get this bucket.
  std::function<bool(const std::string& bucket)> will_have{};
};

/// Reports what cannot be carried over. Throws `obstacle` if the source refuses a request.
std::vector<bucket_setting> read_settings(source_bucket& from, const settings_wish& wish,
                                          policy_review& review, report& to);

/// Applies the settings that the source has changed since the last run, and records that in the
/// bucket. Throws `obstacle` if the objects must not be copied without one that is refused.
void apply_settings(const std::vector<bucket_setting>& all, bool late, const std::string& bucket,
                    destination& cluster, account& in, report& to);

/// Returns the names of those that the source has changed since they were applied.
std::vector<std::string> unapplied_settings(const std::vector<bucket_setting>& all,
                                            const v1::BucketRecord& bucket);

/// Records the source, or that the import has ended, in the bucket.
void mark_bucket(destination& cluster, const v1::BucketRecord& bucket, const std::string& source,
                 bool is_finished);

}  // namespace dunlin::importing
