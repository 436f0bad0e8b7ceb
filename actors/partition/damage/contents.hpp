/// Lists the bytes in pages that the versions and files of a bucket need.
#pragma once

#include "actors/partition/machine/module_rows.hpp"
#include "messages/damage/damage.pb.h"

namespace dunlin::damage {

/// Answers with one page of the walk. A target that does not exist has no content.
void list_contents(const machine::module_reader& rows, const ListQuery::Walk& walk,
                   ListReply& reply);

}  // namespace dunlin::damage
