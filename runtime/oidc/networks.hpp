/// NETWORKS: the addresses that a node may call on behalf of an account. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace dunlin::oidc {

/// `allowed` has networks, and the word "public" for all addresses that the Internet routes.
bool is_within(const std::vector<std::string>& allowed, std::string_view address);

}  // namespace dunlin::oidc
