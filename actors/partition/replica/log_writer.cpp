#include "actors/partition/replica/log_writer.hpp"

#include "messages/error.hpp"
#include "runtime/observe/log.hpp"
#include "runtime/observe/planted.hpp"
#include "runtime/observe/reached.hpp"
#include "runtime/scheduling/turns_here.hpp"
#include "runtime/thread_name.hpp"

#include <algorithm>
#include <utility>

namespace dunlin {

using self_pointer = log_writer_actor::stateful_pointer<log_writer_state>;

static void stop(self_pointer self, const char* step, ec reason) {
  log::error("log_writer.failed", {{"step", step}, {"reason", to_string(reason)}});
  self->quit(make_error(reason, step));
}

static std::vector<wal::entry> to_log(const std::vector<raft::entry>& entries) {
  std::vector<wal::entry> out;
  out.reserve(entries.size());
  for (const auto& e : entries)
    out.push_back({e.term, e.index, static_cast<std::uint8_t>(e.kind), e.data});
  return out;
}

static result<void> append(wal::log& log, const log_append& step) {
  if (step.hard) {
    const auto vote = planted(bug::vote_forgotten) ? node_id() : step.hard->vote;
    if (auto done = log.append_hard(step.group, step.hard->term, vote); !done) return done;
  }
  if (step.reset)
    if (auto done = log.compact(step.group, step.reset->index, step.reset->term); !done)
      return done;
  if (step.entries.empty()) return {};
  return log.append_entries(step.group, to_log(step.entries));
}

/// Whether the step must wait for an earlier one of its group that the log had no room for.
static bool held_back(log_writer_state& state, const log_append& step) {
  const auto found = state.refused.find(step.group);
  if (found == state.refused.end() || step.token == 0) return false;
  if (step.token != found->second) return true;
  state.refused.erase(found);
  return false;
}

using answers = std::map<partition_id, log_writer_state::answer>;

/// The newest token speaks for those before. A question about room has none, and its answer says
/// `full` as every other one does: it must not take the place of a promise that somebody waits for.
static void answer_with(answers& to, log_append& step) {
  auto& one = to[step.group];
  if (one.to != step.from) one = {std::move(step.from), 0};
  one.token = std::max(one.token, step.token);
}

/// The error that stops the log, if any.
static result<void> take(log_writer_state& state, log_append& step, answers& stored,
                         answers& refused) {
  if (held_back(state, step)) return {};
  const auto done = append(*state.log, step);
  if (done) {
    answer_with(stored, step);
  } else if (done.error() == ec::disk_full) {
    state.refused[step.group] = step.token;
    refused[step.group] = {std::move(step.from), step.token};
  } else {
    return done;
  }
  return {};
}

/// A replica knows neither how many others there are nor what they hold, and a quiet one would
/// never learn that the log is full. With half of the room gone all are held to a quarter of it, so
/// that writes go on while they checkpoint.
static void share_out(self_pointer self) {
  auto& state = self->state;
  const auto room = state.log->room();
  const auto crowded = !state.sharers.empty() && state.log->live_bytes() > room / 2;
  log_share share;
  if (crowded) share.bytes = room / 4 / state.sharers.size();
  if (std::exchange(state.share, share).bytes == share.bytes) return;
  if (crowded) DUNLIN_REACHED("log_writer.crowded");
  for (const auto& [id, sharer] : state.sharers)
    self->send(sharer, share);
}

static void join(self_pointer self, const log_sharer_actor& who) {
  self->state.sharers.emplace(who.id(), who);
  self->monitor(who);
  if (self->state.share.bytes) self->send(who, self->state.share);
}

static void flush(self_pointer self) {
  auto& state = self->state;
  state.flush_sent = false;
  answers stored, refused;
  for (auto& each : std::exchange(state.waiting, {})) {
    const auto* cut = std::get_if<log_compact>(&each);
    const auto done = cut ? state.log->compact(cut->group, cut->index, cut->term)
                          : take(state, std::get<log_append>(each), stored, refused);
    if (!done) return stop(self, cut ? "compact" : "append", done.error());
  }
  if (const auto done = state.log->flush(); !done) return stop(self, "flush", done.error());
  const auto full = state.log->full();
  scheduling::turns_here turns;
  const auto is_idle = self->mailbox().empty();
  for (const auto& [group, answer] : stored)
    self->send(answer.to, log_stored{answer.token, full});
  for (const auto& [group, answer] : refused)
    self->send(answer.to, log_refused{answer.token});
  share_out(self);
  self->send(self, caf::update_atom_v);
  if (is_idle) turns.run();
}

/// Mailboxes are first in, first out: what is already here joins this flush.
static void flush_soon(self_pointer self) {
  if (std::exchange(self->state.flush_sent, true)) return;
  self->send(self, caf::flush_atom_v);
}

static void tidy(self_pointer self) {
  if (self->state.flush_sent) return;  // comes again after it
  const auto more = self->state.log->tidy();
  if (!more) return stop(self, "tidy", more.error());
  if (*more) self->send(self, caf::update_atom_v);
}

log_writer_actor::behavior_type log_writer(self_pointer self, std::shared_ptr<wal::log> log) {
  name_own_thread(self, "log writer");
  self->state.log = std::move(log);
  self->set_down_handler(
      [self](const caf::down_msg& down) { self->state.sharers.erase(down.source.id()); });
  return {
      [self](const log_append& step) {
        self->state.waiting.push_back(step);
        flush_soon(self);
      },
      [self](const log_compact& cut) {
        self->state.waiting.push_back(cut);
        flush_soon(self);
      },
      [self](const log_join& one) { join(self, one.who); },
      [self](caf::flush_atom) { flush(self); },
      [self](caf::update_atom) { tidy(self); },
  };
}

raft::restored restored_from(wal::group_state group, raft::index_t applied) {
  raft::restored out;
  out.hard = {group.term, std::move(group.vote)};
  out.snapshot_index = group.compacted_index;
  out.snapshot_term = group.compacted_term;
  out.applied = applied;
  out.entries.reserve(group.entries.size());
  for (auto& e : group.entries) {
    const auto kind = static_cast<raft::entry_kind>(e.kind);
    // The log keeps no difference between empty and none.
    if (kind != raft::entry_kind::noop && !e.data) e.data = std::make_shared<const std::string>();
    out.entries.push_back({e.term, e.index, kind, std::move(e.data)});
  }
  return out;
}

}  // namespace dunlin
