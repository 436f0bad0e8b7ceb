/// The S3 operations on a bucket's notifications (docs/events.md).
#pragma once

#include "actors/s3_gateway/context.hpp"

namespace dunlin::s3 {

inline constexpr std::string_view skip_validation = "x-amz-skip-destination-validation";

task<void> get_notifications(context& c);
task<void> put_notifications(context& c);

/// Lets the request's further commands say who has sent it.
void note_cause(context& c);

}  // namespace dunlin::s3
