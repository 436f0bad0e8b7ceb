// Opens and delegations. Their state is replicated, so there is no grace period.
#include "actors/nfs_gateway/cached_reads.hpp"
#include "actors/nfs_gateway/closes.hpp"
#include "actors/nfs_gateway/operations.hpp"

namespace dunlin::nfs {

namespace {

constexpr std::uint32_t share_both = share_read | share_write, delegation_wishes = 0x3'FF00;
constexpr std::uint32_t tested_states_max = 256;
constexpr std::size_t known_tags_max = 4096;

/// Returns the client's wish for a delegation.
template <class Wish>
std::uint32_t read_shares(compound& c, Wish& into) {
  c.in.u32();  // the owner's sequence number is checked already, or a session has replaced it
  const auto access = c.in.u32();
  into.set_access(c.minor == 0 ? access : access & ~delegation_wishes);
  into.set_deny(c.in.u32());
  require(into.access() > 0 && into.access() <= share_both && into.deny() <= share_both &&
              (access & 0xFF00U) <= cancels_wish,
          ERR_INVAL);
  return access & 0xFF00U;
}

bitmap read_creation(rpc::reader& in, std::uint32_t minor, Command::Open& wish) {
  const auto mode = in.u32(minor == 0 ? exclusive : exclusive_with_attributes);
  auto& attributes = *wish.mutable_create();
  wish.set_guarded(mode != unchecked);
  if (mode >= exclusive) wish.set_verifier(std::string(in.fixed(8)));
  return mode == exclusive ? bitmap() : read_attributes(in, attributes);
}

void write_no_delegation(rpc::writer& out, std::uint32_t wish, const Command& open) {
  constexpr std::uint32_t not_wanted = 0, contention = 1, no_resources = 2, none_for_writing = 4,
                          cancelled = 7;
  out.u32(wish == no_wish ? no_delegation : no_delegation_because);
  if (wish == no_wish) return;
  if (wish >= wants_none)
    out.u32(wish == wants_none ? not_wanted : cancelled);
  else if (wish == wants_write || open.open().access() != share_read)
    out.u32(none_for_writing);
  else  // the server will not offer it later
    out.u32(open.wishes().has_mount() ? contention : no_resources).flag(false);
}

/// A new client must send RECLAIM_COMPLETE before it opens a file (RFC 8881, 18.51.3). For
/// NFSv4.0 the node sends it, so that the root partition knows which clients may have state.
task<void> require_reclaimed(compound& c) {
  if (c.session->lock()->has_reclaimed) co_return;
  if (c.minor == 0) {
    const auto outcome = co_await complete_reclaim(c);
    require(outcome != ERR_BADSESSION, ERR_EXPIRED);
    co_return;
  }
  SessionQuery query;
  query.set_find(c.session->lock()->record.id().client());
  const auto found = co_await call(c.cluster, query);
  require(!found.clients().empty() && found.clients(0).reclaimed(), ERR_GRACE);
  c.session->lock()->has_reclaimed = true;
}

/// A client that returns a delegation first tells the server of the opens that it has made under
/// it.
task<void> require_delegation(compound& c, StateId state, const Command::Open& open) {
  Query query;
  *query.mutable_state() = std::move(state);
  query.mutable_test_state();
  const auto reply = co_await ask(c, c.file(), query);
  auto file = c.file().number;
  if (open.has_name()) {
    const auto found = co_await find_name(c, open.name());
    file = found->inode().number();
  }
  require(reply.tested().delegation() != State::NO_DELEGATION && reply.tested().inode() == file,
          ERR_BAD_STATEID);
}

task<Reply> reclaim_open(compound& c, const Command::Open& open) {
  const auto wants_delegation = c.in.u32() != no_delegation;
  Query query;
  *query.mutable_reclaim_open() = open;
  auto reply = co_await reclaim(c, query);
  if (!wants_delegation) reply.clear_delegation();
  co_return reply;
}

/// Asks the partition for a confirmation or a delegation. Returns whether the client can be called.
bool add_wishes(compound& c, Command& command, std::uint32_t delegation) {
  if (c.place && c.place->begins_anew) command.mutable_wishes()->set_unconfirmed(true);
  const auto mount = mount_for_callbacks(c);
  if (mount && c.node.options.grants_delegations() && command.open().access() == share_read &&
      (delegation == no_wish || delegation == wants_read || delegation == wants_any)) {
    *command.mutable_wishes()->mutable_mount() = *mount;
    command.mutable_wishes()->set_insists(delegation != no_wish);
  }
  return mount.has_value();
}

task<Reply> take_step(compound& c, StateId state, StateStep step) {
  Command command;
  *command.mutable_state() = std::move(state);
  command.set_state_step(step);
  auto reply = co_await change(c, c.file(), command);
  co_return reply;
}

/// The client's requests no longer show a revoked delegation when it has freed the last one.
task<void> note_freed(compound& c, const std::string& bucket_id, std::uint64_t state) {
  if (!c.session->lock()->has_revoked) co_return;
  SessionCommand command;
  command.mutable_note_revoked()->set_client(c.client);
  auto& freed = *command.mutable_note_revoked()->add_freed();
  freed.set_bucket_id(bucket_id);
  freed.set_state(state);
  const auto reply = co_await call(c.cluster, command);
  for (const auto& session : c.node.shared->sessions.of_client(c.client))
    session->lock()->note_renewal(reply);
}

void count_delegation(const compound& c, const char* event) {
  c.node.options.counts
      ->counter("dunlin_nfs_delegations_total",
                "Delegations that this node has granted or taken back.", {{"event", event}})
      .add();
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
    if (frees) co_await note_freed(c, bucket.in->id, state.number());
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

task<void> change_state(compound& c, Command& command) {
  if (const auto& in = c.file().in)
    c.session->lock()->opens.forget({in->id, command.state().number()});
  const auto reply = co_await change(c, c.file(), command);
  write_state(c, reply.state());
}

task<Reply> reclaim(compound& c, Query& query) {
  try {
    co_return co_await ask(c, c.file(), query);
  } catch (const refusal& why) {
    // A leader of release 22 does not know the query.
    throw refusal{why.code == ERR_INVAL ? ERR_NO_GRACE : why.code};
  }
}

task<void> ops::open(compound& c) {
  constexpr std::uint32_t must_confirm = 2, posix_locks = 4, preserves_unlinked = 8,
                          notifies_of_locks = 0x20;
  Command command;
  auto& wish = *command.mutable_open();
  const auto delegation = read_shares(c, wish);
  wish.set_owner(read_state_owner(c));
  const auto given = c.in.flag() ? read_creation(c.in, c.minor, wish) : bitmap();
  const auto claim = c.in.u32(c.minor == 0 ? claim_former_name : claim_former_handle);
  const auto reclaims = claim == claim_previous;
  require(claim != claim_former_name && claim != claim_former_handle, ERR_NOTSUPP);
  const auto is_delegated = claim == claim_delegated_name || claim == claim_delegated_handle;
  const auto has_name = claim == claim_name || claim == claim_delegated_name;
  require(c.minor > 0 || !is_delegated, ERR_BAD_STATEID);
  require(has_name || reclaims || !wish.has_create(), ERR_INVAL);
  const auto claimed = is_delegated ? read_state(c) : StateId();
  if (has_name) wish.set_name(read_name(c));
  if (wish.has_create() || (wish.access() & share_write) != 0) require_writable(c.file());
  if (!reclaims) co_await require_reclaimed(c);
  if (is_delegated) co_await require_delegation(c, claimed, wish);
  wish.set_checks_own(true);
  const auto calls_back = add_wishes(c, command, is_delegated ? wants_none : delegation);
  auto opening = reclaims && has_states(c.file()) ? reclaim_open(c, wish) : send_open(c, command);
  const auto reply = co_await opening;
  if (reply.created()) {
    const auto usage = c.node.shared->usage.lock();
    auto& used = (*usage)[c.file().in->id];
    used.set_creations(used.creations() + 1);
    used.set_chained_creations(used.chained_creations() + (reply.has_decision() ? 1 : 0));
  }
  enter(c, reply.inode());
  // Linux reads through its delegation, if it has one.
  note_open(c, reply.has_delegation() ? reply.delegation() : reply.state(), wish.access());
  write_state(c, reply.state());
  write_change(c, reply.directory());
  if (c.place) c.place->awaits_confirmation = reply.unconfirmed();
  c.out.u32(posix_locks | (c.minor > 0 ? preserves_unlinked : 0) |
            (reply.unconfirmed() ? must_confirm : 0) | (calls_back ? notifies_of_locks : 0));
  const auto truncation = bitmap().set(attr::size, wish.create().size() == 0);
  write_bitmap(c.out, reply.created() ? given : given & truncation);
  if (!reply.has_delegation()) co_return write_no_delegation(c.out, delegation, command);
  count_delegation(c, "granted");
  c.out.u32(read_delegation);
  write_stateid(c, reply.delegation());
  // It is not being recalled, and its entry allows nothing, so the client still asks with ACCESS.
  c.out.flag(false).u32(0).u32(0).u32(0).opaque("");
}

task<void> ops::open_confirm(compound& c) {
  const auto state = read_state(c);
  c.in.u32();
  const auto reply = co_await take_step(c, state, CONFIRM_OPEN);
  write_state(c, reply.state());
}

task<void> ops::delegreturn(compound& c) {
  const auto state = read_state(c);
  require(state.number() != 0, ERR_BAD_STATEID);
  forget_open(c);
  co_await take_step(c, state, RETURN_DELEGATION);
  count_delegation(c, "returned");
}

task<void> ops::open_downgrade(compound& c) {
  Command command;
  *command.mutable_state() = read_state(c);
  read_shares(c, *command.mutable_downgrade());
  forget_open(c);
  co_await change_state(c, command);
}

task<void> ops::close(compound& c) {
  Command command;
  command.mutable_close();
  c.in.u32();
  *command.mutable_state() = read_state(c);
  forget_open(c);
  if (!delay_close(c, command)) co_await change(c, c.file(), command);
  c.file().state.reset();
  c.out.u32(UINT32_MAX).u32(0).u64(0);  // the stateid that is never valid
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
