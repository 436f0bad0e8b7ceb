/// REWIND PLAN: decides from a key's versions what puts it back as it was at some time. Pure.
#pragma once

#include "messages/dunlin/v1/settings.pb.h"
#include "messages/walks/protocol.hpp"

#include <vector>

namespace dunlin::walks {

/// It points into the listing.
struct rewind_step {
  const v1::ListedObject* newest = nullptr;
  const v1::ListedObject* former = nullptr;  ///< comes back; null: the key gets a delete marker
  bool is_unknown = false;                   ///< the versions do not show what the key had then
};

/// Returns a step for each key that differs. The listing has fingerprints, and ends with a key.
std::vector<rewind_step> rewind_steps(const v1::QueryReply& listed, const Rewind& rewind);

/// Returns whether a rule may remove versions in the folder that are noncurrent for so many days.
bool expires_versions(const v1::LifecycleRules& rules, std::string_view prefix, std::int64_t days);

}  // namespace dunlin::walks
