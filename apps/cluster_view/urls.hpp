/// These functions return the URLs at which clients reach the nodes.
#pragma once

#include "runtime/topology/topology.hpp"

namespace dunlin::commands {

/// Returns a URL such as "http://127.0.0.1:7110", or an empty text if the node has no S3 address.
std::string s3_url(const topology::cluster& in, const topology::node& of);

/// Returns the same for the node's balancer.
std::string balancer_url(const topology::cluster& in, const topology::node& of);

/// Returns the URL of the first balancer, or else of the first node that serves S3.
std::string first_s3_url(const topology::cluster& of);

std::string console_url(const topology::cluster& in, const topology::node& of);

}  // namespace dunlin::commands
