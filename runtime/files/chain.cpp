#include "runtime/files/chain.hpp"

#include "runtime/client/standby_wait.hpp"
#include "runtime/crypto/hash.hpp"
#include "runtime/files/clients.hpp"
#include "runtime/observe/log.hpp"
#include "runtime/observe/reached.hpp"
#include "runtime/rpc/xdr.hpp"

#include <deque>

namespace dunlin::files {

namespace {

using namespace std::chrono_literals;
using std::chrono::milliseconds;

constexpr milliseconds lock_patience = 10s, takeover_after = 2s, lock_pause_max = 50ms;
/// The deepest tree that a rename may climb needs two for each level.
constexpr int hops_max = 8192;
constexpr int chore_steps_max = 64, disagreements_max = 20;

/// Paces the attempts of one operation, and takes over a transaction that stays in its way.
class lock_waiter {
public:
  explicit lock_waiter(bucket_line& line) : line_(line) {}

  task<void> wait(const Reply& refusal) {
    if (waited_ > lock_patience) throw unanswered{ec::overloaded};
    if (std::exchange(obstacle_, refusal.transaction()) != refusal.transaction()) met_at_ = waited_;
    if (!obstacle_.empty() && waited_ - met_at_ >= takeover_after) {
      auto ending = take_over(line_, std::exchange(obstacle_, {}), refusal.shard());
      co_await ending;
    }
    const auto spread = std::min(waited_ / 2, lock_pause_max).count() + 1;
    const milliseconds span(1 + random_number(line_.cluster) % spread);
    waited_ += span;
    auto pausing = line_.cluster.pause(span);
    co_await pausing;
  }

private:
  bucket_line& line_;
  milliseconds waited_{}, met_at_{};
  std::string obstacle_;
};

/// Rows may disagree only while a transaction is open. Otherwise a recovery has lost a part of one.
task<bool> has_intents(bucket_line& line) {
  for (survey_pages pages{line.cluster, line.bucket_id, Survey::INTENTS}; pages.has_more;) {
    const auto page = co_await pages.next();
    if (!page.found().empty()) co_return true;
  }
  co_return false;
}

/// Each partition goes on with the rows that the earlier ones have read.
task<Reply> follow_query(bucket_line& line, Query query, Reply reply) {
  lock_waiter waiter(line);
  for (int hops = 0, disagreements = 0, unexplained = 0; must_repeat(reply); ++hops) {
    if (hops == hops_max) throw unanswered{ec::overloaded};
    if (reply.error() == ERR_BUSY && reply.transaction().empty() &&
        ++disagreements > disagreements_max) {
      const auto is_explained = co_await has_intents(line);
      if (!is_explained && ++unexplained > disagreements_max) {
        reply.set_error(ERR_IO);
        break;
      }
    }
    query.mutable_known()->Swap(reply.mutable_members());
    if (reply.error() == ERR_BUSY) {
      DUNLIN_REACHED("files.query_waited");
      if (!reply.transaction().empty()) *query.add_horizons() = reply.piece();
      co_await waiter.wait(reply);
      reply.set_shard(shard_of(query.inode()));
    }
    reply = co_await line.send(reply.shard(), query);
  }
  co_return reply;
}

/// Goes backwards along the chain.
task<void> finish_members(bucket_line& line, Decision decision) {
  auto& left = *decision.mutable_members();
  for (int hops = 0; !left.empty(); ++hops) {
    if (hops == hops_max) throw unanswered{ec::overloaded};
    Command command;
    *command.mutable_step()->mutable_finish() = decision;
    const auto reply = co_await line.send(left.rbegin()->shard(), command);
    if (reply.error() == ERR_NO_BUCKET) co_return;
    if (reply.error() != OK) throw unanswered{ec::unavailable};
    const auto is_done = [&](const Member& one) {
      return std::ranges::count(reply.members(), one.shard(), &Member::shard) == 0;
    };
    left.erase(std::remove_if(left.begin(), left.end(), is_done), left.end());
  }
}

/// One attempt to carry out a plan.
class chain_run {
public:
  /// With `queues_everywhere`, the decider is prepared too, so that the command cannot starve
  /// there.
  chain_run(bucket_line& line, lock_waiter& waiter, Command command, const Reply& plan,
            bool queues_everywhere)
      : line_(line),
        waiter_(waiter),
        command_(std::move(command)),
        chain_(*command_.mutable_chain()) {
    const auto& decider = deciding_member(plan);
    decider_ = decider.shard();
    for (const auto& member : plan.members()) {
      const auto is_beside =
          decider.piece().first() <= member.shard() && member.shard() < decider.piece().end();
      if (needs_locks(member) && (queues_everywhere || !is_beside))
        add_to_prepares(member);
      else if (!is_beside)
        *chain_.add_members() = member;
    }
    if (prepares_.empty()) return;
    chain_.set_id(
        rpc::writer().u64(decider.piece().time_ms()).u64(command_.seed() << 8U | decider_).bytes);
    chain_.set_operation(Command::descriptor()->FindFieldByNumber(command_.body_case())->name());
    chain_.set_planned_tick(decider.piece().tick());
    abort_.set_id(chain_.id());
  }

