#include "actors/partition/files/states.hpp"

#include "actors/partition/files/delegations.hpp"
#include "actors/partition/files/file_events.hpp"
#include "actors/partition/files/lock_index.hpp"
#include "actors/partition/files/tree.hpp"

namespace dunlin::files {

/// One command calls so many waiters. The others ask again by themselves.
static constexpr std::size_t called_waiters_max = 256;
static constexpr std::int64_t slot_life_ms = 100'000;

static void count_states(transaction& tx, const State& state, int step) {
  const auto at = rows::holder.beside(state.inode()) / state.client();
  auto holder = tx.get(at).value_or(Holder());
  holder.set_states(holder.states() + step);
  require(holder.states() <= client_states_max, ERR_NOSPC);
  tx.put(at, holder);
}

conflict conflict_with(Error code, const State& other, const Range& range) {
  conflict found{code, {}};
  found.with.set_client(other.client());
  found.with.set_owner(other.owner());
  found.with.set_shard(shard_of(other.inode()));
  *found.with.mutable_range() = range;
  return found;
}

StateId id_of(const State& state) {
  StateId id;
  id.set_number(state.number());
  id.set_seqid(state.seqid());
  return id;
}

State stored_state(const view& in, const Caller& who, const StateId& id, std::uint64_t inode) {
  require(inode == 0 || shard_of(inode) == shard_of(id.number()), ERR_BAD_STATEID);
  auto state = in.get(rows::state_of(who.client(), id.number()));
  require(state && (inode == 0 || state->inode() == inode), ERR_BAD_STATEID);
  const auto ahead = id.seqid() == 0 ? 0 : static_cast<std::int32_t>(id.seqid() - state->seqid());
  require(ahead == 0, ahead < 0 ? ERR_OLD_STATEID : ERR_BAD_STATEID);
  return std::move(*state);
}

State find_state(const view& in, const Caller& who, const StateId& id, std::uint64_t inode) {
  auto state = stored_state(in, who, id, inode);
  require(state.delegation() != State::REVOKED, ERR_DELEG_REVOKED);
  require(!state.unconfirmed(), ERR_BAD_STATEID);
  return state;
}

void test_state(const view& in, const Query& query, Reply& reply) {
  auto& state = *reply.mutable_tested() = stored_state(in, query.caller(), query.state(), 0);
  require(state.delegation() != State::REVOKED, ERR_DELEG_REVOKED);
  state.clear_ranges();
  state.clear_waiters();
}

void require_own_state(const transaction& tx, const State& state) {
  const auto& who = tx.command().caller();
  if (tx.command().stamp().host() != 0 && state.has_proven_uid() && tx.has_rules_of_22())
    require(who.proven() && who.uid() == state.proven_uid(), ERR_ACCESS);
}

State state_to_change(const transaction& tx, const Command& command) {
  auto state = find_state(tx, command.caller(), command.state(), command.inode());
  require_own_state(tx, state);
  return state;
}

std::vector<State> states_under(const view& in, const row<Nothing>& prefix,
                                const row<State>& states) {
  std::vector<State> all;
  for (const auto& one : in.scan(prefix, SIZE_MAX))
    if (auto state = in.get(states / one.rest)) all.push_back(std::move(*state));
  return all;
}

std::vector<State> states_in(const view& in, const row<Nothing>& index, std::uint64_t inode,
                             std::uint64_t client) {
  const auto states = rows::state.beside(inode);
  return client == 0 ? states_under(in, index / inode, states)
                     : states_under(in, index / inode / client, states / client);
}

State new_state(transaction& tx, const Caller& who, std::uint64_t inode, const std::string& owner) {
  require(who.client() != 0 && owner.size() <= owner_bytes_max, ERR_INVAL);
  State state;
  state.set_client(who.client());
  state.set_inode(inode);
  state.set_owner(owner);
  if (who.proven()) state.set_proven_uid(who.uid());
  if (tx.has_rules_of_23()) state.set_opener(who.uid());
  count_states(tx, state, 1);
  state.set_number(tx.new_number(shard_of(inode)));
  return state;
}

StateId store_state(transaction& tx, State& state) {
  const auto& index = is_delegation(state) ? rows::delegation
                      : state.open() == 0  ? rows::open
                                           : rows::lock;
  if (state.seqid() == 0) tx.put(place_in(index, state), {});
  if (state.deny() != 0) tx.put(place_in(rows::denial, state), {});
  state.set_seqid(std::max(state.seqid() + 1, 1U));
  tx.put(rows::state_of(state.client(), state.number()), state);
  return id_of(state);
}

void drop_state(transaction& tx, const State& state) {
  tx.erase(rows::state_of(state.client(), state.number()));
  count_states(tx, state, -1);
  if (is_delegation(state)) return forget_delegation(tx, state);
  for (const auto& one : state.waiters())
    if (tx.callbacks.size() < called_waiters_max) tx.callbacks.push_back(one.callback());
  if (tx.has_rules_of_22()) tx.dropped_ranges += state.ranges().size();
  if (state.open() != 0) return tx.erase(place_in(rows::lock, state));
  for (const auto& locks : locks_of_open(tx, state))
    drop_state(tx, locks);
  report_close(tx, state);
  tx.erase(place_in(rows::open, state));
  tx.erase(place_in(rows::denial, state));
  tidy(tx, state.inode());
}

void take_state_step(transaction& tx, const Command& command, Reply& reply) {
  auto state = stored_state(tx, command.caller(), command.state(), command.inode());
  const auto step = command.state_step();
  require(
      step == CONFIRM_OPEN || step == DROP_UNCONFIRMED ? state.unconfirmed() : is_delegation(state),
      ERR_BAD_STATEID);
  require(state.delegation() != State::REVOKED, ERR_DELEG_REVOKED);
  require_own_state(tx, state);
  switch (step) {
    case CONFIRM_OPEN:
      state.clear_unconfirmed();
      *reply.mutable_state() = store_state(tx, state);
      return;
    case DROP_UNCONFIRMED:
    case RETURN_DELEGATION: return drop_state(tx, state);
    case RECALL_DELEGATION: return recall(tx, state);
    case REVOKE_DELEGATION: return revoke(tx, state);
    default: throw refusal{ERR_INVAL};
  }
}

void require_undenied(const view& in, std::uint64_t inode, std::uint32_t access) {
  for (const auto& other : states_in(in, rows::denial, inode))
    if ((other.deny() & access) != 0) throw conflict_with(ERR_LOCKED, other);
}

State open_of(const view& in, const Caller& who, const StateId& id, std::uint64_t inode) {
  auto state = find_state(in, who, id, inode);
  if (state.open() == 0) return state;
  return in.get(rows::state_of(who.client(), state.open())).value_or(State());
}

void require_io(const view& in, const Caller& who, const StateId& id, const Inode& file,
                std::uint32_t access) {
  require_regular(file);
  if (id.number() != 0) {
    const auto state = open_of(in, who, id, file.number());
    // A stateid is no secret, so it gives another user nothing.
    const auto is_own =
        (!state.has_opener() || state.opener() == who.uid()) &&
        (!who.proven() || (state.has_proven_uid() && state.proven_uid() == who.uid()));
    if ((state.access() & access) != 0 && is_own) return;
    // A client may read through an open for writing, to fill the rest of a cached page.
    require(access == share_read || !is_own, ERR_OPENMODE);
  }
  const auto allowed = access == share_write
                           ? permits(who, file, may_write)
                           : permits(who, file, may_read) || permits(who, file, may_execute);
  require(allowed || owns(who, file), ERR_ACCESS);
  require_undenied(in, file.number(), access);
}

bool evict(transaction& tx, const Command& command) {
  const auto& wish = command.evict();
  const auto states = rows::state.beside(command.inode()) / wish.client();
  for (const auto& one : tx.scan(states, batch_rows)) {
    // Across partitions, each event adds a member to the transaction.
    if (tx.size() >= (command.seed() != 0 ? 1 : batch_rows)) return true;
    if (tx.dropped_ranges >= batch_rows) return true;
    if (tx.get(states / one.rest)) drop_state(tx, one.value);
  }
  if (!wish.with_slots()) return false;
  // The slots of NFSv4.0 belong to an address, which may still be in use.
  const auto slots = rows::slot.beside(command.inode()) / wish.client();
  for (const auto& one : tx.scan(slots, SIZE_MAX))
    if (one.value.time_ms() == 0 || std::abs(tx.now_ms() - one.value.time_ms()) >= slot_life_ms)
      tx.erase(slots / one.rest);
  if (!tx.has_any(slots)) tx.erase(rows::holder.beside(command.inode()) / wish.client());
  return false;
}

}  // namespace dunlin::files
