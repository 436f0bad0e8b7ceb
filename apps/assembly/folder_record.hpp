/// FOLDER RECORD: whose a folder is, and how far it has come (docs/decisions/0038). Pure.
#pragma once

#include "messages/dunlin/v1/folder.pb.h"
#include "messages/vocabulary.hpp"

#include <string>

namespace dunlin::assembly {

/// "node n1 of cluster 'shop' (founding 0123456789abcdef)"
std::string owner_of(const v1::FolderRecord& folder);

/// Whether both founding ids are known, and differ.
inline bool foundings_differ(std::uint64_t one, std::uint64_t other) {
  return one != 0 && other != 0 && one != other;
}

/// Whether the node was seen at a point that this folder has never reached.
bool is_behind(const v1::FolderRecord& folder, const v1::FolderProgress& seen);

/// Adds a run, and forgets the oldest if there are too many.
void add_run(v1::FolderRecord& folder, std::uint64_t incarnation, std::uint64_t run);

/// Empty if the folder has no run.
v1::FolderProgress progress_of(const v1::FolderRecord& folder);

/// The part that is copied into the node's bundle.
v1::FolderRecord summary_of(v1::FolderRecord folder);

}  // namespace dunlin::assembly
