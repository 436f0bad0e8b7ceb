/// REMOVAL: keys and versions of context::bucket, in as many commands as that takes.
#pragma once

#include "actors/s3_gateway/context.hpp"

#include <optional>
#include <vector>

namespace dunlin::s3 {

using removal_wish = v1::RemoveVersions::One;

/// What became of each. None: the bucket is sealed, so nothing is in it, but its name may mean
/// another by now (O4). Throws as execute().
task<std::optional<std::vector<v1::Removal>>> remove_all(context& c,
                                                         const std::vector<removal_wish>& wishes);

/// What becomes of it in a bucket that is empty.
v1::Removal removal_of_nothing(const removal_wish& wish);

}  // namespace dunlin::s3
