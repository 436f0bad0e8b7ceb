/// QUOTAS: what a bucket holds is counted where its rows change, if it has a quota
/// (docs/decisions/0023). Internal to the machine.
#pragma once

#include "actors/partition/machine/catalog.hpp"
#include "actors/partition/machine/versions.hpp"

namespace dunlin::machine {

/// The bytes of a multipart object are those of its part rows.
usage usage_of(const v1::ObjectRecord& record);
usage usage_of(const v1::PartRecord& record);

/// Called for each row of objects and parts that is added, changed or erased.
void recount(context& at, std::string_view bucket_id, table where, std::string_view row,
             usage before, usage after);

/// Whether the key may get a version that brings so many bytes. What takes no more than it frees
/// always may, also in a bucket that is over its quota.
bool version_fits(const context& at, object_name name, std::uint64_t bytes);
bool part_fits(const context& at, std::string_view bucket_id, usage replaced, usage part);

}  // namespace dunlin::machine