  task<Reply> run() {
    Reply reply;
    std::optional<unanswered> silence;
    try {
      for (auto one = prepares_.begin(); one != prepares_.end() && reply.error() == OK; ++one)
        reply = co_await prepare(*one);
      if (reply.error() == OK) reply = co_await decide();
    } catch (const unanswered& why) {
      if (!why.transaction.empty()) throw;  // only a takeover may end it now
      silence = why;
    }
    try {
      const auto& outcome = reply.has_decision() ? reply.decision() : abort_;
      co_await finish_members(line_, outcome);
    } catch (const unanswered&) {
      // The janitor does the rest. An NFS client must not hear of it earlier, because of its
      // caches.
      if (command_.has_stamp()) throw;
    }
    if (silence) throw *silence;
    co_return reply;
  }

private:
  /// The last member decides, unless the command changes contents, which stay where they are.
  static const Member& deciding_member(const Reply& plan) {
    const auto* chosen = &Member::default_instance();
    for (const auto& one : plan.members())
      if (plan.has_shard() ? one.shard() == plan.shard() : needs_locks(one)) chosen = &one;
    return *chosen;
  }

  /// The plan lists the shards in order, and all chains wait in that order, so none can deadlock.
  void add_to_prepares(Member member) {
    if (member.shard() >= prepared_end_) {
      prepares_.emplace_back();
      prepared_end_ = member.piece().end();
    }
    member.clear_piece();
    for (auto& read : *member.mutable_reads())
      read.clear_rows();
    *prepares_.back().mutable_step()->mutable_prepare()->add_members() = std::move(member);
  }

  task<Reply> prepare(Command& step) {
    auto& wish = *step.mutable_step()->mutable_prepare();
    wish.set_id(chain_.id());
    wish.set_operation(chain_.operation());
    auto reply = co_await line_.send(wish.members(0).shard(), step);
    for (const auto& one : wish.members())
      abort_.add_members()->set_shard(one.shard());
    while (reply.error() == ERR_BUSY) {
      co_await waiter_.wait(reply);
      reply = co_await line_.send(wish.members(0).shard(), step);
    }
    chain_.mutable_members()->MergeFrom(reply.members());
    co_return reply;
  }

  task<Reply> decide() {
    try {
      auto reply = co_await line_.send(decider_, command_);
      co_return reply;
    } catch (const unanswered& why) {
      // The router gives these two errors only for a command that has not run.
      if (chain_.id().empty() || why.code == ec::unsupported || why.code == ec::disk_full) throw;
      const auto id = crypto::hex(chain_.id());
      log::warn("files.outcome_unknown", {{"transaction", id}, {"operation", chain_.operation()}});
      throw unanswered{ec::unknown_outcome, id};
    }
  }

