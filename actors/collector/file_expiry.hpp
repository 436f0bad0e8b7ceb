/// FILE EXPIRY: removes the files of a walk that their bucket's lifecycle rules end
/// (docs/decisions/0088). The calls throw `jobs::failure`.
#pragma once

#include "actors/collector/collector_jobs.hpp"
#include "messages/dunlin/v1/settings.pb.h"
#include "runtime/client/actor_client.hpp"

namespace dunlin::collector {

class file_expiry {
public:
  using file_list = std::vector<v1::ListedObject>;

  file_expiry(jobs::context& work, const collector_options& options,
              const v1::BucketRecord& bucket);

  /// Returns the part of the tree that the bucket's rules are about, if there is one.
  std::optional<std::string> common_prefix() const;
  cluster_io::actor_client new_client() const;

  bool met_clock_jump() const { return met_clock_jump_; }
  /// Returns whether a partition has asked to try a file again later.
  bool is_postponed() const { return is_postponed_; }

  /// Drops the files that are not due by this node's clock.
  void keep_due(file_list& listed, const v1::LifecycleRules& rules) const;
  /// Drops the files that no majority lists in the same way. Returns whether there were none.
  task<bool> keep_confirmed(file_list& listed);
  /// Removes some files from the front of the list, which becomes shorter. The partition spares a
  /// file that has changed, or is not due by its own time. Returns how many are gone.
  task<std::uint64_t> remove_some(file_list& listed, const v1::LifecycleRules& rules);

private:
  const v1::LifecycleRule* rule_ending(const v1::ListedObject& file,
                                       const v1::LifecycleRules& rules) const;
  /// Clears the key of a file that is not confirmed.
  task<void> confirm(v1::ListedObject& file);

  jobs::context& work_;
  const collector_options& options_;
  const v1::BucketRecord& bucket_;
  std::shared_ptr<cluster_io::setup> setup_;
  bool met_clock_jump_ = false, is_postponed_ = false;
};

}  // namespace dunlin::collector
