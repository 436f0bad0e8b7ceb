/// Lists one page of a bucket's versions, parts and file segments, in this partition.
#pragma once

#include "actors/partition/machine/context.hpp"
#include "messages/classes/protocol.hpp"

namespace dunlin::classes {

void list_holdings(const machine::context& at, const std::string& bucket_id, const WalkCursor& from,
                   PageReply& reply);

}  // namespace dunlin::classes
