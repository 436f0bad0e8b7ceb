/// CACHED READS: inodes, names and maps through the node's `file` cache (F13). In the mode
/// `validated`, the cache answers from leased items, so every reply is current. In the mode
/// `bounded`, a client never gets anything older than what it has seen or changed. Apart from a
/// missing name under a lease, every refusal comes from the partition.
#pragma once

#include "actors/nfs_gateway/compound.hpp"

namespace dunlin::nfs {

using shared_reply = std::shared_ptr<const Reply>;

task<void> load_inode(compound& c, file_ref& file);
/// Looks up a name in the current directory.
task<shared_reply> find_name(compound& c, std::string name);
/// Answers Query.read_link for the current file.
task<shared_reply> find_link_target(compound& c);
/// Answers Query.read for the current file. The map may cover more than the span.
task<shared_reply> map_for_reading(compound& c, Query& query);

/// Must follow each OPEN of the current file.
void note_open(compound& c, const StateId& state, std::uint32_t access);
/// Must precede each other change to an open of the current file.
void forget_open(compound& c);

}  // namespace dunlin::nfs
