/// REGIONS as a request meets them (docs/decisions/0029): what is somebody else's is thrown as
/// `elsewhere`, from any depth, and pass_on() redirects or forwards it.
#pragma once

#include "actors/s3_gateway/context.hpp"

namespace dunlin::s3 {

/// Fills context::regions.
task<void> find_regions(context& c);
/// For which a request may be signed.
signed_regions regions_taken(const context& c);

/// The cluster's users and names are copies.
bool has_a_home(const context& c);
/// Once a request: brings the copy up to date. False: the home does not answer.
task<bool> ask_home(context& c);
/// Throws 503 unless it does.
task<void> expect_home(context& c);
/// Throws 503 if the copy is older than options::offline_max.
void expect_fresh_users(const context& c);
/// False: the name is another bucket's. Throws 503, and then the envoy ends it later.
task<bool> tell_home(context& c, envoy_wish::kind what, const v1::BucketRecord& bucket);

/// Where a bucket is, whatever the cluster's region was called when it was made.
const std::string& region_of(const context& c, const v1::BucketRecord& bucket);

failure elsewhere(std::string region);
bool is_elsewhere(const failure& what);

task<std::optional<v1::Region>> find_joined(context& c, std::string name);
failure not_joined(const std::string& region);
/// Prepares the request for another region. All that is signed stays as it is.
http::relay_order order_for(context& c, const v1::Region& region);

/// What is left of `met` to be answered; none: another region has answered.
task<std::optional<failure>> pass_on(context& c, std::optional<failure> met);

}  // namespace dunlin::s3
