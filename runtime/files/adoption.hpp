/// ADOPTION: makes a file of the pages of an object or an upload, without copying them
/// (docs/decisions/0046). The caller may remove the lender afterwards.
#pragma once

#include "runtime/files/calls.hpp"

namespace dunlin::files {

/// Appends one segment for each run of an object or a part. `cipher` is that of its first byte, and
/// is empty for plain text.
void add_lent_runs(std::vector<NewSegment>& to, const v1::Layout& pages, Cipher cipher = {});

/// `put` is a put_object without data. Returns ERR_STALE if the lender no longer has the pages.
task<Reply> adopt(cluster_client& cluster, const v1::Item& lender,
                  const std::vector<NewSegment>& runs, Command put);

/// Chooses the shard for the file of a put_object, so that its pages can name it.
task<void> choose_shard(cluster_client& cluster, const std::string& bucket_id, Command& put);

/// Removes from an object's record what only the rows of objects can have.
v1::ObjectRecord record_for_file(v1::ObjectRecord record);

}  // namespace dunlin::files
