#include "runtime/files/sorting.hpp"

#include "runtime/rpc/xdr.hpp"

namespace dunlin::files {

task<bool> may_sort_names(cluster_client& cluster, const std::string& bucket_id,
                          std::uint32_t standby_release) {
  // The partition itself says where it ends, because this node's map may lack a split.
  Query extent;
  extent.mutable_survey()->set_kind(Survey::SPLITS);
  for (std::uint32_t shard = 0; shard < shard_count;) {
    extent.set_inode(first_number(shard));
    const auto found = co_await send(cluster, bucket_id, shard, extent);
    if (found.release() < release_of_small_operations || found.piece().end() <= shard ||
        (found.has_standby() && standby_release < release_of_small_operations))
      co_return false;
    shard = found.piece().end();
  }
  co_return true;
}

task<void> sort_directories(cluster_client& cluster, const std::string& bucket_id,
                            std::uint32_t standby_release) {
  auto may_sort = false;
  for (survey_pages pages{cluster, bucket_id, Survey::ARRAYS}; pages.has_more;) {
    const auto page = co_await pages.next();
    for (const auto& one : page.found()) {
      rpc::reader place(one.rest());
      const auto directory = place.u64();
      if (place.u64() != 0 || payload_of<LeafArray>(one).sorted_below() > last_hash) continue;
      if (!may_sort) may_sort = co_await may_sort_names(cluster, bucket_id, standby_release);
      if (!may_sort) co_return;
      Command command;
      command.set_inode(directory);
      command.mutable_reshape()->set_kind(Chore::SORT);
      command.mutable_reshape()->set_inode(directory);
      command.mutable_reshape()->set_all_agreed(true);
      command.mutable_tuning();  // a split bucket then plans each step before it tries one
      co_await call(cluster, bucket_id, command);
    }
  }
}

}  // namespace dunlin::files
