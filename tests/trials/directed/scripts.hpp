/// The scripts of the directed trials. Each gets a ready cluster with the bucket "work".
#pragma once

#include "apps/testkit/virtual_cluster.hpp"
#include "tests/trials/findings.hpp"

namespace dunlin::testkit::directed {

// ---- page_scripts.cpp ----

/// Slow uploads are committed between a sweeper's look-up and its fence.
void commit_before_fence(virtual_cluster& cluster, findings& found);
/// A node that was given up comes back with the only copies of some pages.
void return_with_last_copies(virtual_cluster& cluster, findings& found);
/// A storage node misses writes, and the node that made them forgets them.
void return_with_some_pages(virtual_cluster& cluster, findings& found);
/// The power fails just after a node has moved pages between its disks.
void crash_while_draining_a_disk(virtual_cluster& cluster, findings& found);
/// A partition loses the rows of hundreds of objects.
void forget_many_objects(virtual_cluster& cluster, findings& found);
/// An object is deleted during a backup, and another changes and moves before a backup of the past.
void change_behind_a_backup(virtual_cluster& cluster, findings& found);

// ---- cache_scripts.cpp ----

/// After a split the former partition goes on vouching for caches, while the new one is not heard.
void change_unheard_after_split(virtual_cluster& cluster, findings& found);
/// The news of a change reaches a cache before the leader's reply to an earlier look-up.
void change_during_fetch(virtual_cluster& cluster, findings& found);
/// An ACL grants a right while a cache still holds the ACL that denies it.
void grant_unheard(virtual_cluster& cluster, findings& found);

// ---- partition_scripts.cpp ----

/// The answer to a write is lost, and its key moves to another partition before the retry.
void retry_after_split(virtual_cluster& cluster, findings& found);
/// A write comes between the two phases that delete a bucket in two partitions.
void write_while_closing(virtual_cluster& cluster, findings& found);
/// A bucket in two partitions gets versioning.
void enable_versions_after_split(virtual_cluster& cluster, findings& found);
/// Only the leader and one follower have an entry. The leader stops, and the follower loses its
/// disk.
void elect_with_an_empty_disk(virtual_cluster& cluster, findings& found);
/// A partition changes its voters under writes, and the new voter is faster than the old ones.
void replace_a_slow_voter(virtual_cluster& cluster, findings& found);

}  // namespace dunlin::testkit::directed
