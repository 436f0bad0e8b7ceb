/// The operations on a bucket's website configuration.
#pragma once

#include "actors/s3_gateway/context.hpp"
#include "messages/bucket_settings.hpp"

namespace dunlin::s3 {

/// Returns the configuration of context::bucket. Throws NoSuchWebsiteConfiguration.
v1::Website website_of(const context& c);

task<void> get_website(context& c);
task<void> put_website(context& c);

}  // namespace dunlin::s3
