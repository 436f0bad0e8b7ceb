#include "actors/nfs_gateway/compound.hpp"

#include "actors/nfs_gateway/auditing.hpp"
#include "actors/nfs_gateway/closes.hpp"
#include "actors/nfs_gateway/owners.hpp"
#include "actors/nfs_gateway/permissions.hpp"
#include "actors/nfs_gateway/snapshot_calls.hpp"
#include "actors/nfs_gateway/tenancy.hpp"
#include "messages/bucket_settings.hpp"
#include "messages/cache_types.hpp"
#include "runtime/files/chain.hpp"
#include "runtime/files/clients.hpp"
#include "runtime/files/export_rules.hpp"

#include <algorithm>
#include <utility>

namespace dunlin::nfs {

namespace {

constexpr int trims_awaited_max = 4, query_evictions_max = 16;
constexpr std::size_t recent_volumes_max = 1024;
/// A change reaches the near cache in about this time.
constexpr milliseconds volume_reuse{10};
/// One request asks the cache so much earlier, so that the others do not all have to.
constexpr milliseconds volume_renewal{2};

/// Returns null if the client may not use the bucket.
volume_ptr volume_for(const compound& c, const v1::BucketRecord& bucket) {
  if (accounts::of(bucket.owner()) != c.account()) return nullptr;
  auto made = std::make_shared<volume>(
      volume{bucket.name(), bucket.id(), settings_of(bucket), classes::policy_of(bucket),
             std::string(c.account()),
             find_setting(bucket, v1::BucketSetting::PRICED_BY_CALLS) != nullptr});
  if (!admits(made->settings, c.request.peer)) return nullptr;
  made->rule = *rule_for(made->settings, c.request.peer);
  made->settings = under_rule(std::move(made->settings), made->rule);
  return made;
}

volume_ptr reuse_volume(compound& c, const std::string& name, const std::string& id) {
  const auto known = c.node.shared->volumes.lock();
  const auto found = known->find(name);
  if (found == known->end()) return nullptr;
  auto& recent = found->second;
  if (c.node.now() >= recent.until || id != recent.is->id || recent.is->account != c.account())
    return nullptr;
  if (recent.admitted_peer != c.request.peer &&
      rule_for(recent.is->settings, c.request.peer) != recent.is->rule)
    return nullptr;
  if (c.node.now() + volume_renewal >= recent.until &&
      !std::exchange(recent.is_being_renewed, true))
    return nullptr;
  recent.admitted_peer = c.request.peer;
  return recent.is;
}

bool reserve_room(compound& c, std::size_t bytes) {
  const auto needed = c.out.bytes.size() + bytes;
  if (needed > c.reply_room && c.request.reserve(needed - c.reply_room)) c.reply_room = needed;
  return needed <= c.reply_room;
}

void describe_denial(compound& c, const Reply::Conflict& other) {
  const auto& range = other.range();
  rpc::writer out;
  out.u64(range.first());
  out.u64(range.last() == UINT64_MAX ? UINT64_MAX : range.last() - range.first() + 1);
  out.u32(range.exclusive() ? write_lock : read_lock).u64(other.client()).opaque(other.owner());
  c.error_value = std::move(out.bytes);
}

template <class Message>
task<Reply> call_about(compound& c, const file_ref& about, Message& message) {
  require(about.in != nullptr, ERR_ISDIR);
  if (c.minor == 0) co_await attach_client(c);
  if (is_for_snapshot(about, message)) co_return co_await call_in_snapshot(c, about, message);
  message.set_inode(about.number);
  *message.mutable_caller() = caller_in(c, about.in.get());
  c.batching.yield = c.node.yield && c.node.open_requests > 1 ? &c.node.yield : nullptr;
  if (message.state().number() != 0 && c.node.shared->unsent_closes > 0)
    co_await finish_close(c, *about.in, message.state());
  batched_line line(c.node, c.batching, about.in->id);
  auto reply = co_await coordinate(line, message);
  // A command has ended the silent clients in its way already.
  for (int left = query_evictions_max; std::is_same_v<Message, Query> && reply.has_conflict();
       --left) {
    const auto is_cleared = co_await clear_conflict(c.cluster, about.in->id, reply.conflict());
    if (!is_cleared) break;
    require(left > 0, ERR_DELAY);
    reply = co_await coordinate(line, message);
  }
  if (reply.has_decision())
    c.node.options.counts
        ->counter("dunlin_nfs_transactions_total", "NFS operations that needed several partitions.")
        .add();
  c.session->lock()->inform(c.node.now());
  if (reply.error() == ERR_DENIED) describe_denial(c, reply.conflict());
  if (reply.error() == ERR_FENCED) {
    c.staged.Clear();
    throw unanswered{ec::stale};
  }
  require(reply.error() != ERR_NO_BUCKET, ERR_STALE);
  require(reply.error() == OK || is_internal(reply.error()), reply.error());
  co_return reply;
}

}  // namespace

task<volume_ptr> find_volume(compound& c, std::string name, std::string id, Error missing) {
  constexpr std::size_t bucket_name_bytes_max = 63;
  require(!name.empty() && name.size() <= bucket_name_bytes_max, missing);
  if (!c.tenant) co_await enter_tenant(c);
  if (auto recent = reuse_volume(c, name, id)) {
    if (recent->settings.users().look_up_groups()) co_await look_up_groups(c);
    co_return recent;
  }
  const auto asked_at = c.node.now();
  // A cache alone never causes a refusal.
  for (auto confirmed = false;; confirmed = true) {
    auto looking = answered(c.cluster.look_up(cached::bucket, name, confirmed));
    const auto said = co_await looking;
    const auto exists = said.record && is_served(said.record->bucket()) &&
                        accounts::of(said.record->bucket().owner()) == c.account() &&
                        (id.empty() || id == said.record->bucket().id());
    auto found = exists ? volume_for(c, said.record->bucket()) : nullptr;
    if (found && !found->settings.handle_key().empty()) {
      if (found->settings.users().look_up_groups()) co_await look_up_groups(c);
      const auto known = c.node.shared->volumes.lock();
      if (known->size() == recent_volumes_max) known->clear();
      (*known)[name] = {found, asked_at + std::min(volume_reuse, said.age_max - said.age),
                        c.request.peer};
      co_return found;
    }
    // The file manager is about to give the key to a bucket that was stored without one.
    require(!confirmed || !found, ERR_DELAY);
    require(!confirmed, exists ? ERR_ACCESS : missing);
  }
}

task<std::vector<volume_ptr>> list_volumes(compound& c) {
  if (!c.tenant) co_await enter_tenant(c);
  const auto buckets = co_await list_file_buckets(c.cluster);
  std::vector<volume_ptr> all;
  for (const auto& bucket : buckets)
    if (auto one = volume_for(c, bucket)) all.push_back(std::move(one));
  co_return all;
}

Caller caller_in(const compound& c, const volume* in) {
  auto who = c.credential;
  who.set_client(c.client);
  const auto& rule = in ? in->settings : FileSettings::default_instance();
  if (c.server_groups && rule.users().look_up_groups())
    who.mutable_groups()->Assign(c.server_groups->begin(), c.server_groups->end());
  squash(rule, who);
  return who;
}

void require_writable(const file_ref& file) {
  require(file.in && !file.in->settings.read_only(), ERR_ROFS);
}

task<Reply> ask(compound& c, const file_ref& about, Query& query) {
  return call_about(c, about, query);
}

void stamp_command(const compound& c, Command& command) {
  (*command.mutable_stamp() = c.stamp).set_operation(c.position);
  stamp_minor_zero(c, command);
}

task<Reply> change(compound& c, const file_ref& about, Command& command) {
  stamp_command(c, command);
  if (about.in && needs_preparation(command)) co_await prepare_permissions(c, command);
  note_for_audit(c, about, command);
  if (about.in) tune(c.cluster, about.in->settings, command);
  if (c.current) c.current->known.reset();
  if (c.saved) c.saved->known.reset();
  for (int attempt = 0; attempt < trims_awaited_max; ++attempt) {
    auto reply = co_await call_about(c, about, command);
    c.session->lock()->committed_at[about.in->id] = c.node.now();
    if (reply.error() != ERR_TRIMMING) co_return reply;
    co_await finish_chore(c.cluster, about.in->id, about.number);
  }
  throw unanswered{ec::overloaded};
}

void require_room(compound& c, std::size_t bytes) { require(reserve_room(c, bytes), ERR_DELAY); }

std::size_t room_for(compound& c, std::size_t wanted) {
  constexpr std::size_t later_results_bytes = 2048, unit = 4096;
  if (reserve_room(c, wanted + later_results_bytes)) return wanted;
  const auto used = std::min(c.reply_room, c.out.bytes.size() + later_results_bytes);
  return std::min(wanted, std::max(unit, (c.reply_room - used) / unit * unit));
}

void enter(compound& c, const Inode& file) {
  c.current = file_ref{c.file().in, file.number(), file};
}

std::string read_name(compound& c) {
  const auto name = c.in.opaque();
  c.file();
  require_name(name);
  return std::string(name);
}

StateId read_state(compound& c, const file_ref* instead_of_current) {
  StateId state;
  state.set_seqid(c.in.u32());
  const auto tag = c.in.fixed(4);
  state.set_number(c.in.u64());
  const auto& file = instead_of_current ? *instead_of_current : c.file();
  const auto is_zeros = state.number() == 0 && rpc::reader(tag).u32() == 0;
  const auto is_ones = state.number() == UINT64_MAX && rpc::reader(tag).u32() == UINT32_MAX;
  if ((is_zeros && state.seqid() == 0) || (is_ones && state.seqid() == UINT32_MAX)) return {};
  if (c.minor > 0 && is_zeros && state.seqid() == 1 && file.state) return *file.state;
  require(state.number() != 0 && file.in && (c.minor == 0 || tag == file.in->tag()),
          ERR_BAD_STATEID);
  if (c.minor > 0) return state;
  // In NFSv4.0, the seqid 0 does not stand for the current one, but is older than all.
  if (state.seqid() == 0) state.set_seqid(UINT32_MAX);
  c.client = rpc::reader(tag).u32();
  c.has_client_from_state = true;
  require(c.client != 0, ERR_BAD_STATEID);
  return state;
}

std::string read_state_owner(compound& c) {
  const auto client = c.in.u64();
  auto owner = c.in.text(owner_bytes_max);
  if (c.minor > 0) return owner;
  require(client != 0 && is_minor_zero(client), ERR_STALE_CLIENTID);
  c.client = client;
  c.has_client_from_state = false;
  return owner;
}

void write_stateid(compound& c, const StateId& state) {
  c.out.u32(state.seqid());
  (c.minor == 0 ? c.out.u32(c.client) : c.out.fixed(c.file().in->tag())).u64(state.number());
}

void write_state(compound& c, const StateId& state) {
  write_stateid(c, state);
  c.file().state = state;
}

void write_change(compound& c, const Reply::Change& change) {
  c.out.flag(!change.inexact()).u64(change.before()).u64(change.after());
}

}  // namespace dunlin::nfs
