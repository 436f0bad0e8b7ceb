/// What `dunlin bucket` prints for people.
#pragma once

#include "messages/files/exports.pb.h"
#include "runtime/topology/topology.hpp"

namespace dunlin::commands {

void show_bucket_report(const topology::cluster& of, const files::BucketOrder& order,
                        const files::BucketReport& report);

}  // namespace dunlin::commands
