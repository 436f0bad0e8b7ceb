/// dunlin bucket delete, empty, du and inventory (docs/buckets.md).
#pragma once

#include "apps/dunlin/commands.hpp"

namespace dunlin::commands {

void add_bucket_contents(CLI::App& parent, action& chosen);

}  // namespace dunlin::commands
