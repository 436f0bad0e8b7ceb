#include "runtime/files/leased_reads.hpp"

#include "messages/cache_types.hpp"
#include "runtime/observe/reached.hpp"

#include <utility>

namespace dunlin::files {

/// A name needs at most its directory, the arrays of its graph, a leaf and an inode.
static constexpr int leased_steps_max = 16;

/// The key leaves out when the rows were read, so that equal rows lead to the same item.
static std::string key_of_next_step(const std::string& bucket_id, Query query, const Reply& last) {
  query.set_asked_shard(last.shard());
  *query.mutable_known() = last.members();
  for (auto& member : *query.mutable_known()) {
    member.mutable_piece()->clear_tick();
    member.mutable_piece()->clear_time_ms();
  }
  return cache_key(bucket_id, query);
}

std::string cache_key(const std::string& bucket_id, const Query& query) {
  auto key = bucket_id;
  query.AppendToString(&key);
  return key;
}

task<leased_reply> leased_reader::read(const Query& query, std::chrono::milliseconds delay) {
  leased_reply found;
  auto key = cache_key(bucket_id_, query);
  for (int step = 0; step < leased_steps_max; ++step) {
    auto item = cluster_.leased(cached::file, key);
    if (!item) {
      if (!pacer_.may_ask(key, now_, delay)) break;
      auto looking = cluster_.look_up(cached::file, key, true);
      auto fetched = co_await looking;
      if (!fetched) break;
      item = std::move(*fetched);
      item->confirmed = true;
      found.is_bounded = item->age_max.count() > 0;
      if (item->lease) pacer_.note_lent(key, now_);
    }
    if (!item->reply) break;
    auto reply = std::static_pointer_cast<const Reply>(item->reply);
    const auto has_lease = item->lease != nullptr;
    found.is_current = step == 0 && item->confirmed;
    if (has_lease) items_.push_back({cached::file, std::move(key), std::move(*item)});
    if (reply->error() != ERR_ELSEWHERE) {
      found.reply = std::move(reply);
      found.has_lease = has_lease;
      break;
    }
    // These rows are about to change, and with them the key of the next step.
    if (!has_lease) break;
    DUNLIN_REACHED("files.leased_step_followed");
    key = key_of_next_step(bucket_id_, query, *reply);
  }
  co_return found;
}

}  // namespace dunlin::files
