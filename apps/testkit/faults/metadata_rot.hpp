/// Flips bits in the SQLite files of a partition's replica, and finds out whether they are gone.
#pragma once

#include "apps/testkit/virtual_cluster.hpp"

#include <random>
#include <string>

namespace dunlin::testkit {

/// Flips one to three bits in the replica's database or its log, whether or not the node runs.
/// Returns where they are. It flips nothing, and returns nothing, unless the node has a replica
/// that requires checksums.
std::string flip_metadata_bits(virtual_cluster& cluster, const node_id& name,
                               partition_id partition, std::mt19937_64& random);

/// Whether every voter of the partition runs and has a state in which all checksums are right.
/// No time passes, but each state gets a checkpoint.
bool is_metadata_sound(virtual_cluster& cluster, partition_id partition);

/// Waits until that holds for all partitions. Returns a finding for each that is late.
std::vector<std::string> await_sound_metadata(virtual_cluster& cluster, std::chrono::seconds limit);

/// Returns the path of the replica's database, or nothing if the node holds no such replica.
std::string metadata_file(virtual_cluster& cluster, const node_id& name, partition_id partition);

}  // namespace dunlin::testkit