  bucket_line& line_;
  lock_waiter& waiter_;
  Command command_;
  Chain& chain_;
  std::uint32_t decider_ = 0, prepared_end_ = 0;
  std::vector<Command> prepares_;
  Decision abort_;
};

/// A plan costs a query, which is cheaper than a log entry that finds rows missing.
bool is_worth_a_plan(const bucket_line& line, const Command& command) {
  const auto is_about_names = command.has_create() || command.open().has_name() ||
                              command.has_link() || command.has_rename() || command.has_remove() ||
                              command.has_put_object() || command.has_change_object() ||
                              command.has_remove_objects() || command.has_reshape() ||
                              command.has_restore();
  return is_about_names && command.has_tuning() &&
         piece_with(line.cluster, line.bucket_id, shard_count - 1) > 0;
}

task<Reply> run_planned(bucket_line& line, const Command& command) {
  lock_waiter waiter(line);
  Query query;
  query.set_inode(command.inode());
  auto& seeded = *query.mutable_plan() = command;
  for (int attempt = 0;; ++attempt) {
    seeded.set_seed(random_number(line.cluster) | 1U);
    auto reply = co_await coordinate(line, query);
    const auto writes = [](const Member& one) { return !one.writes().empty(); };
    if (reply.error() != OK ||
        (command.has_reshape() && std::ranges::none_of(reply.members(), writes)))
      co_return reply;
    chain_run chain(line, waiter, seeded, reply, attempt > 1 || command.snapshot().has_take());
    reply = co_await chain.run();
    if (!must_repeat(reply)) co_return reply;
    DUNLIN_REACHED("files.chain_repeated");
    co_await waiter.wait(reply);
  }
}

task<Reply> run_anywhere(bucket_line& line, const Command& command) {
  if (!is_worth_a_plan(line, command)) {
    auto reply = co_await line.send(shard_of(command.inode()), command);
    if (!must_repeat(reply)) co_return reply;
  }
  auto reply = co_await run_planned(line, command);
  co_return reply;
}

/// The reply came from a slot, and the first coordinator may have died before its last step.
task<void> finish_repeated(bucket_line& line, const std::string& id) {
  const auto decision = co_await find_outcome(line.cluster, line.bucket_id, id);
  if (decision) co_await finish_members(line, *decision);
}

task<void> do_chores(bucket_line& line, const Command& cause, const Reply& outcome) {
  std::deque<Chore> left(outcome.chores().begin(), outcome.chores().end());
  try {
    for (int step = 0; step < chore_steps_max && !left.empty(); ++step) {
      Command command;
      command.set_inode(left.back().inode());
      *command.mutable_tuning() = cause.tuning();
      command.mutable_tuning()->set_shard(random_number(line.cluster) % shard_count);
      command.mutable_tidy();
      if (left.back().kind() != Chore::TIDY) *command.mutable_reshape() = left.back();
      left.pop_back();
      if (command.reshape().kind() == Chore::SORT) command.mutable_reshape()->set_all_agreed(true);
      const auto reply = co_await run_anywhere(line, command);
      left.insert(left.end(), reply.chores().begin(), reply.chores().end());
    }
  } catch (const unanswered&) {
    // The janitor finds whatever has begun.
  }
}

/// Opens, locks and upkeep do not wait for a standby, so files stay readable without it.
bool changes_files(const Command& command) {
  return command.has_create() || command.open().has_create() || command.has_link() ||
         command.has_rename() || command.has_remove() || command.has_set() ||
         command.has_write_at() || command.has_put_object() || command.has_change_object() ||
         command.has_remove_objects() || command.has_set_xattr() || command.has_deallocate() ||
         command.has_allocate() || command.has_set_quota() || command.snapshot().has_take() ||
         command.snapshot().has_drop() || command.has_restore() ||
         (command.has_clone() && command.clone().use() != Command::Clone::INTO_DRAFT);
}

}  // namespace

task<Reply> coordinate(bucket_line& line, const Command& command) {
  auto reply = co_await run_anywhere(line, command);
  if (meets_clients(reply))
    reply = co_await settle_with_clients(line, command, reply, run_anywhere);
  if (!reply.transaction().empty()) co_await finish_repeated(line, reply.transaction());
  if (!reply.chores().empty()) co_await do_chores(line, command, reply);
  if (reply.standby_ms() != 0 && reply.error() == OK && changes_files(command)) {
    auto waiting = cluster_io::await_standby(line.cluster, line.bucket_id, {}, reply.standby_ms());
    const auto has_arrived = co_await waiting;
    if (!has_arrived) throw unanswered{ec::unknown_outcome};
  }
  co_return reply;
}

task<Reply> coordinate(bucket_line& line, const Query& query) {
  auto reply = co_await line.send(shard_of(query.inode()), query);
  if (!must_repeat(reply)) co_return reply;
  auto following = follow_query(line, query, std::move(reply));
  auto last = co_await following;
  co_return last;
}

task<Decision> take_over(bucket_line& line, std::string id, std::vector<std::uint32_t> shards) {
  Command command;
  command.mutable_step()->set_take_over(id);
  auto reply = co_await line.send(deciding_shard(id), command);
  if (!reply.has_decision()) throw unanswered{ec::unavailable};
  auto& decision = *reply.mutable_decision();
  for (const auto shard : shards)
    if (std::ranges::count(decision.members(), shard, &Member::shard) == 0)
      decision.add_members()->set_shard(shard);
  co_await finish_members(line, decision);
  co_return decision;
}

}  // namespace dunlin::files
