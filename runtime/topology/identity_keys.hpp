/// The keys that say whose identities the cluster believes: `[[oidc]]` and `[nfs.principals]`.
#pragma once

#include "runtime/topology/table_reader.hpp"

namespace dunlin::topology {

/// Relative paths begin at `folder`.
std::vector<oidc_provider> read_providers(table_reader& root, const std::string& folder);
void read_nfs_security(table_reader& nfs, const std::string& folder, nfs_settings& into);

}  // namespace dunlin::topology
