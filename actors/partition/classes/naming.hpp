/// Tells an orphan sweeper for many items at once whether rows name all their pages.
#pragma once

#include "actors/partition/machine/context.hpp"
#include "messages/classes/protocol.hpp"

namespace dunlin::classes {

/// Answers for the first item, and for as many more as a bounded number of rows allows.
void confirm_names(const machine::context& at, const HoldingList& asked, PageReply& reply);

}  // namespace dunlin::classes
