#include "actors/s3_gateway/watch/verb.hpp"

#include "actors/s3_gateway/files/file_bucket.hpp"
#include "actors/s3_gateway/listing.hpp"
#include "actors/s3_gateway/verbs.hpp"
#include "actors/s3_gateway/watch/port.hpp"
#include "actors/s3_gateway/watch/token.hpp"
#include "messages/cache_types.hpp"
#include "messages/files/protocol.hpp"
#include "messages/sizes/protocol.hpp"
#include "runtime/observe/planted.hpp"
#include "runtime/observe/reached.hpp"
#include "runtime/side_by_side.hpp"

#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>

namespace dunlin::s3 {
namespace {

constexpr watching::time default_watch_wait{1000};
/// With an older proof, the next request asks the leaders whether its partitions still exist.
constexpr watching::time doubtful_proof_age{3000};

watching::time wait_named_in(const target& where) {
  const auto* text = where.find("wait-ms");
  if (!text) return default_watch_wait;
  const auto number = parse_number(*text, UINT32_MAX);
  if (!number) throw invalid_argument("wait-ms", *text, "wait-ms is a number of milliseconds.");
  return std::min(watching::time(*number), watching::wait_max);
}

/// Rounds down, for clocks that count whole milliseconds and run at slightly different rates.
std::int64_t cautious_offset(watching::time offset) {
  return offset.count() - (std::abs(offset.count()) / 1000) - 2;
}

class watch_request {
public:
  watch_request(context& c, watch_port& node)
      : c_(c),
        node_(node),
        scope_{node.founding(), c.bucket.id(), c.bucket.term(), position_of(c.where, "prefix"),
               holds_files(c)},
        until_(node.arrival_time() + wait_named_in(c.where)) {}

  task<void> serve() {
    const auto token = read_watch_token(c_.where.value("after"), scope_);
    const auto is_own = token && token->life == node_.desk_life();
    // The leaders refuse a bucket that this region may no longer serve, for example after a
    // restart.
    if (!is_own || token->is_in_doubt) {
      const auto present = co_await ask_leaders();
      if (!token || !may_resume(*token, present)) {
        co_await answer_reset(present);
        co_return;
      }
      if (!is_own) DUNLIN_REACHED("watch.resumed_at_another_node");
    }
    watching::wish wish{0, scope_.bucket_id, scope_.prefix, token->after, {}, until_, account()};
    if (is_own) wish.cursor = token->cursor;
    auto waiting = node_.wait_at_desk(std::move(wish));
    const auto said = co_await waiting;
    if (!said) throw error_of(said.error());
    co_await answer_outcome(*said);
  }

private:
  /// The keys of the bucket that one partition holds, from some key on.
  struct piece {
    partition_id partition = 0;
    std::uint64_t tick = 0;
    std::string next_key;
  };

  /// Returns the partitions that hold the prefix now, each with its newest tick. Throws unless a
  /// listing would succeed.
  task<watching::positions> ask_leaders() {
    co_await require_listing();
    // Any partition of a file bucket may announce any path.
    const auto prefix = scope_.has_files ? std::string() : scope_.prefix;
    auto pieces = co_await ask_for_mapped_pieces(prefix);
    watching::positions all;
    std::vector<std::string> first_keys;
    for (auto key = prefix; first_keys.size() < watched_partitions_max;) {
      first_keys.push_back(key.empty() ? files::shard_key(0) : key);
      if (!pieces.contains(key)) co_await ask_for_piece(key, pieces[key]);
      const auto& one = pieces.at(key);
      // A partition that gives keys away meanwhile may answer twice. It held all at the older tick.
      auto& tick = all.emplace(one.partition, one.tick).first->second;
      tick = std::min(tick, one.tick);
      key = one.next_key;
      if (!key.empty() && key.starts_with(prefix)) continue;
      // If the announcements end after this, they do so behind the positions.
      if (scope_.has_files) co_await announce_paths(first_keys);
      co_return all;
    }
    throw error("InvalidRequest", "The prefix spans too many partitions. Watch a longer one.");
  }

  /// Asks all at once wherever this node's map has a partition begin. The map may be outdated.
  task<std::map<std::string, piece>> ask_for_mapped_pieces(const std::string& prefix) {
    std::vector<std::string> keys{prefix};
    for (auto& cut : c_.world.cuts_of(scope_.bucket_id))
      if (cut > prefix && cut.starts_with(prefix) && keys.size() < watched_partitions_max)
        keys.push_back(std::move(cut));
    std::map<std::string, piece> pieces;
    auto asking = coro::side_by_side(
        keys.size(), [&](std::size_t at) { return ask_for_piece(keys[at], pieces[keys[at]]); });
    co_await asking;
    co_return pieces;
  }

  task<void> ask_for_piece(const std::string& key, piece& found) {
    const auto route = to_bucket(scope_.bucket_id);
    // This query names the key at which the partition ends, however many objects it has.
    const auto query = sizes::protocol.query(scope_.bucket_id, key, {});
    const auto reply = co_await ask(c_, route, query);
    sizes::SumsReply sums;
    if (reply.status() != v1::CommandReply::OK || !sums.ParseFromString(reply.payload()))
      throw error("ServiceUnavailable", "The bucket's partition has just started.");
    found = {reply.partition(), reply.tick(), sums.next_key()};
  }

