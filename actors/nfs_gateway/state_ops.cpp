// Opens and locks. Their state is replicated, so there is no grace period and nothing to reclaim.
#include "actors/nfs_gateway/operations.hpp"

namespace dunlin::nfs {

namespace {

constexpr std::uint32_t share_both = share_read | share_write, delegation_wishes = 0x3'FF00;
constexpr std::uint32_t tested_states_max = 256;
constexpr std::size_t known_tags_max = 4096;

/// Returns the client's wish for a delegation.
template <class Wish>
std::uint32_t read_shares(rpc::reader& in, Wish& into) {
  in.u32();  // the request's stamp replaces the owner's sequence number
  const auto access = in.u32();
  into.set_access(access & ~delegation_wishes);
  into.set_deny(in.u32());
  require(into.access() > 0 && into.access() <= share_both && into.deny() <= share_both, ERR_INVAL);
  return access & 0xFF00U;
}

std::string read_state_owner(compound& c) {
  const auto client = c.in.u64();
  if (c.minor == 0) c.client = client;
  return c.in.text(owner_bytes_max);
}

bitmap read_creation(rpc::reader& in, Command::Open& wish) {
  const auto mode = in.u32(exclusive_with_attributes);
  auto& attributes = *wish.mutable_create();
  wish.set_guarded(mode != unchecked);
  if (mode >= exclusive) wish.set_verifier(std::string(in.fixed(8)));
  return mode == exclusive ? bitmap() : read_attributes(in, attributes);
}

void write_no_delegation(rpc::writer& out, std::uint32_t wish) {
  constexpr std::uint32_t wants_none = 0x400, cancels = 0x500, none_with_reason = 3;
  constexpr std::uint32_t not_wanted = 0, not_supported = 3, cancelled = 7;
  out.u32(wish == 0 ? 0 : none_with_reason);
  if (wish != 0)
    out.u32(wish == wants_none ? not_wanted : wish == cancels ? cancelled : not_supported);
}

Range read_range(rpc::reader& in, std::uint32_t type) {
  const auto offset = in.u64(), length = in.u64();
  require(type >= read_lock && type <= waiting_write_lock, ERR_BADXDR);
  require(length > 0 && (length == UINT64_MAX || length <= UINT64_MAX - offset), ERR_INVAL);
  Range range;
  range.set_first(offset);
  range.set_last(length == UINT64_MAX ? UINT64_MAX : offset + length - 1);
  range.set_exclusive(type == write_lock || type == waiting_write_lock);
  return range;
}

/// A new client must send RECLAIM_COMPLETE before it opens a file (RFC 8881, 18.51.3).
task<void> require_reclaimed(compound& c) {
  if (c.minor == 0 || c.session->lock()->has_reclaimed) co_return;
  SessionQuery query;
  query.set_find(c.session->lock()->record.id().client());
  const auto found = co_await call(c.cluster, query);
  require(!found.clients().empty() && found.clients(0).reclaimed(), ERR_GRACE);
  c.session->lock()->has_reclaimed = true;
}

task<void> change_state(compound& c, Command& command) {
  const auto reply = co_await change(c, c.file(), command);
  write_state(c, reply.state());
}

/// Tests or frees a state in one bucket.
task<Error> try_state(compound& c, std::string bucket_id, const StateId& state, bool frees) {
  const file_ref bucket{std::make_shared<volume>(volume{"", std::move(bucket_id), {}}),
                        state.number()};
  Command command;
  Query query;
  *command.mutable_state() = *query.mutable_state() = state;
  command.mutable_free_state();
  query.mutable_test_state();
  try {
    auto trying = frees ? change(c, bucket, command) : ask(c, bucket, query);
    co_await trying;
    co_return OK;
  } catch (const refusal& why) {
    co_return why.code == ERR_STALE ? ERR_BAD_STATEID : why.code;
  }
}

/// Returns an empty id if the node does not remember the tag.
std::string bucket_with_tag(compound& c, const std::string& key) {
  const auto known = c.node.shared->buckets_by_tag.lock();
  return known->contains(key) ? known->at(key) : "";
}

void note_tag(compound& c, const std::string& key, const std::string& bucket_id) {
  const auto known = c.node.shared->buckets_by_tag.lock();
  if (known->size() >= known_tags_max) known->clear();
  (*known)[key] = bucket_id;
}

/// Reads a stateid that comes without a file, and finds its bucket by its tag.
task<Error> visit_state(compound& c, bool frees) {
  StateId state;
  state.set_seqid(c.in.u32());
  std::string tag(c.in.fixed(4));
  state.set_number(c.in.u64());
  if (frees && state.number() == 0 && state.seqid() == 1 && c.current && c.current->state) {
    state = *c.current->state;
    tag = c.current->in->tag();
  }
  auto outcome = ERR_BAD_STATEID;
  const auto key = accounts::qualified(c.account(), tag);
  const auto likely = bucket_with_tag(c, key);
  if (!likely.empty()) outcome = co_await try_state(c, likely, state, frees);
  if (outcome != ERR_BAD_STATEID) co_return outcome;
  const auto volumes = co_await list_volumes(c);
  for (const auto& one : volumes) {
    if (one->tag() != tag || outcome != ERR_BAD_STATEID) continue;
    note_tag(c, key, one->id);
    outcome = co_await try_state(c, one->id, state, frees);
  }
  co_return outcome;
}

}  // namespace

task<void> ops::open(compound& c) {
  constexpr std::uint32_t posix_locks = 4, preserves_unlinked = 8, last_claim = 6;
  Command command;
  auto& wish = *command.mutable_open();
  const auto delegation = read_shares(c.in, wish);
  wish.set_owner(read_state_owner(c));
  const auto given = c.in.flag() ? read_creation(c.in, wish) : bitmap();
  const auto claim = c.in.u32(last_claim);
  require(claim != claim_previous, ERR_NO_GRACE);
  require(claim == claim_name || claim == claim_handle, ERR_NOTSUPP);
  require(claim == claim_name || !wish.has_create(), ERR_INVAL);
  if (claim == claim_name) wish.set_name(read_name(c));
  if (wish.has_create() || (wish.access() & share_write) != 0) require_writable(c.file());
  co_await require_reclaimed(c);
  wish.set_checks_own(true);
  const auto reply = co_await change(c, c.file(), command);
  if (reply.created()) {
    const auto usage = c.node.shared->usage.lock();
    auto& used = (*usage)[c.file().in->id];
    used.set_creations(used.creations() + 1);
    used.set_chained_creations(used.chained_creations() + (reply.has_decision() ? 1 : 0));
  }
  enter(c, reply.inode());
  note_open(c, reply.state(), wish.access());
  write_state(c, reply.state());
  write_change(c, reply.directory());
  c.out.u32(posix_locks | (c.minor > 0 ? preserves_unlinked : 0));
  const auto truncation = bitmap().set(attr::size, wish.create().size() == 0);
  write_bitmap(c.out, reply.created() ? given : given & truncation);
  write_no_delegation(c.out, delegation);
}

task<void> ops::open_downgrade(compound& c) {
  Command command;
  *command.mutable_state() = read_state(c);
  read_shares(c.in, *command.mutable_downgrade());
  forget_open(c);
  co_await change_state(c, command);
}

task<void> ops::close(compound& c) {
  Command command;
  command.mutable_close();
  c.in.u32();
  *command.mutable_state() = read_state(c);
  forget_open(c);
  co_await change(c, c.file(), command);
  c.file().state.reset();
  c.out.u32(UINT32_MAX).u32(0).u64(0);  // the stateid that is never valid
}

task<void> ops::lock(compound& c) {
  Command command;
  const auto type = c.in.u32();
  const auto reclaims = c.in.flag();
  *command.mutable_lock()->mutable_range() = read_range(c.in, type);
  const auto has_new_owner = c.in.flag();
  if (has_new_owner) c.in.u32();
  *command.mutable_state() = read_state(c);
  c.in.u32();
  if (has_new_owner) command.mutable_lock()->set_owner(read_state_owner(c));
  require(!reclaims, ERR_NO_GRACE);
  co_await change_state(c, command);
  if (c.minor == 0 && has_new_owner) note_lock_owner(c, command.lock().owner());
}

task<void> ops::lockt(compound& c) {
  Query query;
  *query.mutable_test_lock()->mutable_range() = read_range(c.in, c.in.u32());
  query.mutable_test_lock()->set_owner(read_state_owner(c));
  co_await ask(c, c.file(), query);
}

task<void> ops::locku(compound& c) {
  Command command;
  const auto type = c.in.u32();
  c.in.u32();
  *command.mutable_state() = read_state(c);
  *command.mutable_unlock() = read_range(c.in, type);
  co_await change_state(c, command);
}

task<void> ops::test_stateid(compound& c) {
  auto left = c.in.u32(tested_states_max);
  for (c.out.u32(left); left > 0; --left) {
    const auto outcome = co_await visit_state(c, false);
    c.out.u32(outcome);
  }
}

task<void> ops::free_stateid(compound& c) {
  const auto outcome = co_await visit_state(c, true);
  require(outcome == OK, outcome);
}

}  // namespace dunlin::nfs
