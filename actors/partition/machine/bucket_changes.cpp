// The settings of a bucket, which are bytes here: whoever sends a command has understood them.
#include "actors/partition/machine/commands.hpp"
#include "actors/partition/machine/directory.hpp"
#include "actors/partition/machine/pair_rows.hpp"
#include "messages/bucket_settings.hpp"

#include <map>

namespace dunlin::machine {

/// A thousand rules of lifecycle and a hundred of CORS, with room to spare.
static constexpr std::size_t settings_bytes_max = 384u << 10;

bool change_settings(v1::BucketRecord& bucket, const v1::ChangeBucket& by) {
  replace_settings(bucket, by);
  std::size_t bytes = 0;
  for (const auto& one : bucket.settings())
    bytes += one.value().size();
  return bytes <= settings_bytes_max;
}

v1::CommandReply apply(context& at, const v1::ChangeBucket& command) {
  if (!at.root()) return reply(status::WRONG_PARTITION);
  auto bucket = find_bucket(at, command.name());
  if (!bucket || bucket->id() != command.id() || !is_served(*bucket))
    return reply(status::NO_SUCH_BUCKET);
  if (command.if_tick() != 0 && command.if_tick() != bucket->tick())
    return reply(status::PRECONDITION_FAILED);
  if (!change_settings(*bucket, command)) return reply(status::AT_LIMIT);
  if (find_setting(*bucket, v1::BucketSetting::PINNED) && find_pair(at, bucket->id()))
    return reply(status::IN_USE);
  if (!command.owner().empty()) {
    if (!find_user_named(at, command.owner())) return reply(status::NO_SUCH_KEY);
    at.store.erase(table::bucket_owners, keys::owned_bucket(bucket->owner(), bucket->name()));
    bucket->set_owner(command.owner());
    at.store.put(table::bucket_owners, keys::owned_bucket(bucket->owner(), bucket->name()), {});
  }
  partial_change only{command.owner().empty() ? bucket->tick() : 0};
  *only.part.mutable_settings()->mutable_set() = command.set();
  *only.part.mutable_settings()->mutable_unset() = command.unset();
  store_bucket(at, *bucket, only);
  return reply(status::OK, bucket->tick());
}

}  // namespace dunlin::machine
