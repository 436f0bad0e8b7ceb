#include "actors/s3_gateway/bucket_write.hpp"

#include "messages/bucket_settings.hpp"
#include "messages/cache_types.hpp"

#include <memory>
#include <utility>

namespace dunlin::s3 {

static constexpr partition_id root_partition = 0;

// A cache that does not answer takes nothing from the write itself.
task<void> bucket_write::begin() {
  auto ticket = co_await c_.world.begin_write(cached::bucket, c_.where.bucket);
  ticket_ = ticket ? *ticket : 0;
}

task<void> bucket_write::end(cache_written what) {
  what.ticket = ticket_;
  what.key = c_.where.bucket;
  co_await c_.world.end_write(cached::bucket, std::move(what));
}

task<void> bucket_write::end_changed(const v1::CommandReply& reply) {
  cache_written what;
  what.outcome = cache_outcome::changed;
  what.partition = root_partition;
  what.tick = reply.tick();
  // The answer to a retry has status and tick only.
  if (reply.has_bucket()) {
    auto record = std::make_shared<v1::CachedRecord>();
    *record->mutable_bucket() = reply.bucket();
    what.record = std::move(record);
  }
  co_await end(std::move(what));
}

task<void> bucket_write::end_removed(const v1::CommandReply& reply) {
  cache_written what;
  what.outcome = cache_outcome::removed;
  what.partition = root_partition;
  what.tick = reply.tick();
  co_await end(std::move(what));
}

task<void> bucket_write::end_failed(ec why) {
  if (surely_not_run(why))
    co_await end_refused();
  else
    co_await end_lost();
}

task<void> bucket_write::end_refused() {
  cache_written what;
  what.outcome = cache_outcome::refused;
  co_await end(std::move(what));
}

task<void> bucket_write::end_lost() {
  cache_written what;
  co_await end(std::move(what));
}

task<v1::CommandReply> execute_on_bucket(context& c, v1::Command command) {
  bucket_write write(c);
  co_await write.begin();
  auto route = to_root();
  auto reply = co_await send_command(c, std::move(route), std::move(command));
  if (!reply) {
    co_await write.end_failed(reply.error());
    throw error_of(reply.error());
  }
  if (reply->status() == v1::CommandReply::OK)
    co_await write.end_changed(*reply);
  else if (reply->status() == v1::CommandReply::UNKNOWN_CLIENT)
    co_await write.end_lost();
  else
    co_await write.end_refused();
  co_return std::move(*reply);
}

task<void> change_bucket(context& c, v1::ChangeBucket change) {
  change.set_name(c.bucket.name());
  change.set_id(c.bucket.id());
  v1::Command command;
  *command.mutable_change_bucket() = std::move(change);
  const auto reply = co_await execute_on_bucket(c, std::move(command));
  if (reply.status() == v1::CommandReply::PRECONDITION_FAILED)
    throw error("ServiceUnavailable", "The bucket was changed meanwhile. Try again.");
  if (reply.status() == v1::CommandReply::AT_LIMIT)
    throw error("InvalidRequest", "The settings of a bucket take 384 KiB at most: shorten them.");
  expect_ok(reply.status());
}

task<void> put_setting(context& c, v1::BucketSetting::Kind kind, std::string value) {
  v1::ChangeBucket change;
  auto& setting = *change.add_set();
  setting.set_kind(kind);
  setting.set_value(std::move(value));
  return change_bucket(c, std::move(change));
}

task<void> remove_setting(context& c, v1::BucketSetting::Kind kind) {
  if (c.bucket_sure && !find_setting(c.bucket, kind)) co_return;
  v1::ChangeBucket change;
  change.add_unset(kind);
  co_await change_bucket(c, std::move(change));
}

}  // namespace dunlin::s3
