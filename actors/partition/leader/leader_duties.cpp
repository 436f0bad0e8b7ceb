#include "actors/partition/leader/leader_duties.hpp"

#include "actors/partition/machine/partition_machine.hpp"
#include "messages/clock_jump.hpp"
#include "messages/error.hpp"
#include "runtime/observe/log.hpp"
#include "runtime/observe/planted.hpp"

#include <algorithm>

namespace dunlin::duties {

leader_desk::time now(self_pointer self) {
  return std::chrono::duration_cast<leader_desk::time>(self->clock().now().time_since_epoch());
}

// ---- what people should know ----

void post(self_pointer self, const std::string& about, notices::kind how, const std::string& text) {
  const auto& options = self->state.options;
  if (self->state.group.posted.insert(about).second)
    log::warn("partition.group_warned", {{"partition", options.partition}, {"what", text}});
  if (options.board) options.board->post(about, how, text);
}

void withdraw(self_pointer self, const std::string& about) {
  if (self->state.group.posted.erase(about) > 0 && self->state.options.board)
    self->state.options.board->withdraw(about);
}

void end(self_pointer self) {
  while (!self->state.group.posted.empty())
    withdraw(self, std::string(*self->state.group.posted.begin()));
}

// ---- time ----

static std::int64_t time_of_day(self_pointer self) {
  auto& group = self->state.group;
  return group.clock.reckon(self->state.options.clock->now_ms(), group.newest_ms, now(self));
}

v1::CommandBatch stamped_batch(self_pointer self) {
  auto& options = self->state.options;
  auto& group = self->state.group;
  v1::CommandBatch batch;
  batch.set_release(group.agreed);
  batch.set_leader_time_ms(time_of_day(self));
  const auto own_ms = options.clock->now_ms();
  const auto monotonic = steady_watch::monotonic(*options.clock, now(self));
  options.own_clock.observe(own_ms, monotonic);
  group.stamps.observe(batch.leader_time_ms(), monotonic);
  // The node's own clock has been watched since before the term, but it may not be the group's.
  const auto own_counts =
      !group.stamps.span().after_jump() && !group_clock::differ(own_ms, batch.leader_time_ms());
  *batch.mutable_steady() = (own_counts ? options.own_clock : group.stamps).span();
  return batch;
}

bool is_log_time_stale(self_pointer self) {
  const auto& group = self->state.group;
  return std::abs(time_of_day(self) - group.newest_ms) > clock_step_max_ms;
}

static group_clock::doubt doubt_of_time(self_pointer self) {
  const auto& options = self->state.options;
  const auto& group = self->state.group;
  return group.clock.doubts(options.clock->now_ms(), group.newest_ms, group.log_applied,
                            options.peers.size() + 1, now(self));
}

static void show_doubt(self_pointer self) {
  const auto partition = "partition " + std::to_string(self->state.options.partition);
  const auto about = "time of " + partition;
  if (doubt_of_time(self) != group_clock::doubt::even) return withdraw(self, about);
  post(self, about, notices::kind::clock,
       partition +
           " takes no writes: the clocks of its nodes differ, and none is in the majority; correct "
           "the clocks, or start its other nodes");
}

static std::string span_text(std::int64_t ms) {
  const auto minutes = std::abs(ms) / 60'000;
  const auto days = (minutes + 12 * 60) / (24 * 60);
  const auto size =
      days > 1 ? std::to_string(days) + " days" : std::to_string(minutes) + " minutes";
  return size + (ms > 0 ? " ahead of" : " behind");
}

/// The leaders on one node share the notice. Each of them posts it again at its next look.
static void show_jump(self_pointer self) {
  const auto& jump = self->state.group.jump;
  if (jump.by_ms() == 0) return withdraw(self, "clock jump");
  post(
      self, "clock jump", notices::kind::clock_jump,
      (jump.while_off() ? "after a restart, the clocks are " : "the clocks have jumped, and are ") +
          span_text(jump.by_ms()) +
          " the last trusted time, so nothing expires and no garbage is freed, and writes that "
          "need a default retention fail: correct the clocks, or run dunlin clock accept if they "
          "are right");
}

static void show_clocks(self_pointer self) {
  auto& state = self->state;
  const auto own = state.options.clock->now_ms();
  const auto group_ms = time_of_day(self);
  auto astray = state.group.clock.astray(group_ms, now(self));
  if (group_clock::differ(own, group_ms)) astray[state.options.self] = own - group_ms;
  for (const auto& [node, ms] : astray)
    post(self, "clock of " + node, notices::kind::warning,
         "the clock of " + node + " is " + span_text(ms) +
             " the time that most nodes show: correct it");
  for (const auto& [node, replica] : state.options.peers)
    if (!astray.contains(node)) withdraw(self, "clock of " + node);
  if (!astray.contains(state.options.self)) withdraw(self, "clock of " + state.options.self);
}

// ---- asking ----

static void on_status(self_pointer self, const node_id& of, const v1::ReplicaStatus& said) {
  auto& group = self->state.group;
  if (of != self->state.options.self && !self->state.options.peers.contains(of)) return;
  group.knows[of] = said.release();
  if (of == self->state.options.self) {
    group.agreed = std::max(group.agreed, said.agreed_release());
    group.newest_ms = said.leader_time_ms();
    group.jump = said.clock_jump();
    group.log_applied = said.applied() >= said.last_index();
    return;
  }
  group.clock.hear(of, said.clock_ms(), now(self));
  if (said.release() != group.knows[self->state.options.self]) return;
  for (const auto& digest : said.digests())
    group.comparing.on_other(of, digest);
}

template <class Replica, class Done>
static void ask(self_pointer self, const node_id& name, const Replica& replica, Done done) {
  self->request(replica, answer_timeout, v1::GetReplicaStatus{})
      .then(
          [=](const v1::ReplicaStatus& said) {
            on_status(self, name, said);
            done();
          },
          [=](const caf::error&) {
            // It may come back with another release than it had.
            self->state.group.knows.erase(name);
            done();
          });
}

template <class Done>
static void ask_all(self_pointer self, Done done) {
  const auto& options = self->state.options;
  self->state.group.ask_next = now(self) + options.ask_interval;
  ask(self, options.self, options.replica, done);
  for (const auto& [name, replica] : options.peers)
    if (replica)
      ask(self, name, replica, done);
    else
      done();
}

void begin(self_pointer self, std::function<void()> ready) {
  auto& state = self->state;
  state.group.comparing = state_comparison{state.options.comparing};
  state.group.unanswered = 1 + state.options.peers.size();
  ask_all(self, [self, ready = std::move(ready)] {
    --self->state.group.unanswered;
    raise_release_if_due(self);
    if (may_propose(self)) ready();
  });
}

void take_peers(self_pointer self, const std::map<node_id, partition_actor>& peers) {
  auto& state = self->state;
  for (const auto& [name, replica] : std::exchange(state.options.peers, peers)) {
    if (peers.contains(name)) continue;
    state.group.knows.erase(name);
    withdraw(self, "clock of " + name);
  }
}

// A leader whose clock the log does not confirm must hear first who is right: what is stamped a
// year early expires at once, and an entry that is a year ahead ends locks.
static bool may_stamp(self_pointer self) {
  const auto& state = self->state;
  if (state.group.restoring) return false;
  if (state.group.unanswered > 0 && !state.group.knows.contains(state.options.self)) return false;
  return doubt_of_time(self) == group_clock::doubt::none;
}

bool may_propose(self_pointer self) {
  return self->state.group.agreed >= oldest_peer_release && may_stamp(self);
}

// ---- releases ----

/// The newest release that everybody knows; 0: somebody has not said.
static std::uint32_t known_by_all(const partition_leader_state& of) {
  const auto own = of.group.knows.find(of.options.self);
  if (planted(bug::unknown_command_skipped) && own != of.group.knows.end()) return own->second;
  if (of.group.knows.size() <= of.options.peers.size()) return 0;
  std::uint32_t least = UINT32_MAX;
  for (const auto& [node, release] : of.group.knows)
    least = std::min(least, release);
  return least;
}

// Every peer has the oldest release, so the raise to it waits for nobody's answer.
bool raise_release_if_due(self_pointer self) {
  const auto& group = self->state.group;
  const auto known =
      group.agreed < oldest_peer_release ? oldest_peer_release : known_by_all(self->state);
  if (known <= group.agreed || now(self) < group.raise_next) return false;
  if (group.proposed || !may_stamp(self)) return false;
  propose_raise(self, known);
  return true;
}

/// Returns 0 for a command that every partition takes once its leader serves.
static std::uint32_t release_of_command(const v1::Command& command) {
  if (without_envelope(command).revival().version().has_precondition()) return 23;
  if (command.put_object().has_source() || command.put_part().has_source()) return 23;
  if (command.set_bucket_rules().rules().has_watched_ms() ||
      without_envelope(command).piece().rules().has_watched_ms())
    return 23;
  const auto needed = without_envelope(command).module().release();
  return needed > oldest_peer_release ? needed : 0;
}

static std::string ignorant(const partition_leader_state& of, std::uint32_t release) {
  std::string names;
  for (const auto& [name, replica] : of.options.peers) {
    const auto found = of.group.knows.find(name);
    if (found == of.group.knows.end() || found->second < release)
      names += (names.empty() ? "" : ", ") + name;
  }
  return names;
}

std::string objection(self_pointer self, const v1::Command& command) {
  const auto& state = self->state;
  if (const auto stranger = unknown_in(command); !stranger.empty())
    return "the leader runs an older release that does not know all of " + stranger;
  if (command.has_raise_release() || command.has_restore_rows())
    return "this command is for leaders alone";
  const auto needed = release_of_command(command);
  if (needed <= state.group.agreed) return {};
  const auto names = ignorant(state, needed);
  return "it needs release " + std::to_string(needed) + " everywhere" +
         (names.empty() ? std::string{} : ", which was not heard of " + names);
}

bool may_take_soon(self_pointer self, const v1::Command& command) {
  const auto& state = self->state;
  const auto needed = release_of_command(command);
  if (needed <= state.group.agreed) return false;
  return state.group.unanswered > 0 || !state.group.knows.contains(state.options.self) ||
         known_by_all(state) >= needed;
}

void look(self_pointer self, const std::function<void()>& ready) {
  auto& state = self->state;
  if (doubt_of_time(self) != group_clock::doubt::none || is_log_time_stale(self) ||
      now(self) >= state.group.ask_next)
    ask_all(self, [self, ready] {
      if (self->state.group.agreed < oldest_peer_release) raise_release_if_due(self);
      if (may_propose(self)) ready();
    });
  show_clocks(self);
  show_doubt(self);
  show_jump(self);
  judge_rows(self);
  restore_when_alone(self);
  if (raise_release_if_due(self) || state.group.proposed || !may_propose(self)) return;
  if (state.options.peers.empty()) return;
  if (auto range = state.group.comparing.next(now(self))) compare(self, std::move(*range));
}

}  // namespace dunlin::duties
