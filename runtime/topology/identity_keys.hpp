/// The keys that say whose identities the NFS service believes, such as `[nfs.principals]`.
#pragma once

#include "runtime/topology/table_reader.hpp"

namespace dunlin::topology {

/// Relative paths begin at `folder`.
bool read_path(table_reader& from, const std::string& key, const std::string& folder,
               std::string& into);
void read_nfs_security(table_reader& nfs, const std::string& folder, nfs_settings& into);

}  // namespace dunlin::topology
