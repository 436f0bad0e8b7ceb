#include "apps/cluster_view/urls.hpp"

#include "runtime/topology/values.hpp"

namespace dunlin::commands {

static std::string url(const topology::cluster& in, const std::optional<topology::endpoint>& at) {
  if (!at) return {};
  auto where = *at;
  if (topology::wildcard(where)) where.host = "127.0.0.1";
  return in.s3_scheme() + "://" + where.text();
}

std::string s3_url(const topology::cluster& in, const topology::node& of) { return url(in, of.s3); }

std::string balancer_url(const topology::cluster& in, const topology::node& of) {
  return url(in, of.balancer);
}

std::string first_s3_url(const topology::cluster& of) {
  for (const auto& node : of.nodes)
    if (node.balancer) return balancer_url(of, node);
  for (const auto& node : of.nodes)
    if (node.s3) return s3_url(of, node);
  return {};
}

std::string console_url(const topology::cluster& in, const topology::node& of) {
  return url(in, of.console);
}

}  // namespace dunlin::commands