  task<void> require_listing() {
    v1::PartitionQuery no_keys;
    no_keys.mutable_list_objects()->set_bucket_id(scope_.bucket_id);
    if (scope_.has_files) {
      co_await list_files(c_, no_keys.list_objects());
      co_return;
    }
    no_keys.mutable_list_objects()->set_prefix(scope_.prefix);
    const auto route = to_bucket(scope_.bucket_id);
    const auto listed = co_await ask(c_, route, no_keys);
    expect_ok(listed.status());
  }

  /// Makes all partitions of a file bucket announce their changes, until the janitor ends that.
  task<void> announce_paths(const std::vector<std::string>& first_keys) {
    const auto route = to_bucket(scope_.bucket_id);
    v1::PartitionQuery query;
    query.mutable_get_bucket_rules()->set_bucket_id(scope_.bucket_id);
    const auto stored = co_await ask(c_, route, query);
    expect_ok(stored.status());
    if (stored.rules().has_watched_ms()) co_return;
    // A transaction cannot finish while only some of its partitions announce. An empty command
    // therefore shows first that all have the release.
    files::Command nothing;
    nothing.mutable_batch();
    for (const auto& key : first_keys) {
      auto probe = files::protocol.command(scope_.bucket_id, key, nothing);
      probe.mutable_module()->set_release(23);
      const auto reply = co_await execute(c_, route, std::move(probe));
      expect_ok(reply.status());
    }
    v1::BucketRules rules;
    rules.set_watched_ms(std::max<std::int64_t>(stored.leader_time_ms(), 1));
    co_await set_rules(c_, scope_.bucket_id, std::move(rules));
  }

  /// A tick beyond the leader's comes from a cluster that has since been set back.
  bool may_resume(const watch_token& token, const watching::positions& present) const {
    if (planted<"token_local_to_node">() && token.life != node_.desk_life()) return false;
    return std::ranges::equal(token.after, present, [](const auto& own, const auto& leader) {
      return own.first == leader.first && own.second <= leader.second;
    });
  }

  std::string account() const {
    if (c_.anonymous()) return "anonymous";
    const auto& tenants = c_.world.options().tenants;
    return tenants && tenants->is_in_use() ? std::string(c_.account()) : std::string();
  }

  /// Returns until when the name has surely meant the same bucket of this region. No change
  /// of an object tells that the bucket was created again, converted or handed to its standby.
  task<std::optional<watching::time>> prove_bucket() {
    const auto asked = node_.desk_time();
    const auto said = co_await c_.world.look_up(cached::bucket, c_.where.bucket, false);
    if (!said || !said->record) co_return std::nullopt;
    const auto& bucket = said->record->bucket();
    if (bucket.id() != scope_.bucket_id || bucket.term() != scope_.term ||
        bucket.state() > v1::BucketRecord::DELETING ||
        files::is_file_bucket(bucket) != scope_.has_files)
      co_return std::nullopt;
    co_return asked - said->age;
  }

  task<void> answer_outcome(const watching::outcome& said) {
    if (said.is == watching::outcome::kind::refused) {
      node_.count_watch("refused");
      throw throttled("Too many watches wait at this node.");
    }
    // JSON cannot name a key that is not UTF-8.
    if (said.is == watching::outcome::kind::reset ||
        !std::ranges::all_of(said.changed, valid_utf8)) {
      const auto present = co_await ask_leaders();
      co_await answer_reset(present);
      co_return;
    }
    const auto is_in_doubt = !said.proven || node_.desk_time() - *said.proven > doubtful_proof_age;
    const watch_token next{node_.desk_life(), said.cursor, is_in_doubt, said.after};
    auto document = document_of(next, false, said.changed);
    std::optional<watching::time> of_bucket;
    if (said.proven) of_bucket = co_await prove_bucket();
    if (of_bucket)
      document["proven_ms"] =
          cautious_offset(std::min(*said.proven, *of_bucket) - node_.arrival_time());
    node_.count_watch(of_bucket && !is_in_doubt ? "proven" : "unproven");
    co_await answer_json(document);
  }

  /// The client forgets all that it has read, so it lacks no change from before its request.
  task<void> answer_reset(const watching::positions& present) {
    const watch_token next{node_.desk_life(), 0, false, present};
    auto document = document_of(next, true, {});
    document["proven_ms"] = 0;
    node_.count_watch("reset");
    co_await answer_json(document);
  }

  boost::json::object document_of(const watch_token& next, bool is_reset,
                                  const std::set<std::string>& changed) const {
    boost::json::array keys;
    for (const auto& key : changed)
      keys.emplace_back(key);
    return {{"token", show_watch_token(next, scope_)},
            {"reset", is_reset},
            {"changed", std::move(keys)}};
  }

  /// An HTTP cache that repeated an answer would repeat its proof.
  task<void> answer_json(const boost::json::object& document) {
    return answer(c_, 200, {{"Content-Type", "application/json"}, {"Cache-Control", "no-store"}},
                  boost::json::serialize(document));
  }

  context& c_;
  watch_port& node_;
  const watch_scope scope_;
  const watching::time until_;
};

}  // namespace

task<void> watch_bucket(context& c) {
  if (files::is_file_bucket(c.bucket) && !holds_files(c))
    throw error("ServiceUnavailable", "The bucket is being converted to files.");
  auto* node = c.world.watches();
  if (!node) throw error("NotImplemented", "A watch needs a cluster with the role queue.");
  watch_request one(c, *node);
  co_await one.serve();
}

bool is_watch(const http::request& request) try {
  return request.method == "GET" && parse_target(request.target).find("watch") != nullptr;
} catch (const failure&) {
  return false;
}

}  // namespace dunlin::s3
