/// What operators ask about scrubs and lost objects.
#pragma once

#include "actors/scrub/scrub_calls.hpp"

namespace dunlin::damage {

/// A failure becomes the report's refusal.
task<DamageReport> carry_out(scrub_calls& at, DamageOrder order);

}  // namespace dunlin::damage
