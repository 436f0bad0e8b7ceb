/// MOVES VIEW: what a steward reports, for people. Pure.
#pragma once

#include "messages/dunlin/v1/layout.pb.h"

#include <string>

namespace dunlin::commands {

/// Sets, partitions or buckets are on their way, or a node still waits to be let go.
bool is_moving(const v1::LayoutReport& report);

/// One line: what is still to move, and how long that takes.
std::string progress_line(const v1::LayoutReport& report);

/// The changes of the order, a table of nodes, missing copies, and what is in the way.
std::string moves_text(const v1::LayoutReport& report);

}  // namespace dunlin::commands
