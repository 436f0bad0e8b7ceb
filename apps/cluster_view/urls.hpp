/// Where clients find the nodes.
#pragma once

#include "runtime/topology/topology.hpp"

namespace dunlin::commands {

/// "http://127.0.0.1:7110": where a client on this machine finds a node's S3; empty without the
/// role.
std::string s3_url(const topology::cluster& in, const topology::node& of);

/// Likewise, where a balancer's clients find it.
std::string balancer_url(const topology::cluster& in, const topology::node& of);

/// Of the first balancer, or else of the first node that speaks S3.
std::string first_s3_url(const topology::cluster& of);

std::string console_url(const topology::cluster& in, const topology::node& of);

}  // namespace dunlin::commands
