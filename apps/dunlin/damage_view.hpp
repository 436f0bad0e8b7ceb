/// How `dunlin damage` and `dunlin scrub` show their reports.
#pragma once

#include "messages/damage/damage.pb.h"

#include <string>

namespace dunlin::commands {

/// Returns "1 object or file is" or "N objects or files are".
std::string objects_are(std::uint64_t count);

/// These two order the losses by bucket and name.
std::string losses_text(damage::DamageReport report);
std::string losses_json(damage::DamageReport report);

/// Returns one line without its end.
std::string scrub_text(const damage::Scrub& scrub);

}  // namespace dunlin::commands
