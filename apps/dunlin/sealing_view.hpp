/// Renders the report of `dunlin sealing status`. Pure.
#pragma once

#include "messages/sealing/sealing.pb.h"

namespace dunlin::commands {

std::string sealing_text(const sealing::SealingReport& report);

}  // namespace dunlin::commands
