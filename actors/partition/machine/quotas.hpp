/// QUOTAS: what a bucket holds is counted where its rows change, if it has a quota
/// (docs/decisions/0023, 0075). Internal to the machine.
#pragma once

#include "actors/partition/machine/catalog.hpp"
#include "actors/partition/machine/versions.hpp"

namespace dunlin::machine {

/// The bytes of a multipart object are those of its part rows.
usage usage_of(const v1::ObjectRecord& record);
usage usage_of(const v1::PartRecord& record);

/// Whether the partition holds rows of the bucket that a split or merge is moving in or out.
bool has_moving_rows(const context& at, std::string_view bucket_id);
/// Whether the partition's sums are those of its own part of the bucket.
bool has_exact_sums(const context& at, std::string_view bucket_id);
/// Returns the rules. If the whole bucket lies here, the usage in their quota comes from the sums.
/// Otherwise it is an estimate for the whole bucket, which recount() and the size manager update.
v1::BucketRules counted_rules(const context& at, std::string_view bucket_id);

/// Called for each row of objects and parts that is added, changed or erased.
void recount(context& at, std::string_view bucket_id, table where, std::string_view row,
             usage before, usage after);

/// Whether the key may get a version that brings so many bytes. What takes no more than it frees
/// always may, also in a bucket that is over its quota.
bool version_fits(const context& at, object_name name, std::uint64_t bytes);
bool part_fits(const context& at, std::string_view bucket_id, usage replaced, usage part);

}  // namespace dunlin::machine
