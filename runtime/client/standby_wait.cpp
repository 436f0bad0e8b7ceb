#include "runtime/client/standby_wait.hpp"

#include "messages/replication/rules.hpp"
#include "messages/subject.hpp"
#include "runtime/observe/planted.hpp"

namespace dunlin::cluster_io {

coro::task<bool> await_standby(cluster_client& cluster, std::string bucket_id,
                               std::vector<std::string> keys, std::int64_t through_ms) {
  using namespace std::chrono_literals;
  if (planted(bug::standby_not_awaited)) co_return true;
  replication::PieceQuery query;
  query.set_through_ms(through_ms);
  auto& left = *query.mutable_awaited()->mutable_all();
  left.Assign(keys.begin(), keys.end());
  auto place = keys.empty() ? "" : keys.front();
  for (auto waited = 0ms, pause = 4ms; waited < 10s; waited += pause) {
    auto pausing = cluster.pause(pause);
    co_await pausing;
    auto asking = cluster.ask(to_bucket(bucket_id),
                              replication::piece_protocol.query(bucket_id, place, query));
    const auto said = co_await asking;
    replication::PieceReply reply;
    if (!said || said->status() != v1::CommandReply::OK || !reply.ParseFromString(said->payload()))
      co_return false;
    left.Clear();
    for (const auto& one : reply.due())
      *left.Add() = one.key();
    if (keys.empty() ? !reply.more() && reply.next_key().empty() : left.empty()) co_return true;
    const auto before = place;
    if (!reply.more()) place = keys.empty() ? reply.next_key() : left[0];
    pause = place == before ? 3ms + (waited / 4) : 1ms;
  }
  co_return false;
}

std::vector<std::string> keys_written_by(const v1::Command& command) {
  std::vector<std::string> keys(command.delete_objects().keys().begin(),
                                command.delete_objects().keys().end());
  for (const auto& one : command.remove_versions().all())
    keys.push_back(one.key());
  if (keys.empty()) keys.emplace_back(subject_of(command).key);
  if (const auto& source = command.put_object().source(); source.removes())
    keys.push_back(source.key());
  return keys;
}

}  // namespace dunlin::cluster_io
