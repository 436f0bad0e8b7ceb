/// The cluster of a directed trial, and the steps that its scripts share. A step that fails throws
/// std::runtime_error: a script that cannot reach its moment has failed too.
#pragma once

#include "apps/testkit/virtual_cluster.hpp"

#include <string>

namespace dunlin::testkit::directed {

inline constexpr std::size_t page_bytes = 64U << 10U;

/// Each node has one role, so that a cut or a delay strikes one kind of message. d1 to d4 are
/// database nodes, s1 to s3 storage nodes with two disks, a1 and a2 access nodes, and q1 a queue.
knobs small_cluster();

void require(bool holds, const std::string& what);
void put(virtual_cluster& cluster, const node_id& through, const std::string& path,
         const std::string& body = {});
/// Waits for the reply. The command goes through a1.
v1::CommandReply execute(virtual_cluster& cluster, partition_id partition, v1::Command command);
/// Repeats the order up to 20 times after a temporary refusal. Throws if it is still refused.
void insist_on(virtual_cluster& cluster, const v1::LayoutOrder& order);
/// Afterwards partition 2 has the keys of the bucket "work" from "m" on.
void split_bucket(virtual_cluster& cluster);

}  // namespace dunlin::testkit::directed
