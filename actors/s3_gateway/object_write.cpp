#include "actors/s3_gateway/object_write.hpp"

#include "actors/s3_gateway/files/file_bucket.hpp"
#include "messages/cache_types.hpp"

#include <memory>
#include <utility>

namespace dunlin::s3 {

namespace {

/// A ticket is a turn of the near cache's and a place in its table; DeleteObjects may name 1,000.
constexpr std::size_t tickets_max = 16;

enum class effect : std::uint8_t {
  stores,
  removes,
  unsaid,  ///< the answer does not say what the key's newest version is now
};

effect effect_of(const v1::Command& command) {
  if (command.has_delete_objects()) return effect::removes;
  return command.has_put_object() || command.has_complete_upload() ? effect::stores
                                                                   : effect::unsaid;
}

/// What the outcome of a command says of each of its objects. `body`: the small one that it
/// brought.
cache_written outcome_of(const result<v1::CommandReply>& reply, effect does, std::string body) {
  const bool removes = does == effect::removes;
  cache_written what;
  what.outcome = cache_outcome::refused;
  if (!reply) {
    if (!surely_not_run(reply.error())) what.outcome = cache_outcome::lost;
    return what;
  }
  if (reply->status() == v1::CommandReply::UNKNOWN_CLIENT) what.outcome = cache_outcome::lost;
  if (reply->status() != v1::CommandReply::OK) return what;
  what.outcome = cache_outcome::lost;
  // Without a tick: the keys lay in several partitions.
  if (does == effect::unsaid || reply->tick() == 0) return what;
  what.outcome = removes ? cache_outcome::removed : cache_outcome::changed;
  what.tick = reply->tick();
  what.partition = reply->partition();
  // A retry may find that what it wrote is replaced by now: then it is given no record.
  if (removes || !reply->has_object()) return what;
  auto record = std::make_shared<v1::CachedRecord>();
  *record->mutable_object() = reply->object();
  if (record->object().has_body())
    record->mutable_object()->mutable_body()->set_bytes(std::move(body));
  what.record = std::move(record);
  return what;
}

task<v1::CommandReply> run(context& c, std::vector<std::string> keys, v1::Command command) {
  const auto does = effect_of(command);
  auto body = command.put_object().record().body().bytes();
  const auto renames = command.put_object().source().removes();
  if (renames) keys.push_back(command.put_object().source().key());
  std::vector<std::uint64_t> tickets(keys.size());
  // A cache that does not answer takes nothing from the write itself.
  for (std::size_t i = 0; i < keys.size(); ++i) {
    keys[i] = object_item(c, keys[i]);
    if (keys.size() > tickets_max) continue;
    auto key = keys[i];
    auto ticket = co_await c.world.begin_write(cached::object, std::move(key));
    if (ticket) tickets[i] = *ticket;
  }
  auto route = to_bucket(c.bucket.id());
  auto reply = co_await send_command(c, std::move(route), std::move(command));
  const auto what = outcome_of(reply, does, std::move(body));
  const bool untouched = what.outcome == cache_outcome::refused;
  for (std::size_t i = 0; i < keys.size(); ++i) {
    if (untouched && tickets[i] == 0) continue;
    auto one = renames && i > 0 ? outcome_of(reply, effect::unsaid, {}) : what;
    one.ticket = tickets[i];
    one.key = std::move(keys[i]);
    co_await c.world.end_write(cached::object, std::move(one));
  }
  if (!reply) throw error_of(reply.error());
  if (reply->status() == v1::CommandReply::BACKLOG_FULL)
    throw error("SlowDown", "The backlog of the event target " + reply->payload() + " is full.");
  co_return std::move(*reply);
}

}  // namespace

std::string object_item(const context& c, const std::string& key) { return c.bucket.id() + key; }

task<v1::CommandReply> execute_on_object(context& c, std::string key, v1::Command command) {
  if (command.has_change_object() && holds_files(c)) {
    auto changed = co_await change_file(c, command.change_object());
    co_return changed;
  }
  std::vector<std::string> keys(1, std::move(key));
  auto reply = co_await run(c, std::move(keys), std::move(command));
  co_return reply;
}

task<v1::CommandReply> execute_removal(context& c, std::vector<std::string> keys,
                                       v1::Command command) {
  auto reply = co_await run(c, std::move(keys), std::move(command));
  co_return reply;
}

}  // namespace dunlin::s3
