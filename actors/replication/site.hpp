/// SITE: the calls that all tasks of a replicator share. They fail by throwing `setback`.
#pragma once

#include "actors/replication/replicator.hpp"
#include "messages/replication/rules.hpp"
#include "runtime/jobs/context.hpp"

#include <fmt/format.h>

namespace dunlin::replication {

using coro::task;
using std::chrono::milliseconds;
using namespace std::chrono_literals;

struct shipment_call {
  http::exchange_ptr exchange;
};
using replicator_shell =
    desk_actor::extend_with<fellow_actor>::extend<caf::reacts_to<shipment_call>,
                                                  caf::reacts_to<errand_turn>>;

struct setback {
  std::string why;
  bool for_now = true;
  v1::CommandReply::Status status = v1::CommandReply::OK;  ///< of a partition that has refused
};
inline setback refusal(std::string why) { return {std::move(why), false}; }

template <class T>
task<T> granted(cluster_io::answer<T> call, const char* doing) {
  auto done = co_await call;
  if (!done) throw setback{fmt::format("{}: {}", doing, to_string(done.error()))};
  if constexpr (!std::is_void_v<T>) co_return std::move(*done);
}

/// What all pieces of a bucket have said. The tick and the time are the highest ones.
struct bucket_survey {
  v1::BucketRules rules;
  std::map<std::string, Lag> lags;
  std::uint64_t tick = 0, pieces = 0;
  std::int64_t time_ms = 0;
  bool recovered = false;

  Lag standby_lag() const;
};

/// Counts something for as long as it lives.
using occupancy = std::shared_ptr<const bool>;

class site {
public:
  site(replicator_shell::pointer self, replicator_options given)
      : options(std::move(given)), self_(self), work(self) {}

  caf::scheduled_actor* actor() const { return self_; }
  cluster_io::actor_client new_client();
  std::uint64_t random_id() const;
  std::int64_t wall_ms() const { return options.clock->now_ms(); }
  task<void> pause(milliseconds span);
  /// Runs `step` in a later turn, so that no task is resumed from inside another.
  void later(milliseconds span, std::function<void()> step);

  task<v1::QueryReply> ask(v1::Route to, v1::PartitionQuery query);
  task<v1::CommandReply> execute(v1::Route to, v1::Command command);

  /// These return a record without a name, or a pair without a stage, if there is none.
  task<v1::BucketRecord> find_bucket(std::string name);
  task<v1::UserRecord> find_user(std::string name);
  task<Pair> find_pair(std::string bucket_id);
  task<RootReply> ask_root(RootQuery query);
  task<RootReply> list_root();
  task<RootReply> tell_root(RootCommand command);
  /// Fails if the pair has changed since it was read.
  task<Pair> advance(Pair pair, Pair::Stage to);

  task<PieceReply> ask_piece(const std::string& bucket_id, const std::string& key,
                             const PieceQuery& query);
  task<PieceReply> tell_piece(const std::string& bucket_id, const std::string& key,
                              const PieceCommand& command);
  /// Repeats the command in each piece until it is done. Returns false if `steps_max` end first.
  task<bool> tell_pieces(const std::string& bucket_id, const PieceCommand& command,
                         std::size_t steps_max = SIZE_MAX);
  /// Changes the rules in the first piece, and returns when all pieces have them.
  task<v1::StandbyRule> change_rules(const std::string& bucket_id, const PieceCommand& command);
  task<bucket_survey> survey(std::string bucket_id);

  task<shared_world> world();
  /// A failure is passed over, because the envoy repeats these by itself.
  task<void> urge_envoy(envoy_wish::kind what, v1::BucketRecord bucket = {});
  /// An empty name means this region. A refusal is thrown.
  task<Answer> call(std::string region, Call what);
  task<Answer> call_peer(const Pair& pair, Call::Step step);
  task<std::map<node_id, NodeState>> ask_fellows();

  /// Waits until the node's budget allows so many bytes.
  task<void> spend(std::uint64_t bytes);
  /// Waits until the node may hold one more piece of an object in memory.
  task<occupancy> take_buffer();

  const replicator_options options;
  const occupancy batches = std::make_shared<bool>();
  std::function<void()> on_pair_changed;
  std::function<NodeState()> own_state;

private:
  replicator_shell::pointer self_;
  const occupancy buffers_ = std::make_shared<bool>();
  std::chrono::microseconds budget_free_at_{};

public:
  jobs::context work;  ///< last, because its tasks use the rest
};

inline const std::string first_piece;

/// One task sleeps on it, and others may end the sleep early.
class alarm {
public:
  explicit alarm(site& at) : at_(at) {}
  task<void> sleep(milliseconds span);
  void ring();

private:
  site& at_;
  coro::async<bool>::resume wake_;
  bool has_rung_ = false;
};

}  // namespace dunlin::replication

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(dunlin::replication::shipment_call)
