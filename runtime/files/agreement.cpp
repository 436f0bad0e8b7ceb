#include "runtime/files/agreement.hpp"

namespace dunlin::files {

task<bool> knows_permissions(cluster_client& cluster, const std::string& bucket_id) {
  Command without_effect;
  without_effect.mutable_step();
  without_effect.mutable_tuning()->mutable_uploads();
  // The partition itself says where it ends, because this node's map may lack a split.
  Query extent;
  extent.mutable_survey()->set_kind(Survey::INTENTS);
  try {
    for (std::uint32_t shard = 0; shard < shard_count;) {
      extent.set_inode(first_number(shard));
      const auto found = co_await send(cluster, bucket_id, shard, extent);
      co_await send(cluster, bucket_id, shard, without_effect);
      if (found.error() == ERR_NO_BUCKET) break;
      if (found.piece().end() <= shard) throw unanswered{ec::stale};
      shard = found.piece().end();
    }
  } catch (const unanswered& silence) {
    if (silence.code != ec::unsupported) throw;
    co_return false;
  }
  co_return true;
}

}  // namespace dunlin::files
