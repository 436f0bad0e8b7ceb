/// Compares a page of rows that a giver's leader hands over with the pages of all its replicas
/// (docs/decisions/0059). Pure.
#pragma once

#include "messages/dunlin/v1/partition.pb.h"

#include <optional>
#include <set>
#include <string>

namespace dunlin::steward {

/// Returns the rows that a majority may hold and that `page` lacks, or has with another value. A
/// replica that gives no page may hold whatever another one holds. A write that is under way looks
/// the same, so only a row that stays in the result is a fault. None: no majority has given a page.
std::optional<std::set<std::string>> rows_left_out(const v1::RangePage& page,
                                                   const v1::QueryReply& all);

}  // namespace dunlin::steward
