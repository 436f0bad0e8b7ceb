/// COPIES: what a PutObject does with the source that it names. Internal to the machine.
#pragma once

#include "actors/partition/machine/notifier.hpp"
#include "actors/partition/machine/versions.hpp"

namespace dunlin::machine {

class object_copy {
public:
  /// Changes nothing. Without a source, all methods do nothing.
  object_copy(const context& at, const v1::PutObject& command, const v1::BucketRules& rules,
              const notifier& notes);

  std::optional<v1::CommandReply> refusal(const context& at,
                                          const std::optional<current_object>& newest) const;
  /// Returns whether the source's removal frees as much of the quota as the copy takes.
  bool is_a_move() const { return removes_ && rules_.versioning() == v1::BucketRules::NEVER; }

  /// Call it before the version is added, which may replace the source.
  void borrow_pages(context& at, v1::ObjectRecord& record);
  void remove_source(context& at, v1::CommandReply& done) const;

private:
  bool fits_its_parts(const context& at) const;

  const v1::PutObject& command_;
  const v1::CopySource& source_;
  const v1::BucketRules& rules_;
  const notifier& notes_;
  std::vector<v1::PartRecord> parts_;
  bool removes_;
};

}  // namespace dunlin::machine
