/// REWIND PLAN: decides from a listing what puts each key back as it was. Pure.
#pragma once

#include "messages/dunlin/v1/settings.pb.h"
#include "messages/walks/protocol.hpp"

#include <vector>

namespace dunlin::walks {

/// It points into the listing.
struct rewind_step {
  const v1::ListedObject* newest = nullptr;
  const v1::ListedObject* former = nullptr;  ///< comes back; null: the key is deleted
  bool is_unknown = false;                   ///< the listing does not show what the key had then
};

/// Returns a step for each key that differs. The listing has fingerprints, and ends with a key.
std::vector<rewind_step> rewind_steps(const v1::QueryReply& listed, const Rewind& rewind);

/// The steps of one stage may run side by side. Files go before their directories, and come after.
std::vector<std::vector<rewind_step>> in_stages(const std::vector<rewind_step>& steps,
                                                const Rewind& rewind);

/// Merges two pages that begin at the same key into pairs, as far as both reach.
v1::QueryReply paired(const v1::QueryReply& now, const v1::QueryReply& then);

/// Returns whether a rule may remove versions in the folder that are noncurrent for so many days.
bool expires_versions(const v1::LifecycleRules& rules, std::string_view prefix, std::int64_t days);

}  // namespace dunlin::walks
