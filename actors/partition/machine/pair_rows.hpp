/// PAIR ROWS: what the root partition records about standbys, replication rules and their stores.
#pragma once

#include "actors/partition/machine/context.hpp"
#include "messages/replication/rules.hpp"

namespace dunlin::machine {

inline constexpr table pair_table{37};
/// A bucket's id follows, or a store's name.
inline constexpr char pair_mark = 'p', rules_mark = 'r', store_mark = 's', settings_mark = 't';
inline constexpr char abandoned_mark = 'a';

std::optional<replication::Pair> find_pair(const context& at, const std::string& bucket_id);
bool has_pairs(const context& at);
void store_pair(context& at, replication::Pair& pair);

/// Replaces the bucket's row by one that names the region and term of `now`. A bucket of this
/// cluster becomes stranded.
void yield_bucket(context& at, v1::BucketRecord held, const v1::BucketRecord& now);

/// Keeps the list of the buckets that may have replication rules.
void list_rules_of(context& at, const v1::BucketRecord& bucket, bool exists);

}  // namespace dunlin::machine
